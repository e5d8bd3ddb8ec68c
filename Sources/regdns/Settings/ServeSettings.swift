import Basics
import DNSServer
import DNSWire
import HTTPServer
import Logging
import RegistryStore

/// The settings of `regdns serve`, parsed into typed values and validated against each other.
struct ServeSettings: Sendable {
    let dns: [SocketEndpoint]
    let dnsThreads: Int?
    /// The interfaces on which DNS is served with AF_XDP.
    let dnsXDP: [String]
    let http: [SocketEndpoint]
    let etcd: [SocketEndpoint]
    /// The client URLs in the etcd member list. If empty, the address that the client connected to is used.
    let etcdAdvertise: [String]
    /// Whether `--etcd-compare` is `local`.
    let etcdComparesLocally: Bool
    /// The listen addresses that serve only `/metrics`.
    let metrics: [SocketEndpoint]
    /// The TLS configuration of the HTTP and etcd listeners, or nil for plain text.
    let tls: ListenerTLS?
    /// Origins whose web pages may call the listeners.
    let corsOrigins: [CORSPolicy.Entry]
    /// Patterns for the Host check, in addition to the server's own names.
    let allowedHosts: [String]

    /// The namespaces served over DNS, with their domains and allowed clients.
    let tenants: TenantSettings
    let zones: ZoneLocations
    let ttl: UInt32
    let minTTL: UInt32
    let priority: Int
    /// The SOA email address, or nil for `hostmaster` in each domain.
    let hostmaster: OwnerName?
    let local: OwnerName?
    let ndots: Int
    let pathPrefix: String
    let roundRobin: Bool
    /// The domain of Consul-style names, or nil if they are not served.
    let consulDomain: OwnerName?
    /// The datacenter name reported to Consul clients.
    let consulDatacenter: String
    /// The maximum size of a UDP response in bytes. `udpSizeLocal` applies to loopback and private networks.
    let udpSize: Int
    let udpSizeLocal: Int
    let stubZones: Bool

    let forward: Forwarding
    /// The order in which upstreams are tried. If nil, the resolv.conf file decides, or else it is random.
    let forwardPolicy: String?
    /// The networks whose queries are forwarded, or nil for loopback and private networks.
    let allowRecursion: [IPNetwork]?
    let cacheSize: Int
    let cacheMinTTL: Duration
    let cacheMaxTTL: Duration
    let serveStale: Duration

    let leaseDefault: Duration
    let leaseMin: Duration
    let leaseMax: Duration
    let namespaceCapacity: Int
    let access: AccessConfiguration
    let store: StoreConfiguration
    /// Nil if the registry is not persisted to a data directory.
    let data: DataSettings?
    /// Nil for a standalone node.
    let gossip: ClusterConfiguration?

    /// The directory of catalog files, if there is one.
    let catalogFiles: String?
    /// The Docker source, if it is enabled.
    let docker: DockerSourceConfiguration?
    /// The Kubernetes source, if it is enabled.
    let kubernetes: KubernetesConfiguration?
    /// The Eureka source, if it is enabled.
    let eureka: EurekaCatalogConfiguration?
    let consul: ConsulCatalogConfiguration?
    /// The SSDP source, if it is enabled.
    let ssdp: SSDPConfiguration?

    let node: String
    let logLevel: Logger.Level
    let logFormat: LogFormat
    /// Which queries are logged, or nil if the query log is off.
    let queryLog: QueryTap.Choice?
    /// The query log's path, or nil for standard error.
    let queryLogFile: String?
    let dnstap: DnstapDestination
    /// The trace exporter's settings, or nil if tracing is off.
    let traces: TraceConfiguration?
    let lameDuck: Duration
    /// Warnings for the log and `regdns status`: settings without effect, unknown variables and unauthenticated
    /// listeners.
    var warnings: [String]
    /// The sockets inherited from the service manager, which replace the configured listen addresses.
    var sockets = InheritedSockets.none
    /// The key of the shared settings in the external store, if it could not be read at startup.
    var unreadSettings: [UInt8]?

    /// The resolv.conf file that supplies the upstreams when `--forward` is not set.
    static let resolverFile = ProcessEnvironment.resolverFile()

    /// Where queries for external names are forwarded.
    enum Forwarding: Hashable, Sendable {
        case off
        /// The upstream servers, in the configured order.
        case servers([SocketEndpoint])
        /// The path of a resolv.conf file that lists the upstream servers.
        case file(String)
    }

