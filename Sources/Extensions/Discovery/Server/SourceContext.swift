package import HealthChecks
package import Logging
package import RegistryStore
package import ServerRuntime

/// The services of the server that a `DiscoverySource` builds its follower from.
package struct SourceContext: Sendable {
    /// The name of this node.
    package let node: String
    package let logger: Logger
    package let registry: Registry
    package let writer: any RegistryWriter
    package let clock: RegistryClock
    package let names: any SourceNameView
    package let health: HealthService
    private let cluster: (any SourceCluster)?
    private let hasExternalStore: Bool

    /// - Parameter cluster: Nil on a standalone node.
    package init(
        server: ServerContext, registry: Registry, writer: any RegistryWriter, clock: RegistryClock,
        names: any SourceNameView, health: HealthService, cluster: (any SourceCluster)?, hasExternalStore: Bool
    ) {
        node = server.node
        logger = server.logs.logger("catalogs")
        self.registry = registry
        self.writer = writer
        self.clock = clock
        self.names = names
        self.health = health
        self.cluster = cluster
        self.hasExternalStore = hasExternalStore
    }

    /// Creates the follower that writes the instances of `source` to the registry.
    package func makeFollower(
        _ source: some CatalogSource, _ rules: CatalogRules, initialLoad: InitialLoad? = nil
    ) -> CatalogFollower {
        var rules = rules
        var members: @Sendable (Bool) -> [String] = { _ in [] }
        if case .shared(let name) = rules.scope {
            if let cluster {
                members = { cluster.sharers(of: name, hasSource: $0) }
            } else if hasExternalStore {
                // Nodes that share an external store do not know about each other, so each owns its own copy of the
                // instances, and an instance stays while any node sees it. With a single shared owner, a node with an
                // older listing would undo the writes of the others.
                rules.scope = .node
                rules.sharesStore = true
            }
        }
        // Sources are configured on this machine, so they count as local clients.
        let admit: CheckAdmission = { [health] checks, registration, namespace throws(RegistryError) in
            try health.admit(checks, for: registration, in: namespace, isLocalClient: true)
        }
        return CatalogFollower(
            source, rules, registry: registry, writer: writer, time: .system(clock),
            isComplete: { [cluster] in cluster?.notReady == nil }, members: members, initialLoad: initialLoad,
            admit: admit, logger: logger)
    }

    /// Makes missing names of the default namespace SERVFAIL until some node has loaded the shared source. Pass the
    /// result to `makeFollower`.
    package func beginInitialLoad(of source: String) -> InitialLoad {
        let setLoaded: @Sendable (Bool) -> Void = { [names, cluster] isLoaded in
            names.setSourceLoaded(isLoaded)
            cluster?.advertise(source: source, isLoaded: isLoaded)
        }
        setLoaded(false)
        return InitialLoad(
            peers: { [cluster] in cluster?.peerLoadState(of: source) ?? .unread }, onDone: { setLoaded(true) })
    }
}

/// The cluster functions that nodes need to coordinate a source with `CatalogScope.shared`.
package protocol SourceCluster: Sendable {
    /// Nil once this node has received the cluster's registry, and otherwise the reason why it has not.
    var notReady: String? { get }

    /// Advertises whether this node can reach `source`, and returns the candidates for writing its instances.
    func sharers(of source: String, hasSource: Bool) -> [String]
    /// Advertises whether `source` has been loaded once.
    func advertise(source: String, isLoaded: Bool)
    /// Returns the furthest state that any peer has reached in the initial load of `source`.
    func peerLoadState(of source: String) -> InitialLoad.PeerState
}

/// The DNS state that sources control directly, because it cannot be derived from registered instances.
package protocol SourceNameView: Sendable {
    /// Records whether a service exists in one of the source's namespaces, even if it has no instances.
    func setSourceService(_ name: String, namespace: String, exists: Bool)
    /// Sets whether the source has been loaded. Until then, missing names of the default namespace get SERVFAIL.
    func setSourceLoaded(_ isLoaded: Bool)
}
