import APISupport
import AccessControl
import Basics
import Catalogs
import ClusterNode
import ConsulAPI
import DNSForwarder
import DNSHosts
import DNSSEC
import DNSServer
import DNSTransfer
import DNSUpdate
import DNSZones
import EncryptedDNS
import EtcdAPI
import HealthChecks
import KubernetesDNS
import Logging
import Persistence
import RegistryService
import ServerRuntime
import Settings
import TSIG
import Telemetry

/// The settings of `regdns serve`: the validated configuration of each feature.
struct ServeSettings: Sendable {
    let http: HTTPConfiguration
    let etcd: EtcdAPIConfiguration
    let dns: DNSConfiguration
    let encryptedDNS: EncryptedDNSConfiguration
    let zones: ZoneLocations
    let dnssec: DNSSECConfiguration
    let tsig: TSIGConfiguration
    let updates: UpdateConfiguration
    let transfers: TransferConfiguration
    let hosts: HostsConfiguration
    /// Nil if Kubernetes cluster DNS is off.
    let kubernetesDNS: KubernetesDNSConfiguration?
    let forwarding: ForwardingConfiguration
    let registry: RegistryConfiguration
    let health: HealthConfiguration
    let access: AccessConfiguration
    let store: StoreConfiguration
    /// Nil if the registry is not persisted to a data directory.
    let data: DataConfiguration?
    /// Nil for a standalone node.
    let gossip: ClusterConfiguration?
    let discovery: DiscoveryConfiguration
    let telemetry: TelemetryConfiguration
    /// Nil if tracing is off.
    let traces: TraceConfiguration?
    let runtime: RuntimeConfiguration
    let consulNodeMeta: [String: String]
    let consulFiles: ServiceFileConfiguration

    /// Warnings for the log and `regdns status`: settings without effect, unknown variables and unauthenticated
    /// listeners.
    var warnings: [String] = []
    /// The sockets inherited from the service manager, which replace the configured listen addresses.
    var sockets = InheritedSockets.none
    /// The key of the shared settings in the external store, if it could not be read at startup.
    var unreadSettings: [UInt8]?

    /// - Parameter hostName: The default node name.
    init(_ values: SettingValues, hostName: String) throws(UserError) {
        http = try HTTPConfiguration(values)
        etcd = EtcdAPIConfiguration(values)
        dns = try DNSConfiguration(values)
        encryptedDNS = try EncryptedDNSConfiguration(values)
        zones = try ZoneLocations(values)
        dnssec = try DNSSECConfiguration(values)
        tsig = TSIGConfiguration(values)
        updates = UpdateConfiguration(values)
        transfers = try TransferConfiguration(values)
        hosts = HostsConfiguration(values)
        kubernetesDNS = try KubernetesDNSConfiguration(values)
        forwarding = try ForwardingConfiguration(values)
        registry = try RegistryConfiguration(values)
        health = HealthConfiguration(values)
        access = try AccessConfiguration(values)
        store = try StoreConfiguration(values)
        data = store.kind.isExternal ? nil : try DataConfiguration(values)
        gossip = try ClusterConfiguration(values, externalStore: store.externalName)
        let namespaces = access.isOpen ? Set(dns.tenants.all.map(\.namespace)) : nil
        discovery = try DiscoveryConfiguration(
            DiscoverySources.all, values,
            environment: SourceEnvironment(hostName: hostName, reachableNamespaces: namespaces),
            usedElsewhere: kubernetesDNS?.sharedSettings ?? [])
        telemetry = TelemetryConfiguration(values)
        var traceWarnings: [String] = []
        traces = try TraceConfiguration(values, warnings: &traceWarnings)
        try AccessConfiguration.refuseOpenListener(http.endpoints, values)
        runtime = try RuntimeConfiguration(values, hostName: hostName)
        consulNodeMeta = try MemberSettings.nodeMeta(values)
        consulFiles = ServiceFileConfiguration(values)

        warnings += values.notes + values.ineffectiveSettingWarnings
        warnings += TelemetryConfiguration.warnings(values)
        warnings += AccessConfiguration.warnings(values)
        warnings += EncryptedDNSConfiguration.warnings(values)
        warnings += DNSSECConfiguration.warnings(values) + transfers.warnings(values)
        warnings += store.warnings(values) + forwarding.warnings
        warnings += DataConfiguration.warnings(values, externalStore: store.externalName)
        warnings += ClusterConfiguration.warnings(values, externalStore: store.externalName)
        warnings += discovery.warnings + KubernetesDNSConfiguration.warnings(kubernetesDNS, values)
        warnings += TraceConfiguration.warnings(values)
        warnings += values.unknownVariableWarnings
        warnings += AccessConfiguration.openListenerWarnings(["http": http.endpoints, "etcd": etcd.endpoints], values)
        warnings += discovery.lateWarnings + traceWarnings
        warnings += gossip?.keys.warnings ?? []
        warnings += [runtime.memoryLimit.warning].compactMap(\.self)
    }

    /// The name of this node.
    var node: String { runtime.node }

    /// How this node describes itself to Consul clients. Each value has a member list of its own.
    var consulAgent: ConsulAgent {
        let advertised = gossip?.advertise.flatMap { SocketEndpoint.parse("\($0)") }
        let hosts = ([advertised].compactMap(\.self) + http.endpoints).map(\.host)
        let agent = ConsulAgent(
            node: node, address: ConsulAgent.defaultAddress(candidates: hosts), datacenter: dns.consulDatacenter,
            version: BuildInfo.version, dnsTTL: dns.ttl)
        agent.members.setLocalMeta(consulNodeMeta)
        return agent
    }
}
