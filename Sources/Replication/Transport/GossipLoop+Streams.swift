import Logging
import Memberlist
import NIOCore
import NIOPosix

// The TCP side of the loop: inbound and outbound streams.

extension GossipLoop {
    // MARK: Inbound streams

    /// Accepts an inbound connection. If this throws, the connection is closed.
    func accept(_ channel: any Channel) throws {
        guard !isStopped else { throw GossipNodeError.stopped }
        guard let peer = channel.remoteAddress.flatMap({ GossipAddress($0) }), admits(peer) else {
            counters.disallowedStreams += 1
            throw GossipNodeError.busy
        }
        guard makeRoom() else {
            counters.streamsBeyondLimit += 1
            throw GossipNodeError.busy
        }
        lastStream += 1
        let id = lastStream
        let stream = MessageStream(self, peer: peer, isIncoming: true) { [weak self] stream, outcome in
            self?.handleFirstMessage(id, stream, outcome)
        }
        try stream.attach(to: channel, until: clock() + settings.timing.streamTimeout)
        incoming.append((id, stream))
        counters.streamsIn += 1
    }

    /// Returns whether another stream can be accepted, evicting an idle one if necessary.
    private func makeRoom() -> Bool {
        guard incoming.count >= settings.limits.streams else { return true }
        let idlest = incoming.min { $0.stream.lastReadAt < $1.stream.lastReadAt }
        guard let idlest, clock() - idlest.stream.lastReadAt > settings.limits.idleMilliseconds else { return false }
        counters.silentStreamsEvicted += 1
        idlest.stream.close()
        return incoming.count < settings.limits.streams
    }

    func incomingStream(_ id: UInt64) -> MessageStream? { incoming.first { $0.id == id }?.stream }

    func forget(_ stream: MessageStream) {
        incoming.removeAll { $0.stream === stream }
        outgoing[ObjectIdentifier(stream)] = nil
    }

    /// Dispatches the first message of an inbound stream to the application or the core.
    private func handleFirstMessage(_ id: UInt64, _ stream: MessageStream, _ outcome: MessageStream.Outcome) {
        switch outcome {
        case .message(.own(_, let body)): serve(stream, first: body)
        case .message(let message) where isForeign(message, from: stream.peer):
            stream.respondAndClose(Self.foreignClusterError)
        case .message(let message): feed(.streamRequest(message, stream: id, from: stream.peer))
        case .unreadable(let error): refuse(stream, error)
        case .ended: break
        }
    }

    /// Rejects an undecodable stream. As in memberlist, an unknown type or wrong label gets no response.
    private func refuse(_ stream: MessageStream, _ error: GossipWireError) {
        switch error {
        case .unknownType:
            counters.unknownStreams += 1
            return stream.close()
        case .wrongLabel:
            counters.wrongLabel += 1
            return stream.close()
        case _ where error.isKeyMismatch: reportKeyMismatch(error, on: stream, isResponse: false)
        default: counters.malformedStreams += 1
        }
        stream.respondAndClose(.error(Array("cannot decode the message".utf8)))
    }

    // MARK: Application streams

    private func serve(_ stream: MessageStream, first: [UInt8]) {
        do {
            let frames = try makeApplicationStream(stream)
            let message = NIOLoopBound(stream, eventLoop: eventLoop)
            let (peer, eventLoop, application, logger) = (stream.peer, eventLoop, application, logger)
            // The task ends when its channel closes, which `stop` ensures.
            Task {
                do {
                    try await frames.executeThenClose { inbound, outbound in
                        try await application.serve(
                            GossipStream(
                                peer: peer, first: first, frames: inbound, writer: outbound, message: message,
                                eventLoop: eventLoop))
                    }
                } catch {
                    logger.debug(
                        "incoming gossip stream failed", metadata: ["address": "\(peer)", "reason": "\(error)"])
                }
            }
        } catch {
            stream.close()
        }
    }

