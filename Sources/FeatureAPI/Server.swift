package import APISupport
package import DNSServer
package import DNSWire
package import HTTPServer
package import HealthChecks
package import RegistryService
package import RegistryStore
package import ServerRuntime

/// A server that is being assembled. Features add their parts to it, and supply what other features use.
///
/// It exists only during startup, so a part keeps the values that it needs and not the server.
package final class Server {
    package let plan: ServerPlan
    package let context: ServerContext
    package let registry: Registry
    package let leases: LeasePolicy
    package let clock: RegistryClock
    /// The cache that all HTTP APIs share.
    package let responses: ResponseCache
    /// The key of the shared settings in the external store, if it could not be read at startup.
    package let unreadSettings: [UInt8]?

    // MARK: Supplied in `prepare`

    /// Nil without `--data-dir`.
    @Supplied package var storage: (any LocalStorage)?
    @Supplied package var forwarding: (any ForwardingProvider)?
    /// The observers of every query from a client.
    @Supplied package var queryTaps: [QueryRecorderFactory] = []
    /// Nil unless a feature counts the lookups of each client.
    @Supplied package var lookupFilters: LookupFilterFactory?
    /// The observers of every query to an upstream.
    @Supplied package var forwarderTaps: [QueryRecorderFactory] = []
    /// The domains whose names come from features, usually each a `ProvidedDomain`. See `Feature.domain`.
    @Supplied package var nameSchemes: [any NameScheme] = []
    /// Nil without `--site`.
    @Supplied package var sites: PeerSites?
    /// Where an external etcd cluster stores the entries of features, such as directory markers.
    @Supplied package var etcdKeyMappings: [MirrorKeyMapping] = []

    // MARK: Supplied in `connect`

    @Supplied package var externalStore: ExternalStoreService?
    /// Nil unless the external store is etcd.
    @Supplied package var externalEtcd: ExternalEtcd?
    /// Nil for a standalone node.
    @Supplied package var cluster: (any Cluster)?
    @Supplied package var access: (any AccessPolicy)?
    /// Wraps the writer of all APIs, to trace its calls.
    @Supplied package var tracedWriter: (any RegistryWriter) -> any RegistryWriter = { $0 }

    // MARK: Supplied in `start`

    package var http: HTTPExtensions = HTTPExtensions()
    /// What expires together with the leases.
    @Supplied package var deadlines: [any ExpiringState] = []
    /// Makes the SOA serial of a zone cover every change so far. Returns false if that is not possible now.
    @Supplied package var publishSerial: @Sendable (OwnerName) async -> Bool = { _ in true }
    /// Returns a mirror of all keys of the external etcd cluster, if clients may see them.
    @Supplied package var externalKeys: @Sendable () async throws(APIError) -> ExternalKeys? = { nil }
    /// Returns the outages of a tenant as the store has them, without the check results that only this node has seen.
    @Supplied package var listOutages: @Sendable (Namespace) async throws(APIError) -> [ServiceOutage] = { _ in [] }
    @Supplied package var backupSections: [StoredAPI: any BackupSection] = [:]
    /// Returns whether other sites may resolve a service of the default namespace.
    @Supplied package var isExported: @Sendable (_ service: String) -> Bool = { _ in false }
    @Supplied package var makeExportDetails: @Sendable () -> (any ExportDetails)? = { nil }

    private var parts: [(stage: PartStage, part: any ServerPart)] = []
    private var values: [ObjectIdentifier: Any] = [:]

    package init(
        plan: ServerPlan, context: ServerContext, registry: Registry, clock: RegistryClock, unreadSettings: [UInt8]?
    ) {
        self.plan = plan
        self.context = context
        self.registry = registry
        self.clock = clock
        self.unreadSettings = unreadSettings
        leases = LeasePolicy(plan.registry.leaseBounds)
        responses = ResponseCache(registry: registry, maxBytes: context.memory.bytes(for: .consulResponses))
    }

    /// Adds a part to run. Passing nil, for a part that is disabled, does nothing.
    package func add(_ part: (any ServerPart)?, _ stage: PartStage = .background) {
        if let part { parts.append((stage, part)) }
    }

    /// The writer of the store in use.
    package var storeWriter: any RegistryWriter { externalStore?.store ?? storage?.writer(registry) ?? registry }

    /// The parts in start order: by stage, and then in the order in which they were added.
    package var orderedParts: [any ServerPart] {
        PartStage.allCases.flatMap { stage in parts.filter { $0.stage == stage }.map(\.part) }
    }

    /// What an extension, such as TSIG, offers to the features that import it. There is one value of each type.
    package subscript<Value>(type: Value.Type) -> Value? {
        get { values[ObjectIdentifier(type)] as? Value }
        set { values[ObjectIdentifier(type)] = newValue }
    }
}

/// The order in which parts start. They stop in reverse, so each stage can use the earlier ones until it has finished.
package enum PartStage: CaseIterable {
    case runtime
    /// The data directory, and then the cluster: peers learn of a departure once the node has stopped serving.
    case storage
    case background
    case externalStore
    /// Parts that write to the registry on their own, such as health checks.
    case writers
    case apis
    /// Parts that save the final zone serials after the DNS server has stopped.
    case zones
    case dns
}

/// The services that exist once every feature has connected.
package struct SharedServices: Sendable {
    package let dns: DNSServerService
    /// Applies writes to the store in use, and enforces the scope of the request's token.
    package let writer: any RegistryWriter
    package let health: HealthService
    /// The Origin and Host checks that every HTTP listener must apply.
    package let guards: ListenerGuards
    package let queryRate: QueryRate

    package init(
        dns: DNSServerService, writer: any RegistryWriter, health: HealthService, guards: ListenerGuards,
        queryRate: QueryRate
    ) {
        self.dns = dns
        self.writer = writer
        self.health = health
        self.guards = guards
        self.queryRate = queryRate
    }
}

/// What features add to the HTTP port.
package struct HTTPExtensions {
    package var routes: RouteTable<Operation> = RouteTable()
    /// The paths whose request bodies may exceed the default limit, with their own limits.
    @Supplied package var bodyLimits: [String: Int] = [:]
    @Supplied package var scopeRules: [any ScopedAccess.Rule] = []
    @Supplied package var statusEditors: [any InstanceStatusEditor] = []
    @Supplied package var status: StatusProviders = StatusProviders()
    /// Each handles some requests before the router sees them.
    @Supplied package var interceptors: [(any HTTPResponder) -> any HTTPResponder] = []
    @Supplied package var hangReport: HangReport = HangReport()
    @Supplied package var tracer: (any RequestTracer)?
    @Supplied package var serviceReads: (any ServiceReadObserver)?
    @Supplied package var resolveServiceAlias: ServiceRead.AliasResolver = { _, _ in [] }
    /// Shared by all HTTP listeners.
    package let counters: HTTPCounters = HTTPCounters()
}
