// Broadcasts, packet assembly and leaving.

extension MembershipCore {
    /// The framing bytes of an application message: a length and a type byte.
    static let userOverhead = 3

    /// Queues a memberlist message for broadcast.
    mutating func gossip(_ message: Message, about node: NodeName) {
        broadcasts.insert(message.encoded, about: node)
    }

    /// Queues an application message for broadcast.
    mutating func broadcast(user bytes: [UInt8]) {
        guard fits(user: bytes) else { return }
        userBroadcasts.insert(Message.user(bytes).encoded, about: nil)
    }

    /// Returns whether the message fits in a packet. A larger one would stay queued forever.
    private mutating func fits(user bytes: [UInt8]) -> Bool {
        let room = settings.packetBytes - packetOverhead - Checksum.overhead - Compound.overhead
        guard bytes.count <= room - Self.userOverhead else {
            counters.messagesTooLong += 1
            return false
        }
        return true
    }

    /// Gossips to a few random nodes, including recently dead ones, which may be alive and able to refute.
    mutating func gossipTick() {
        guard !broadcasts.isEmpty || !userBroadcasts.isEmpty else { return }
        let (own, now, gossipToDead) = (name, now, timing.gossipToDead)
        let targets = table.pick(timing.gossipNodes, &generator) { member in
            switch member.state {
            case .alive, .suspect: member.name != own
            case .dead: now - member.since < gossipToDead
            case .left: false
            }
        }
        for target in targets where !broadcasts.isEmpty || !userBroadcasts.isEmpty {
            send([], to: target, piggybacks: true)
        }
    }

    /// Sends an application message to one member immediately.
    mutating func send(user bytes: [UInt8], to name: NodeName) {
        guard let member = table[name], !isOwn(name), fits(user: bytes) else { return }
        send([Message.user(bytes).encoded], to: member, piggybacks: true)
    }

    /// Sends a message to an address with piggybacked gossip. memberlist adds no checksum to such packets.
    mutating func send(_ message: Message, to address: GossipAddress) {
        pack([message.encoded], to: address, node: nil, hasChecksum: false, piggybacks: true)
    }

    /// Sends messages to a member, with a checksum if it supports one.
    mutating func send(_ messages: [[UInt8]], to member: Member, piggybacks: Bool) {
        pack(
            messages, to: member.address, node: member.name, hasChecksum: member.versions.protocolMax >= 5,
            piggybacks: piggybacks)
    }

    /// Emits one packet with the messages in `first`. If `piggybacks` is true, queued broadcasts fill the remaining
    /// space.
    private mutating func pack(
        _ first: [[UInt8]], to address: GossipAddress, node: NodeName?, hasChecksum: Bool, piggybacks: Bool
    ) {
        var messages = first
        var room = settings.packetBytes - packetOverhead - Compound.overhead - (hasChecksum ? Checksum.overhead : 0)
        room -= first.reduce(0) { $0 + $1.count + Compound.partOverhead }
        if piggybacks {
            let limit = GossipFormulas.transmitLimit(
                multiplier: timing.retransmitMultiplier, nodes: table.count)
            for queue in [\MembershipCore.broadcasts, \.userBroadcasts] {
                messages += self[keyPath: queue].take(
                    room: &room, overhead: Compound.partOverhead, limit: limit,
                    count: Compound.maxPartsWritten - messages.count)
            }
        }
        guard !messages.isEmpty else { return }
        counters.packetsSent += 1
        effects.append(
            .send(
                OutgoingPacket(
                    address: address, node: node, messages: messages, hasChecksum: hasChecksum,
                    room: max(room, 0))))
    }

    // MARK: Leaving

    mutating func leave() {
        guard phase == .running else { return }
        if settings.dialect == .serf, peerCount > 0 {
            broadcastLeaveIntent(of: name)
            phase = .announcingLeave(until: now + SerfState.leaveDelay)
        } else {
            sendLeave()
        }
    }

    mutating func withdraw() {
        guard phase == .running else { return }
        phase = .left
        let now = now
        table.update(name) { member in
            member.state = .left
            member.since = now
        }
        invalidateViewDigest()
        broadcasts.removeAll()
        userBroadcasts.removeAll()
    }

    /// Becomes a member again with a higher incarnation. The old member list is discarded, because gossiping it would
    /// resurrect members that have since gone. The next join provides a current one.
    mutating func resumeMembership(meta new: [UInt8]) {
        guard phase == .left else { return }
        guard new.count <= CoreSettings.maxMetaBytes else {
            counters.invalidMembers += 1
            return
        }
        phase = .running
        forgetOthers()
        meta = new
        markSelfAlive()
        startTimers()
        // Delay automatic rejoining, so that only the addresses of the following `join` are dialled at first.
        timers.rejoin = now + Self.slowRejoinInterval
        if settings.dialect == .serf { broadcastJoinIntent() }
    }

    private mutating func forgetOthers() {
        let own = name
        _ = table.pruneAndShuffle(&generator) { $0.name != own }
        suspects = []
        probe = nil
        probeIndex = 0
        lastProbeRound = nil
        quickPulls = QuickPulls()
        broadcasts.removeAll()
        userBroadcasts.removeAll()
    }

    /// Marks a dead member as left. Only serf has a message to propagate this; repeating the call reaches nodes that
    /// missed it.
    mutating func forceLeave(_ name: NodeName) {
        if isForgottenCandidate(name) {
            candidates.forget(name)
            return peak.leave()
        }
        guard !isOwn(name), table[name]?.state.isDeadOrLeft == true else { return }
        markLeft(name)
        if settings.dialect == .serf { broadcastLeaveIntent(of: name) }
    }

    /// Whether a peer failed so long ago that it is no longer a member, although this node still dials it.
    package func isForgottenCandidate(_ name: NodeName) -> Bool {
        table[name] == nil && candidates.peers.contains { $0.name == name }
    }

    mutating func sendLeave() {
        phase = .leaving(until: now + settings.leaveTimeout)
        markDead(Accusation(incarnation: incarnation, node: name, from: name))
    }

    /// Advances a leave once its message has been fully transmitted or its timeout has passed.
    mutating func continueLeave() {
        switch phase {
        case .announcingLeave(let until) where until <= now: sendLeave()
        case .leaving(let until) where until <= now || peerCount == 0 || !broadcasts.contains(name):
            phase = .left
            notify(.leaveDone)
        default: break
        }
    }
}
