// A push/pull exchanges two nodes' full member lists over a stream (a TCP connection). It is used for joining,
// anti-entropy and reconnecting to lost peers.

/// An outbound stream.
struct Dial: Sendable {
    enum Purpose: Hashable {
        case ping
        case join(GossipAddress)
        /// The periodic anti-entropy push/pull.
        case repair
        /// A push/pull after an ack showed a different member list (`ViewRepair`).
        case viewRepair
        /// Part of the burst after a join (`QuickPulls`).
        case quickPull
        /// An attempt to reach a missing seed or a lost peer.
        case rejoin
    }

    let id: UInt64
    let purpose: Purpose
    /// When the stream times out.
    let deadline: Milliseconds
}

/// A burst of push/pulls after a join. Gossip alone leaves gaps in a newly formed cluster, and the periodic push/pull
/// takes 30 s to come.
struct QuickPulls: Sendable {
    /// The number of members contacted immediately after a join.
    static let fanout = 2
    static let interval: Milliseconds = 2_000
    /// The burst ends after this many consecutive push/pulls without new information.
    static let maxQuietRounds = 2

    /// When the next push/pull is due, or nil if no burst is running.
    var next: Milliseconds?
    /// The number of consecutive push/pulls that brought no new information.
    var quietRounds = 0
}

extension MembershipCore {
    /// How long after its deadline a dial is treated as failed if the driver has reported no result.
    private static let dialGrace: Milliseconds = 1_000

    // MARK: Dialling

    /// Registers a dial and returns its ID, or nil at the limit.
    mutating func dial(_ purpose: Dial.Purpose, until deadline: Milliseconds) -> UInt64? {
        // Pings have a separate limit, so that many joins cannot starve failure detection.
        let limit = purpose == .ping ? CoreLimits.pingDials : settings.limits.dials
        guard dials.count(where: { ($0.purpose == .ping) == (purpose == .ping) }) < limit else {
            counters.dialsBeyondLimit += 1
            return nil
        }
        lastDial += 1
        dials.append(Dial(id: lastDial, purpose: purpose, deadline: deadline))
        return lastDial
    }

    /// Removes and returns a dial, or returns nil if it is unknown.
    mutating func endDial(_ id: UInt64) -> Dial? {
        dials.firstIndex { $0.id == id }.map { dials.remove(at: $0) }
    }

    mutating func expireDials() {
        for dial in dials.filter({ $0.deadline + Self.dialGrace <= now }) {
            switch dial.purpose {
            case .ping: pingCompleted(dial.id, false)
            default: pushPullCompleted(dial.id, nil)
            }
        }
    }

    var nextDialDeadline: Milliseconds? { dials.map { $0.deadline + Self.dialGrace }.min() }

    mutating func pushPull(with address: GossipAddress, _ purpose: Dial.Purpose, isJoin: Bool) {
        let deadline = now + timing.streamTimeout
        guard let id = dial(purpose, until: deadline) else { return }
        counters.pushPulls += 1
        effects.append(
            .dialPushPull(dial: id, to: address, state: ownState(isJoin: isJoin), deadline: deadline))
    }

    private func ownState(isJoin: Bool) -> PushPull {
        let nodes = table.members.map { member in
            PushPullNode(
                incarnation: member.incarnation, name: member.name, address: member.address.ip,
                port: member.address.port, meta: member.meta.isEmpty && !isOwn(member.name) ? nil : member.meta,
                state: member.state, versions: member.versions)
        }
        return PushPull(
            join: isJoin, nodes: nodes,
            userState: settings.dialect == .serf ? serf.encodedState(carrying: userState) : userState)
    }

    /// Returns random live peers.
    mutating func randomPeers(_ count: Int, besides address: GossipAddress? = nil) -> [Member] {
        let own = name
        return table.pick(count, &generator) { $0.state == .alive && $0.name != own && $0.address != address }
    }

    // MARK: Joining

    mutating func join(_ addresses: [GossipAddress]) {
        for address in addresses where !candidates.addSeed(address) { counters.seedsBeyondLimit += 1 }
        exchange(with: addresses)
    }

    mutating func exchange(with addresses: [GossipAddress]) {
        for address in addresses where address != settings.address {
            pushPull(with: address, .join(address), isJoin: true)
        }
    }

    mutating func repairTick() {
        guard let peer = randomPeers(1).first else { return }
        pushPull(with: peer.address, .repair, isJoin: false)
    }

    mutating func quickPullTick() {
        guard let peer = randomPeers(1).first else {
            quickPulls.next = nil
            return
        }
        quickPulls.next = now + QuickPulls.interval
        pushPull(with: peer.address, .quickPull, isJoin: false)
    }

    private mutating func startQuickPulls(besides address: GossipAddress?) {
        quickPulls.quietRounds = 0
        quickPulls.next = now + QuickPulls.interval
        for peer in randomPeers(QuickPulls.fanout, besides: address) {
            pushPull(with: peer.address, .quickPull, isJoin: false)
        }
    }

    // MARK: Rejoining

    /// Dials one missing candidate.
    mutating func rejoinTick() {
        candidates.forgetOld(now: now)
        peak.record(peerCount, now: now)
        let missing = candidates.missing(in: table, own: settings.address)
        guard let address = missing.randomElement(using: &generator) else { return }
        pushPull(with: address, .rejoin, isJoin: true)
    }

