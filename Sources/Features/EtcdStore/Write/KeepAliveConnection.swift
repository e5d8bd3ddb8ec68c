import EtcdMessages
import GRPC
import RegistryStore
import Synchronization

/// Renews leases over a few shared streams. One stream would be slow under write load, because a member handles a
/// stream's requests one at a time and each waits for earlier writes to be applied.
struct KeepAlivePool: Sendable {
    private let streams: [KeepAliveConnection]

    static let count = 8

    init(connection: ClusterConnection, clock: RegistryClock) {
        streams = (0..<Self.count).map { _ in KeepAliveConnection(connection: connection, clock: clock) }
    }

    /// Renews a lease: see `KeepAliveConnection.renew`.
    func renew(_ lease: LeaseID, until deadline: Int64) async throws(GRPCStatus) -> Int64 {
        // Mix in the high half, because the low half of a regdns lease ID is its length and is the same for most
        // leases.
        let number = UInt64(bitPattern: lease.rawValue)
        let index = Int((number ^ number >> 32) % UInt64(streams.count))
        return try await streams[index].renew(lease, until: deadline)
    }

    /// Reads responses until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            for stream in streams { group.addTask { await stream.run() } }
        }
    }
}

/// Renews leases over one stream, only when asked to.
///
/// A stream keeps the token that it was opened with. etcd checks it on every renewal (since 3.4.42, 3.5.28 and 3.6.9),
/// and tokens last only minutes. When the token is rejected, a new stream is opened and all pending renewals are sent
/// again, transparently to their callers.
final class KeepAliveConnection: Sendable {
    /// The lease's new TTL in seconds, or 0 if it no longer exists.
    typealias Answer = Result<Int64, GRPCStatus>

    private struct Waiter {
        let since: Int64
        let until: Int64
        let promise: Promise<Answer>
    }

    private struct State {
        var stream: GRPCClientStream?
        /// Whether a new token and stream are being obtained. All pending renewals will be sent on the new stream.
        var isReopening = false
        /// The number of token rejections since the last response.
        var refusals = 0
        /// Whether a response has arrived since the last tick.
        var hasResponded: Bool = false
        /// The pending renewals by lease ID. Callers that renew the same lease share one request.
        var waiting: [Int64: [Waiter]] = [:]
        /// The total number of waiters in `waiting`.
        var count = 0
        /// Whether `run` has returned, so that no responses are read.
        var isOver = false
    }

    private let connection: ClusterConnection
    private let clock: RegistryClock
    private let state = Mutex(State())
    /// The streams for `run` to read. A new one is added after each failure.
    private let streams: AsyncStream<AuthorizedStream>
    private let newStreams: AsyncStream<AuthorizedStream>.Continuation
    /// The oldest pending renewals, whenever the stream has stopped responding.
    private let stalls: AsyncStream<[Int64]>
    private let newStalls: AsyncStream<[Int64]>.Continuation

    static let maxWaiters = 65_536
    /// After this many consecutive rejections, the cause is not an expired token.
    private static let maxRefusals = 3
    /// How many leases are read for one stall.
    private static let maxSuspects: Int = 32
    private static let tickTime: Duration = .milliseconds(250)
    private static let stopping = GRPCStatus(.unavailable, "stopping")

