import Logging
import Memberlist

/// Rate-limits one kind of warning about peers: one per address every five minutes, for a limited number of addresses.
struct PeerWarnings {
    static let interval: Milliseconds = 300_000
    /// The maximum number of addresses logged per interval. `TransportCounters` counts all of them.
    static let maxAddresses = 16

    private var loggedAt: [GossipAddress: Milliseconds] = [:]

    /// Returns whether to log a warning for this address now.
    mutating func isDue(_ address: GossipAddress, now: Milliseconds) -> Bool {
        if let last = loggedAt[address], now - last < Self.interval { return false }
        if loggedAt.count >= Self.maxAddresses { loggedAt = loggedAt.filter { now - $0.value < Self.interval } }
        guard loggedAt.count < Self.maxAddresses else { return false }
        loggedAt[address] = now
        return true
    }
}

extension GossipLoop {
    /// Counts a stream that failed because of a key mismatch, and logs a rate-limited warning. Packets cause none,
    /// because their source address can be spoofed.
    ///
    /// - Parameter isResponse: Whether the failure was in the response to an outbound stream.
    func reportKeyMismatch(_ error: GossipWireError, on stream: MessageStream, isResponse: Bool) {
        let peer: GossipAddress = stream.peer
        counters.undecryptableStreams += 1
        if isResponse, stream.decoder.isRejection { application.keyIsRejected(by: peer) }
        // A stranger's streams never displace a response.
        if isResponse || keySample?.responder == nil, stream.decoder.buffered <= KeySample.maxBytes,
            let message = stream.decoder.sealedMessage
        {
            keySample = KeySample(message: message, responder: isResponse ? peer : nil)
        }
        let node = isResponse ? peer : peer.with(port: 0)
        guard keyWarnings.isDue(node, now: clock()) else { return }
        let why =
            switch error {
            case .plainRefused: "the peer has no gossip key, but this node has one"
            case .sealedWithoutKeys: "the peer has a gossip key, but this node has none"
            default: "the peer has a different gossip key"
            }
        logger.warning(
            "gossip rejected \(isResponse ? "by" : "from") a peer: \(why); use the same gossip key on all nodes",
            metadata: ["address": "\(peer)"])
    }
}
