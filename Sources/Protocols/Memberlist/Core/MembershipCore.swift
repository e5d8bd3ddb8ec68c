import Basics

/// The memberlist (SWIM) protocol of one node as a pure state machine. It has no clock, socket or randomness of its
/// own: the same events, times and generator always produce the same effects.
///
/// The caller, known as the driver, owns the sockets and the clock. It passes each event to `step` and performs the
/// effects that it returns.
package struct MembershipCore: Sendable {
    package internal(set) var settings: CoreSettings
    package internal(set) var counters = CoreCounters()
    /// This node's Lifeguard health score, from 0 (healthy) to 7.
    package internal(set) var health = 0
    package internal(set) var incarnation: UInt32
    package internal(set) var standing = Standing()

    // The time, generator and effects of the current step.
    var now: Milliseconds = 0
    var generator = SplitMix64(seed: 0)
    var effects: [CoreEffect] = []

    var table = MemberTable()
    var phase = Phase.created
    var meta: [UInt8]
    var userState: [UInt8] = []
    var ackPayload: [UInt8]?
    var packetOverhead: Int
    /// The suspected members, oldest suspicion first.
    var suspects: [NodeName] = []
    /// Incremented whenever a merge brings a new or newer live member.
    var aliveUpdateCount: UInt64 = 0

    var broadcasts: BroadcastQueue
    var userBroadcasts: BroadcastQueue

    /// The sequence number of the last ping sent.
    var sequence: UInt32 = 0
    var probe: Probe?
    var probeIndex = 0
    /// The round of the last probe, when probes follow the shared clock.
    var lastProbeRound: Milliseconds?
    var relays: [Relay] = []

    /// The ID of the most recent outbound stream.
    var lastDial: UInt64 = 0
    var dials: [Dial] = []
    var candidates: CandidateList
    var peak = PeerPeak()
    var quickPulls = QuickPulls()
    var viewRepair = ViewRepair()
    var evidence = StandingEvidence()
    var serf: SerfState

    var timers = Timers()
    /// The time in the last `wake` effect.
    var plannedWake: Milliseconds?

    enum Phase: Hashable {
        case created
        case running
        /// The serf leave intent is being gossiped. The memberlist leave follows.
        case announcingLeave(until: Milliseconds)
        case leaving(until: Milliseconds)
        case left
    }

    package init(settings: CoreSettings) {
        self.settings = settings
        incarnation = max(settings.incarnation, 1)
        meta = settings.meta
        packetOverhead = settings.packetOverhead
        broadcasts = BroadcastQueue(maxBytes: settings.limits.broadcastBytes)
        userBroadcasts = BroadcastQueue(maxBytes: settings.limits.userBroadcastBytes)
        candidates = CandidateList(limits: settings.limits)
        serf = SerfState(seen: SeenMessages(limit: settings.limits.seenMessages))
    }

    var timing: GossipTiming { settings.timing }
    var name: NodeName { settings.name }

    // MARK: State

    /// All known members, including this node, sorted by name.
    package var members: [Member] { table.members.sorted { $0.name < $1.name } }

    package func member(_ name: NodeName) -> Member? { table[name] }

    /// The number of peers that are alive or suspect.
    package var peerCount: Int { table.members.count { !$0.state.isDeadOrLeft && $0.name != name } }

    /// The addresses of known peers, most recently seen last, to persist for the next start.
    package var candidateAddresses: [GossipAddress] { candidates.peers.map(\.address) }

    /// The current queue sizes and the number of dropped messages.
    package var queues: (messages: Int, bytes: Int, userMessages: Int, userBytes: Int, dropped: Int) {
        (
            broadcasts.count, broadcasts.bytes, userBroadcasts.count, userBroadcasts.bytes,
            broadcasts.dropped + userBroadcasts.dropped
        )
    }

    // MARK: Stepping

    /// Handles an event, runs the timers that are due and returns the resulting effects.
    ///
    /// - Parameters:
    ///   - now: The monotonic time. A value below the previous one is treated as the previous one.
    ///   - random: The generator. One number is drawn per step.
    package mutating func step(
        _ event: CoreEvent, now: Milliseconds, random: inout some RandomNumberGenerator
    ) -> [CoreEffect] {
        self.now = max(now, self.now)
        generator = SplitMix64(seed: random.next())
        if phase == .created {
            guard event == .start else { return [] }
            start()
        } else {
            compensateForStall()
            handle(event)
        }
        runTimers()
        updateStanding()
        scheduleWake()
        defer { effects = [] }
        return effects
    }

    private mutating func handle(_ event: CoreEvent) {
        switch event {
        case .start, .timer: break
        case .packet(let messages, let sender): for message in messages { receive(message, from: sender) }
        case .streamRequest(let message, let stream, let sender): receive(message, stream: stream, from: sender)
        case .pingResult(let dial, let isAcked): pingCompleted(dial, isAcked)
        case .pushPullResult(let dial, let state): pushPullCompleted(dial, state)
        case .join(let addresses): join(addresses)
        case .exchange(let addresses): exchange(with: addresses)
        case .leave: leave()
        case .withdraw: withdraw()
        case .resumeMembership(let meta): resumeMembership(meta: meta)
        case .forceLeave(let name): forceLeave(name)
        case .updateMeta(let meta): update(meta: meta)
        case .updateAddress(let address): move(to: address)
        case .broadcast(let bytes): broadcast(user: bytes)
        case .send(let bytes, let name): send(user: bytes, to: name)
        case .setUserState(let state): userState = state
        case .setAckPayload(let payload): ackPayload = payload
        case .setPacketOverhead(let byteCount): packetOverhead = max(byteCount, 0)
        }
    }

    private mutating func receive(_ message: Message, from sender: GossipAddress) {
        switch message {
        case .ping(let ping): respond(to: ping, from: sender)
        case .indirectPing(let ping): relay(ping, from: sender)
        case .ack(let ack): receive(ack)
        case .nack(let nack): receive(nack)
        case .suspect(let accusation): suspect(accusation)
        case .alive(let alive): mergeAlive(alive)
        case .dead(let accusation): markDead(accusation)
        case .user(let bytes): receive(user: bytes, from: sender)
        }
    }

    private mutating func start() {
        phase = .running
        let own = Member(
            name: name, address: settings.address, meta: meta, versions: settings.dialect.versions,
            incarnation: incarnation, state: .alive, since: now)
        table.insert(own, &generator)
        broadcastOwnAlive()
        startTimers()
        notify(.joined(own))
    }

    func isOwn(_ name: NodeName) -> Bool { name == settings.name }

    mutating func notify(_ notice: CoreNotification) { effects.append(.notify(notice)) }
}
