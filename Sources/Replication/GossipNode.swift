import Logging
package import Memberlist
package import NIOCore
import Synchronization

/// A gossip node on real sockets: UDP and TCP on one port, with one event loop and one timer that drive the
/// `MembershipCore`.
package final class GossipNode: Sendable {
    /// The type byte of application streams.
    package static let streamType: UInt8 = 208

    package let name: NodeName
    /// The advertised address.
    package var address: GossipAddress { advertised.withLock { $0 } }
    /// The address that the sockets are bound to.
    package let bound: GossipAddress
    /// The gossip label, or empty for none.
    package let label: [UInt8]
    /// Whether plaintext input is rejected once there are keys.
    package let verifiesIncoming: Bool
    /// The TCP listener.
    package let listener: any Channel
    private let advertised: Mutex<GossipAddress>
    private let eventLoop: any EventLoop
    private let loop: NIOLoopBound<GossipLoop>
    private let streamTimeout: Milliseconds
    private let leaveTimeout: Milliseconds
    private let clock: @Sendable () -> Milliseconds

    // MARK: Lifecycle

    /// Binds the sockets and starts the node. It dials no peer until `join`.
    package static func start(
        _ settings: GossipSettings, application: any GossipApplication = NoApplication(),
        environment: GossipEnvironment = GossipEnvironment()
    ) async throws(GossipNodeError) -> GossipNode {
        let security = try settings.security()
        guard settings.meta.count <= CoreSettings.maxMetaBytes else { throw .metaTooLong(settings.meta.count) }
        let interfaces = try Exposure.interfaces(if: settings.bind)
        if settings.keys.isEmpty, !settings.isInsecure {
            try Exposure.check(bind: settings.bind, advertise: settings.advertise, among: interfaces)
        }
        let eventLoop = environment.eventLoop
        let box = NIOLoopBoundBox<GossipLoop?>.makeEmptyBox(valueType: GossipLoop.self, eventLoop: eventLoop)
        let sockets = try await SocketPair.bind(
            settings.bind, SocketPair.OpenSockets(datagrams: settings.openDatagrams, streams: settings.openStreams),
            on: eventLoop, unsentBytes: settings.limits.unsentPacketBytes
        ) { channel in
            guard let loop = box.value else { throw GossipNodeError.stopped }
            try loop.accept(channel)
        }
        var advertised = settings.advertise ?? Exposure.advertised(for: sockets.address, among: interfaces)
        if advertised.port == 0 { advertised = advertised.with(port: sockets.address.port) }
        let address = advertised
        if settings.keys.isEmpty {
            environment.logger.warning(
                "gossip is not encrypted; anyone who can reach this address can join the cluster",
                metadata: ["address": "\(address)"])
        }
        do {
            let loop = try await eventLoop.submit {
                let loop = GossipLoop(
                    settings: settings, address: address, security: security, environment: environment,
                    application: application, eventLoop: eventLoop)
                box.value = loop
                try loop.open(sockets)
                return NIOLoopBound(loop, eventLoop: eventLoop)
            }.get()
            return GossipNode(settings, address, sockets.address, loop, environment, listener: sockets.listener)
        } catch {
            sockets.datagrams.close(promise: nil)
            sockets.listener.close(promise: nil)
            throw .cannotBind(sockets.address, reason: "\(error)")
        }
    }

    private init(
        _ settings: GossipSettings, _ address: GossipAddress, _ bound: GossipAddress, _ loop: NIOLoopBound<GossipLoop>,
        _ environment: GossipEnvironment, listener: any Channel
    ) {
        self.listener = listener
        name = settings.name
        label = settings.label
        verifiesIncoming = settings.verifiesIncoming
        advertised = Mutex(address)
        self.bound = bound
        self.loop = loop
        eventLoop = environment.eventLoop
        clock = environment.clock
        streamTimeout = settings.timing.streamTimeout
        leaveTimeout = settings.core(at: address, overhead: 0).leaveTimeout
    }

    /// Leaves the cluster gracefully. Returns when the leave has been gossiped, or after a few seconds. The sockets
    /// stay open until `shutdown`, so late probes still get a response.
    package func leave() async {
        let waitMilliseconds = leaveTimeout + 3_000
        let done = try? await on { loop in
            let promise = loop.eventLoop.makePromise(of: Void.self)
            loop.leaves.append(promise)
            let timeout = loop.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(waitMilliseconds)) {
                [weak loop] in
                loop?.endLeaves()
            }
            promise.futureResult.assumeIsolated().whenComplete { _ in timeout.cancel() }
            loop.feed(.leave)
            return promise.futureResult
        }
        try? await done?.get()
    }

    /// Stops being a member without sending a leave message, because another node has the same name.
    package func withdraw() async { try? await on { $0.feed(.withdraw) } }

    /// Makes this node a member again after a completed `leave` or a `withdraw`. It is alone until the next `join`.
    /// Does nothing if the node has not left.
    package func resumeMembership(meta: [UInt8]) async throws(GossipNodeError) {
        guard meta.count <= CoreSettings.maxMetaBytes else { throw .metaTooLong(meta.count) }
        try await on { $0.feed(.resumeMembership(meta: meta)) }
    }

    /// Closes all sockets immediately. Without a prior `leave`, peers declare this node dead.
    package func shutdown() async {
        try? await on { $0.stop() }
    }

    // MARK: Membership

    /// Returns all known members, including this node, sorted by name.
    package func members() async throws(GossipNodeError) -> [Member] { try await on { $0.core.members } }

    /// Returns the members, what their lists show about this node, and their round-trip times, as of the same moment.
    func membership() async throws(GossipNodeError) -> (
        members: [Member], standing: Standing, roundTrips: [NodeName: TimeAmount]
    ) {
        try await on { ($0.core.members, $0.core.standing, $0.roundTrips.last) }
    }

    /// Advertises another address. The sockets must be bound to all interfaces.
    package func advertise(_ address: GossipAddress) async throws(GossipNodeError) {
        advertised.withLock { $0 = address }
        try await on { $0.feed(.updateAddress(address)) }
    }

    /// Subscribes to future membership events. The stream finishes at `shutdown`.
    package func events() async throws(GossipNodeError) -> AsyncStream<GossipEvent> {
        try await on { loop throws(GossipNodeError) in
            guard loop.events.count < loop.settings.limits.readers else {
                loop.counters.readersBeyondLimit += 1
                throw .busy
            }
            let (stream, reader) = AsyncStream<GossipEvent>.makeStream(
                bufferingPolicy: .bufferingOldest(loop.settings.limits.events))
            let number = loop.events.add(reader)
            let boundLoop = NIOLoopBound(loop, eventLoop: loop.eventLoop)
            reader.onTermination = { _ in boundLoop.eventLoop.execute { boundLoop.value.events.remove(number) } }
            return stream
        }
    }

    /// Dials all addresses and returns when each has responded or timed out. They are remembered as seeds and redialled
    /// while they are missing.
    ///
    /// - Returns: The addresses whose state was merged.
    @discardableResult
    package func join(_ addresses: [GossipAddress]) async throws(GossipNodeError) -> Set<GossipAddress> {
        try await join(addresses, by: .join(addresses))
    }

    /// Like `join`, but does not remember the addresses. On return, every peer that responded has this node's state as
    /// of the call, and this node has the peer's.
    @discardableResult
    package func exchange(with addresses: [GossipAddress]) async throws(GossipNodeError) -> Set<GossipAddress> {
        try await join(addresses, by: .exchange(addresses))
    }

    private func join(
        _ addresses: [GossipAddress], by event: CoreEvent
    ) async throws(GossipNodeError) -> Set<GossipAddress> {
        let joined = try await on { loop in
            let promise = loop.eventLoop.makePromise(of: Set<GossipAddress>.self)
            loop.join(addresses, by: event, promise)
            return promise.futureResult
        }
        do {
            return try await joined.get()
        } catch {
            throw .stopped
        }
    }

    package func update(meta: [UInt8]) async throws(GossipNodeError) {
        guard meta.count <= CoreSettings.maxMetaBytes else { throw .metaTooLong(meta.count) }
        try await on { $0.feed(.updateMeta(meta)) }
    }

    /// Marks a dead member as left, so that it is no longer dialled. In the serf dialect every call is gossiped to all
    /// members. In the plain dialect it affects only this node.
    package func forceLeave(_ name: NodeName) async throws(GossipNodeError) {
        try await on { loop throws(GossipNodeError) in
            guard loop.core.member(name) != nil || loop.core.isForgottenCandidate(name) else {
                throw .unknownMember(name)
            }
            loop.feed(.forceLeave(name))
        }
    }

    /// Returns the most recently known peers, to persist for the next start.
    package func candidates() async throws(GossipNodeError) -> [GossipAddress] {
        try await on { $0.core.candidateAddresses }
    }

    // MARK: Messages

    /// Gossips an application message, which must fit in one packet. It reaches all members if receivers rebroadcast it
    /// (`GossipApplication.receive`), and may arrive more than once.
    package func broadcast(_ message: [UInt8]) async throws(GossipNodeError) {
        try await on { $0.feed(.broadcast(message)) }
    }

    /// Sends an application message to one member, without acknowledgement or retries.
    package func send(_ message: [UInt8], to name: NodeName) async throws(GossipNodeError) {
        try await on { loop throws(GossipNodeError) in
            guard loop.core.member(name) != nil else { throw .unknownMember(name) }
            loop.feed(.send(message, to: name))
        }
    }

    /// Sends application messages without waiting, acknowledgement or retries. Messages for unknown members are
    /// dropped.
    package func post(_ messages: [(bytes: [UInt8], name: NodeName)]) {
        eventLoop.execute { [loop] in
            for message in messages where !loop.value.isStopped { loop.value.post(message.bytes, to: message.name) }
        }
    }

    /// Sets the application state that push/pulls carry.
    package func setState(_ state: [UInt8]) async throws(GossipNodeError) {
        try await on { $0.feed(.setUserState(state)) }
    }

    // MARK: Streams

    /// Opens an application stream, sends `first` and runs `body` once the peer has responded. The stream is closed
    /// when `body` returns.
    ///
    /// - Throws: `GossipNodeError` if the stream cannot be opened, or any error from `body`.
    package func withStream<Value: Sendable>(
        to peer: GossipAddress, first: [UInt8], timeout: Milliseconds? = nil,
        _ body: @Sendable (GossipStream) async throws -> Value
    ) async throws -> Value {
        let deadline = clock() + (timeout ?? streamTimeout)
        let opened = try await on { $0.open(first, to: peer, until: deadline) }
        let stream = try await opened.get()
        let eventLoop = eventLoop
        return try await stream.frames.executeThenClose { inbound, outbound in
            try await body(
                GossipStream(
                    peer: peer, first: stream.response, frames: inbound, writer: outbound, message: stream.message,
                    eventLoop: eventLoop))
        }
    }

    /// Sends one request on a new stream and returns the response.
    package func request(
        _ request: [UInt8], to peer: GossipAddress, timeout: Milliseconds? = nil
    ) async throws -> [UInt8] {
        try await withStream(to: peer, first: request, timeout: timeout) { $0.first }
    }

    /// Returns whether a node with this name acks a ping over a stream to `address`.
    package func answers(to name: NodeName, at address: GossipAddress, timeout: Milliseconds) async -> Bool {
        let deadline = clock() + timeout
        let response = try? await on { loop in
            let promise = loop.eventLoop.makePromise(of: Bool.self)
            let sequence = UInt32.random(in: .min ... .max)
            loop.exchange(.ping(Ping(sequence: sequence, node: name)), with: address, until: deadline) { _, response in
                guard case .ack(let ack) = response else { return promise.succeed(false) }
                promise.succeed(ack.sequence == sequence)
            }
            return promise.futureResult
        }
        return (try? await response?.get()) ?? false
    }

    // MARK: Keys

    /// Changes the keys. To rotate, install the new key, make it primary and remove the old one, finishing each step on
    /// all nodes before the next.
    package func change(_ change: KeyChain.Change) async throws(GossipNodeError) {
        try await on { loop throws(GossipNodeError) in
            do throws(KeyRingError) {
                try loop.change(change)
            } catch {
                throw .keys(error)
            }
        }
    }

    package func keys() async throws(GossipNodeError) -> KeyChain { try await on { $0.keys } }

    /// Returns a stream message that could not be decrypted since the last call, if there was one.
    package func takeKeySample() async throws(GossipNodeError) -> KeySample? { try await on { $0.keySample.take() } }

    // MARK: Metrics

    package func counters() async throws(GossipNodeError) -> (core: CoreCounters, transport: TransportCounters) {
        try await on { ($0.core.counters, $0.counters) }
    }

    package func view() async throws(GossipNodeError) -> GossipSnapshot { try await on { $0.view() } }

    // MARK: The event loop

    /// Runs `body` on the event loop. Throws `stopped` after a shutdown.
    private func on<Value: Sendable>(
        _ body: @escaping @Sendable (GossipLoop) throws(GossipNodeError) -> Value
    ) async throws(GossipNodeError) -> Value {
        let loop = loop
        do {
            return try await eventLoop.submit {
                guard !loop.value.isStopped else { throw GossipNodeError.stopped }
                return try body(loop.value)
            }.get()
        } catch let error as GossipNodeError {
            throw error
        } catch {
            throw .stopped
        }
    }
}
