import DNSWire
import Logging
import Memberlist
import NIOCore

/// The mutable state of a `GossipNode`: the core (the `MembershipCore` state machine), the sockets and pending
/// operations. It is confined to one event loop.
final class GossipLoop {
    let settings: GossipSettings
    let eventLoop: any EventLoop
    let application: any GossipApplication
    let clock: @Sendable () -> Milliseconds
    let logger: Logger
    let networks: [IPNetwork]

    private(set) var core: MembershipCore
    private(set) var keys: KeyChain
    private(set) var packetCodec: PacketCodec
    private(set) var streamEncoder: StreamEncoder
    var counters = TransportCounters()
    var events = EventSubscribers()
    var roundTrips = RoundTrips()
    var keyWarnings = PeerWarnings()
    var keySample: KeySample?
    /// The addresses of the members that have this node's `ClusterMark`.
    var markedAddresses: Set<GossipAddress> = []
    var markWarnings = PeerWarnings()
    var sizeWarnings = PeerWarnings()
    private var packetWarnings = PeerWarnings()
    private var conflictWarnings = PeerWarnings()
    private var random: any RandomNumberGenerator & Sendable
    /// Nonces never come from the injected generator, which may be seeded.
    var nonces = SystemRandomNumberGenerator()

    var datagrams: (any Channel)?
    var listener: (any Channel)?
    private(set) var isStopped = false

    /// The open inbound streams with their IDs, oldest first.
    var incoming: [(id: UInt64, stream: MessageStream)] = []
    var lastStream: UInt64 = 0
    /// The outbound streams, until they close or become application streams.
    var outgoing: [ObjectIdentifier: MessageStream] = [:]
    /// The application streams, inbound and outbound.
    var ownStreams: [ObjectIdentifier: any Channel] = [:]
    /// The bytes buffered by incomplete inbound streams.
    var bufferedInboundBytes = 0
    /// The bytes buffered by incomplete responses to outbound streams. Counted separately, so that inbound streams
    /// cannot starve them.
    var bufferedResponseBytes = 0

    /// The events that `feed` has queued for the core.
    private var pendingEvents: [CoreEvent] = []
    private var isStepping = false
    /// The core's timer.
    private var wake: Scheduled<Void>?
    var joins: [PendingJoin] = []
    var leaves: [EventLoopPromise<Void>] = []

    init(
        settings: GossipSettings, address: GossipAddress, security: GossipSecurity, environment: GossipEnvironment,
        application: any GossipApplication, eventLoop: any EventLoop
    ) {
        self.settings = settings
        self.eventLoop = eventLoop
        self.application = application
        clock = environment.clock
        random = environment.random
        logger = environment.logger
        networks = settings.networks
        keys = settings.keys
        var core = settings.core(at: address, overhead: security.packetOverhead)
        core.unixOffset = environment.unixClock() - environment.clock()
        self.core = MembershipCore(settings: core)
        packetCodec = PacketCodec(security: security, compresses: settings.compresses)
        streamEncoder = StreamEncoder(security: security, compresses: settings.compresses)
    }

    var address: GossipAddress { core.settings.address }
    var security: GossipSecurity { packetCodec.security }

    func admits(_ address: GossipAddress) -> Bool {
        networks.isEmpty || address.isInside(networks)
    }

    // MARK: Steps

    /// Feeds an event to the core and performs its effects. Events raised meanwhile are queued.
    func feed(_ event: CoreEvent) {
        guard !isStopped else { return }
        pendingEvents.append(event)
        guard !isStepping else { return }
        isStepping = true
        defer { isStepping = false }
        var index = 0
        while index < pendingEvents.count {
            let effects = core.step(pendingEvents[index], now: clock(), random: &random)
            for effect in effects where !isStopped { perform(effect) }
            index += 1
        }
        pendingEvents.removeAll(keepingCapacity: true)
    }

