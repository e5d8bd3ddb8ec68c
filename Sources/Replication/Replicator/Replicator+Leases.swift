import RegistryStore

/// Drives the `LeaseManager` and applies its effects.
extension Replicator {
    /// The maximum number of overdue leases handled per step.
    private static let maxDueLeases = 2_000

    /// Passes new heartbeats, a timer tick and the overdue leases to the lease manager.
    mutating func tickLeases() {
        defer { registry.publishPreservedLeases() }
        let heartbeats = registry.takeHeartbeats()
        if !heartbeats.isEmpty { feed(.heartbeats(heartbeats)) }
        holdLeasesWhileJoining()
        feed(.tick)
        let due = registry.dueLeases(limit: Self.maxDueLeases, at: now)
        guard !leaseManager.isOnHold else {
            // Readers and forwarded heartbeats would treat an overdue lease as ended.
            if !due.isEmpty { registry.restartLeases() }
            return
        }
        // Self-preservation delays expiry when too many leases are overdue together. While it is active, the lease
        // manager gets the counts even if no lease is due.
        guard !due.isEmpty || leaseManager.preserves else { return }
        let own = registry.ownLeases()
        feed(.due(due, ownCount: own.counted, preservedCount: own.preserved))
    }

    /// A node rejects heartbeats until it is ready, so nothing expires meanwhile, and its leases then start again.
    ///
    /// Next to a ready peer, the hold is limited: clients can go there, and no peer expires a live node's leases.
    mutating func holdLeasesWhileJoining() {
        // A node that lacks room gets it from expiry.
        let isJoining: Bool = phase != .ready && !lacksRoom
        let since: Int64 = joiningSince ?? now.monotonic
        joiningSince = isJoining ? since : nil
        if !isJoining || bootstrap.readyPeers.isEmpty {
            leaseHoldEnd = now.monotonic &+ ReplicatorSettings.maxLeaseHold
        }
        let isOnHold: Bool = isJoining && now.monotonic < leaseHoldEnd
        guard isOnHold != leaseManager.isOnHold else { return }
        leaseManager.isOnHold = isOnHold
        guard !isOnHold, now.monotonic &- since > leaseManager.settings.minPause else { return }
        registry.restartLeases()
        for effect in leaseManager.restartAbsentOwners() { perform(effect) }
    }

    /// Applies heartbeats that a peer forwarded.
    mutating func renew(_ frame: RenewFrame, from sender: String) {
        // The upper 48 bits of the hybrid logical clock are the sender's Unix time in milliseconds.
        let sent = clocks.ownTime(of: Int64(clamping: frame.hlc >> 16), from: sender, now: now)
        let refused = registry.renewForwarded(
            frame.renewals.map { (id: $0.id, age: $0.ageMilliseconds) }, sentUnix: sent)
        let old = frame.renewals(of: refused, sentUnix: sent, now: now)
        feed(.renewed(batch: frame.batch, from: sender, refused: old))
    }

    /// Passes an event to the lease manager and performs the resulting effects.
    mutating func feed(_ event: LeaseEvent) {
        for effect in leaseManager.step(event, now: now, leaseReader: registry) { perform(effect) }
    }

    private mutating func perform(_ effect: LeaseEffect) {
        switch effect {
        case .send(let frame, let name): send(frame.body, to: name)
        case .adopt(let ids, let peer):
            if let peer, isPeer(peer) { adopt(ids, after: peer) } else { adopt(ids) }
        case .expire(let ids, let ownerNode): registry.expire(ids, ownedBy: ownerNode)
        case .preserve(let ids, let ownerNode): registry.preserve(ids, ownedBy: ownerNode)
        case .endPreserving(let ownerNode): registry.endPreserving(ownedBy: ownerNode)
        case .extendOwn(let pause): registry.extendLeases(afterPause: pause)
        }
    }

    /// Takes ownership of those leases that still exist.
    mutating func adopt(_ ids: [LeaseID]) {
        for id in ids where registry.lease(id) != nil {
            do {
                try registry.adopt(id)
            } catch {
                // The lease expired after the check. The next heartbeat will retry.
                counters.adoptionsFailed += 1
            }
        }
    }
}
