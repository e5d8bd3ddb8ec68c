import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// Makes reads of the mirror linearizable, by waiting until it shows every write that the cluster has committed.
struct ReadBarrier: Sendable {
    let registry: Registry
    let connection: ClusterConnection
    let applied: AppliedRevision
    let keys: ClusterKeyMapping
    let clock: RegistryClock

    private static let timeoutMilliseconds: Int64 = 2_000

    /// The cluster's keys in some ranges, as far as a comparison with the mirror needs them.
    private struct Summary {
        var count = 0
        var lastWrite: Int64 = 0
        /// The cluster's revision after the last range was read.
        var revision: Int64 = 0
    }

    func catchUp(with range: KeyRange, in namespace: Namespace) async throws(RegistryError) {
        let deadline = clock.monotonicMilliseconds() + Self.timeoutMilliseconds
        let spans = keys.remote(namespace, range)
        guard let first = spans.first else { return }
        var probe = EtcdRangeRequest()
        (probe.key, probe.countOnly) = (Data(first.lower), true)
        if try await read(probe).header.revision <= applied.revision { return }
        // The mirror never reaches the revision of a write outside its prefix, so compare the keys instead.
        let summary = try await summary(of: spans)
        while true {
            let revision = applied.revision
            if revision >= summary.revision { return }
            // After the last write, keys can only have been deleted.
            if revision >= summary.lastWrite,
                registry.range(namespace: namespace, lower: range.lower, upper: range.upper, limit: 1).totalCount
                    == summary.count
            {
                return
            }
            guard await applied.wait(for: revision + 1, until: deadline) else {
                throw .unavailable(reason: "this node's copy is behind the etcd cluster", retryAfterSeconds: 1)
            }
        }
    }

    private func summary(of spans: [KeyRange]) async throws(RegistryError) -> Summary {
        var summary = Summary()
        for span in spans {
            var request = EtcdRangeRequest()
            (request.key, request.rangeEnd) = (Data(span.lower), Data(span.requestEnd))
            (request.sortTarget, request.sortOrder) = (.mod, .descend)
            (request.limit, request.keysOnly) = (1, true)
            let response = try await read(request)
            summary.count &+= Int(clamping: response.count)
            summary.lastWrite = max(summary.lastWrite, response.kvs.first?.modRevision ?? 0)
            summary.revision = max(summary.revision, response.header.revision)
        }
        return summary
    }

    private func read(_ request: EtcdRangeRequest) async throws(RegistryError) -> EtcdRangeResponse {
        do throws(GRPCStatus) {
            return try await connection.call(
                "/etcdserverpb.KV/Range", request, timeout: .milliseconds(Self.timeoutMilliseconds))
        } catch {
            throw .unavailable(reason: "cannot read from the etcd cluster: \(error)", retryAfterSeconds: 1)
        }
    }
}
