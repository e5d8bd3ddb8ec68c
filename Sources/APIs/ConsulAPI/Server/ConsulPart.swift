import ConsulAPI
import HTTPAdmin
import HTTPServer
import Logging
import Memberlist
import NIOCore
import RegistryStore
import Replication
import ServiceLifecycle

/// The Consul API and its background work: running health checks and tracking their status.
struct ConsulPart: Service, ServerPart {
    let api: ConsulAPI
    private let logger: Logger

    init(
        _ registry: Registry, writer: any RegistryWriter, _ settings: ServeSettings, _ gossip: GossipService?,
        clock: RegistryClock, logger: Logger
    ) {
        self.logger = logger
        var signer: ConsulAPI.CheckSigner?
        if case .etcd = settings.store {
            signer =
                CheckSigningKey(node: settings.node, environment: ProcessEnvironment.environment, logger: logger).sign
        }
        api = ConsulAPI(
            registry: registry, writer: writer, agent: settings.consulAgent, dialect: Amalgam8Dialect(clock: clock),
            requiresTokens: !settings.access.isOpen, supportsConditionalWrites: settings.gossip == nil,
            checkSigner: signer
        ) {
            // A node that has left its cluster has no view, and therefore no round-trip times.
            let trips = (try? await gossip?.node.view())?.roundTrips ?? [:]
            return Dictionary(trips.map { (String(decoding: $0.key.octets, as: UTF8.self), $0.value) }) { min($0, $1) }
        }
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            async let checks: Void = api.runChecks(CheckProbe().ask)
            await api.follow { error in
                logger.warning(
                    "failed to update the status of Consul checks", metadata: ["reason": "\(error.detail)"])
            }
            await checks
        }
    }

    func metrics() -> [MetricFamily] {
        let counts = api.counts
        return [
            MetricFamily(
                "regdns_consul_checks", .gauge, help: "Consul health checks that this node runs.",
                value: api.checkCount),
            MetricFamily(
                "regdns_consul_probes_blocked_total", .counter,
                help: "Probes of Consul checks that were not sent because their target is not allowed.",
                value: api.blockedProbeCount),
            MetricFamily(
                "regdns_consul_waiting", .gauge, help: "Consul blocking queries currently waiting.",
                value: counts.waiting),
            MetricFamily(
                "regdns_consul_waiting_refused_total", .counter,
                help: "Consul blocking queries rejected because too many were waiting.",
                value: counts.refused),
            MetricFamily(
                "regdns_consul_topics", .gauge,
                help: "Services, nodes and keys whose last change is tracked for Consul blocking queries.",
                value: counts.topics),
            MetricFamily(
                "regdns_consul_questions", .gauge,
                help: "Consul queries whose last result is tracked to detect changes.",
                value: counts.questions),
        ]
    }
}

extension ServeSettings {
    /// How this node presents itself as a Consul agent.
    var consulAgent: ConsulAgent {
        ConsulAgent(
            node: node, address: ownAddress, datacenter: consulDatacenter, version: BuildInfo.version, dnsTTL: ttl)
    }

    /// The default address of services that register without one.
    ///
    /// This is the advertised gossip address, or else the HTTP listen address. If those are wildcards, it is the host's
    /// first non-loopback IPv4 address.
    private var ownAddress: String {
        let advertised = gossip?.advertise.flatMap { SocketEndpoint.parse("\($0)") }
        let candidates = ([advertised].compactMap { $0 } + http).map(\.host)
        if let host = candidates.first(where: { !["0.0.0.0", "::"].contains($0) }) { return host }
        let addresses = ((try? System.enumerateDevices()) ?? []).compactMap(\.address)
        let own = addresses.filter { $0.protocol == .inet }.compactMap(\.ipAddress)
        return own.first { !$0.hasPrefix("127.") } ?? "127.0.0.1"
    }
}