    /// - Parameter hostName: The default node name.
    init(_ values: SettingValues, hostName: String) throws(UserError) {
        dns = Self.endpoints(values.list(ListenerSettings.dns))
        dnsThreads = values.value(ListenerSettings.dnsThreads)
        dnsXDP = Set(values.list(ListenerSettings.dnsXDP)).subtracting(["off", "false"]).sorted()
        http = Self.endpoints(values.list(ListenerSettings.http))
        etcd = Self.endpoints(values.list(ListenerSettings.etcd))
        etcdAdvertise = values.list(ListenerSettings.etcdAdvertise)
        etcdComparesLocally = values.value(ListenerSettings.etcdCompare) == "local"
        metrics = Self.endpoints(values.list(ListenerSettings.metrics))
        tls = try ListenerTLS(values)
        corsOrigins = values.list(ListenerSettings.cors)
        allowedHosts = values.list(ListenerSettings.allowedHosts)

        tenants = try TenantSettings(values)
        zones = try ZoneLocations(values)
        ttl = UInt32(values.value(DNSSettings.ttl) ?? 3_600)
        minTTL = UInt32(values.value(DNSSettings.minTTL) ?? 60)
        priority = values.value(DNSSettings.priority) ?? 10
        hostmaster = try Self.hostmaster(values)
        local = try Self.name(DNSSettings.local, values)
        ndots = values.value(DNSSettings.ndots) ?? 2
        pathPrefix = values.value(DNSSettings.pathPrefix) ?? "skydns"
        roundRobin = values.value(DNSSettings.roundRobin) ?? true
        consulDomain = try tenants.consulDomain(values)
        consulDatacenter = values.value(DNSSettings.consulDatacenter) ?? "dc1"
        udpSize = values.value(DNSSettings.udpSize) ?? 1_232
        udpSizeLocal = max(udpSize, values.value(DNSSettings.udpSizeLocal) ?? 8_192)
        stubZones = values.value(DNSSettings.stubZones) ?? false

        forward = try Self.forwarding(values)
        forwardPolicy = values.value(ForwardSettings.policy)
        let networks = values.list(ForwardSettings.allowRecursion)
        allowRecursion = networks.isEmpty ? nil : networks
        cacheSize = values.value(ForwardSettings.cacheSize) ?? 10_000
        cacheMinTTL = values.value(ForwardSettings.cacheMinTTL) ?? .zero
        cacheMaxTTL = values.value(ForwardSettings.cacheMaxTTL) ?? .seconds(3_600)
        serveStale = values.value(ForwardSettings.serveStale) ?? .seconds(86_400)

        leaseDefault = values.value(RegistrySettings.leaseDefault) ?? .seconds(30)
        leaseMin = values.value(RegistrySettings.leaseMin) ?? .seconds(10)
        leaseMax = values.value(RegistrySettings.leaseMax) ?? .seconds(600)
        namespaceCapacity = values.value(RegistrySettings.namespaceCapacity) ?? -1

        access = try AccessConfiguration(values)
        store = try StoreConfiguration(values)
        data = store.account.isExternal ? nil : try DataSettings(values)
        gossip = try ClusterConfiguration(values, store: store)

        catalogFiles = CatalogSettings.text(CatalogSettings.files, values)
        docker = try DockerSourceConfiguration(values, hostName: hostName)
        kubernetes = try KubernetesConfiguration(values)
        eureka = try EurekaCatalogConfiguration(values)
        consul = try ConsulCatalogConfiguration(values)
        ssdp = try SSDPConfiguration(values)

        node = values.value(RuntimeSettings.node) ?? hostName
        logLevel = values.value(RuntimeSettings.logLevel) ?? .info
        logFormat = values.value(RuntimeSettings.logFormat) ?? .text
        queryLog = values.value(OperationSettings.queryLog).flatMap(QueryTap.Choice.init)
        queryLogFile = values.value(OperationSettings.queryLogFile)
        dnstap = values.value(OperationSettings.dnstap) ?? .off
        var traceWarnings: [String] = []
        traces = try TraceConfiguration(values, warnings: &traceWarnings)
        lameDuck = values.value(RuntimeSettings.lameDuck) ?? .zero
        warnings =
            Self.warnings(values, store: store)
            + AccessConfiguration.openListenerWarnings(["http": http, "etcd": etcd], values)
        warnings += KubernetesConfiguration.warnings(values, kubernetes) + traceWarnings + (gossip?.keys.warnings ?? [])
        try check(values)
    }

    /// The first domain of the default namespace.
    var domain: OwnerName { tenants.own.domain }

    // MARK: Parsing

    static func endpoints(_ addresses: [ListenSpec]) -> [SocketEndpoint] {
        addresses.compactMap { address in
            if case .endpoint(let endpoint) = address { return endpoint }
            return nil
        }
    }

