package import APISupport
package import DNSServer
package import DNSWire
package import HealthChecks
package import Logging
package import NIOCore
package import RegistryService
package import RegistryStore
package import ServerRuntime
package import Settings

/// The validated settings of the shared services, and what features tell each other about their own.
package struct ServerPlan: Sendable {
    /// The name of this machine.
    package let hostName: String
    package let http: HTTPConfiguration
    package let dns: DNSConfiguration
    package let dnsClientLimit: DNSClientLimit.Rules
    package let registry: RegistryConfiguration
    package let health: HealthConfiguration
    package let store: StoreKind
    package let runtime: RuntimeConfiguration

    // MARK: Set by features

    /// All DNS domains that are served without a zone file.
    @Supplied package var servedDomains: [OwnerName]
    /// Those of them that name registered instances, which may be the host of a request to this node.
    @Supplied package var registryDomains: [OwnerName]
    /// Whether clients need no credentials, so that they all share one namespace.
    @Supplied package var isOpen: Bool = true
    /// The addresses on which the registry can be changed, by the name of their setting.
    @Supplied package var apiListeners: [(setting: String, endpoints: [SocketEndpoint])]
    /// The host names that this node tells clients to use.
    @Supplied package var advertisedHosts: [String] = []
    /// The IP address in `--advertise`.
    @Supplied package var advertisedAddress: String?
    /// The IP address that gossip binds. Nil for a standalone node.
    @Supplied package var gossipAddress: String?
    /// The IP addresses that the settings of a source give for this machine.
    @Supplied package var hostAddresses: [String] = []
    /// Completes the log message "registrations are stored …".
    @Supplied package var storageLocation: String
    /// The value of `--data-dir`, even if the registry is in an external store.
    @Supplied package var dataDirectory: String?
    /// Whether the history is on. It uses the data directory, and `MemoryPlan.changeHistoryBytes`.
    @Supplied package var hasHistory: Bool = false
    /// Whether lookups are counted, which uses `MemoryPlan.trafficBytes`.
    @Supplied package var hasTrafficStats: Bool = false
    /// Reads the settings that the nodes of an external store share.
    @Supplied package var storedSettings: StoredSettingsReader?
    @Supplied package var isForwardingOff: Bool = true
    /// Returns the DNS servers that resolve the names in settings, such as those of seeds.
    @Supplied package var resolvers: @Sendable () -> [SocketAddress] = { [] }
    /// Returns the apexes of the zone files that some settings name. It reads the files.
    @Supplied package var zoneFileApexes: @Sendable (SettingValues) -> Set<OwnerName> = { _ in [] }
    /// The settings that a feature reads although the one that declares them may be off.
    @Supplied package var borrowedSettings: [SettingSpec] = []
    /// Returns what `check-config` shows in place of secret values, by setting name.
    @Supplied package var secretFingerprints: @Sendable () async throws(UserError) -> [String: String] = { [:] }
    /// Adds keys to every log line.
    @Supplied package var logMetadata: Logger.MetadataProvider?
    /// The most sockets that features open to other servers, given the memory.
    @Supplied package var maxOutgoingSockets: [@Sendable (MemoryPlan) -> Int] = []
    /// The shares of the memory limit that only features use. A feature that is on removes its own.
    @Supplied package var unusedMemory: Set<MemoryShare> = [
        .journal, .sync, .etcdKeyspace, .kubernetesDNS, .dohBuffers, .transferJournal, .siteCopies,
    ]
    /// What the APIs declare about their entries in the store.
    @Supplied package var apiProfiles: [APIProfile] = []
    /// The copies of the registry that features hold.
    @Supplied package var registryCopies: Set<MemoryPlan.RegistryCopy> = []

    package init(_ values: SettingValues, hostName: String) throws(UserError) {
        self.hostName = hostName
        http = try HTTPConfiguration(values)
        dns = try DNSConfiguration(values)
        dnsClientLimit = DNSClientLimit.Rules(values)
        let domains: [OwnerName] = dns.tenants.all.flatMap(\.domains)
        registryDomains = domains
        servedDomains = domains
        registry = try RegistryConfiguration(values)
        health = HealthConfiguration(values)
        store = StoreKind(values)
        runtime = try RuntimeConfiguration(values, hostName: hostName)
        apiListeners = [(HTTPSettings.http.spec.name, http.endpoints)]
        storageLocation = store.isExternal ? "in \(store.noun)" : "in memory only (lost on restart)"
    }

    /// The APIs that this build lacks, and whose records other nodes must therefore manage.
    package var absentAPIs: [StoredAPI] {
        StoredAPI.all.filter { api in api.recordKind != nil && !apiProfiles.contains { $0.origin == api.origin } }
    }

    /// The division of the memory limit among the features that are on.
    package var memory: MemoryPlan {
        MemoryPlan(
            limit: runtime.memoryLimit.bytes, unused: unusedMemory, copies: registryCopies,
            hasTrafficStats: hasTrafficStats)
    }
}

/// Reads one key of an external store before the server starts.
package struct StoredSettingsReader: Sendable {
    package let key: [UInt8]
    /// Returns nil if the key does not exist, and throws if the store is unreachable.
    package let read: @Sendable () async throws -> [UInt8]?

    package init(key: [UInt8], read: @escaping @Sendable () async throws -> [UInt8]?) {
        self.key = key
        self.read = read
    }
}
