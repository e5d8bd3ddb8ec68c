import ClusterNode
import ConsulAPI
import DNSServer
import DNSWire
import Settings

extension Composition {
    /// Returns `consulAgent`, connected to the components that its endpoints report on and control.
    func connectConsulAgent(to gossip: GossipService?) -> ConsulAgent {
        var environment = AgentEnvironment()
        environment.cluster = gossip.map(GossipConsulCluster.init)
        if let domain = settings.dns.consulDomain {
            environment.dnsDomain = domain.textWithoutFinalDot + "."
            environment.dnsAddresses = settings.dns.listen.map { ($0.host, Int($0.port)) }
            // DNS clients can look up members too.
            consulAgent.members.markInUse()
        }
        var agent = consulAgent
        agent.environment = environment
        return agent
    }
}
