/// Another node of the gossip cluster, to which features can send requests.
package struct ClusterPeer: Sendable {
    package enum Reply: Sendable {
        case response([UInt8])
        /// The reason is a clause for users, such as "it has failed or left".
        case failure(String)
    }

    package typealias Send = @Sendable (_ topic: String, _ request: [UInt8]) async -> Reply

    package let name: String
    /// Identifies the peer's process, so it changes with a restart. Nil if the peer has failed or left.
    package let origin: String?
    /// Sends a request to the handler that the peer has passed to `Cluster.serve`. It fails within seconds.
    package let send: Send

    /// The reason for a failure if the peer serves no such topic.
    package static func reasonWithoutHandler(for topic: String) -> String { "its \(topic) is off" }

    package init(name: String, origin: String? = nil, send: @escaping Send) {
        self.name = name
        self.origin = origin
        self.send = send
    }
}
