package import RegistryStore
package import ServerRuntime
import Settings

extension HealthService {
    /// How this node shares its registry with other nodes.
    package enum Sharing: Sendable {
        case standalone
        /// A gossip cluster, which updates the membership.
        case gossip(NodeMembership)
        /// - Parameter isWritableByClients: True for etcd, where any client could forge a check's registrant.
        case externalStore(any ExternalStore, isWritableByClients: Bool)
    }

    /// Creates the service of a server.
    ///
    /// - Parameter defaultTTL: The DNS TTL, in seconds, of a registration that sets none.
    package convenience init(
        _ configuration: HealthConfiguration, context: ServerContext, registry: Registry, writer: any RegistryWriter,
        sharing: Sharing, defaultTTL: UInt32, clock: RegistryClock
    ) {
        let logger = context.logs.logger("health")
        let membership: NodeMembership
        var signer: Signer?
        var isStoreCurrent: (@Sendable () -> Bool)?
        var externalStore: (any ExternalStore)?
        switch sharing {
        case .standalone: membership = .standalone(context.node)
        case .gossip(let cluster): membership = cluster
        case .externalStore(let store, let isWritableByClients):
            membership = .shared(context.node)
            isStoreCurrent = { store.hasContent && store.status.staleSeconds == nil }
            externalStore = store
            if isWritableByClients {
                let environment = ProcessEnvironment.environment
                signer = CheckSigningKey(node: context.node, environment: environment, logger: logger).sign
            }
        }
        let slots = configuration.probeSlots
        self.init(
            registry: registry, writer: writer, clock: clock, targetPolicy: configuration.targetPolicy,
            scheduler: CheckScheduler(policy: configuration.targetPolicy, slots: slots), membership: membership,
            signer: signer, defaultTTL: defaultTTL, isStoreCurrent: isStoreCurrent, store: externalStore,
            listBridges: ContainerBridges.ofThisMachine, machine: ContainerBridges.identifyMachine(), logger: logger)
    }
}
