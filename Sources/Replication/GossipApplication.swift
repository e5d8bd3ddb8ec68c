package import Memberlist

/// The application on top of the gossip layer, like memberlist's delegate. It handles user messages, push/pull state
/// and custom streams.
///
/// All methods except `serve` are called on the node's event loop, between steps of the core, and must not block.
package protocol GossipApplication: Sendable {
    /// Handles a user message, whether broadcast, sent directly or piggybacked. Duplicates are not filtered.
    ///
    /// - Returns: Whether to rebroadcast it. The sender alone does not reach every member of a cluster larger than
    ///   four, so return true for new messages. Return false for known ones, or they circulate forever.
    func receive(_ message: [UInt8], from sender: GossipAddress) -> Bool
    /// Handles the application state from a peer's push/pull.
    func receive(state: [UInt8], isJoin: Bool)
    /// Returns messages to piggyback on an outgoing packet.
    ///
    /// - Parameter room: The bytes available. Each message needs three bytes of framing. Messages that do not fit are
    ///   dropped and counted.
    func messages(for member: NodeName?, room: Int) -> [[UInt8]]
    /// Called every time another address claims this node's name.
    func nameIsClaimed(by address: GossipAddress)
    /// Called every time a node that this node has dialled turns out to use another key.
    func keyIsRejected(by address: GossipAddress)
    /// Serves an inbound stream of type 208, whose first message is `stream.first`. The stream is closed on return.
    func serve(_ stream: GossipStream) async throws
}

extension GossipApplication {
    package func receive(_ message: [UInt8], from sender: GossipAddress) -> Bool { false }
    package func receive(state: [UInt8], isJoin: Bool) {}
    package func messages(for member: NodeName?, room: Int) -> [[UInt8]] { [] }
    package func nameIsClaimed(by address: GossipAddress) {}
    package func keyIsRejected(by address: GossipAddress) {}
    package func serve(_ stream: GossipStream) async throws {}
}

/// An application that does nothing, for nodes that only need membership.
package struct NoApplication: GossipApplication {
    package init() {}
}
