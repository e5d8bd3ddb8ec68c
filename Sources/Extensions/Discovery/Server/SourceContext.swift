import APISupport
package import DNSServer
import FeatureAPI
package import HealthChecks
package import Logging
import RegistryService
package import RegistryStore
import ServerRuntime
import Settings

/// The services of the server that a `DiscoverySource` builds its follower from.
package struct SourceContext: Sendable {
    /// The name of this node.
    package let node: String
    /// The IP address at which clients reach this node. It is loopback if the node serves only its own machine.
    package let address: String
    package let logger: Logger
    package let registry: Registry
    package let writer: any RegistryWriter
    package let clock: RegistryClock
    package let view: DNSView
    package let health: HealthService
    /// Nil on a standalone node.
    private let cluster: (any Cluster)?
    private let hasExternalStore: Bool

    init(_ server: Server, _ services: SharedServices) {
        node = server.context.node
        address = server.plan.sourceAddress
        logger = server.context.logs.logger("catalogs")
        registry = server.registry
        writer = services.writer
        clock = server.clock
        view = services.dns.view
        health = services.health
        cluster = server.cluster
        hasExternalStore = server.plan.store.isExternal
    }

    /// Creates the follower that writes the instances of `source` to the registry.
    package func makeFollower(
        _ source: some SourceFeed, _ rules: SourceRules, initialLoad: InitialLoad? = nil
    ) -> SourceFollower {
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
                // Another node may give an instance its other ID, and this node must follow soon.
                if rules.hasIDSuffixes { rules.check = SourceFollower.memberPause }
            }
        }
        // Sources are configured on this machine, so they count as local clients.
        let admit: CheckAdmission = { [health] checks, registration, namespace throws(RegistryError) in
            try health.admit(checks, for: registration, in: namespace, isLocalClient: true)
        }
        return SourceFollower(
            source, rules, registry: registry, writer: writer, time: .system(clock),
            isComplete: { [cluster] in cluster?.notReady == nil }, members: members, initialLoad: initialLoad,
            admit: admit, logger: logger)
    }

    /// Opens the gap `unreadSource` until some node has loaded the shared source. Pass the result to `makeFollower`.
    package func beginInitialLoad(of source: String) -> InitialLoad {
        let setLoaded: @Sendable (Bool) -> Void = { [completeness = registry.completeness, cluster] isLoaded in
            completeness.set(.unreadSource, to: !isLoaded)
            cluster?.advertise(source: source, isLoaded: isLoaded)
        }
        setLoaded(false)
        return InitialLoad(
            peers: { [cluster] in cluster?.peerLoadState(of: source) ?? .unread }, onDone: { setLoaded(true) })
    }
}
