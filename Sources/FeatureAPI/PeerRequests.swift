import Basics

/// Sends one feature's requests to all other nodes of the gossip cluster.
package final class PeerRequests: Sendable {
    /// A node without a usable response. The reason is a clause for users.
    package typealias Failure = (node: String, reason: String)

    private static let concurrentPeers: Int = 16
    private static let maxWaiting: Int = 64

    private let topic: String
    private let peers: @Sendable () async -> [ClusterPeer]
    /// Limits the requests to each peer, which share its streams with replication.
    private let semaphore = AsyncSemaphore(4)

    /// - Parameter topic: What the feature has passed to `Cluster.serve`.
    package init(topic: String, peers: @escaping @Sendable () async -> [ClusterPeer]) {
        self.topic = topic
        self.peers = peers
    }

    /// Sends a request to all peers, and returns those without a response that `accept` could use.
    package func send(_ body: [UInt8], accept: ([UInt8]) -> Bool) async -> [Failure] {
        var waiting: [ClusterPeer] = await peers()
        guard !waiting.isEmpty else { return [] }
        guard semaphore.waitingCount < Self.maxWaiting else {
            return waiting.map { ($0.name, "too many queries are waiting") }
        }
        var unavailable: [Failure] = []
        await semaphore.take { [topic] in
            await withTaskGroup(of: (String, ClusterPeer.Reply).self) { group in
                func sendNext() {
                    guard let peer = waiting.popLast() else { return }
                    group.addTask { (peer.name, await peer.send(topic, body)) }
                }
                for _ in 0..<Self.concurrentPeers { sendNext() }
                while let (node, reply) = await group.next() {
                    sendNext()
                    switch reply {
                    case .response(let bytes): if !accept(bytes) { unavailable.append((node, "it cannot be read")) }
                    case .failure(let reason): unavailable.append((node, reason))
                    }
                }
            }
        }
        return unavailable.sorted { $0.node < $1.node }
    }
}
