import Basics
package import DNSServer
package import FeatureAPI
package import HealthChecks
package import Logging
import Memberlist
package import RegistryStore
package import Replication
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization

/// Runs this node's cluster membership: gossip, peer discovery and replication.
package final class GossipService: Service {
    /// The service's dependencies.
    package struct Dependencies: Sendable {
        package let configuration: ClusterConfiguration
        /// The sockets passed in by the service manager.
        package let sockets: InheritedSockets
        package let registry: Registry
        /// Replicates `registry`.
        package let replication: ReplicationService
        /// The DNS view, which starts serving once the node has synchronised with its peers.
        package let view: DNSView
        /// Receives the DNS cookie secrets that are derived from the gossip keys.
        package let protection: ResponseProtection
        /// Nil if nothing is persisted across restarts.
        package let dataDirectory: String?
        /// Whether the node has no data of an earlier run.
        package let isFirstRun: Bool
        /// See `NodeCapabilities.unmanagedKinds`.
        package let unmanagedKinds: [Namespace.Kind]
        package let lookup: NameLookup
        package let readiness: Readiness
        package let clock: RegistryClock
        package let logger: Logger
    }

    /// How often the view is sampled for metrics and this node's tags are refreshed.
    package static let pause: Duration = .seconds(1)
    /// The maximum time that leaving the cluster may take.
    static let leaveTime: Duration = .seconds(8)
    /// How long a node waits before that for a peer to receive its latest writes.
    static let flushTime: Duration = .seconds(3)

    package let node: GossipNode
    package let configuration: ClusterConfiguration
    package let logger: Logger
    package let lookup: NameLookup
    package let clock: RegistryClock
    package let replication: ReplicationService
    /// Detects another node that uses this node's name.
    package let names = NameConflictMonitor()
    let keyManager: GossipKeyManager
    let epochs: Mutex<EpochFollower>
    package let readiness: Readiness
    package let dns: DNSView
    let protection: ResponseProtection
    package let files: GossipFiles?
    /// Nil without a data directory.
    let completenessFile: CompletenessFile?
    /// Until this monotonic time, the node may belong to a cluster that has yet to reconnect.
    let reconnectDeadline: Milliseconds
    private let adoptionFile: AdoptionFile?
    /// Discovers peers and joins them.
    let joiner: GossipJoiner
    let localTags: LocalTags
    package let monitor: ClusterMonitor
    let absentMembers = Mutex(AbsentMembers())
    /// The nodes that have received the gossip keys from this one, and have not joined yet.
    let expectedMembers: Mutex<AbsentMembers> = Mutex(AbsentMembers())
    let partition = Mutex(PartitionMonitor())
    package let membership = MembershipState()
    /// The status of the other nodes, for health checks.
    package let nodeMembership: NodeMembership
    /// Yields whenever the node must become ready: at startup, after each rejoin, and when peers run without it.
    let (joinEvents, joinContinuation) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    // MARK: Startup

    /// Loads the keys and binds the sockets. No peer is contacted until `run`.
    package static func start(_ dependencies: Dependencies) async throws(UserError) -> GossipService {
        // Changes replicated before this node has chosen its revision marker also need revisions that clients can
        // resume from. A persisted registry continues its existing sequence.
        if dependencies.dataDirectory == nil {
            dependencies.registry.beginRevisions(at: dependencies.clock.unixMilliseconds(), marker: 0)
        }
        let files = GossipFiles(dependencies.dataDirectory)
        var chain = try await dependencies.configuration.keys.chain(
            unixMilliseconds: dependencies.clock.unixMilliseconds())
        let savedEpoch: UInt32 = chain.hasPassphrase ? try files?.epoch() ?? 0 : 0
        chain.advance(to: savedEpoch)
        var tags = GossipTags(origin: dependencies.registry.origin, version: BuildInfo.version)
        tags.capabilities.unmanagedKinds = dependencies.unmanagedKinds
        tags.searchesEpochs = dependencies.configuration.keys.followsDate
        tags.isNewcomer = dependencies.registry.isNewcomer
        tags.lacksSeeds = !dependencies.configuration.hasPeerDiscovery
        tags.mark = dependencies.configuration.mark
        tags.take(chain)
        dependencies.protection.use(clusterSecrets: chain.cookieSecrets)
        var environment = GossipEnvironment()
        environment.clock = dependencies.clock.monotonicMilliseconds
        environment.logger = dependencies.logger
        var settings = dependencies.configuration.settings(
            node: dependencies.registry.node, meta: tags.meta, chain: chain)
        settings.openDatagrams = dependencies.sockets.gossipSocket(isStream: false)
        settings.openStreams = dependencies.sockets.gossipSocket(isStream: true)
        do throws(GossipNodeError) {
            let node = try await GossipNode.start(
                settings, application: dependencies.replication, environment: environment)
            dependencies.replication.attach(node)
            return GossipService(dependencies, node, tags, files, savedEpoch: savedEpoch)
        } catch {
            throw UserError(gossip: error, at: "\(dependencies.configuration.bind)")
        }
    }

    private init(
        _ dependencies: Dependencies, _ node: GossipNode, _ tags: GossipTags, _ files: GossipFiles?, savedEpoch: UInt32
    ) {
        epochs = Mutex(EpochFollower(floor: savedEpoch))
        self.node = node
        self.files = files
        completenessFile = dependencies.dataDirectory.map { CompletenessFile($0, logger: dependencies.logger) }
        configuration = dependencies.configuration
        keyManager = GossipKeyManager(dependencies.configuration.keys)
        replication = dependencies.replication
        dns = dependencies.view
        protection = dependencies.protection
        readiness = dependencies.readiness
        logger = dependencies.logger
        lookup = dependencies.lookup
        clock = dependencies.clock
        adoptionFile = dependencies.dataDirectory.map { AdoptionFile($0, logger: dependencies.logger) }
        nodeMembership = .shared(by: dependencies.registry, resuming: adoptionFile?.load())
        reconnectDeadline = dependencies.isFirstRun ? clock.monotonicMilliseconds() + Self.reconnectTime : .min
        localTags = LocalTags(tags)
        monitor = ClusterMonitor(size: ClusterSizeMonitor(wanted: dependencies.configuration.size))
        joiner = GossipJoiner(
            node, dependencies.configuration.joinSettings(own: node.address, candidates: files?.candidates),
            lookup: dependencies.lookup,
            clock: dependencies.clock.monotonicMilliseconds, wallClock: dependencies.clock.unixMilliseconds,
            logger: dependencies.logger)
    }

    /// The bound address, for the startup log line.
    var boundAddress: String { "\(node.bound)" }

    // MARK: Running

    package func run() async throws {
        joinContinuation.yield()
        do {
            try await withThrowingDiscardingTaskGroup { group in
                group.addTask { await self.replication.run(on: self.node) }
                try await serve()
                await flushWrites()
                group.cancelAll()
            }
        } catch {
            // Shut down without leaving. After a name conflict, peers would attribute the leave to the other node.
            await node.shutdown()
            throw error
        }
        do throws(ClusterError) {
            try await leave()
        } catch {
            logger.debug("did not leave the cluster at shutdown", metadata: ["reason": "\(error)"])
        }
        await node.shutdown()
    }

    private func serve() async throws {
        let (updates, update) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        try await cancelWhenGracefulShutdown {
            try await withThrowingDiscardingTaskGroup { group in
                group.addTask { await self.join() }
                group.addTask { try await self.monitorName() }
                group.addTask { await self.followEvents { update.yield() } }
                group.addTask { await self.monitorMembers { update.yield() } }
                group.addTask { await self.updateNodeMembership(on: updates) }
                group.addTask { await self.followAddress() }
                group.addTask { await self.followEpochs() }
                group.addTask { await self.openDNS() }
                group.addTask { await self.followCompleteness() }
                group.addTask { await self.redialSeeds() }
                group.addTask { await self.adoptionFile?.follow(self.nodeMembership.adoptions) }
            }
        }
    }

    /// Lets the DNS server answer from the registry each time the node becomes ready.
    private func openDNS() async {
        completeness.observe { [joinContinuation] in if $0.has(.loading) { joinContinuation.yield() } }
        for await _ in joinEvents {
            dns.setHasContent(notReady == nil)
            let problem: String? = names.hasServed && completeness.has(.loading) ? notReady : nil
            if let problem { logger.error("not ready: \(problem)") }
            await waitUntilReady()
            guard !Task.isCancelled else { return }
            if problem != nil { logger.notice("ready again") }
            names.serve()
            completeness.set(.loading, to: false)
            dns.setHasContent(true)
        }
    }

    // MARK: State

    /// The latest snapshot of the gossip node. Nil until the first sample, at most a second after startup.
    package var view: GossipSnapshot? { monitor.view }

    package var phase: MembershipState.Phase { membership.phase }

    /// Returns the round-trip time to each member in microseconds, by node name. A node that has left has none.
    package func roundTripTimes() async -> [String: Int64] {
        let times = (try? await node.view())?.roundTrips ?? [:]
        return Dictionary(times.map { (String(decoding: $0.key.bytes, as: UTF8.self), $0.value) }) { min($0, $1) }
    }

    /// The handler of the cluster routes of the HTTP API.
    package var control: any ClusterControl { GossipControl(service: self, data: replicationPart) }
}
