import APISupport
import DNSServer
import JSON
import Logging
import Metrics
import RegistryStore
import ServerRuntime
import ServiceLifecycle
import Settings

/// Runs the followers, and reports on them. They never affect the node's readiness.
struct PeerSitesPart: Service, ServerPart {
    private static let expiryInterval: Duration = .milliseconds(250)
    private static let maxWarnings: Int = 10

    private let configuration: SiteConfiguration
    private let followers: [SiteFollower]
    private let view: DNSView
    private let logger: Logger

    init(_ configuration: SiteConfiguration, context: ServerContext, view: DNSView) {
        let logger: Logger = context.logs.logger("sites")
        // The other half holds a new copy while the old one is still served.
        let bytes: Int = context.memory.bytes(for: .siteCopies) / 2
        followers = configuration.peers.map {
            SiteFollower(
                $0, maxBytes: bytes / configuration.peers.count, maxStale: configuration.maxStale, view: view,
                logger: logger)
        }
        self.configuration = configuration
        self.view = view
        self.logger = logger
    }

    var service: (any Service)? { followers.isEmpty ? nil : self }
    private var addresses: RegistryAddresses? { configuration.peers.first?.addresses }

    func run() async {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for follower in followers { group.addTask { await follower.run() } }
                group.addTask {
                    while (try? await Task.sleep(for: .seconds(2))) != nil {
                        addresses?.tls?.reloadIfChanged(logger: logger)
                        for follower in followers { follower.refreshTokens() }
                    }
                }
                while (try? await Task.sleep(for: Self.expiryInterval)) != nil {
                    for follower in followers { follower.checkAge() }
                }
            }
        }
    }

    var summaries: [JSONValue] {
        let targets: [String: String] = view.failedOverServices()
        return followers.map(\.status).map { status in
            let services: [String] = targets.filter { $0.value == status.site }.keys.sorted()
            return status.json(now: view.clock.monotonicMilliseconds(), failedOver: services)
        }
    }

    var degradations: [Degradation] {
        let links: [Degradation] = followers.map(\.status).compactMap { status in
            status.problem.map { Degradation(what: "site \(status.site)", why: $0) }
        }
        return links + (addresses?.tls?.degradations ?? [])
    }

    var credentials: [ExpiringCredential] { followers.flatMap(\.credentials) + (addresses?.tls?.credentials ?? []) }

    var statusWarnings: [String] {
        let known: [String?] = [configuration.name] + configuration.peers.map(\.name)
        let warnings: [String] = view.siteFailovers.flatMap { service, sites in
            sites.filter { !known.contains($0) }.map {
                "the policy of \(service) fails over to the site \($0), which is not a --peer-site of this node"
            }
        }
        let gaps: [String] = failoverGaps.filter(\.gap.followsAnySite).map { "\($0.service): \($0.gap)" }
        return Array((warnings.sorted() + gaps).prefix(Self.maxWarnings))
    }

    /// The services whose policy lists other sites, none of which has a healthy instance. They are sorted.
    private var failoverGaps: [(service: String, gap: FailoverGap)] {
        view.siteFailovers.sorted { $0.key < $1.key }.compactMap { service, sites in
            view.failoverGap(of: service, order: sites).flatMap { $0.listsOtherSites ? (service, $0) : nil }
        }
    }

    func metrics() -> [MetricFamily] {
        let gaps: MetricFamily = .gauge(
            "regdns_site_failover_unavailable",
            "1 for each service whose policy lists other sites, none of which has a healthy instance.", by: "service",
            failoverGaps.map { ($0.service, 1) })
        guard let maxBytes = followers.first?.maxBytes else { return gaps.samples.isEmpty ? [] : [gaps] }
        let all: [PeerStatus] = followers.map(\.status)
        let now: Int64 = view.clock.monotonicMilliseconds()
        let states: [MetricSample] = all.flatMap { status in
            PeerStatus.State.allCases.map {
                MetricSample(status.state == $0 ? 1 : 0, labels: [("peer", status.site), ("state", $0.rawValue)])
            }
        }
        let targets: [MetricSample] = view.failedOverServices().sorted { $0.key < $1.key }.map {
            MetricSample(1, labels: [("service", $0.key), ("peer", $0.value)])
        }
        return [
            MetricFamily(
                "regdns_site_peer_state", .gauge, help: "1 for the state that a peer site is in.", samples: states),
            MetricFamily(
                "regdns_site_peer_lag_seconds", .gauge,
                help: "Time since a peer site last confirmed its copy, or else since the start.",
                samples: all.map { MetricSample(Double(now - $0.contactAt) / 1_000, labels: [("peer", $0.site)]) }),
            .counter(
                "regdns_site_peer_connections_total", "Connections that delivered a copy of a peer site.", by: "peer",
                all.map { ($0.site, $0.connections) }),
            .gauge(
                "regdns_site_copy_instances", "Instances in the copy of a peer site.", by: "peer",
                all.map { ($0.site, $0.instances) }),
            .gauge(
                "regdns_site_copy_bytes", "Estimated memory use of the copy of a peer site.", by: "peer",
                all.map { ($0.site, $0.bytes) }),
            .gauge(
                "regdns_site_copy_omitted_services", "Services of a peer site that do not fit in its copy.", by: "peer",
                all.map { ($0.site, $0.omittedServices.count) }),
            .gauge("regdns_site_copy_limit_bytes", "The most memory that each copy may use.", maxBytes),
            MetricFamily(
                "regdns_site_failed_over", .gauge, help: "1 for each service whose name resolves to a peer site.",
                samples: targets),
            gaps,
        ]
    }
}
