import APISupport
import ConsulAPI
import EtcdAPI
import EurekaAPI
import HTTPAdmin
import HTTPServer
import HealthChecks
import Logging
import RegistryStore

/// The request handlers of every API over one node's registry, configured as on a gossip node, without sockets.
struct ClusterAPIServer {
    private let router: Router
    private let etcd: EtcdHTTPHandler
    let consul: ConsulAPI

    /// - Parameter membership: Only needed if the Consul agent does its background work.
    init(_ registry: Registry, on node: ClusterNode, membership: NodeMembership?) {
        let clock = node.registryClock
        let counters = HTTPCounters()
        let dialect = Amalgam8Dialect(clock: clock)
        let leases = LeasePolicy(minMilliseconds: 1_000, maxMilliseconds: 3_600_000)
        var routes = RouteTable<APISupport.Operation>()
        InstancesAPI(
            registry: registry, writer: registry, leases: leases,
            feed: EventFeed(registry: registry, counters: counters)
        ).addRoutes(to: &routes)
        DefinitionsAPI(registry: registry, writer: registry).addRoutes(to: &routes)
        EurekaAPI(registry: registry, writer: registry, leases: leases, dialect: dialect, clock: clock)
            .addRoutes(to: &routes)
        consul = ConsulAPI(
            registry: registry, writer: registry,
            agent: ConsulAgent(node: node.name, address: "10.0.0.1", version: "1"), dialect: dialect,
            requiresTokens: false, supportsConditionalWrites: false,
            running: RunningChecks(scheduler: SimulatedProbes(), clock: clock), membership: membership, clock: clock)
        consul.addRoutes(to: &routes)
        router = Router(
            routes: routes, dialect: dialect, authenticator: OpenAuthenticator(), counters: counters,
            warnings: WarningLimiter(now: clock.monotonicMilliseconds),
            logger: Logger(label: node.name) { _ in SwiftLogNoOpLogHandler() })

        let numbers = RevisionNumbers(startUnixMilliseconds: clock.unixMilliseconds())
        let keyspace = Keyspace(registry: registry, numbers: numbers.tagged(UInt8(node.number % 255 + 1)), clock: clock)
        var configuration = EtcdV3Configuration()
        configuration.isGossipEnabled = true
        etcd = EtcdHTTPHandler(keyspace: keyspace, v3: EtcdV3(keyspace: keyspace, configuration: configuration))
    }

    func respond(to call: HTTPCall) async -> (status: Int, body: [UInt8]) {
        guard call.target.hasPrefix("/v2/") || call.target.hasPrefix("/v3/") else {
            let response = await router.respond(to: call)
            return (response.status.code, response.bytes)
        }
        let response = await etcd.reply(to: call)
        guard case .bytes(let body) = response.body else { return (response.status.code, []) }
        return (response.status.code, body)
    }
}
