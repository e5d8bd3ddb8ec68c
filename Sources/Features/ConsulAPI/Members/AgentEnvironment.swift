import DNSServer
package import HTTPServer

/// The parts of the server that the agent reports on or controls. The defaults are those of a standalone node.
package struct AgentEnvironment: Sendable {
    /// Nil unless the node is in a gossip cluster.
    package var cluster: (any ConsulCluster)?
    /// The domain of Consul's DNS names, with a final dot; nil if they are not served.
    package var dnsDomain: String?
    /// The listen addresses that serve `dnsDomain`.
    package var dnsAddresses: [(host: String, port: Int)] = []
    /// Nil without `--site`.
    var sites: PeerSites?

    package init() {}
}

/// The gossip cluster. The composition root implements it.
package protocol ConsulCluster: Sendable {
    /// Returns the regdns nodes that gossip knows, including this one, or none after this node has left.
    func members() async throws(APIError) -> [ConsulMember]
    /// Joins the cluster of the node at `HOST` or `HOST:PORT`.
    func join(_ address: String) async throws(APIError)
    /// Announces that this node is leaving. It continues to serve.
    func leave() async throws(APIError)
    /// Stops the attempts to reach a failed member. Does nothing if gossip has already forgotten it.
    func forget(_ name: String) async throws(APIError)
}
