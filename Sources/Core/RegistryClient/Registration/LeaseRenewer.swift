import Basics
import Synchronization

/// Keeps one instance registered. It sends a heartbeat within each third of the lease, re-registers a lost instance,
/// fails over between servers, and retries while none is reachable.
///
/// Requests name a holder, so the server never renews or removes an instance that has taken over the ID, and copies
/// with the same service and endpoint share one instance. Only the first registration may replace another instance.
final class LeaseRenewer: Sendable {
    private struct State {
        var desired: NewInstance
        var lease: Duration?
        /// When the last successful request was sent, which is the earliest time the current lease can have started.
        var renewed: Duration
        /// Whether a heartbeat is in flight.
        var isHeartbeatInFlight = false
        /// Whether the last heartbeat failed. Until one succeeds, this instance is not batched, so that during an
        /// outage each retry does not carry every other ID.
        var isUnbatched = false
        /// Whether the server records holders. Earlier releases renew and remove by ID alone.
        var isHeld: Bool
        /// Whether another instance has the ID.
        var isTaken: Bool = false
        var isStopped = false
    }

    /// The result of the first registration.
    let grant: RegdnsClient.Grant
    var id: String { grant.id }
    private let holder: String
    private let client: RegdnsClient
    private let state: Mutex<State>
    /// Serializes registration requests, so that an older one never overwrites a newer one.
    private let registrationLock = AsyncSemaphore(1)

    /// The assumed lease of a permanent instance, whose heartbeats only detect that it was lost.
    private static let permanentLease: Duration = .seconds(30)
    /// The lease to request for an instance with checks. The server's default assumes that such an instance sends no
    /// heartbeats: it is permanent with probes, and covers two reports of a TTL check.
    private static let checkedInstanceLease: Duration = .seconds(30)
    /// The longest time between attempts to register an ID that another instance has taken.
    private static let takenRetryDelay: Duration = .seconds(2)

    private init(_ client: RegdnsClient, _ desired: NewInstance, holder: String, _ result: RegistrationResult) {
        self.holder = holder
        self.client = client
        grant = result.grant
        var desired = desired
        desired.id = grant.id
        if let lease = result.requestedLease { desired.lease = .time(lease) }
        state = Mutex(State(desired: desired, lease: grant.lease, renewed: result.sent, isHeld: grant.isHeld))
    }

    /// The instance as it was last registered, which is what a re-registration sends.
    var desired: NewInstance { state.withLock { $0.desired } }
    var lease: Duration? { state.withLock { $0.lease } }
    private var isTaken: Bool { state.withLock { $0.isTaken } }
    private var renewal: RegdnsClient.Renewal {
        RegdnsClient.Renewal(id: id, holder: state.withLock { $0.isHeld } ? holder : nil)
    }

    // MARK: Registering

    private struct RegistrationResult {
        let grant: RegdnsClient.Grant
        let sent: Duration
        /// The longer lease that was requested because the first was too short, if any.
        var requestedLease: Duration?
    }

    /// Registers the instance.
    static func make(_ desired: NewInstance, _ client: RegdnsClient) async throws(RegdnsError) -> LeaseRenewer {
        let holder: String = HolderName.make()
        let result = try await register(desired, holder: holder, replaces: true, client)
        return LeaseRenewer(client, desired, holder: holder, result)
    }

    /// Registers an instance. If its lease is shorter than the round trip, registers it again with a lease of four
    /// round trips.
    ///
    /// - Parameter replaces: Whether to replace an instance that has another service or endpoint, or else throw 409.
    private static func register(
        _ desired: NewInstance, holder: String, replaces: Bool, _ client: RegdnsClient
    ) async throws(RegdnsError) -> RegistrationResult {
        let fields: [(String, JSONValue)] = [("holder", .string(holder)), ("replace", .bool(replaces))]
        var desired = desired
        if desired.lease == .usual, !desired.checks.isEmpty { desired.lease = .time(checkedInstanceLease) }
        let sent = client.time.now()
        let grant = try await client.registerOnce(desired, adding: fields)
        let roundTrip = client.time.now() - sent
        guard let lease = grant.lease, roundTrip >= lease else { return RegistrationResult(grant: grant, sent: sent) }
        client.report(RegdnsNotice(.shortLease, id: grant.id, server: client.server))
        var longer = desired
        longer.id = grant.id
        longer.lease = .time(roundTrip * 4)
        let again = client.time.now()
        return RegistrationResult(
            grant: try await client.registerOnce(longer, adding: fields), sent: again, requestedLease: roundTrip * 4)
    }

