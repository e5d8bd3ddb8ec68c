import Logging
import Memberlist

/// Which nodes with another key are told of in the log: each once in five minutes, and only so many of them. Streams
/// alone are looked at, since anybody could write somebody else's address on a packet.
struct KeyWarnings {
    static let pause: Milliseconds = 300_000
    /// Nodes that are told of within the pause; `TransportCounters` has the others.
    static let addressesMax = 16

    private var told: [GossipAddress: Milliseconds] = [:]

    /// Whether it is time for a line about this address.
    mutating func isDue(_ address: GossipAddress, now: Milliseconds) -> Bool {
        if let last = told[address], now - last < Self.pause { return false }
        if told.count >= Self.addressesMax { told = told.filter { now - $0.value < Self.pause } }
        guard told.count < Self.addressesMax else { return false }
        told[address] = now
        return true
    }
}

extension GossipLoop {
    /// Counts a stream that cannot be read for want of a common key, and says so.
    ///
    /// - Parameters:
    ///   - peer: the node's address; that of who dialled has a port of the moment.
    ///   - isAnswer: whether this node dialled.
    func foreignKey(_ error: GossipWireError, of peer: GossipAddress, isAnswer: Bool) {
        counters.undecryptableStreams += 1
        let node = isAnswer ? peer : peer.with(port: 0)
        guard keyWarnings.isDue(node, now: clock()) else { return }
        let why =
            switch error {
            case .plainRefused: "the peer has no gossip key, but this node has one"
            case .sealedWithoutKeys: "the peer has a gossip key, but this node has none"
            default: "the peer has a different gossip key"
            }
        logger.warning(
            "gossip rejected \(isAnswer ? "by" : "from") a peer: \(why); use the same gossip key on all nodes",
            metadata: ["address": "\(peer)"])
    }
}
