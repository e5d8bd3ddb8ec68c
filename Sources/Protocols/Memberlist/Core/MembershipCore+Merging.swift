// The merge rules for alive, suspect and dead messages. Each carries the member's incarnation, a counter that
// only the member itself raises. A message with an older incarnation than the known one is ignored.

extension MembershipCore {
    /// The most that one accusation can raise this node's incarnation. Otherwise a forged value near 2^32 would make
    /// further refutations impossible.
    static let maxIncarnationJump: UInt32 = 1 << 24

    // MARK: Alive

    /// Validates an alive message and merges it into the member table.
    mutating func mergeAlive(_ alive: Alive) {
        guard !(isOwn(alive.node) && hasBegunToLeave) else { return }
        guard let versions = alive.versions, versions.isUsable,
            let address = GossipAddress(ip: alive.address ?? [], port: alive.port), address.port > 0,
            (1...NodeName.maxByteCount).contains(alive.node.bytes.count),
            alive.meta?.count ?? 0 <= CoreSettings.maxMetaBytes, settings.admits(address),
            settings.mark?.matches(alive.meta) != false
        else {
            counters.invalidMembers += 1
            return
        }
        if let known = table[alive.node] {
            mergeAlive(alive, versions, address, known: known)
        } else {
            addMember(alive, versions, address)
        }
    }

    private mutating func addMember(_ alive: Alive, _ versions: ProtocolVersions, _ address: GossipAddress) {
        guard alive.incarnation > 0 else { return }
        guard table.count < settings.limits.members else {
            counters.membersBeyondLimit += 1
            return
        }
        let member = Member(
            name: alive.node, address: address, meta: alive.meta ?? [], versions: versions,
            incarnation: alive.incarnation, state: .alive, since: now)
        table.insert(member, &generator)
        gossip(.alive(alive), about: alive.node)
        recordAlive(member)
        notify(.joined(member))
    }

    private mutating func mergeAlive(
        _ alive: Alive, _ versions: ProtocolVersions, _ address: GossipAddress, known: Member
    ) {
        // A known name at a different address is a conflict, unless the name may be reused.
        let hasNewAddress = address != known.address
        if hasNewAddress, !admitsMove(of: known, to: alive) {
            counters.conflicts += 1
            notify(.conflict(known, other: address))
            return
        }
        if isOwn(alive.node) {
            guard alive.incarnation >= incarnation else { return }
            let isEcho = alive.incarnation == incarnation && (alive.meta ?? []) == meta && versions == known.versions
            if !isEcho { refute(alive.incarnation) }
            return
        }
        guard alive.incarnation > known.incarnation || hasNewAddress else { return }
        if known.state == .dead, alive.incarnation > known.incarnation, !hasNewAddress { counters.falseDeaths += 1 }
        let now = now
        table.update(alive.node) { member in
            member.incarnation = alive.incarnation
            member.address = address
            member.meta = alive.meta ?? []
            member.versions = versions
            member.pendingMove = nil
            member.suspicion = nil
            if member.state.isDeadOrLeft { member.leaveTime = nil }
            if member.state != .alive {
                member.state = .alive
                member.since = now
            }
        }
        suspects.removeAll { $0 == alive.node }
        // The result of a probe of the old address says nothing about the new one.
        if hasNewAddress, probe?.node == alive.node { probe = nil }
        gossip(.alive(alive), about: alive.node)
        guard let member = table[alive.node] else { return }
        recordAlive(member)
        if known.state.isDeadOrLeft {
            notify(.joined(member))
        } else if known.meta != member.meta || hasNewAddress {
            notify(.updated(member))
        }
    }

    private mutating func recordAlive(_ member: Member) {
        aliveUpdateCount += 1
        invalidateViewDigest()
        candidates.record(member.name, at: member.address, now: now)
        peak.record(peerCount, now: now)
    }

    // MARK: Suspect

    mutating func suspect(_ accusation: Accusation) {
        guard let known = table[accusation.node], accusation.incarnation >= known.incarnation else { return }
        if known.state == .suspect {
            var isNew = false
            table.update(known.name) { isNew = $0.suspicion?.confirm(accusation.from) ?? false }
            if isNew { gossip(.suspect(accusation), about: known.name) }
            return
        }
        guard known.state == .alive else { return }
        guard !isOwn(known.name) else {
            refute(accusation.incarnation)
            return
        }
        gossip(.suspect(accusation), about: known.name)
        let minTimeout = GossipFormulas.minSuspicionTimeout(timing, nodes: table.count)
        let expectedConfirmations = timing.suspicionMultiplier - 2
        let suspicion = Suspicion(
            by: accusation.from, start: now, minTimeout: minTimeout,
            maxTimeout: minTimeout * Milliseconds(timing.suspicionMaxMultiplier),
            // Require no confirmations if the cluster is too small to provide them.
            expectedConfirmations: table.count - 2 < expectedConfirmations ? 0 : expectedConfirmations)
        table.update(known.name) { member in
            member.incarnation = accusation.incarnation
            member.state = .suspect
            member.since = suspicion.start
            member.suspicion = suspicion
        }
        suspects.append(known.name)
        counters.suspicions += 1
        notify(.suspected(known.name, by: accusation.from))
        completeMove(of: known.name)
    }

