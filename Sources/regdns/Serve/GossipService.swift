import DNSServer
import HTTPAdmin
import Logging
import Memberlist
import RegistryStore
import Replication
import ServiceLifecycle

/// This node in its cluster: the gossip, and what finds the others.
final class GossipService: Service {
    /// What it needs of the server.
    struct Needs: Sendable {
        let choice: GossipChoice
        /// Of the service manager.
        let sockets: GivenSockets
        let registry: Registry
        /// Of that registry.
        let replication: ReplicationService
        /// Answers for the registry once the node has what the others have.
        let view: DNSView
        /// Nil: nothing is kept over restarts.
        let data: DataSettings?
        let lookup: NameLookup
        let readiness: Readiness
        let clock: RegistryClock
        let logger: Logger
    }

    /// How often the view is taken for metrics, and metadata are brought up to date.
    static let pause: Duration = .seconds(1)
    /// How long a leave may take.
    static let leaveTime: Duration = .seconds(8)

    let node: GossipNode
    let choice: GossipChoice
    let logger: Logger
    let lookup: NameLookup
    let clock: RegistryClock
    let replication: ReplicationService
    let names = NameWatch()
    let keyKeeper: GossipKeyKeeper
    let readiness: Readiness
    let dns: DNSView
    let files: GossipFiles?
    let joiner: GossipJoiner
    let ownTags: OwnTags
    let sight: ClusterSight
    let presence = GossipPresence()
    /// One for each time that the node has to become ready.
    let (arrivals, arriving) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    // MARK: Start

    /// Reads the keys and binds the sockets. Nobody is called before `run`.
    static func start(_ needs: Needs) async throws(UserError) -> GossipService {
        // What others tell before this node has its mark gets revisions that clients can go on from, too. Those of a
        // registry that was kept go on.
        if needs.data == nil { needs.registry.beginRevisions(at: needs.clock.unixMilliseconds(), mark: 0) }
        let files = GossipFiles(needs.data)
        var chain = try await needs.choice.keys.chain(unixMilliseconds: needs.clock.unixMilliseconds())
        if chain.hasPassphrase, let epoch = try files?.epoch() { chain.advance(to: epoch) }
        var tags = GossipTags(origin: needs.registry.origin, version: Version.number)
        tags.take(chain)
        var environment = GossipEnvironment()
        environment.clock = needs.clock.monotonicMilliseconds
        environment.logger = needs.logger
        var settings = needs.choice.settings(node: needs.registry.node, meta: tags.meta, chain: chain)
        settings.openDatagrams = needs.sockets.ofGossip(isStream: false)
        settings.openStreams = needs.sockets.ofGossip(isStream: true)
        do throws(GossipNodeError) {
            let node = try await GossipNode.start(
                settings, application: needs.replication, environment: environment)
            needs.replication.attach(node)
            return GossipService(needs, node, tags, files)
        } catch {
            throw UserError(gossip: error, at: "\(needs.choice.bind)")
        }
    }

    private init(_ needs: Needs, _ node: GossipNode, _ tags: GossipTags, _ files: GossipFiles?) {
        self.node = node
        self.files = files
        choice = needs.choice
        keyKeeper = GossipKeyKeeper(needs.choice.keys)
        replication = needs.replication
        dns = needs.view
        readiness = needs.readiness
        logger = needs.logger
        lookup = needs.lookup
        clock = needs.clock
        let solitude = SolitudeWatch(
            isTold: needs.choice.isToldOfOthers, remembers: files != nil, knewPeers: files?.knowsPeers ?? false)
        ownTags = OwnTags(tags)
        sight = ClusterSight(size: SizeWatch(wanted: needs.choice.size), solitude: solitude)
        joiner = GossipJoiner(
            node, needs.choice.joinSettings(own: node.address, candidates: files?.candidates), lookup: needs.lookup,
            clock: needs.clock.monotonicMilliseconds, wallClock: needs.clock.unixMilliseconds, logger: needs.logger)
    }

    /// Where it listens, for the start line.
    var boundAddress: String { "\(node.bound)" }

    // MARK: Run

    func run() async throws {
        arriving.yield()
        do {
            try await serve()
        } catch {
            // A leave would be taken for that of the other node.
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

    /// Answers for the registry once the node is ready.
    private func openDNS() async {
        for await _ in arrivals {
            dns.setHasContent(notReady == nil)
            await waitUntilReady()
            guard !Task.isCancelled else { return }
            names.serve()
            dns.setHasContent(true)
        }
    }

    // MARK: What is known

    /// Nil before the first look, a second after the start at the latest.
    var view: GossipView? { sight.view }

    var phase: GossipPresence.Phase { presence.phase }
}
