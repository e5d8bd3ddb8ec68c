import Basics
import DequeModule
import EtcdMessages
import GRPC
import Metrics
import RegistryStore
import Synchronization

/// Reads each mirrored lease in the background. Its length limits TTLs, and a lease that ends before the deadline that
/// was read has been revoked. Leases of unknown length come first, and the others are read slowly, because all
/// nodes get thousands of them at once after an outage.
///
/// A client that renews its own lease in the cluster may deregister by revoking it, which leaves no other evidence.
/// Only such leases are read again, in turn.
final class LeaseLengthFetcher: Sendable {
    private struct State {
        var queue = Deque<LeaseID>()
        /// The leases whose length is known.
        var slowQueue = Deque<LeaseID>()
        var queued: Set<LeaseID> = []
        /// The leases to read again, each with the monotonic time from which it is due.
        var watched = Deque<(lease: LeaseID, dueAt: Int64)>()
    }

    private let registry: Registry
    private let connection: ClusterConnection
    private let counters: StoreCounters
    private let clock: RegistryClock
    private let state = Mutex(State())

    /// With `pause`, limits the reads per second to 1,000 for unknown lengths, or else 50 each for deadlines.
    private static let requestsPerRound: Int = 20
    private static let pause: Duration = .milliseconds(20)
    private static let maxSkipsPerRound: Int = 1_000
    private static let pauseAfterFailure: Duration = .seconds(1)
    private static let maxRereadSeconds: Int64 = 300
    /// As many as can be read in the longest interval.
    static let maxWatched: Int = 15_000

    init(registry: Registry, connection: ClusterConnection, counters: StoreCounters, clock: RegistryClock) {
        self.registry = registry
        self.connection = connection
        self.counters = counters
        self.clock = clock
    }

    var waiting: Int { state.withLock { $0.queued.count } }
    var watched: Int { state.withLock { $0.watched.count } }

    func fetch(for leases: [LeaseID]) {
        for lease in leases {
            let isUrgent: Bool = registry.lease(lease) == nil
            state.withLock { state in
                guard state.queued.insert(lease).inserted else { return }
                if isUrgent { state.queue.prepend(lease) } else { state.slowQueue.append(lease) }
            }
        }
    }

    /// Processes the queue until the task is cancelled.
    func run() async {
        while (try? await Task.sleep(for: Self.pause)) != nil {
            guard connection.isConnected else { continue }
            let leases: [LeaseID] = nextRound()
            guard !leases.isEmpty else { continue }
            let hasFailed: Bool = await leases.concurrentMap { await self.read($0) }.contains(false)
            if hasFailed, (try? await Task.sleep(for: Self.pauseAfterFailure)) == nil { return }
        }
    }

    private func nextRound() -> [LeaseID] {
        let urgent: [LeaseID] = take(Self.requestsPerRound, from: \.queue)
        return urgent.isEmpty ? take(1, from: \.slowQueue) + (nextWatched().map { [$0] } ?? []) : urgent
    }

    /// Skips the leases that are gone, and those that this node has just granted or renewed.
    private func take(_ count: Int, from queue: WritableKeyPath<State, Deque<LeaseID>>) -> [LeaseID] {
        var leases: [LeaseID] = []
        for _ in 0..<Self.maxSkipsPerRound where leases.count < count {
            guard let lease = next(from: queue) else { break }
            let isOwn: Bool = registry.knownDeadline(of: lease) != 0 && !registry.hasForeignLength(lease)
            if registry.hasLease(lease), !isOwn { leases.append(lease) }
        }
        return leases
    }

    private func nextWatched() -> LeaseID? {
        let now: Int64 = clock.monotonicMilliseconds()
        return state.withLock { state in
            for _ in 0..<min(state.watched.count, Self.maxSkipsPerRound) {
                let next: (lease: LeaseID, dueAt: Int64) = state.watched.removeFirst()
                if next.dueAt > now {
                    state.watched.append(next)
                } else if registry.hasLease(next.lease) {
                    return next.lease
                }
            }
            return nil
        }
    }

    private func next(from queue: WritableKeyPath<State, Deque<LeaseID>>) -> LeaseID? {
        state.withLock { state in
            guard let lease = state[keyPath: queue].popFirst() else { return nil }
            state.queued.remove(lease)
            return lease
        }
    }

    /// Returns false if the lease must be read again.
    private func read(_ lease: LeaseID) async -> Bool {
        let askedAt: Int64 = clock.monotonicMilliseconds()
        guard let response = try? await timeToLive(of: lease, timeout: .seconds(3)) else {
            state.withLock { if $0.queued.insert(lease).inserted { $0.queue.append(lease) } }
            return false
        }
        // A lease that has expired has a negative time, and its keys will be deleted.
        guard response.ttl >= 0 else { return true }
        registry.setMirroredLease(
            lease, seconds: response.ttl, of: response.grantedTtl, age: clock.monotonicMilliseconds() - askedAt)
        guard registry.hasForeignLength(lease), registry.keys(of: lease).contains(where: \.isVisibleInstance)
        else { return true }
        // The next read comes after half of the remaining time.
        let seconds: Int64 = min(max(1, response.ttl / 2), Self.maxRereadSeconds)
        let dueAt: Int64 = clock.monotonicMilliseconds() + seconds * 1_000
        state.withLock { if $0.watched.count < Self.maxWatched { $0.watched.append((lease, dueAt)) } }
        return true
    }

    /// Returns whether a lease has outlived its keys, which shows that they were deleted. False without a response.
    func hasOutlivedKeys(_ lease: LeaseID, timeout: Duration) async -> Bool {
        guard let response = try? await timeToLive(of: lease, withKeys: true, timeout: timeout) else { return false }
        // The leader responds, and may not have applied an expiry that the watched member has.
        return response.ttl > 0 || response.ttl == 0 && response.grantedTtl > 0 && response.keys.isEmpty
    }

    private func timeToLive(
        of lease: LeaseID, withKeys: Bool = false, timeout: Duration
    ) async throws(GRPCStatus) -> EtcdLeaseTimeToLiveResponse {
        counters.leaseLengthRequests.count()
        var request = EtcdLeaseTimeToLiveRequest()
        request.id = lease.rawValue
        request.keys = withKeys
        return try await connection.call("/etcdserverpb.Lease/LeaseTimeToLive", request, timeout: timeout)
    }
}

extension Registry {
    /// Returns whether a lease has another length than regdns would have encoded in its ID.
    fileprivate func hasForeignLength(_ id: LeaseID) -> Bool {
        lease(id).map { $0.lengthMilliseconds / 1_000 != id.encodedSeconds } ?? true
    }

    /// Records a lease's remaining and granted seconds as reported by the cluster. Values that overflow are ignored.
    ///
    /// - Parameter age: The milliseconds since the request was sent. With a deadline that is later than the cluster's,
    ///   an expiry would look like a revocation.
    func setMirroredLease(_ lease: LeaseID, seconds: Int64, of granted: Int64, age: Int64) {
        let (left, overflow) = seconds.multipliedReportingOverflow(by: 1000)
        // A new leader gives leases more time than their length.
        let (length, tooLong) = (granted > 0 ? granted : seconds).multipliedReportingOverflow(by: 1000)
        guard !overflow, !tooLong else { return }
        setMirroredLease(lease, lengthMilliseconds: length, remainingMilliseconds: max(left, age) - age)
    }
}