    /// Whether this node is alone or has fewer peers than at its peak in the last hour.
    var isMissingPeers: Bool { peerCount == 0 || peerCount < peak.count }

    // MARK: Responses

    mutating func pushPullCompleted(_ id: UInt64, _ state: PushPull?) {
        guard let dial = endDial(id), dial.purpose != .ping else { return }
        let before = aliveUpdateCount
        let isMerged = state.map { merge($0, isResponse: true) } ?? false
        if !isMerged { counters.failedPushPulls += 1 }
        switch dial.purpose {
        case .join(let address):
            notify(.joinCompleted(address, isMerged: isMerged))
            if isMerged { startQuickPulls(besides: address) }
        case .rejoin:
            if isMerged, aliveUpdateCount != before { startQuickPulls(besides: nil) }
        case .quickPull:
            quickPulls.quietRounds = aliveUpdateCount == before && isMerged ? quickPulls.quietRounds + 1 : 0
            if quickPulls.quietRounds >= QuickPulls.maxQuietRounds { quickPulls.next = nil }
        case .viewRepair: viewRepairCompleted(hadUpdates: aliveUpdateCount != before)
        case .repair, .ping: break
        }
    }

    /// Handles a message on an inbound stream.
    mutating func receive(_ message: StreamMessage, stream: UInt64, from sender: GossipAddress) {
        switch message {
        case .ping(let ping): respond(to: ping, stream: stream)
        case .pushPull(let state):
            // Respond with the state before the merge. A response does not imply that the peer's state was accepted.
            effects.append(.answer(stream: stream, .pushPull(ownState(isJoin: state.join))))
            _ = merge(state, isResponse: false)
        case .user(let bytes):
            effects.append(.close(stream: stream))
            receive(user: bytes, from: sender)
        case .ack, .error, .own: effects.append(.close(stream: stream))
        }
    }

    // MARK: Merging

    /// Merges a peer's state.
    ///
    /// - Returns: False if the state was rejected.
    private mutating func merge(_ view: PushPull, isResponse: Bool) -> Bool {
        if let mismatch = versionMismatch(with: view.nodes) {
            counters.refusedMerges += 1
            notify(.mergeRefused(mismatch))
            return false
        }
        reviewOwnEntry(in: view, isResponse: isResponse)
        // A node that no peer can reach lets itself be declared dead, so that others take over its work.
        let staysDead: Bool = isResponse && standing.isShutOut && standing.listedAt == nil
        for node in view.nodes where !(staysDead && isOwn(node.name)) { merge(node) }
        let state = settings.dialect == .serf ? serf.readState(view.userState) : view.userState
        if let state, !state.isEmpty { notify(.userState(state, isJoin: view.join)) }
        return true
    }

    private mutating func merge(_ node: PushPullNode) {
        guard node.versions != nil else {
            counters.invalidMembers += 1
            return
        }
        switch node.state {
        case .alive:
            mergeAlive(
                Alive(
                    incarnation: node.incarnation, node: node.name, address: node.address, port: node.port,
                    meta: node.meta, versions: node.versions))
        case .left: markDead(Accusation(incarnation: node.incarnation, node: node.name, from: node.name))
        // Treat a peer's dead state as a suspicion, so that the member can still refute it.
        case .dead, .suspect:
            detectNameConflict(node)
            suspect(Accusation(incarnation: node.incarnation, node: node.name, from: name))
        case nil: counters.invalidMembers += 1
        }
    }

    /// Reports a conflict if a peer lists this node's name as dead or suspect at another address. That is either a
    /// previous run of this node or another, slow node. Conflicts with live nodes are detected from alive messages.
    private mutating func detectNameConflict(_ node: PushPullNode) {
        guard isOwn(node.name), !hasBegunToLeave, let own = table[name],
            let other = GossipAddress(ip: node.address ?? [], port: node.port), other != own.address
        else { return }
        counters.conflicts += 1
        notify(.conflict(own, other: other))
    }

    /// Returns the first local or remote live member whose protocol version is not supported by all live members.
    private func versionMismatch(with nodes: [PushPullNode]) -> VersionMismatch? {
        let remote = nodes.compactMap { node in
            node.state == .alive ? node.versions.map { (node.name, $0) } : nil
        }
        let local = table.members.filter { $0.state == .alive }.map { ($0.name, $0.versions) }
        let all = remote + local
        let protocolMin = all.map(\.1.protocolMin).max() ?? 0
        let protocolMax = all.map(\.1.protocolMax).min() ?? .max
        let delegateMin = all.map(\.1.delegateMin).max() ?? 0
        let delegateMax = all.map(\.1.delegateMax).min() ?? .max
        let incompatible = all.first { _, versions in
            versions.protocolNow < protocolMin || versions.protocolNow > protocolMax
                || versions.delegateNow < delegateMin || versions.delegateNow > delegateMax
        }
        return incompatible.map { name, versions in
            VersionMismatch(
                name: name, versions: versions, protocolMin: protocolMin, protocolMax: protocolMax,
                delegateMin: delegateMin, delegateMax: delegateMax)
        }
    }
}
