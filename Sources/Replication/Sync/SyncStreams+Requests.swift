package import Memberlist

/// Requests from a feature to the same feature on a peer. They use the handshake, encryption and limits of a sync.
extension SyncStreams {
    package typealias RequestHandler = @Sendable ([UInt8]) async -> [UInt8]

    /// Sends a request and returns the response, or nil if the peer has no handler for the topic.
    ///
    /// A peer without `NodeCapabilities.servesRequests` never responds.
    ///
    /// - Parameter timeout: How long the peer may be silent.
    package func request(
        _ topic: String, _ body: [UInt8], from peer: GossipAddress, timeout: Milliseconds
    ) async throws(SyncStreamError) -> [UInt8]? {
        guard let node = runningNode else { throw .stopped }
        var limits: SyncSettings = settings
        limits.stallMilliseconds = timeout
        limits.streamMilliseconds = 5 * timeout
        return try await withLink(to: peer, over: node, limits) { link, _ in
            try await link.send(Frame(.request(topic: topic, body)))
            guard let frame = try await link.receive() else { throw SyncStreamError.closed }
            switch frame.body {
            case .response(let bytes): return bytes
            case .bye: return nil
            default: throw SyncStreamError.unexpected(frame.name)
            }
        }
    }

    func respond(to topic: String, _ body: [UInt8], over link: SyncLink) async throws {
        let response: [UInt8]? = await handler(of: topic)?(body)
        try await link.send(Frame(response.map { .response($0) } ?? .bye(ByeFrame(reason: .stopping))))
    }
}
