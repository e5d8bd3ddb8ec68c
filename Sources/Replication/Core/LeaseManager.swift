import Metrics
package import RegistryStore

/// Manages lease ownership on one node: forwards heartbeats to lease owners, takes over the leases of absent owners and
/// decides which leases expire. A lease's *owner* is the node that tracks its deadline. If the owner is absent (it
/// failed or left), one other node, its *successor*, tracks the deadline instead.
///
/// This is a deterministic state machine that turns events and the time into effects. It reads the registry but never
/// modifies it.
package struct LeaseManager: Sendable {
    let settings: LeaseManagerSettings
    /// The live members, including this node, sorted bytewise.
    var members: [String]
    /// The other members that lack entries because their memory is full, sorted bytewise.
    var fullMembers: [String] = []
    var outbox = HeartbeatOutbox()
    /// The absent owners, sorted bytewise by name.
    var absent: [AbsentOwner] = []
    /// The handovers received from leaving nodes.
    var handedOver: [HandedOver] = []
    /// Delays mass expiry. Nil if preservation is off.
    var preserver: LeasePreserver?
    /// True from leaving the cluster until a peer joins again. The other nodes still renew their leases but this node
    /// does not hear of it, so it must not act as a successor.
    var hasLeft = false
    /// While true, no lease of an absent owner expires.
    var isOnHold: Bool = false
    private var pauseMonitor: PauseMonitor
    /// When to look for leases of absent owners next, in monotonic milliseconds.
    private var nextScan: Int64 = .min

    package private(set) var counts = Counts()

    /// Counters since the start.
    package struct Counts: Hashable, Sendable, MetricSet {
        package static let metricPrefix: String = "regdns_replication_"

        @Metric(.counter("leases_adopted", "Leases that this node took over from other nodes.")) package var adopted = 0
        @Metric(.counter("heartbeat_batches", "Heartbeat batches forwarded to the nodes that own the leases."))
        package var batches = 0
        @Metric(.counter("heartbeat_batches_repeated", "Heartbeat batches retransmitted because they got no response."))
        package var repeats = 0
        @Metric(.counter("heartbeat_batches_unanswered", "Heartbeat batches that never got a response."))
        package var unanswered = 0
        @Metric(.counter("leases_preserved", "Expired leases that --preservation retained.")) package var preserved = 0
        @Metric(
            .counter(
                "leases_ended_as_steward",
                "Leases that this node expired as the successor of a failed or departed owner."))
        package var expiredAsSuccessor = 0
        /// Handover entries dropped at the limit. These leases get their full duration again.
        package var handedOverBeyondLimit = 0
    }

    /// An absent owner and, if this node is its successor, the deadlines of its leases.
    struct AbsentOwner: Sendable {
        let name: String
        /// The deadline of each lease, set when this node became the successor.
        var deadlines: [LeaseID: Int64] = [:]
        /// Whether some of them may be preserved here.
        var isPreserved = false

        /// Clears the deadlines, either to stop tracking the leases or to restart them.
        mutating func forget() -> [LeaseEffect] {
            deadlines = [:]
            guard isPreserved else { return [] }
            isPreserved = false
            return [.endPreserving(of: name)]
        }
    }

    /// The lease deadlines that an owner reported when it left.
    struct HandedOver: Sendable {
        let ownerNode: String
        /// When its last handover frame arrived.
        let at: Int64
        let deadlines: [LeaseID: Int64]
    }

    package init(_ settings: LeaseManagerSettings) {
        self.settings = settings
        members = [settings.node]
        pauseMonitor = PauseMonitor(minPause: settings.minPause)
        preserver = settings.preservation.map { LeasePreserver($0) }
    }

    /// Handles an event and returns the resulting effects. `now` must come from the registry's clock.
    package mutating func step(_ event: LeaseEvent, now: Moment, leaseReader: some LeaseReader) -> [LeaseEffect] {
        switch event {
        case .members(let names): return setMembers(names, now: now.monotonic, leaseReader)
        case .tick: return tick(now, leaseReader)
        case .heartbeats(let heartbeats): return forward(heartbeats, now: now.monotonic, leaseReader)
        case .renewed(let batch, let sender, let refused): return acknowledge(batch, to: sender, refused, leaseReader)
        case .answered(let response, let sender):
            let refused = outbox.complete(response.batch, by: sender, refused: response.refused, now: now.monotonic)
            return adopt(refused, syncWith: isAlive(sender) ? sender : nil, leaseReader)
        case .due(let leases, let ownCount, let preservedCount):
            return expireOrPreserve([(settings.node, leases)], own: (ownCount, preservedCount), now: now.monotonic)
        case .handover(let leases, let ownerNode): return recordHandover(leases, from: ownerNode, now: now.monotonic)
        case .leaving: return leave(leaseReader.leases(ownedBy: settings.node))
        }
    }

    private mutating func tick(_ now: Moment, _ leaseReader: some LeaseReader) -> [LeaseEffect] {
        var effects: [LeaseEffect] = []
        if let pause = pauseMonitor.check(now: now.monotonic) {
            effects.append(.extendOwn(afterPause: pause))
            effects += restartAbsentOwners()
        }
        if now.monotonic >= nextScan {
            nextScan = now.monotonic &+ settings.scanInterval
            effects += trackAbsentOwners(leaseReader.ownerNodes(), now: now.monotonic, leaseReader)
        }
        let outboxResult = outbox.tick(now, settings)
        counts.batches += outboxResult.batches
        counts.repeats += outboxResult.repeats
        counts.unanswered += outboxResult.unanswered
        effects += outboxResult.frames
        effects += adopt(outboxResult.abandoned, syncWith: nil, leaseReader)
        return isOnHold ? effects : effects + expireOverdue(now: now.monotonic, leaseReader)
    }

    /// Restarts the deadlines of the absent owners' leases, after a time in which this node accepted no heartbeats.
    mutating func restartAbsentOwners() -> [LeaseEffect] {
        nextScan = .min
        return absent.indices.flatMap { absent[$0].forget() }
    }

    // MARK: Members

    /// How long after a handover the owner's departure may be noticed for the handover to apply. Must not exceed the
    /// minimum grace period.
    private static let handoverValidity: Int64 = 10_000

    func isAlive(_ name: String) -> Bool { members.containsSorted(name) }

    private mutating func setMembers(_ names: [String], now: Int64, _ leaseReader: some LeaseReader) -> [LeaseEffect] {
        var names = names
        if !names.contains(where: { sameName($0, settings.node) }) { names.append(settings.node) }
        let before = members
        members = names.sorted(by: precedes)
        if before.count == 1, members.count > 1 { hasLeft = false }
        let departed = before.filter { !isAlive($0) }
        let returned = members.filter { !before.containsSorted($0) }
        preserver?.updateMembers(members, departed: departed, now: now)
        var effects: [LeaseEffect] = []
        for index in absent.indices where isAlive(absent[index].name) { effects += absent[index].forget() }
        absent = absent.filter { !isAlive($0.name) }
        // Drop stale handovers. An owner may restart before its departure is noticed, and its old handover then no
        // longer applies.
        handedOver.removeAll { handed in
            returned.contains { sameName($0, handed.ownerNode) }
                || now &- handed.at > Self.handoverValidity && departed.contains { sameName($0, handed.ownerNode) }
        }
        return effects + trackAbsentOwners(departed, now: now, leaseReader)
    }

    /// Returns the node responsible for an owner's leases: the owner if it is alive, otherwise its successor.
    func responsibleNode(for ownerNode: String) -> String {
        isAlive(ownerNode) ? ownerNode : Rendezvous.successor(of: ownerNode, among: members) ?? settings.node
    }

    // MARK: Heartbeats

    /// Queues heartbeats for the nodes responsible for their leases. Takes ownership instead if that is this node or
    /// the outbox is full.
    private mutating func forward(
        _ heartbeats: [ForwardedHeartbeat], now: Int64, _ leaseReader: some LeaseReader
    ) -> [LeaseEffect] {
        var own: [RenewFrame.Renewal] = []
        for heartbeat in heartbeats {
            let target = responsibleNode(for: heartbeat.ownerNode)
            if sameName(target, settings.node) || !outbox.add(heartbeat, for: target, settings) {
                own.append(RenewFrame.Renewal(id: heartbeat.id, ageMilliseconds: max(0, now &- heartbeat.at)))
            }
        }
        return adopt(own, syncWith: nil, leaseReader)
    }

    /// Responds to a peer's heartbeat batch. `refused` holds the heartbeats that the registry did not apply.
    private mutating func acknowledge(
        _ batch: UInt64, to sender: String, _ refused: [RenewFrame.Renewal], _ leaseReader: some LeaseReader
    ) -> [LeaseEffect] {
        // The first heartbeat for a lease of an absent owner makes the successor its owner.
        let adoptable = refused.filter { renewal in
            leaseReader.lease(renewal.id).map {
                !isAlive($0.ownerNode) && sameName(responsibleNode(for: $0.ownerNode), settings.node)
            }
                ?? false
        }
        // The batch of an earlier release can be slightly longer. An omitted lease is refused at its next heartbeat.
        let others: [LeaseID] = refused.filter { !adoptable.contains($0) }.prefix(LeaseList.maxIDs).map(\.id)
        return adopt(adoptable, syncWith: nil, leaseReader) + [
            .send(Frame(.renewAnswer(RenewResponseFrame(batch: batch, refused: others))), to: sender)
        ]
    }

    /// Takes ownership of the leases that these heartbeats renew. Skips heartbeats older than their lease's duration,
    /// as after a stall: the owner has already expired such a lease, and adopting it would resurrect it.
    private mutating func adopt(
        _ heartbeats: [RenewFrame.Renewal], syncWith peer: String?, _ leaseReader: some LeaseReader
    ) -> [LeaseEffect] {
        // The time it takes to establish that an owner is not responding.
        let delay = settings.adoptAfter &+ settings.minPause
        let ids = heartbeats.filter {
            $0.ageMilliseconds <= max(leaseReader.lease($0.id)?.lengthMilliseconds ?? 0, delay)
        }
        .map(\.id)
        guard !ids.isEmpty else { return [] }
        counts.adopted += ids.count
        for index in absent.indices { for id in ids { absent[index].deadlines[id] = nil } }
        return [.adopt(ids, syncWith: peer)]
    }

    /// Sets the preservation rules, or turns preservation off with nil.
    package mutating func setPreservation(_ rules: Preservation?) {
        guard preserver?.rules != rules else { return }
        preserver = rules.map { LeasePreserver($0) }
        preserver?.updateMembers(members, departed: [], now: 0)
    }

    package var preservation: Preservation? { preserver?.rules }

    /// Whether overdue leases are currently being preserved.
    package var preserves: Bool { preserver?.isPaused ?? false }

    mutating func recordHandoverOverflow(_ count: Int) { counts.handedOverBeyondLimit += count }

    /// - Parameter preserved: The number of newly preserved leases.
    mutating func recordExpiries(_ count: Int, preserved: Int, isOwn: Bool) {
        counts.preserved += preserved
        if !isOwn { counts.expiredAsSuccessor += count }
    }
}
