// Failure detection. One node is probed at a time: directly, then indirectly and over a stream.
// An indirect ping asks another member (a helper) to ping the target. A stream is a TCP connection.

/// The probe in progress.
struct Probe: Sendable {
    let sequence: UInt32
    let node: NodeName
    /// When to send indirect pings.
    let indirectAt: Milliseconds
    /// When the probe fails if no ack has arrived.
    var deadline: Milliseconds
    var hasProbedIndirectly = false
    var expectedNacks = 0
    var nacks = 0
    /// The ID of the stream that carries the fallback ping, if one was opened.
    var dial: UInt64?
    var isAckedByStream = false
}

/// An indirect ping sent on behalf of another node.
struct Relay: Sendable {
    let sequence: UInt32
    let requesterSequence: UInt32
    let requester: GossipAddress
    /// Whether the requester still expects a nack if no ack arrives.
    var owesNack: Bool
    let nackAt: Milliseconds
    let deadline: Milliseconds

    var nextTime: Milliseconds { owesNack ? nackAt : deadline }
}

extension MembershipCore {
    var source: PingSource {
        PingSource(address: settings.address.ip, port: settings.address.port, node: name)
    }

    mutating func nextSequence() -> UInt32 {
        sequence &+= 1
        return sequence
    }

    // MARK: Sending probes

    mutating func startProbe() {
        guard let member = nextMoveToProbe() ?? nextToProbe() else { return }
        let ping = Message.ping(Ping(sequence: nextSequence(), node: member.name, source: source))
        probe = Probe(
            sequence: sequence, node: member.name, indirectAt: now + timing.probeTimeout,
            deadline: now + timing.probeInterval * Milliseconds(health + 1))
        counters.probes += 1
        if member.state == .suspect {
            // Include the suspect message, so that the target can refute it immediately.
            let accusation = Accusation(incarnation: member.incarnation, node: member.name, from: name)
            send([ping.encoded, Message.suspect(accusation).encoded], to: member, piggybacks: false)
        } else {
            send(ping, to: member.address)
        }
    }

    private mutating func nextToProbe() -> Member? {
        guard let unixOffset = settings.unixOffset else { return nextInList() }
        // The timer already points to the next round. It keeps its phase however late it fires, so derive the round
        // from it.
        let round = max(timers.probe &- timing.probeInterval &+ unixOffset, 0) / max(timing.probeInterval, 1)
        defer { lastProbeRound = round }
        // A failed probe spans several rounds. Use the list after skipped rounds, or this node could miss the same
        // targets in every cycle.
        if let last = lastProbeRound, round != last + 1 { return nextInList() }
        if round % Milliseconds(table.count) == 0 {
            probeIndex = 0
            forgetDead()
        }
        return next(inRound: round)
    }

    /// Returns the next target in list order. As in memberlist, each pass ends by forgetting long-dead members and
    /// shuffling.
    private mutating func nextInList() -> Member? {
        for _ in 0...table.count {
            if probeIndex >= table.count {
                probeIndex = 0
                forgetDead()
            }
            guard probeIndex < table.count else { return nil }
            let member = table.members[probeIndex]
            probeIndex += 1
            if !member.state.isDeadOrLeft, !isOwn(member.name) { return member }
        }
        return nil
    }

    /// Returns the probe target for a round of the shared clock.
    ///
    /// The members form a ring, and each node probes the member at an offset that advances every round. So every member
    /// is probed once per round, and by every peer once per cycle. Random order leaves a member unprobed in a round
    /// with probability 1/e, and occasionally for five rounds. If member lists or clocks differ, some members are
    /// probed twice in a round and others not at all, as with random order.
    private func next(inRound round: Milliseconds) -> Member? {
        // Order by hash, because nodes with similar names often fail together.
        var ring: [(hash: UInt64, member: Member)] = []
        for member in table.members where !member.state.isDeadOrLeft {
            ring.append((member.name.bytes.mixedHash, member))
        }
        ring.sort { $0.hash == $1.hash ? $0.member.name < $1.member.name : $0.hash < $1.hash }
        guard ring.count > 1, let own = ring.firstIndex(where: { isOwn($0.member.name) }) else { return nil }
        let step = Int(round % Milliseconds(ring.count - 1))
        return ring[(own + 1 + step) % ring.count].member
    }

    private mutating func forgetDead() {
        let (own, now, gossipToDead) = (name, now, timing.gossipToDead)
        _ = table.pruneAndShuffle(&generator) { member in
            member.state.isDeadOrLeft && now - member.since > gossipToDead && member.name != own
        }
    }