    /// Converts the SOA email address to a domain name: the first `@` becomes a dot, and dots before it are escaped.
    private static func hostmaster(_ values: SettingValues) throws(UserError) -> OwnerName? {
        let setting = DNSSettings.hostmaster
        guard let given = values.value(setting) else { return nil }
        let parts = given.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        let local = parts.count == 2 ? parts[0].replacing(".", with: "\\.") + "." : ""
        do {
            return try OwnerName(local + (parts.last ?? ""))
        } catch {
            throw UserError(
                what: values.place(setting.spec.name),
                why: "\(PlainText.quoted(given)) is not a valid email address for the SOA record: \(error)",
                remedy: "use an address such as hostmaster@skydns.local")
        }
    }

    private static func forwarding(_ values: SettingValues) throws(UserError) -> Forwarding {
        let targets = values.list(ForwardSettings.forward)
        var servers: [SocketEndpoint] = []
        for target in targets {
            switch target {
            case .off: return .off
            case .server(let server): servers.append(server)
            case .file(let path):
                guard targets.count == 1 else {
                    throw UserError(
                        what: values.place("forward"), why: "the file \(path) cannot be combined with other values",
                        remedy: "specify either one file or a list of servers")
                }
                return .file(path)
            }
        }
        return servers.isEmpty ? .file(resolverFile) : .servers(servers)
    }

    private static func warnings(_ values: SettingValues, store: StoreConfiguration) -> [String] {
        var lines = values.notes
        for spec in SettingTable.server.all {
            guard case .withoutEffect(let warning) = spec.availability, let entry = values.entry(spec.name),
                entry.text != spec.defaultText
            else { continue }
            lines.append("\(values.place(spec.name)) has no effect: \(warning)")
        }
        let logsQueries = values.value(OperationSettings.queryLog).flatMap(QueryTap.Choice.init) != nil
        if !logsQueries, values.value(OperationSettings.queryLogFile) != nil {
            lines.append(
                "\(values.place("query-log-file")) has no effect: --query-log is off; set it to sampled or all")
        }
        lines +=
            AccessConfiguration.warnings(values) + store.warnings(values) + DataSettings.warnings(values, store: store)
        lines += ClusterConfiguration.warnings(values, store: store) + DockerSourceConfiguration.warnings(values)
        lines += RegistryAddresses.warnings(EurekaCatalogSettings.flags, EurekaCatalogSettings.others, values)
        lines += RegistryAddresses.warnings(ConsulCatalogSettings.flags, ConsulCatalogSettings.others, values)
        lines += SSDPConfiguration.warnings(values) + TraceConfiguration.warnings(values)
        for (name, nearest) in values.unknownVariables {
            lines.append("\(name) is not a regdns variable" + (nearest.map { "; did you mean \($0)?" } ?? ""))
        }
        return lines
    }

    // MARK: Checks across settings

    private func check(_ values: SettingValues) throws(UserError) {
        for (name, lease) in [("lease-min", leaseMin), ("lease-default", leaseDefault), ("lease-max", leaseMax)]
        where lease < .milliseconds(1) {
            throw UserError(
                what: values.place(name), why: "a lease of \(DurationText.format(lease)) would expire immediately",
                remedy: "use a longer duration, such as 30s")
        }
        guard leaseMin <= leaseMax else {
            let (shortest, longest) = (DurationText.format(leaseMin), DurationText.format(leaseMax))
            let isMinExplicit = values.entry("lease-min")?.origin != .byDefault
            throw UserError(
                what: values.place(isMinExplicit ? "lease-min" : "lease-max"),
                why: isMinExplicit
                    ? "\(shortest) is longer than the maximum lease, \(longest)"
                    : "\(longest) is shorter than the minimum lease, \(shortest)",
                remedy: "lower --lease-min or raise --lease-max")
        }
        guard cacheMinTTL <= cacheMaxTTL else {
            throw UserError(
                what: values.place("cache-min-ttl"),
                why: "\(DurationText.format(cacheMinTTL)) is longer than --cache-max-ttl, "
                    + DurationText.format(cacheMaxTTL),
                remedy: "lower --cache-min-ttl or raise --cache-max-ttl")
        }
        try AccessConfiguration.refuseOpenListener(http, values)
        guard pathPrefix.contains(where: { $0 != "/" }), pathPrefix.utf8.count <= 255 else {
            throw UserError(
                what: values.place("path-prefix"),
                why: "\(PlainText.quoted(pathPrefix)) is not a valid key prefix",
                remedy: "use 1 to 255 bytes, such as skydns")
        }
        guard KeyLayout.isLabel(consulDatacenter.lowercased().utf8) else {
            throw UserError(
                what: values.place("consul-datacenter"),
                why: "\(PlainText.quoted(consulDatacenter)) is not a valid DNS label",
                remedy: "use letters, digits and hyphens, such as dc1")
        }
        guard !node.isEmpty, node.utf8.count <= 255, !node.contains(where: \.isWhitespace) else {
            throw UserError(
                what: values.place("node"), why: "\(PlainText.quoted(node)) is not a valid node name",
                remedy: "use 1 to 255 bytes without spaces")
        }
    }
}
