import Basics
package import Settings

/// What zone transfers need to know about the rest of the node.
package struct TransferEnvironment: Sendable {
    /// Advertises this node's encoded serials, and returns those of the reachable peers, by process.
    package typealias Exchange = @Sendable (String?) -> [String: String]

    /// Which other nodes serve the same registry.
    package enum Peers: Sendable {
        case none
        /// - Parameter marker: A number that no other member has.
        case gossip(marker: UInt8, exchange: Exchange)
        case externalStore
    }

    let peers: Peers
    let dataDirectory: String?
    /// The addresses that the DNS server listens on.
    let listen: [SocketEndpoint]

    package init(peers: Peers, dataDirectory: String?, listen: [SocketEndpoint]) {
        self.peers = peers
        self.dataDirectory = dataDirectory
        self.listen = listen
    }

    /// - Parameter nodeID: The value of `--transfer-id`.
    func topology(nodeID: UInt8?, node: String) -> SerialTable.Topology {
        switch peers {
        case .none: return nodeID.map { .uncoordinated(marker: $0) } ?? .standalone
        case .gossip(let marker, _): return .gossip(marker: nodeID ?? marker)
        case .externalStore:
            // Nodes on one host may have the same name, but not the same address.
            let hash = FNV1a("\(node) \(listen)".utf8).value
            return .uncoordinated(marker: nodeID ?? UInt8(hash % 255) + 1)
        }
    }
}