    /// Sends the indirect pings and the fallback ping over a stream.
    mutating func probeIndirectly() {
        guard var running = probe, !running.hasProbedIndirectly else { return }
        running.hasProbedIndirectly = true
        defer { probe = running }
        guard let target = table[running.node] else { return }
        let own = name
        let helpers = table.pick(timing.indirectHelpers, &generator) {
            $0.state == .alive && $0.name != own && $0.name != target.name
        }
        for helper in helpers {
            // memberlist added pings over streams in protocol version 3, and nacks in version 4.
            let wantsNack = helper.versions.protocolMax >= 4
            if wantsNack { running.expectedNacks += 1 }
            let ping = IndirectPing(
                sequence: running.sequence, target: target.address.ip, port: target.address.port, node: target.name,
                wantsNack: wantsNack, source: source)
            send(.indirectPing(ping), to: helper.address)
        }
        if settings.probesByStream, target.versions.protocolMax >= 3 {
            running.dial = dial(.ping, until: running.deadline)
            if let dial = running.dial {
                let ping = Ping(sequence: running.sequence, node: target.name, source: source)
                effects.append(
                    .dialPing(dial: dial, to: target.address, ping: ping, deadline: running.deadline))
            }
        }
    }

    /// Evaluates a probe whose deadline has passed.
    mutating func endProbe() {
        guard let finished = probe else { return }
        probe = nil
        if finished.isAckedByStream {
            changeHealth(by: -1)
            notify(.reachableByStreamOnly(finished.node))
            return
        }
        counters.failedProbes += 1
        // Missing nacks suggest that the problem is this node's own connectivity.
        changeHealth(by: finished.expectedNacks > 0 ? max(0, finished.expectedNacks - finished.nacks) : 1)
        guard let member = table[finished.node] else { return }
        suspect(Accusation(incarnation: member.incarnation, node: member.name, from: name))
    }

    // MARK: Receiving acks

    mutating func receive(_ ack: Ack) {
        if let running = probe, running.sequence == ack.sequence {
            probe = nil
            changeHealth(by: -1)
            recordAck(from: running.node, isByStream: false)
            let payload = checkDigest(of: ack.payload ?? [], from: running.node)
            if !payload.isEmpty { notify(.ackPayload(payload, from: running.node)) }
        } else if let index = relays.firstIndex(where: { $0.sequence == ack.sequence }) {
            let relay = relays.remove(at: index)
            send(.ack(Ack(sequence: relay.requesterSequence)), to: relay.requester)
        }
    }

    mutating func receive(_ nack: Nack) {
        guard probe?.sequence == nack.sequence else { return }
        probe?.nacks += 1
    }

    mutating func pingCompleted(_ id: UInt64, _ isAcked: Bool) {
        guard endDial(id) != nil, isAcked, let running = probe, running.dial == id else { return }
        probe?.isAckedByStream = true
        recordAck(from: running.node, isByStream: true)
    }

    // MARK: Responding

    private func isForThisNode(_ ping: Ping) -> Bool { ping.node.bytes.isEmpty || isOwn(ping.node) }

    mutating func respond(to ping: Ping, from sender: GossipAddress) {
        guard isForThisNode(ping) else { return }
        recordProbe(ping)
        send(
            .ack(Ack(sequence: ping.sequence, payload: ownAckPayload())), to: ping.source.replyAddress ?? sender)
    }

    mutating func respond(to ping: Ping, stream: UInt64) {
        guard isForThisNode(ping) else {
            effects.append(.close(stream: stream))
            return
        }
        recordProbe(ping)
        effects.append(.answer(stream: stream, .ack(Ack(sequence: ping.sequence, payload: ownAckPayload()))))
    }

    mutating func relay(_ ping: IndirectPing, from sender: GossipAddress) {
        guard let target = GossipAddress(ip: ping.target, port: ping.port), target.port > 0 else { return }
        guard relays.count < settings.limits.relays else {
            counters.relaysBeyondLimit += 1
            return
        }
        let relay = Relay(
            sequence: nextSequence(), requesterSequence: ping.sequence, requester: ping.source.replyAddress ?? sender,
            owesNack: ping.wantsNack, nackAt: now + timing.probeTimeout * 4 / 5,
            deadline: now + timing.probeTimeout)
        relays.append(relay)
        send(.ping(Ping(sequence: relay.sequence, node: ping.node, source: source)), to: target)
    }

    /// Sends the nacks that are due and removes expired relays. memberlist does both at the deadline, which with LAN
    /// timers is when the requester's probe ends. Every nack is then late, so the requester lowers its own health and
    /// probes slowly just when a node has died.
    mutating func expireRelays() {
        for index in relays.indices where relays[index].owesNack && relays[index].nackAt <= now {
            relays[index].owesNack = false
            send(.nack(Nack(sequence: relays[index].requesterSequence)), to: relays[index].requester)
        }
        relays.removeAll { $0.deadline <= now }
    }

    var nextRelayTime: Milliseconds? { relays.lazy.map(\.nextTime).min() }
}