    init(connection: ClusterConnection, clock: RegistryClock) {
        self.connection = connection
        self.clock = clock
        (streams, newStreams) = AsyncStream.makeStream()
        (stalls, newStalls) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Renews a lease and returns its new TTL in seconds, or 0 if it no longer exists.
    ///
    /// - Parameter deadline: The deadline in monotonic milliseconds.
    func renew(_ lease: LeaseID, until deadline: Int64) async throws(GRPCStatus) -> Int64 {
        let promise = Promise<Answer>()
        let waiter = Waiter(since: clock.monotonicMilliseconds(), until: deadline, promise: promise)
        let stream = try state.withLock { state throws(GRPCStatus) -> GRPCClientStream? in
            guard !state.isOver else { throw Self.stopping }
            guard state.count < Self.maxWaiters else {
                throw GRPCStatus(.resourceExhausted, "too many pending lease renewals (limit \(Self.maxWaiters))")
            }
            if state.stream == nil, !state.isReopening { try open(&state) }
            let isFirst = state.waiting[lease.rawValue]?.isEmpty ?? true
            state.waiting[lease.rawValue, default: []].append(waiter)
            state.count += 1
            return isFirst ? state.stream : nil
        }
        if let stream { await sendKeepAlive(for: lease.rawValue, on: stream) }
        return try await promise.wait().get()
    }

    @discardableResult
    private func open(_ state: inout State) throws(GRPCStatus) -> GRPCClientStream {
        let stream = try connection.stream("/etcdserverpb.Lease/LeaseKeepAlive")
        state.stream = stream.call
        newStreams.yield(stream)
        return stream.call
    }

    private func sendKeepAlive(for lease: Int64, on stream: GRPCClientStream) async {
        var request = EtcdLeaseKeepAliveRequest()
        request.id = lease
        // Use a separate task, because cancelling a send (when its client disconnects) would cancel the shared stream.
        let sending = Task { [request] in try await stream.send(request) }
        // If the stream has failed, its reader also gets the error and handles the pending renewals.
        _ = await sending.result
    }

    /// Reads responses until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                while (try? await Task.sleep(for: Self.tickTime)) != nil {
                    self.expire()
                    self.findStall()
                }
            }
            group.addTask { for await leases in self.stalls { await self.revokeExpired(among: leases) } }
            for await stream in streams { group.addTask { await self.read(stream) } }
        }
        state.withLock { $0.isOver = true }
        fail(nil, Self.stopping)
    }

    private func read(_ stream: AuthorizedStream) async {
        do throws(GRPCStatus) {
            while let message = try await stream.call.next() {
                let response: EtcdLeaseKeepAliveResponse = try ClusterConnection.message(in: message)
                for waiter in answered(response.id) { waiter.promise.fulfil(.success(response.ttl)) }
            }
            fail(stream.call, GRPCStatus(.unavailable, "etcd closed the keep-alive stream"))
        } catch {
            stream.call.cancel()
            guard connection.shouldRenewToken(error), beginReopening(stream.call) else {
                return fail(stream.call, error)
            }
            await reopen(refused: stream.token)
        }
    }

    /// Starts reopening. Returns false if the stream was already replaced, or if a new token would not help.
    private func beginReopening(_ stream: GRPCClientStream) -> Bool {
        state.withLock { state in
            guard state.stream === stream, state.refusals < Self.maxRefusals else { return false }
            state.refusals += 1
            state.stream = nil
            state.isReopening = true
            return true
        }
    }

    private func reopen(refused token: String?) async {
        do throws(GRPCStatus) {
            try await connection.renewToken(refused: token)
            let (stream, leases) = try state.withLock { state throws(GRPCStatus) in
                let stream = try open(&state)
                state.isReopening = false
                return (stream, Array(state.waiting.keys))
            }
            for lease in leases { await sendKeepAlive(for: lease, on: stream) }
        } catch {
            fail(nil, error)
        }
    }

    /// Removes and returns the waiters of a lease whose response has arrived.
    private func answered(_ lease: Int64) -> [Waiter] {
        state.withLock { state in
            state.refusals = 0
            state.hasResponded = true
            let waiters = state.waiting.removeValue(forKey: lease) ?? []
            state.count -= waiters.count
            return waiters
        }
    }

    /// Fails all pending renewals after a stream has ended.
    private func fail(_ stream: GRPCClientStream?, _ status: GRPCStatus) {
        let waiters = state.withLock { state -> [Waiter] in
            guard stream == nil || state.stream === stream else { return [] }
            state.stream = nil
            state.isReopening = false
            state.refusals = 0
            state.count = 0
            defer { state.waiting = [:] }
            return state.waiting.values.flatMap { $0 }
        }
        for waiter in waiters { waiter.promise.fulfil(.failure(status)) }
    }

    private func findStall() {
        let limit: Int64 = clock.monotonicMilliseconds() - Self.tickTime.milliseconds
        let old: [(lease: Int64, since: Int64)] = state.withLock { state in
            guard !exchange(&state.hasResponded, with: false) else { return [] }
            return state.waiting.compactMap { lease, waiters in waiters.first.map { (lease, $0.since) } }
        }
        guard old.contains(where: { $0.since <= limit }) else { return }
        newStalls.yield(old.sorted { $0.since < $1.since }.prefix(Self.maxSuspects).map(\.lease))
    }

    /// etcd holds the renewal of an expired lease, and all later ones on the stream, until it has revoked that lease.
    /// After an outage, that can take a minute, because it revokes only 1,000 a second.
    private func revokeExpired(among leases: [Int64]) async {
        await withDiscardingTaskGroup { group in
            for lease in leases {
                group.addTask { [connection] in
                    var query = EtcdLeaseTimeToLiveRequest()
                    query.id = lease
                    // If a call fails, the renewals time out. A TTL of 0 can still be most of a second.
                    let left: EtcdLeaseTimeToLiveResponse? = try? await connection.call(
                        "/etcdserverpb.Lease/LeaseTimeToLive", query, timeout: .seconds(1))
                    guard let left, left.ttl < 0, left.grantedTtl > 0 else { return }
                    var request = EtcdLeaseRevokeRequest()
                    request.id = lease
                    let _: EtcdLeaseRevokeResponse? = try? await connection.call(
                        "/etcdserverpb.Lease/LeaseRevoke", request, timeout: .seconds(1))
                }
            }
        }
    }

    private func expire() {
        let now = clock.monotonicMilliseconds()
        let late = state.withLock { state -> [Waiter] in
            var late: [Waiter] = []
            for (lease, waiters) in state.waiting where waiters.contains(where: { $0.until <= now }) {
                late += waiters.filter { $0.until <= now }
                let rest = waiters.filter { $0.until > now }
                state.waiting[lease] = rest.isEmpty ? nil : rest
            }
            state.count -= late.count
            return late
        }
        for waiter in late {
            waiter.promise.fulfil(.failure(GRPCStatus(.deadlineExceeded, "the lease renewal timed out")))
        }
    }
}
