import DequeModule
import EtcdMessages
import GRPC
import Metrics
import RegistryStore
import Synchronization

/// Fetches the length of each mirrored lease once, because a DNS answer must not be cached for longer than its lease.
/// Requests are rate-limited and run in the background. Until the response arrives, the record's own TTL applies.
///
/// A lease is queued at most once. With spare capacity, the leases of instances are read again just before their
/// deadlines, so that the mirror can tell an expiry from a delete even if the heartbeats bypass this node.
final class LeaseLengthFetcher: Sendable {
    private struct State {
        var queue = Deque<LeaseID>()
        var queued: Set<LeaseID> = []
    }

    private let registry: Registry
    private let connection: ClusterConnection
    private let counters: StoreCounters
    private let clock: RegistryClock
    private let state = Mutex(State())
    private let rechecks = Mutex(LeaseRechecks())

    /// Limits the rate to 50 requests per second.
    private static let pause: Duration = .milliseconds(20)
    private static let maxSkipsPerPause: Int = 1_000
    private static let pauseAfterFailure: Duration = .seconds(1)
    /// How long before its deadline a lease is read again.
    private static let leadMilliseconds: Int64 = 1_000
    /// How long a lease that has ended can stay in `rechecks`.
    private static let maxRecheckMilliseconds: Int64 = 300_000

    init(registry: Registry, connection: ClusterConnection, counters: StoreCounters, clock: RegistryClock) {
        self.registry = registry
        self.connection = connection
        self.counters = counters
        self.clock = clock
    }

    var waiting: Int { state.withLock { $0.queue.count } }
    var watched: Int { rechecks.withLock { $0.count } }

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
            guard connection.isConnected else { continue }
            guard let lease = nextUnknown() else {
                await recheckNext()
                continue
            }
            do throws(GRPCStatus) {
                guard let response = try await timeToLive(of: lease) else { continue }
                registry.setMirroredLease(lease, seconds: response.ttl, of: response.grantedTtl)
            } catch {
                fetch(for: [lease])
                if (try? await Task.sleep(for: Self.pauseAfterFailure)) == nil { return }
            }
        }
    }

    /// Skips the leases that are gone, or whose length is known from a grant or renewal. They need no request, so they
    /// must not use up the rate.
    private func nextUnknown() -> LeaseID? {
        for _ in 0..<Self.maxSkipsPerPause {
            guard let lease = next() else { break }
            if registry.keys(of: lease).contains(where: \.isVisibleInstance) { add(.init(lease: lease, due: 0)) }
            if registry.hasLease(lease), registry.lease(lease) == nil { return lease }
        }
        return nil
    }

    private func add(_ recheck: LeaseRechecks.Recheck) {
        rechecks.withLock { $0.add(recheck, isLive: registry.hasLease) }
    }

    /// Reads the next lease whose known deadline is near.
    private func recheckNext() async {
        while let recheck = rechecks.withLock({ $0.take(dueAt: clock.monotonicMilliseconds()) }) {
            let lease: LeaseID = recheck.lease
            guard registry.hasLease(lease) else { continue }
            let known: Int64 = registry.knownDeadline(of: lease)
            guard known - clock.unixMilliseconds() <= Self.leadMilliseconds else {
                schedule(lease, remaining: known - clock.unixMilliseconds())
                continue
            }
            guard let response = try? await timeToLive(of: lease) else { return schedule(lease, remaining: 0) }
            let remaining: Int64 = min(response.ttl, Self.maxRecheckMilliseconds / 1000) * 1000
            let isEnding: Bool = remaining <= 2 * Self.leadMilliseconds
            // A distant deadline would be outdated when it passes, and a delete at that time would look like an expiry.
            // It only replaces one that is already about to pass.
            if isEnding || recheck.isEnding || known > clock.unixMilliseconds() {
                registry.setMirroredLease(lease, seconds: response.ttl, of: response.grantedTtl)
            }
            return schedule(lease, remaining: remaining, isEnding: isEnding)
        }
    }

    private func schedule(_ lease: LeaseID, remaining: Int64, isEnding: Bool = false) {
        let delay: Int64 = min(max(remaining - Self.leadMilliseconds, 1_000), Self.maxRecheckMilliseconds)
        add(.init(lease: lease, due: clock.monotonicMilliseconds() + delay, isEnding: isEnding))
    }

    /// Returns nil if the lease has expired, and its keys will be deleted.
    private func timeToLive(of lease: LeaseID) async throws(GRPCStatus) -> EtcdLeaseTimeToLiveResponse? {
        counters.leaseLengthRequests.count()
        var request = EtcdLeaseTimeToLiveRequest()
        request.id = lease.rawValue
        let response: EtcdLeaseTimeToLiveResponse = try await connection.call(
            "/etcdserverpb.Lease/LeaseTimeToLive", request, timeout: .seconds(3))
        return response.ttl >= 0 ? response : nil
    }
}

extension Registry {
    /// Returns the deadline that the cluster last reported for a lease in Unix milliseconds, or 0 if there is none.
    func knownDeadline(of id: LeaseID) -> Int64 { lease(id).map { $0.renewedAt + $0.lengthMilliseconds } ?? 0 }

    /// Records a lease's remaining and granted seconds as reported by the cluster. Values that overflow are ignored.
    func setMirroredLease(_ lease: LeaseID, seconds: Int64, of granted: Int64) {
        let (left, overflow) = seconds.multipliedReportingOverflow(by: 1000)
        let (length, tooLong) = max(granted, seconds).multipliedReportingOverflow(by: 1000)
        guard !overflow, !tooLong else { return }
        setMirroredLease(lease, lengthMilliseconds: length, remainingMilliseconds: left)
    }
}
