// A name at a second address is a member that has moved, or another node with the same name. Only a probe of the first
// address can tell them apart.

extension MembershipCore {
    /// The probe intervals between two probes of one member out of turn, so that a duplicate cannot take all probes.
    private static let moveProbePause: Milliseconds = 5

    /// Returns whether a member may take the new address in `alive` now. If not, it may once it fails a probe.
    mutating func admitsMove(of member: Member, to alive: Alive) -> Bool {
        if member.state == .left { return true }
        if member.state == .dead, settings.reclaimAfter > 0, now - member.since > settings.reclaimAfter { return true }
        // Without a higher incarnation, this may be a late message about an earlier address.
        guard settings.followsAddresses, !isOwn(member.name), alive.incarnation > member.incarnation else {
            return false
        }
        if member.state == .alive { table.update(member.name) { $0.pendingMove = alive } }
        return member.state != .alive
    }

    /// Returns a member whose address must be probed to decide on its move.
    mutating func nextMoveToProbe() -> Member? {
        let member = table.members.first { $0.pendingMove != nil && $0.state == .alive && $0.nextMoveProbe <= now }
        guard let member else { return nil }
        let next: Milliseconds = now + Self.moveProbePause * timing.probeInterval
        table.update(member.name) { $0.nextMoveProbe = next }
        return member
    }

    /// Applies the pending move of a member that is no longer alive at its address.
    mutating func completeMove(of name: NodeName) {
        guard let alive = table[name]?.pendingMove else { return }
        table.update(name) { $0.pendingMove = nil }
        mergeAlive(alive)
    }

    /// Advertises another address for this node.
    mutating func move(to address: GossipAddress) {
        settings.address = address
        table.update(name) { $0.address = address }
        if !hasBegunToLeave { update(meta: meta) }
    }
}
