import DNSServer
import HTTPAdmin
import Logging
import Memberlist
import RegistryStore
import Replication
import ServiceLifecycle

/// Runs this node's cluster membership: gossip, peer discovery and replication.
final class GossipService: Service {
    /// The service's dependencies.
    struct Dependencies: Sendable {
        let choice: ClusterConfiguration
        /// The sockets passed in by the service manager.
        let sockets: InheritedSockets
        let registry: Registry
        /// Replicates `registry`.
        let replication: ReplicationService
        /// The DNS view, which starts serving once the node has synchronised with its peers.
        let view: DNSView
        /// Nil if nothing is persisted across restarts.
        let data: DataSettings?
        let lookup: NameLookup
        let readiness: Readiness
        let clock: RegistryClock
        let logger: Logger
    }

    /// How often the view is sampled for metrics and this node's tags are refreshed.
    static let pause: Duration = .seconds(1)
    /// The maximum time that leaving the cluster may take.
    static let leaveTime: Duration = .seconds(8)

    let node: GossipNode
    let choice: ClusterConfiguration
    let logger: Logger
    let lookup: NameLookup
    let clock: RegistryClock
    let replication: ReplicationService
    let names = NameConflictMonitor()
    let keyManager: GossipKeyManager
    let readiness: Readiness
    let dns: DNSView
    let files: GossipFiles?
    let joiner: GossipJoiner
    let localTags: LocalTags
    let sight: ClusterMonitor
    let presence = MembershipState()
    /// Yields whenever the node must become ready: at startup and after each rejoin.
    let (arrivals, arriving) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    // MARK: Startup

    /// Loads the keys and binds the sockets. No peer is contacted until `run`.
    static func start(_ needs: Dependencies) async throws(UserError) -> GossipService {
        // Changes replicated before this node has chosen its revision marker also need revisions that clients can
        // resume from. A persisted registry continues its existing sequence.
        if needs.data == nil { needs.registry.beginRevisions(at: needs.clock.unixMilliseconds(), mark: 0) }
        let files = GossipFiles(needs.data)
        var chain = try await needs.choice.keys.chain(unixMilliseconds: needs.clock.unixMilliseconds())
        if chain.hasPassphrase, let epoch = try files?.epoch() { chain.advance(to: epoch) }
        var tags = GossipTags(origin: needs.registry.origin, version: BuildInfo.version)
        tags.take(chain)
        var environment = GossipEnvironment()
        environment.clock = needs.clock.monotonicMilliseconds
        environment.logger = needs.logger
        var settings = needs.choice.settings(node: needs.registry.node, meta: tags.meta, chain: chain)
        settings.openDatagrams = needs.sockets.gossipSocket(isStream: false)
        settings.openStreams = needs.sockets.gossipSocket(isStream: true)
        do throws(GossipNodeError) {
            let node = try await GossipNode.start(
                settings, application: needs.replication, environment: environment)
            needs.replication.attach(node)
            return GossipService(needs, node, tags, files)
        } catch {
            throw UserError(gossip: error, at: "\(needs.choice.bind)")
        }
    }

    private init(_ needs: Dependencies, _ node: GossipNode, _ tags: GossipTags, _ files: GossipFiles?) {
        self.node = node
        self.files = files
        choice = needs.choice
        keyManager = GossipKeyManager(needs.choice.keys)
        replication = needs.replication
        dns = needs.view
        readiness = needs.readiness
        logger = needs.logger
        lookup = needs.lookup
        clock = needs.clock
        let solitude = IsolationMonitor(
            isTold: needs.choice.hasPeerDiscovery, remembers: files != nil, knewPeers: files?.knowsPeers ?? false)
        localTags = LocalTags(tags)
        sight = ClusterMonitor(size: ClusterSizeMonitor(wanted: needs.choice.size), solitude: solitude)
        joiner = GossipJoiner(
            node, needs.choice.joinSettings(own: node.address, candidates: files?.candidates), lookup: needs.lookup,
            clock: needs.clock.monotonicMilliseconds, wallClock: needs.clock.unixMilliseconds, logger: needs.logger)
    }

    /// The bound address, for the startup log line.
    var boundAddress: String { "\(node.bound)" }

    // MARK: Running

    func run() async throws {
        arriving.yield()
        do {
            try await serve()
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
        try await cancelWhenGracefulShutdown {
            try await withThrowingDiscardingTaskGroup { group in
                group.addTask { await self.join() }
                group.addTask { try await self.watchName() }
                group.addTask { await self.followEvents() }
                group.addTask { await self.watchMembers() }
                group.addTask { await self.replication.run(on: self.node) }
                group.addTask { await self.openDNS() }
            }
        }
    }

    /// Lets the DNS server answer from the registry each time the node becomes ready.
    private func openDNS() async {
        for await _ in arrivals {
            dns.setHasContent(notReady == nil)
            await waitUntilReady()
            guard !Task.isCancelled else { return }
            names.serve()
            dns.setHasContent(true)
        }
    }

    // MARK: State

    /// Nil until the first sample, at most a second after startup.
    var view: GossipSnapshot? { sight.view }

    var phase: MembershipState.Phase { presence.phase }
}
