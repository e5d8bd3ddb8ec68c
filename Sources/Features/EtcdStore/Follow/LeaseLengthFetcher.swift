import DequeModule
import EtcdMessages
import GRPC
import Metrics
import RegistryStore
import Synchronization

/// Fetches the length of each mirrored lease once, because a DNS answer must not be cached for longer than its lease.
/// Requests are rate-limited and run in the background. Until the response arrives, the record's own TTL applies.
///
/// A lease is queued at most once.
final class LeaseLengthFetcher: Sendable {
    private struct State {
        var queue = Deque<LeaseID>()
        var queued: Set<LeaseID> = []
    }

    private let registry: Registry
    private let connection: ClusterConnection
    private let counters: StoreCounters
    private let state = Mutex(State())

    /// Limits the rate to 50 requests per second.
    private static let pause: Duration = .milliseconds(20)
    private static let pauseAfterFailure: Duration = .seconds(1)

    init(registry: Registry, connection: ClusterConnection, counters: StoreCounters) {
        self.registry = registry
        self.connection = connection
        self.counters = counters
    }

    var waiting: Int { state.withLock { $0.queue.count } }

    func fetch(for leases: [LeaseID]) {
        guard !leases.isEmpty else { return }
        state.withLock { state in
            for lease in leases where state.queued.insert(lease).inserted { state.queue.append(lease) }
        }
    }

    private func next() -> LeaseID? {
        state.withLock { state in
            guard let lease = state.queue.popFirst() else { return nil }
            state.queued.remove(lease)
            return lease
        }
    }

    /// Processes the queue until the task is cancelled.
    func run() async {
        while (try? await Task.sleep(for: Self.pause)) != nil {
            guard connection.isConnected, let lease = next() else { continue }
            // Skip leases that are gone, or whose length is known from a grant or renewal.
            guard registry.hasLease(lease), registry.lease(lease) == nil else { continue }
            do throws(GRPCStatus) {
                try await fetch(lease)
            } catch {
                fetch(for: [lease])
                if (try? await Task.sleep(for: Self.pauseAfterFailure)) == nil { return }
            }
        }
    }

    private func fetch(_ lease: LeaseID) async throws(GRPCStatus) {
        counters.leaseLengthRequests.count()
        var request = EtcdLeaseTimeToLiveRequest()
        request.id = lease.rawValue
        let response: EtcdLeaseTimeToLiveResponse = try await connection.call(
            "/etcdserverpb.Lease/LeaseTimeToLive", request, timeout: .seconds(3))
        // A TTL of -1 means that the lease has expired and its keys will be deleted.
        guard response.ttl >= 0 else { return }
        registry.setMirroredLease(lease, seconds: response.ttl, of: response.grantedTtl)
    }
}

extension Registry {
    /// Records a lease's remaining and granted seconds as reported by the cluster. Values that overflow are ignored.
    func setMirroredLease(_ lease: LeaseID, seconds: Int64, of granted: Int64) {
        let (left, overflow) = seconds.multipliedReportingOverflow(by: 1000)
        let (length, tooLong) = max(granted, seconds).multipliedReportingOverflow(by: 1000)
        guard !overflow, !tooLong else { return }
        setMirroredLease(lease, lengthMilliseconds: length, remainingMilliseconds: left)
    }
}