    /// Declares suspects dead once their suspicion has timed out.
    mutating func expireSuspicions() {
        for name in suspects {
            guard let member = table[name], let suspicion = member.suspicion, suspicion.deadline <= now else {
                continue
            }
            markDead(Accusation(incarnation: member.incarnation, node: name, from: self.name))
        }
    }

    var nextSuspicionDeadline: Milliseconds? { suspects.compactMap { table[$0]?.suspicion?.deadline }.min() }

    // MARK: Dead

    mutating func markDead(_ accusation: Accusation) {
        guard let known = table[accusation.node], accusation.incarnation >= known.incarnation,
            !known.state.isDeadOrLeft
        else { return }
        if isOwn(known.name), !hasBegunToLeave {
            refute(accusation.incarnation)
            return
        }
        gossip(.dead(accusation), about: known.name)
        let hasLeft = accusation.node == accusation.from || known.leaveTime != nil
        let now = now
        table.update(known.name) { member in
            member.incarnation = accusation.incarnation
            member.state = hasLeft ? .left : .dead
            member.since = now
            member.suspicion = nil
        }
        suspects.removeAll { $0 == known.name }
        invalidateViewDigest()
        guard let member = table[known.name], !isOwn(known.name) else { return }
        if hasLeft {
            candidates.forget(known.name)
            peak.leave()
            notify(.left(member))
        } else {
            counters.deaths += 1
            candidates.record(known.name, at: known.address, now: now)
            expediteRejoin()
            notify(.failed(member))
            completeMove(of: known.name)
        }
    }

    /// Changes a dead member's state to left.
    mutating func markLeft(_ name: NodeName) {
        guard table[name]?.state == .dead else { return }
        table.update(name) { $0.state = .left }
        candidates.forget(name)
        peak.leave()
        if let member = table[name] { notify(.left(member)) }
    }

    /// Whether this node has announced its leave. From then on it refutes nothing.
    var hasBegunToLeave: Bool {
        switch phase {
        case .leaving, .left: true
        case .created, .running, .announcingLeave: false
        }
    }

    // MARK: Refuting

    /// Raises the incarnation above the accusation's and gossips an alive message.
    private mutating func refute(_ accused: UInt32) {
        counters.refutations += 1
        changeHealth(by: 1)
        announceAlive(above: accused)
        notify(.refuted(incarnation: incarnation))
    }

    mutating func announceAlive(above accused: UInt32) {
        var next = incarnation.addingClamped(1)
        if accused >= next {
            if accused - next < Self.maxIncarnationJump {
                next = accused.addingClamped(1)
            } else {
                notify(.incarnationRefused(accused))
            }
        }
        announceAlive(incarnation: next)
    }

    mutating func update(meta new: [UInt8]) {
        guard new.count <= CoreSettings.maxMetaBytes, !hasBegunToLeave else {
            counters.invalidMembers += 1
            return
        }
        meta = new
        announceAlive(incarnation: incarnation.addingClamped(1))
    }

    /// Marks this node alive again after a leave, with a higher incarnation than the one that left.
    mutating func markSelfAlive() {
        let now = now
        table.update(name) { member in
            member.state = .alive
            member.since = now
        }
        announceAlive(incarnation: incarnation.addingClamped(1))
        if let own = table[name] { notify(.joined(own)) }
    }

    private mutating func announceAlive(incarnation next: UInt32) {
        incarnation = next
        let meta = meta
        table.update(name) { member in
            member.incarnation = next
            member.meta = meta
        }
        invalidateViewDigest()
        broadcastOwnAlive()
    }

    mutating func broadcastOwnAlive() {
        let alive = Alive(
            incarnation: incarnation, node: name, address: settings.address.ip, port: settings.address.port,
            meta: meta, versions: settings.dialect.versions)
        gossip(.alive(alive), about: name)
    }

    mutating func changeHealth(by delta: Int) { health = min(max(health + delta, 0), Self.healthCeiling - 1) }

    /// The exclusive upper limit of `health`. A probe may last `health + 1` probe intervals.
    static let healthCeiling = 8
}

extension UInt32 {
    fileprivate func addingClamped(_ other: UInt32) -> UInt32 {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? .max : sum
    }
}
