import ConsulAPI
import DNSServer
import DNSWire
import NIOCore
import RegistryStore

/// Builds the DNS server from the settings.
extension Composition {
    func makeDNS(
        _ registry: Registry, _ forwarding: ForwardingPart, _ taps: [QueryTap]
    ) -> DNSServerService {
        var view = ViewConfiguration(settings)
        view.consul = settings.consulDomain.map { makeConsulDomain($0, registry) }
        var configuration = DNSServerConfiguration(
            listen: settings.dns.compactMap(\.socketAddress), threads: settings.dnsThreads ?? System.coreCount,
            view: view, allowRecursion: settings.recursionClients, version: BuildInfo.versionText)
        configuration.open = settings.sockets.dnsSockets
        configuration.xdp = settings.dnsXDP
        configuration.udpSizes = UDPSizes(
            others: settings.udpSize, near: settings.udpSizeLocal,
            nearNetworks: IPNetwork.privateUse)
        configuration.taps = taps
        let stubs = settings.stubZones ? StubMatcher(view, layout: registry.layout) : nil
        return DNSServerService(
            configuration: configuration, registry: registry, clock: clock, forwarder: forwarding.forwarder,
            stubs: stubs, logger: logs.loggerForEventLoops("dns"))
    }

    private func makeConsulDomain(_ name: OwnerName, _ registry: Registry) -> ConsulDomain {
        let nodes = ConsulNodes(registry: registry, agent: settings.consulAgent)
        return ConsulDomain(name: name, datacenter: settings.consulDatacenter) { name in
            nodes.node(named: name).map { ConsulDomain.Node(host: $0.host, texts: $0.texts) }
        } nodeAlone: { entry in
            nodes.nodeAlone(of: entry)
        }
    }

    /// Opens the DNS server's sockets.
    ///
    /// - Returns: The bound addresses, with the actual port numbers.
    func bind(_ dns: DNSServerService) async throws(UserError) -> [String] {
        do {
            let addresses = try await dns.bind().map(SocketEndpoint.text(of:))
            for listener in dns.listeners { await listeners.manage(for: listener, "--dns") }
            return addresses
        } catch let error as DNSServerError where error.flag == "--dns-xdp" {
            throw UserError(
                what: "\(error.flag) \(error.value)", why: error.reason,
                remedy: "AF_XDP requires an interface with no other XDP program, the capabilities CAP_NET_ADMIN, "
                    + "CAP_NET_RAW and CAP_BPF, and 4 MiB of locked memory (ulimit -l) per queue")
        } catch let error as DNSServerError {
            throw .listener(error.flag, error.value, error.reason)
        } catch {
            throw .listener("--dns", settings.dns.map(\.description).joined(separator: ","), "\(error)")
        }
    }
}

extension ViewConfiguration {
    /// Creates the view configuration from the settings, except for the Consul domain.
    init(_ settings: ServeSettings) {
        self.init(settings.tenants.own, others: settings.tenants.others)
        hostmaster = settings.hostmaster
        ttl = settings.ttl
        minTTL = settings.minTTL
        priority = settings.priority
        local = settings.local
        ndots = settings.ndots
        roundRobin = settings.roundRobin
        forwards = settings.forward != .off
    }
}

extension ServeSettings {
    /// The client networks whose queries for external names may be forwarded.
    var recursionClients: [IPNetwork] {
        allowRecursion?.compactMap { IPNetwork(octets: $0.octets, prefixLength: $0.prefixLength) }
            ?? IPNetwork.privateUse
    }
}
