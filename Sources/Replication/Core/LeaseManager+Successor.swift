import RegistryStore

/// Acting as a successor: the node that tracks and expires the leases of an owner that has failed or left.
extension LeaseManager {
    /// Records the absent owners and tracks the leases of those whose successor is this node.
    mutating func trackAbsentOwners(_ ownerNodes: [String], now: Int64, _ leaseReader: some LeaseReader)
        -> [LeaseEffect]
    {
        for ownerNode in ownerNodes
        where !isAlive(ownerNode) && !ownerNode.isEmpty && !absent.contains(where: { sameName($0.name, ownerNode) }) {
            absent.append(AbsentOwner(name: ownerNode))
        }
        absent.sort { precedes($0.name, $1.name) }
        guard !hasLeft else { return [] }
        return absent.indices.flatMap { index in
            let name = absent[index].name
            guard tracksLeases(of: name) else { return [LeaseEffect]() }
            return trackLeases(ofOwnerAt: index, for: leaseReader.leases(ownedBy: name), now: now)
        }
    }

    /// Returns whether this node is the successor of an absent owner, or replaces a successor that is full. A full
    /// node may not have all of the owner's leases, and those would never expire.
    private func tracksLeases(of ownerNode: String) -> Bool {
        let successor = responsibleNode(for: ownerNode)
        guard fullMembers.containsSorted(successor) else { return sameName(successor, settings.node) }
        let substitute = Rendezvous.successor(of: ownerNode, among: members.filter { !fullMembers.containsSorted($0) })
        return substitute.map { sameName($0, settings.node) } ?? false
    }

    /// Sets a deadline for each newly seen lease and drops the deadlines of removed ones. A lease gets its full
    /// duration plus a grace period from now, or less if its owner reported the remaining time in a handover.
    private mutating func trackLeases(ofOwnerAt index: Int, for leases: [LeaseInfo], now: Int64) -> [LeaseEffect] {
        guard !leases.isEmpty else { return absent[index].forget() }
        let handed = handedOver.first { sameName($0.ownerNode, absent[index].name) }?.deadlines ?? [:]
        let known = absent[index].deadlines
        var deadlines: [LeaseID: Int64] = [:]
        for lease in leases where !lease.isSuspended {
            let grace = settings.grace(lease.lengthMilliseconds)
            let fresh =
                handed[lease.id].map { min($0, now &+ lease.lengthMilliseconds) &+ grace } ?? now
                &+ lease.lengthMilliseconds &+ grace
            deadlines[lease.id] = known[lease.id] ?? fresh
        }
        absent[index].deadlines = deadlines
        return []
    }

    /// Expires the overdue leases of absent owners.
    mutating func expireOverdue(now: Int64, _ leaseReader: some LeaseReader) -> [LeaseEffect] {
        let due = absent.compactMap { ownerNode -> DueLeasesOfOwner? in
            let overdue = ownerNode.deadlines.filter { $0.value <= now }.keys.sorted().prefix(
                settings.maxExpiriesPerTick)
            return overdue.isEmpty
                ? nil : (ownerNode.name, leaseReader.describe(Array(overdue), ownedBy: ownerNode.name))
        }
        return due.isEmpty ? [] : expireOrPreserve(due, own: nil, now: now)
    }

    typealias DueLeasesOfOwner = (ownerNode: String, leases: [DueLease])

    /// Expires the overdue leases that preservation allows. Preserved leases come due again later.
    ///
    /// - Parameter own: For this node's own leases, how many it owns and how many are preserved. Nil for leases of
    ///   absent owners.
    mutating func expireOrPreserve(_ due: [DueLeasesOfOwner], own: (count: Int, preserved: Int)?, now: Int64)
        -> [LeaseEffect]
    {
        let all = due.flatMap(\.leases)
        // Decide for all owners together, so that the last instance of a service that spans several owners is preserved
        // too.
        let expiring = Set(preserver?.admit(all, own: own, now: now) ?? all.map(\.id))
        return due.flatMap { ownerNode, leases in
            let expired = leases.map(\.id).filter(expiring.contains)
            let retained = leases.filter { !expiring.contains($0.id) }
            recordExpiries(expired.count, preserved: retained.count { !$0.isPreserved }, isOwn: own != nil)
            if own == nil, let index = absent.firstIndex(where: { sameName($0.name, ownerNode) }) {
                // Check the preserved leases again in a second.
                for lease in leases { absent[index].deadlines[lease.id] = now &+ 1000 }
                for id in expired { absent[index].deadlines[id] = nil }
                if !retained.isEmpty { absent[index].isPreserved = true }
            }
            // A lease that is still marked as preserved has not been renewed, so it needs no new mark.
            let fresh = retained.filter { !$0.isPreserved }.map(\.id)
            return (expired.isEmpty ? [] : [LeaseEffect.expire(expired, of: ownerNode)])
                + (fresh.isEmpty ? [] : [.preserve(fresh, of: ownerNode)])
        }
    }

    // MARK: Leaving

    /// Sends the remaining time of this node's leases to its successor.
    mutating func leave(_ leases: [LeaseInfo]) -> [LeaseEffect] {
        hasLeft = true
        var effects: [LeaseEffect] = []
        for index in absent.indices { effects += absent[index].forget() }
        let others = members.filter { !sameName($0, settings.node) }
        guard let successor = Rendezvous.successor(of: settings.node, among: others) else { return effects }
        let running = leases.compactMap { lease in
            lease.remainingMilliseconds.map { Handover(id: lease.id, remainingMilliseconds: $0) }
        }
        for part in LeaseList.split(running, milliseconds: \.remainingMilliseconds) {
            effects.append(.send(Frame(.handover(part)), to: successor))
        }
        return effects
    }

    /// The maximum number of nodes whose handover is remembered.
    private static let maxHandoverOwners = 64

    /// Records the handover of a leaving owner.
    mutating func recordHandover(_ leases: [Handover], from ownerNode: String, now: Int64) -> [LeaseEffect] {
        let index = handedOver.firstIndex { sameName($0.ownerNode, ownerNode) }
        var deadlines = index.map { handedOver[$0].deadlines } ?? [:]
        if let index { handedOver.remove(at: index) }
        let others = handedOver.reduce(0) { $0 + $1.deadlines.count }
        var droppedCount = 0
        for lease in leases {
            guard deadlines[lease.id] != nil || others + deadlines.count < settings.maxHandoverLeases else {
                droppedCount += 1
                continue
            }
            let end = now.addingReportingOverflow(lease.remainingMilliseconds)
            deadlines[lease.id] = end.overflow ? nil : end.partialValue
        }
        recordHandoverOverflow(droppedCount)
        handedOver.append(HandedOver(ownerNode: ownerNode, at: now, deadlines: deadlines))
        if handedOver.count > Self.maxHandoverOwners { handedOver.removeFirst() }
        return []
    }
}