    /// Converts a stream to an application stream, or throws `busy` at the limit.
    func makeApplicationStream(_ stream: MessageStream) throws -> NIOAsyncChannel<ByteBuffer, ByteBuffer> {
        guard !isStopped else { throw GossipNodeError.stopped }
        guard ownStreams.count < settings.limits.ownStreams else {
            counters.ownStreamsBeyondLimit += 1
            throw GossipNodeError.busy
        }
        let frames = try stream.becomeApplicationStream()
        let id = ObjectIdentifier(frames.channel)
        ownStreams[id] = frames.channel
        frames.channel.closeFuture.assumeIsolated().whenComplete { [weak self] _ in self?.ownStreams[id] = nil }
        return frames
    }

    // MARK: Outbound streams

    /// Opens a stream, sends one message and reads the response.
    ///
    /// - Parameter done: Called once, by the deadline. Receives nil if the response is missing or undecodable.
    func exchange(
        _ message: StreamMessage, with address: GossipAddress, until deadline: Milliseconds,
        _ done: @escaping (GossipLoop, StreamMessage?) -> Void
    ) {
        dial(address, message, until: deadline) { [weak self] stream, outcome in
            guard let self else { return }
            defer { stream.close() }
            switch outcome {
            case .message(let response): done(self, self.isForeign(response, from: address) ? nil : response)
            case .unreadable(let error) where error.isKeyMismatch:
                self.reportKeyMismatch(error, on: stream, isResponse: true)
                done(self, nil)
            case .unreadable(let error):
                self.counters.malformedStreams += 1
                self.logger.debug(
                    "failed to decode a peer's response", metadata: ["address": "\(address)", "reason": "\(error)"])
                done(self, nil)
            case .ended: done(self, nil)
            }
        }
    }

    /// - Parameter outcome: Called once, by the deadline.
    func dial(
        _ address: GossipAddress, _ message: StreamMessage, until deadline: Milliseconds,
        _ outcome: @escaping (MessageStream, MessageStream.Outcome) -> Void
    ) {
        let stream = MessageStream(self, peer: address, isIncoming: false, outcome: outcome)
        guard !isStopped, let target = address.socketAddress else {
            counters.failedDials += 1
            return stream.close()
        }
        counters.streamsOut += 1
        outgoing[ObjectIdentifier(stream)] = stream
        let boundStream = NIOLoopBound(stream, eventLoop: eventLoop)
        ClientBootstrap(group: eventLoop)
            .connectTimeout(.milliseconds(max(deadline - clock(), 1)))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.allowRemoteHalfClosure, value: false)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try boundStream.value.attach(to: channel, until: deadline) }
            }
            .connect(to: target).assumeIsolated().whenComplete { [weak self] result in
                do {
                    _ = try result.get()
                    try stream.write(message)
                } catch {
                    self?.counters.failedDials += 1
                    stream.close()
                }
            }
    }
}

/// An outbound application stream whose peer has responded.
struct OpenedStream: Sendable {
    let response: [UInt8]
    let frames: NIOAsyncChannel<ByteBuffer, ByteBuffer>
    let message: NIOLoopBound<MessageStream>
}

extension GossipLoop {
    /// Opens an application stream, sends the first message and waits for the response.
    func open(
        _ first: [UInt8], to address: GossipAddress, until deadline: Milliseconds
    ) -> EventLoopFuture<OpenedStream> {
        let promise = eventLoop.makePromise(of: OpenedStream.self)
        dial(address, .own(type: GossipNode.streamType, body: first), until: deadline) { [weak self] stream, outcome in
            guard let self, case .message(.own(_, let response)) = outcome else {
                promise.fail(GossipNodeError.badAnswer)
                return stream.close()
            }
            do {
                let frames = try self.makeApplicationStream(stream)
                let message = NIOLoopBound(stream, eventLoop: self.eventLoop)
                promise.succeed(OpenedStream(response: response, frames: frames, message: message))
            } catch {
                promise.fail(error)
                stream.close()
            }
        }
        return promise.futureResult
    }
}