    private func registerAgain(_ desired: NewInstance, replaces: Bool = false) async throws(RegdnsError) {
        let result = try await Self.register(desired, holder: holder, replaces: replaces, client)
        let wasTaken: Bool = state.withLock { state in
            state.desired = desired
            if let lease = result.requestedLease { state.desired.lease = .time(lease) }
            (state.lease, state.renewed, state.isHeld) = (result.grant.lease, result.sent, result.grant.isHeld)
            defer { state.isTaken = false }
            return state.isTaken
        }
        if wasTaken { client.report(RegdnsNotice(.idRegained, id: id, server: client.server)) }
    }

    /// Updates the registration. The change also applies to later re-registrations.
    func change(_ change: @Sendable (inout NewInstance) -> Void) async throws(RegdnsError) {
        try await registrationLock.take { () async throws(RegdnsError) in
            var desired = self.desired
            let service = desired.service
            change(&desired)
            (desired.id, desired.service) = (id, service)
            guard !state.withLock({ $0.isStopped }) else {
                throw RegdnsError(.gone, servers: [], why: "\(id) was deregistered")
            }
            // Without a recorded holder, a server that was upgraded since would reject a new endpoint.
            try await registerAgain(desired, replaces: !state.withLock { $0.isHeld })
        }
    }

    /// Deregisters the instance, unless another copy shares it or the ID is now another instance's.
    func release(with client: RegdnsClient, exitStatus: Int32) async throws(RegdnsError) {
        guard state.withLock({ $0.isHeld }) else {
            try await client.deregister(id)
            return
        }
        var others: [String] = try await client.release(id, holder: holder, exitStatus: exitStatus)
        for killed in others.filter(HolderName.hasExited) {
            others = try await client.release(id, holder: killed, exitStatus: exitStatus)
        }
        if !others.isEmpty { client.report(RegdnsNotice(.stillShared, id: id, server: client.server)) }
    }

    /// Stops the renewals. No re-registration happens after this returns.
    func end() async { await registrationLock.take { state.withLock { $0.isStopped = true } } }

    // MARK: Heartbeats

    /// Sends heartbeats until the task is cancelled.
    func sendHeartbeats() async {
        client.batcher.join(self)
        defer { client.batcher.leave(self) }
        var failures = 0
        while await client.time.sleep(pause(after: failures)), !state.withLock({ $0.isStopped }) {
            do throws(RegdnsError) {
                try await client.renewals.take { () async throws(RegdnsError) in try await renew() }
                if failures > 0, !isTaken { client.report(RegdnsNotice(.recovered, id: id, server: client.server)) }
                failures = 0
            } catch {
                if error.code == .cancelled { return }
                if failures == 0 {
                    client.report(RegdnsNotice(.waiting, id: id, failure: error, server: client.server))
                }
                failures += 1
            }
        }
    }

    /// Returns the delay until the next heartbeat, about a third of the lease. Jitter spreads out instances that
    /// started together. Retries back off up to the same interval, so that a recovering server is not overwhelmed.
    private func pause(after failures: Int) -> Duration {
        let (lease, renewed, isHeartbeatInFlight) = state.withLock {
            ($0.lease ?? Self.permanentLease, $0.renewed, $0.isHeartbeatInFlight)
        }
        let third = lease / 3 * Double.random(in: 0.75...1)
        // Another instance's batch includes this one and may fail, so check again soon.
        if isHeartbeatInFlight { return third / 8 }
        guard failures == 0 else {
            let backoff = Duration.milliseconds(250) * (1 << min(failures, 10))
            return min(third, backoff * Double.random(in: 0.5...1))
        }
        if isTaken { return min(third, Self.takenRetryDelay * Double.random(in: 0.5...1)) }
        return max(.zero, renewed + third - client.time.now())
    }

