/// What the peers' member lists show about this node. A node that hears no peer has neither fault.
package struct Standing: Hashable, Sendable {
    /// Another address at which a peer currently lists this node's name.
    package var listedAt: GossipAddress?
    /// Whether peers respond to this node, but do not take it for alive and do not probe it.
    ///
    /// It requires that a peer has acked a probe of this node since this node was last probed, so it is never true of
    /// all nodes.
    package var isShutOut: Bool

    package init(listedAt: GossipAddress? = nil, isShutOut: Bool = false) {
        self.listedAt = listedAt
        self.isShutOut = isShutOut
    }
}

/// The observations from which a node derives its `Standing`.
struct StandingEvidence: Sendable {
    /// The probe intervals for which a doubt must last. After a partition, each side's lists are wrong for a moment.
    static let doubtIntervals: Milliseconds = 3
    /// The number of peers that each check asks for their list.
    static let fanout: Int = 3
    /// How long an observation outlasts the check that should have repeated it.
    static let listingGrace: Milliseconds = 1_500
    static let doubtGrace: Milliseconds = 5_000

    struct Doubt: Sendable {
        /// When a peer's response first showed this node as not alive at its address.
        let since: Milliseconds
        var respondedAt: Milliseconds
        var hasReachedPeer: Bool = false
        var isConfirmed: Bool = false
    }

    var listing: (address: GossipAddress, at: Milliseconds)?
    var doubt: Doubt?
    /// When a peer last probed this node.
    var probedAt: Milliseconds = 0
    var nextCheck: Milliseconds = 0
    /// The number of checks since the standing was last good.
    var checks: Int = 0

    /// A fault that lasts a minute needs the operator, so the checks slow down.
    var checkInterval: Milliseconds { checks < 60 ? 1_000 : 5_000 }
}

extension MembershipCore {
    private var doubtTime: Milliseconds { StandingEvidence.doubtIntervals * timing.probeInterval }

    /// Looks for this node in a peer's member list.
    ///
    /// - Parameter isResponse: Whether this node asked for the list. No other list can shut it out.
    mutating func reviewOwnEntry(in view: PushPull, isResponse: Bool) {
        guard settings.followsAddresses, phase == .running else { return }
        if isResponse { evidence.doubt?.respondedAt = now }
        guard let own = view.nodes.first(where: { isOwn($0.name) }), own.state != .left,
            let address = GossipAddress(ip: own.address ?? [], port: own.port),
            address != settings.address || own.state != .alive
        else { return }
        if evidence.listing == nil, evidence.doubt == nil { evidence.nextCheck = now + evidence.checkInterval }
        if address != settings.address {
            evidence.listing = (address, now)
            if own.incarnation >= incarnation { announceAlive(above: own.incarnation) }
        }
        guard isResponse else { return }
        var doubt = evidence.doubt ?? StandingEvidence.Doubt(since: now, respondedAt: now)
        if doubt.hasReachedPeer, now - doubt.since >= doubtTime { doubt.isConfirmed = true }
        evidence.doubt = doubt
    }

    mutating func recordProbe(_ ping: Ping) {
        // A ping without a source only checks who has a name.
        guard ping.source.replyAddress != nil else { return }
        (evidence.probedAt, evidence.doubt) = (now, nil)
    }

    /// Records that a member has acked a probe at its known address.
    mutating func recordAck(from name: NodeName, isByStream: Bool) {
        table.update(name) { $0.pendingMove = nil }
        evidence.doubt?.hasReachedPeer = true
        // Acks over UDP go to the advertised address, so only streams work for a node that cannot be reached there.
        if settings.followsAddresses, isByStream, now - evidence.probedAt >= doubtTime { checkStanding() }
    }

    /// Drops old evidence, asks for new evidence while there is a fault, and reports a change. The gossip timer ensures
    /// that this runs several times a second.
    mutating func updateStanding() {
        let due: Milliseconds = now - evidence.checkInterval
        if let listing = evidence.listing, listing.at + StandingEvidence.listingGrace < due { evidence.listing = nil }
        if let doubt = evidence.doubt, doubt.respondedAt + StandingEvidence.doubtGrace < due { evidence.doubt = nil }
        if evidence.listing == nil, evidence.doubt == nil { evidence.checks = 0 } else { checkStanding() }
        let current = Standing(listedAt: evidence.listing?.address, isShutOut: evidence.doubt?.isConfirmed == true)
        guard current != standing else { return }
        standing = current
        notify(.standingChanged(current))
    }

    /// Exchanges member lists with a few peers, which also offers them this node's address again.
    private mutating func checkStanding() {
        guard phase == .running, evidence.nextCheck <= now else { return }
        evidence.checks += 1
        evidence.nextCheck = now + evidence.checkInterval
        // One peer is enough for a doubt, which every node has when a partition heals.
        for peer in randomPeers(evidence.listing == nil ? 1 : StandingEvidence.fanout) {
            pushPull(with: peer.address, .repair, isJoin: false)
        }
    }
}
