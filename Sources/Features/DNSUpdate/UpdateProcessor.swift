import Basics
import DNSServer
import DNSWire
import RegistryStore
import TSIG

/// Evaluates authenticated updates one at a time, and writes each as one batch (RFC 2136 §3).
struct UpdateProcessor: Sendable {
    enum Outcome: Sendable {
        case applied(written: [DynamicRecord], removed: [DynamicRecord])
        /// The request has been processed before, with this result.
        case replayed(RCODE)
    }

    /// Calls `DNSView.contents`. Returns nil while the server is not ready.
    typealias NameLookup = @Sendable (OwnerName, _ includesRRsets: Bool) -> NameContents?

    /// The most updates that may wait for their turn. Further ones get SERVFAIL.
    static let maxWaiting = 1024
    /// Clients have retransmitted or given up by then.
    private static let maxWaitMilliseconds: Int64 = 5000
    /// How often an update is evaluated before it fails because of other nodes' writes to an external store.
    private static let maxAttempts = 10
    /// The number of attempts that wait for a mirror to match a `NameVersion`. A restore can make them differ for good.
    private static let maxCatchUpAttempts = 6

    let writer: any RegistryWriter
    let log: UpdateLog
    let clock: RegistryClock
    private let publishSerial: SerialPublisher?
    private let contents: NameLookup
    private let semaphore = AsyncSemaphore(1)

    init(
        writer: any RegistryWriter, log: UpdateLog, clock: RegistryClock, publishSerial: SerialPublisher? = nil,
        contents: @escaping NameLookup
    ) {
        self.publishSerial = publishSerial
        self.writer = writer
        self.log = log
        self.clock = clock
        self.contents = contents
    }

    var waitingCount: Int { semaphore.waitingCount }

    /// If this throws, no record has changed, unless a store did not confirm the write.
    func process(_ session: TSIGSession, policy: UpdatePolicy) async throws(UpdateRejection) -> Outcome {
        // Replays skip the queue, which copies of one captured message could otherwise fill.
        if let outcome = try await replay(of: session) { return outcome }
        let message = try UpdateMessage(session.unsignedRequest)
        guard waitingCount < Self.maxWaiting else {
            throw UpdateRejection(.servFail, "\(Self.maxWaiting) updates are already waiting")
        }
        let deadline = clock.monotonicMilliseconds() + Self.maxWaitMilliseconds
        let outcome = try await semaphore.takeUnlessCancelled { () async throws(UpdateRejection) -> Outcome? in
            guard clock.monotonicMilliseconds() <= deadline else { return nil }
            return try await apply(message, session, policy)
        }
        guard let outcome = outcome ?? nil else {
            throw UpdateRejection(.servFail, "timed out waiting for earlier updates to be stored")
        }
        return outcome
    }

    private func apply(
        _ message: UpdateMessage, _ session: TSIGSession, _ policy: UpdatePolicy
    ) async throws(UpdateRejection) -> Outcome {
        for attempt in 0..<Self.maxAttempts {
            if attempt > 0 { try? await Task.sleep(for: .milliseconds(Int.random(in: 5...15) * attempt)) }
            if let outcome = try await replay(of: session) { return outcome }
            let tenant = try authorize(message, key: session.keyName, policy)
            // With the built-in store, the semaphore alone orders this node's updates.
            let versions = log.registry.isMirror ? message.names.map { ($0, log.version(of: $0)) } : []
            if message.comparesSerial, await publishSerial?(message.zone) == false { throw .notReady }
            let states = try read(message, in: tenant)
            let isCurrent = versions.allSatisfy { name, version in version.matches(states[name]?.storedRecords ?? []) }
            guard isCurrent || attempt >= Self.maxCatchUpAttempts else { continue }

            let now = clock.unixMilliseconds()
            let author = NameState.Author(keyName: session.keyName.textWithoutFinalDot, unixMilliseconds: now)
            let plan = UpdatePlan(message, states: states, author: author)
            // A rejection is stored too. Otherwise its replay could succeed once the data has changed.
            var intents = plan.intents(in: tenant)
            intents.append(try log.put(plan.rcode, of: session, unixSeconds: now / 1000))
            intents += versions.map { name, version in version.put(plan.records[name] ?? [], by: session) }
            guard try await write(intents) else { continue }
            if let rejection = plan.rejection { throw rejection }
            return .applied(written: plan.written, removed: plan.removed)
        }
        throw UpdateRejection(.servFail, "other nodes keep updating the same names")
    }

    /// Returns the first result of a request, or nil if it has not been processed before.
    private func replay(of session: TSIGSession) async throws(UpdateRejection) -> Outcome? {
        guard let rcode = log.result(of: session) else { return nil }
        // The built-in store shows a write before it is persisted, and even if that fails. An empty batch waits for it.
        if !log.registry.isMirror { _ = try await write([]) }
        return .replayed(rcode)
    }

    /// Checks the zone section and the policy (RFC 2136 §3.1, §3.3), and returns the zone's tenant.
    private func authorize(
        _ message: UpdateMessage, key: OwnerName, _ policy: UpdatePolicy
    ) throws(UpdateRejection) -> Namespace {
        // The apex of a domain has the records of all instances below it, which are expensive to collect.
        guard writer.hasContent, let apex = contents(message.zone, false) else { throw .notReady }
        // Reverse names outside all zones are served individually, so the client may choose any zone for them.
        guard apex.zone.map({ $0 == message.zone }) ?? apex.servesDynamicRecords else {
            let reason = apex.zone.map { "this name is in the zone \($0)" } ?? "this server does not have the zone"
            throw UpdateRejection(.notAuth, reason, extendedError: .notAuthoritative)
        }
        if let name = message.names.first(where: { !$0.isSubdomain(of: message.zone) }) {
            throw UpdateRejection(.notZone, "\(name) is outside the zone")
        }
        try policy.authorize(message, key: key)
        return apex.tenant
    }

    private func read(_ message: UpdateMessage, in tenant: Namespace) throws(UpdateRejection) -> [OwnerName: NameState]
    {
        var additions: Set<OwnerName> = []
        for case (let name, .add) in message.operations { additions.insert(name) }
        var states: [OwnerName: NameState] = [:]
        for name in message.names {
            guard let contents = contents(name, true) else { throw .notReady }
            // This also keeps an update out of another tenant's nested domain.
            if let zone = contents.zone, zone != message.zone {
                throw UpdateRejection(.notZone, "\(name) is in the zone \(zone)")
            }
            guard contents.servesDynamicRecords || !additions.contains(name) else {
                throw .prohibited("\(name) is delegated, aliased, reserved or in a pre-signed zone")
            }
            if contents.isQueryWildcard, additions.contains(name) {
                throw .prohibited("\(name) has the label 'any', which is a wildcard for registrations")
            }
            states[name] = NameState(
                name, isApex: name == message.zone, isService: contents.isService,
                records: log.registry.dynamicRecords(at: name, in: tenant),
                other: contents.otherRRsets, isOverriddenByHosts: contents.isOverriddenByHosts)
        }
        return states
    }

    /// Returns false if another node has written one of the log's entries first.
    private func write(_ intents: [Intent]) async throws(UpdateRejection) -> Bool {
        do {
            try await writer.apply(intents)
            return true
        } catch {
            if case .preconditionFailed = error { return false }
            var rejection = UpdateRejection(
                .servFail, "cannot store the update: \(error.reason)",
                extendedError: error.memoryLimitText == nil ? nil : .other)
            rejection.extraText = error.memoryLimitText
            throw rejection
        }
    }
}
