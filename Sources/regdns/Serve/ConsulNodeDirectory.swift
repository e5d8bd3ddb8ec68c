import ConsulAPI
import DNSServer
import RegistryStore

/// Gives the DNS server the Consul API's nodes. Neither module imports the other.
struct ConsulNodeDirectory: ConsulDirectory {
    let nodes: ConsulNodes

    func node(named name: String) -> ConsulDomain.Node? {
        nodes.node(named: name).map { ConsulDomain.Node(host: $0.host, taggedHosts: $0.taggedHosts, texts: $0.texts) }
    }

    func hasNodes(below suffix: String) -> Bool { nodes.hasNodes(below: suffix) }

    func nodeName(at address: ServiceHost) -> String? { nodes.nodeName(at: address) }

    var servers: [(node: String, port: Int)] { nodes.servers }

    func details(of entry: Entry) -> ConsulDomain.InstanceDetails? {
        nodes.details(of: entry).map { .init(addressNode: $0.addressNode, taggedHosts: $0.taggedHosts) }
    }

    func healthDependentWeight(of entry: Entry) -> Int? { nodes.healthDependentWeight(of: entry) }
}
