import RegistryStore

/// A regdns node as Consul clients see it: an agent that is also a server of the datacenter.
package struct ConsulMember: Hashable, Sendable {
    /// The raw values are Serf's, which `/v1/agent/members` reports.
    package enum Status: Int, Sendable {
        case alive = 1
        case left = 3
        case failed = 4

        var name: String {
            switch self {
            case .alive: "alive"
            case .left: "left"
            case .failed: "failed"
            }
        }
    }

    package var name: String
    /// The node's address in the catalog and in the DNS.
    package var address: String
    package var status: Status
    /// Nil outside a gossip cluster.
    package var gossip: GossipEndpoint?
    /// The node's `--consul-node-meta`.
    package var meta: [String: String] = [:]
    /// The node's `--locality`.
    var locality: Locality?

    /// The address and port at which a member gossips.
    package struct GossipEndpoint: Hashable, Sendable {
        package let address: String
        package let port: Int

        package init(address: String, port: Int) {
            self.address = address
            self.port = port
        }
    }

    package init(name: String, address: String, status: Status = .alive, gossip: GossipEndpoint? = nil) {
        self.name = name
        self.address = address
        self.status = status
        self.gossip = gossip
    }

    /// The name of the service that has one instance on each member.
    package static let serviceName = "consul"

    /// The port of the member's `consul` service. Nodes replicate on their gossip port. Without gossip it is Consul's
    /// default RPC port, on which nothing listens.
    package var serverPort: Int { gossip?.port ?? 8300 }

    /// The member's entry in `/v1/status/peers`.
    var serverAddress: String { Self.endpoint(host: address, port: serverPort) }

    static func endpoint(host: String, port: Int) -> String { "\(host.contains(":") ? "[\(host)]" : host):\(port)" }

    /// The node ID, which is the same on every node and after every restart.
    var id: String { NodeRecord.derivedID(of: name) }

    /// The node metadata that clients see, sorted by name. Consul adds the network segment to that of every agent.
    var shownMeta: [(name: String, text: String)] {
        meta.merging(["consul-network-segment": ""]) { own, _ in own }.sorted { $0.key < $1.key }.map { ($0, $1) }
    }
}