    /// Marks a heartbeat as in flight if one is due, and returns whether it did.
    ///
    /// - Parameter asPartOfBatch: Whether it joins another instance's request, which allows it to be sent earlier.
    func begin(at now: Duration, asPartOfBatch: Bool) -> Bool {
        state.withLock { state in
            // A heartbeat is due after a fifth of the lease, or after an eighth if it can share a request.
            let age = (state.lease ?? Self.permanentLease) / (asPartOfBatch ? 8 : 5)
            guard !state.isHeartbeatInFlight, !state.isStopped, !(asPartOfBatch && state.isUnbatched),
                now - state.renewed >= age
            else {
                return false
            }
            state.isHeartbeatInFlight = true
            return true
        }
    }

    /// Marks the heartbeat as no longer in flight.
    ///
    /// - Parameter sent: When the successful heartbeat was sent, or nil if it failed.
    private func end(_ sent: Duration?) {
        state.withLock { state in
            (state.isHeartbeatInFlight, state.isUnbatched) = (false, sent == nil)
            if let sent { state.renewed = max(state.renewed, sent) }
        }
    }

    /// Sends a heartbeat if one is due, batched with those of other instances, and re-registers any that were lost.
    private func renew() async throws(RegdnsError) {
        let sent = client.time.now()
        guard begin(at: sent, asPartOfBatch: false) else { return }
        if isTaken { return try await restore() }
        let isUnbatched = state.withLock { $0.isUnbatched }
        let heartbeatGroup = isUnbatched ? [self] : client.batcher.begin(with: self, at: sent)
        let gone: [String]
        do throws(RegdnsError) {
            // Leave enough time to try every server before the shortest lease expires.
            let time = heartbeatGroup.map { $0.lease ?? Self.permanentLease }.min() ?? Self.permanentLease
            gone = try await client.renew(heartbeatGroup.map(\.renewal), client.servers.withTotalTimeout(time / 3))
        } catch {
            for renewer in heartbeatGroup { renewer.end(nil) }
            throw error
        }
        let lost = Set(gone)
        for renewer in heartbeatGroup where !lost.contains(renewer.id) { renewer.end(sent) }
        for renewer in heartbeatGroup where renewer !== self && lost.contains(renewer.id) {
            Task { await renewer.restoreForOther() }
        }
        if lost.contains(id) { try await restore() }
    }

    /// Re-registers the instance after the server has lost it, unless another instance has taken the ID.
    private func restore() async throws(RegdnsError) {
        defer { state.withLock { $0.isHeartbeatInFlight = false } }
        try await registrationLock.take { () async throws(RegdnsError) in
            guard !state.withLock({ $0.isStopped }) else { return }
            let wasTaken: Bool = isTaken
            if !wasTaken { client.report(RegdnsNotice(.registeredAgain, id: id, server: client.server)) }
            do throws(RegdnsError) {
                try await registerAgain(desired)
            } catch {
                guard error.status == 409 else { throw error }
                state.withLock { ($0.isTaken, $0.isHeld, $0.isUnbatched) = (true, true, true) }
                if !wasTaken { client.report(RegdnsNotice(.idTaken, id: id, failure: error, server: client.server)) }
            }
        }
    }

    /// Re-registers the instance after another instance's batch found it missing. On failure, its own next heartbeat
    /// retries.
    private func restoreForOther() async {
        do throws(RegdnsError) {
            try await client.renewals.take { () async throws(RegdnsError) in try await restore() }
        } catch {
            state.withLock { $0.isUnbatched = true }
        }
    }
}

extension RegdnsClient {
    /// The URL of the preferred server.
    var server: String { servers.current.address.description }
}
