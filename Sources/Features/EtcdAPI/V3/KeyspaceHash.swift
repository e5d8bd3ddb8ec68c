import Basics
import EtcdMessages
import GRPC
import RegistryStore

/// Hashes all keys at a revision (`Hash`, `HashKV`). Maintenance jobs compare hashes to detect diverged replicas.
///
/// On one node, the same content at the same revision has the same hash. It is not comparable with etcd's hash, or with
/// that of another node, whose revisions differ.
struct KeyspaceHash: Sendable {
    let context: V3Context
    /// The page size. Each read holds the store's lock.
    private static let keysPerRead = 500

    func ofAll(_ request: EtcdEmptyRequest) async throws(GRPCStatus) -> EtcdHashResponse {
        let revision = context.registry.revision
        var response = EtcdHashResponse()
        response.hash = try await hash(at: revision)
        response.header = context.header(revision)
        return response
    }

    /// Hashes the keys at the requested revision, where 0 means the current one.
    func upToRevision(_ request: EtcdHashKVRequest) async throws(GRPCStatus) -> EtcdHashKVResponse {
        let revision =
            request.revision > 0 ? try context.storeRevision(ofPast: request.revision) : context.registry.revision
        var response = EtcdHashKVResponse()
        response.hash = try await hash(at: revision)
        // The oldest revision that client compaction has left readable, or 0 if no client has compacted.
        let first = context.firstWatchable(feedCompacted: 0)
        response.compactRevision = first == 0 ? 0 : context.header(first).revision
        response.header = context.header()
        return response
    }

    private func hash(at revision: Int64) async throws(GRPCStatus) -> UInt32 {
        var hash = FNV1a()
        var next: [UInt8]? = []
        while let lower = next {
            if Task.isCancelled { throw GRPCStatus(.cancelled, "context canceled") }
            let before = hash
            (hash, next) = try await context.keyspace.largeResponseBuilder.make { () throws(GRPCStatus) in
                try add(from: lower, at: revision, to: before)
            }
        }
        // Fold the 64-bit hash into the 32 bits of the response field.
        return UInt32(truncatingIfNeeded: hash.value ^ hash.value >> 32)
    }

    /// Hashes one page of keys, and returns the start of the next page, or nil after the last.
    private func add(
        from lower: [UInt8], at revision: Int64, to hash: FNV1a
    ) throws(GRPCStatus) -> (FNV1a, next: [UInt8]?) {
        let found: RangeResult
        do throws(RegistryError) {
            found = try context.registry.range(
                namespace: context.namespace, lower: lower, upper: nil, limit: Self.keysPerRead, at: revision)
        } catch {
            throw GRPCStatus(error)
        }
        var hash = hash
        for entry in found.entries {
            let keyValue = context.wireKeyValue(entry)
            for part in [keyValue.key, keyValue.value] {
                hash.add(number: UInt64(part.count))
                hash.add(part)
            }
            for number in [keyValue.createRevision, keyValue.modRevision, keyValue.version, keyValue.lease] {
                hash.add(number: UInt64(bitPattern: number))
            }
        }
        return (hash, found.entries.count < Self.keysPerRead ? nil : found.entries.last.map { $0.key + [0] })
    }
}
