import APISupport
import AccessControl
import ClusterNode
import ConsulAPI
import DNSForwarder
import DNSServer
import DNSWire
import EtcdAPI
import HTTPAdmin
import HealthChecks
import KubernetesDNS
import Logging
import NIOCore
import Persistence
import RegistryService
import RegistryStore
import ServerRuntime
import Settings

/// Creates and connects the components that need something from another feature.
extension Composition {
    func makeRegistry() -> Registry {
        var limits = RegistryLimits(context.memory)
        limits.namespaceCapacity = settings.registry.namespaceCapacity
        limits.hasTenants = !settings.access.isOpen
        return Registry(
            layout: settings.dns.layout, node: settings.node, origin: .random(in: 1 ... .max), limits: limits,
            clock: clock, isMirror: settings.store.kind.isExternal)
    }

    func makeData(_ registry: Registry) throws(UserError) -> DataService? {
        guard let data = settings.data else { return nil }
        return try DataService(
            data, registry: registry, memory: context.memory, clock: clock, logger: logs.logger("data"))
    }

    func makeMemoryReport(_ registry: Registry) -> MemoryReport {
        MemoryReport(
            settings.runtime.memoryLimit, plan: context.memory, registry: registry, logger: logs.logger("store"))
    }

    func makeDNS(
        _ registry: Registry, _ forwarding: ForwardingPart, _ kubernetesDNS: KubernetesDNSPart, taps: [QueryTap]
    ) -> DNSPart {
        let dns = DNSPart(
            settings.dns, context: context, registry: registry, clock: clock, forwarding: forwarding, taps: taps
        ) {
            if let name = settings.dns.consulDomain { $0.serveConsulNames(in: makeConsulDomain(name, registry)) }
            kubernetesDNS.addDomain(to: &$0)
        }
        kubernetesDNS.attach(to: dns.view)
        return dns
    }

    private func makeConsulDomain(_ name: OwnerName, _ registry: Registry) -> ConsulDomain {
        let nodes = ConsulNodes(registry: registry, agent: consulAgent)
        return ConsulDomain(
            name: name, datacenter: settings.dns.consulDatacenter, directory: ConsulNodeDirectory(nodes: nodes))
    }

    func makeGuards(_ access: AccessControl, _ view: DNSView) -> ListenerGuards {
        let domains = settings.dns.tenants.all.flatMap(\.domains) + [settings.dns.consulDomain].compactMap(\.self)
        return ListenerGuards(
            settings.http, context: context, advertisedHosts: settings.etcd.advertisedHosts,
            domains: domains.map(\.textWithoutFinalDot), clock: clock, hasInitialState: { view.isFilled },
            verifiesSecret: { access.verifiesSecret($0) })
    }

    func makeHealth(
        _ registry: Registry, _ writer: any RegistryWriter, _ gossip: GossipService?, _ store: ExternalStoreService?,
        _ view: DNSView
    ) -> HealthService {
        let sharing: HealthService.Sharing =
            store.map { .externalStore($0.store, isWritableByClients: settings.store.isEtcd) }
            ?? gossip.map { .gossip($0.nodeMembership) } ?? .standalone
        return HealthService(
            settings.health, context: context, registry: registry, writer: writer, sharing: sharing,
            defaultTTL: settings.dns.ttl, clock: clock, withhold: { view.withhold($0, in: registry) })
    }

    func makeConsul(
        _ registry: Registry, _ writer: any RegistryWriter, _ gossip: GossipService?, _ health: HealthService,
        _ store: ExternalStoreService?
    ) -> ConsulPart {
        ConsulPart(
            .init(
                agent: connectConsulAgent(to: gossip), requiresTokens: !settings.access.isOpen,
                supportsConditionalWrites: gossip == nil),
            context: context, registry: registry, writer: writer, health: health,
            dialect: Amalgam8Dialect(clock: clock),
            consistentReads: ConsistentReads { (range, namespace) async throws(RegistryError) in
                try await store?.catchUp(with: range, in: namespace)
            }
        ) {
            await gossip?.roundTripTimes() ?? [:]
        }
    }

    func makeAnnouncer(logger: Logger) -> StartupAnnouncer {
        let store = settings.store.kind
        return StartupAnnouncer(
            StartupLine(node: settings.node, domain: settings.dns.domain.textWithoutFinalDot, store: store.name),
            storageLocation: settings.data.map { "in \($0.directory), sync \($0.sync.rawValue)" }
                ?? store.locationPhrase,
            parts: parts, manager: manager, logger: logger)
    }

    func makeHangMonitor(_ registry: Registry, _ view: DNSView, on eventLoop: any EventLoop) -> HangMonitor {
        HangMonitor(
            parts, locks: ["registry lock": { _ = registry.revision }, "DNS view lock": { _ = view.counts }],
            eventLoop: eventLoop, logger: logs.loggerForEventLoops("watch"))
    }
}
