import ClusterNode
import DNSSEC
import DNSServer
import DNSTransfer
import DNSUpdate
import Persistence
import RegistryService
import RegistryStore
import ServerRuntime
import Settings
import TSIG

extension Composition {
    /// Creates the parts for DNSSEC, TSIG, dynamic updates and zone transfers, and connects them to the DNS server.
    /// Call this after the cluster has chosen its revision marker, and before the server runs.
    func makeAuthoritativeParts(
        _ server: DNSServerService, _ registry: Registry, _ writer: any RegistryWriter, _ gossip: GossipService?
    ) throws(UserError) -> [any ServerPart] {
        let dnssec = try DNSSECPart(settings.dnssec, context: context)
        server.use(signer: dnssec.signer)
        let tsig = try TSIGPart(settings.tsig, context: context, server: server) { [clock] in
            clock.unixMilliseconds() / 1000
        }
        let updates = try UpdatePart(
            settings.updates, context: context, server: server, keyring: tsig.keyring, registry: registry,
            writer: writer, clock: clock)
        let transfers = try TransferPart(
            settings.transfers, context: context, server: server, keyring: tsig.keyring,
            environment: transferEnvironment(gossip), clock: clock)
        return [dnssec, tsig, updates, transfers]
    }

    private func transferEnvironment(_ gossip: GossipService?) -> TransferEnvironment {
        var peers: TransferEnvironment.Peers = settings.store.kind.isExternal ? .externalStore : .none
        if let gossip { peers = .gossip(mark: gossip.revisionMark, exchange: { gossip.exchangeZoneSerials($0) }) }
        return TransferEnvironment(peers: peers, dataDirectory: settings.data?.directory, listen: settings.dns.listen)
    }
}