    private func perform(_ effect: CoreEffect) {
        switch effect {
        case .send(let packet): send(packet)
        case .dialPing(let dial, let address, let ping, let deadline):
            exchange(.ping(ping), with: address, until: deadline) { loop, response in
                var isAcked = false
                if case .ack(let ack) = response { isAcked = ack.sequence == ping.sequence }
                loop.feed(.pingResult(dial: dial, isAcked: isAcked))
            }
        case .dialPushPull(let dial, let address, let state, let deadline):
            exchange(.pushPull(state), with: address, until: deadline) { loop, response in
                if case .error(let reason) = response {
                    loop.logger.debug(
                        "peer rejected this node's member list",
                        metadata: ["address": "\(address)", "reason": "\(String(decoding: reason, as: UTF8.self))"])
                }
                guard case .pushPull(let state) = response else {
                    return loop.feed(.pushPullResult(dial: dial, state: nil))
                }
                loop.feed(.pushPullResult(dial: dial, state: state))
            }
        case .answer(let id, let message): incomingStream(id)?.respondAndClose(message)
        case .close(let id): incomingStream(id)?.close()
        case .wake(let time): wake(at: time)
        case .notify(let notice): notify(notice)
        }
    }

    private func wake(at time: Milliseconds) {
        wake?.cancel()
        wake = eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(max(time - clock(), 0))) { [weak self] in
            self?.feed(.timer)
        }
    }

    // MARK: Notifications

    private func notify(_ notice: CoreNotification) {
        switch notice {
        case .userMessage(let bytes, let sender):
            if application.receive(bytes, from: sender) { feed(.broadcast(bytes)) }
            return
        case .userState(let state, let isJoin): return application.receive(state: state, isJoin: isJoin)
        case .ackPayload: return
        case .joinCompleted(let address, let isMerged): joinCompleted(address, isMerged)
        case .leaveDone: endLeaves()
        case .conflict(let member, let other) where member.name == settings.name:
            application.nameIsClaimed(by: other)
        case .conflict(let member, let other):
            guard conflictWarnings.isDue(other, now: clock()) else { break }
            logger.warning(
                "node name conflict: two addresses claim the same name",
                metadata: ["member": "\(member.name)", "address": "\(member.address)", "other_address": "\(other)"])
        case .mergeRefused(let clash):
            logger.warning(
                "rejected a peer's member list: incompatible protocol versions",
                metadata: ["member": "\(clash.name)", "versions": "\(clash.versions.bytes)"])
        case .joined(let member), .updated(let member): recordMark(of: member)
        case .reachableByStreamOnly(let name):
            guard let member = core.member(name), packetWarnings.isDue(member.address, now: clock()) else { break }
            logger.warning(
                "a member responded over TCP but not over UDP; if this repeats, open the gossip port for UDP",
                metadata: ["member": "\(name)", "address": "\(member.address)"])
        case .left, .failed, .suspected, .refuted, .incarnationRefused, .standingChanged: break
        }
        counters.eventsDropped += events.notify(notice)
    }

    // MARK: Keys

    /// Changes the keys. If it throws, they are unchanged.
    func change(_ change: KeyChain.Change) throws(KeyRingError) {
        try keys.apply(change)
        let ring = keys.ring
        packetCodec.security.keys = ring
        streamEncoder.security.keys = ring
        feed(.setPacketOverhead(security.packetOverhead))
    }

    // MARK: Shutdown

    /// Closes all sockets immediately, without sending a leave message.
    func stop() {
        guard !isStopped else { return }
        isStopped = true
        wake?.cancel()
        for channel in [datagrams, listener].compactMap({ $0 }) + ownStreams.values { channel.close(promise: nil) }
        for stream in incoming.map(\.stream) + outgoing.values { stream.close() }
        for promise in leaves { promise.fail(GossipNodeError.stopped) }
        leaves = []
        for join in joins { join.end() }
        joins = []
        events.finish()
    }
}

extension GossipLoop {
    /// Takes ownership of the sockets and starts the core.
    func open(_ sockets: SocketPair) throws {
        datagrams = sockets.datagrams
        listener = sockets.listener
        try sockets.datagrams.pipeline.syncOperations.addHandler(PacketHandler(self))
        try sockets.datagrams.syncOptions?.setOption(.autoRead, value: true)
        try sockets.listener.syncOptions?.setOption(.autoRead, value: true)
        feed(.start)
    }

    /// Completes all pending `leave` calls.
    func endLeaves() {
        for promise in leaves { promise.succeed() }
        leaves = []
    }
}
