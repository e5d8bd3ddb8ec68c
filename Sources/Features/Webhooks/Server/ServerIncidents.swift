import APISupport
import Basics
import DNSServer
import FeatureAPI
import HTTPServer
import HealthChecks
import RegistryService
import RegistryStore
import ServerRuntime
import Settings
import Synchronization

/// Finds the incidents in the state of the running server.
final class ServerIncidents: IncidentSource {
    /// A node that failed longer ago is no longer an incident, so that it is never reported again.
    private static let nodeMilliseconds: Int64 = 86_400_000

    private let registry: Registry
    private let clock: RegistryClock
    private let parts: ServerParts
    private let view: DNSView
    private let membership: NodeMembership
    private let cluster: (any Cluster)?
    private let store: (any ExternalStore)?
    private let listOutages: @Sendable (Namespace) async throws(APIError) -> [ServiceOutage]
    /// The failure times of the nodes that have shut down cleanly, which count as failed with an external store.
    private let stoppedNodes = Mutex<[String: Int64]>([:])
    private let hiddenFailures = Mutex(HiddenFailures(limit: 1_000))

    init(_ server: Server, _ services: SharedServices) {
        registry = server.registry
        clock = server.clock
        parts = server.context.parts
        view = services.dns.view
        membership = services.health.membership
        cluster = server.cluster
        store = server.externalStore?.store
        listOutages = server.listOutages
        services.health.downServices.observeUnrecordedLosses { loss in self.hiddenFailures.withLock { $0.add(loss) } }
    }

    var droppedFailureCount: Int { hiddenFailures.withLock { $0.droppedCount } }

    var doubt: String? {
        if let reason = parts.readiness.notReady.first ?? cluster?.notReady { return reason }
        if cluster?.hasLeft == true { return "this node has left its cluster" }
        if store?.status.staleSeconds != nil { return "this node is out of sync with its store" }
        let completeness: Completeness = registry.completeness
        return (completeness.gap ?? completeness.missingConfirmation)?.explanation
            ?? (completeness.has(.soleSurvivor) ? Completeness.Gap.soleSurvivor.explanation : nil)
    }

    func observe(limit: Int) async -> Observation? {
        let members: MembershipView = membership.view
        let failovers: [String: String] = view.failedOverServices()
        var groups: [[Incident]] = [
            lostNodes(in: members), expiringCredentials,
            failovers.map { Incident(.siteFailover, namespace: Namespace.default.tenant, name: $0, detail: $1) },
        ]
        var deliberate: [Incident] = []
        for namespace in registry.serviceNamespaces() {
            // The server is busy with other large lists, and the next step tries again.
            guard let outages = try? await listOutages(namespace) else { return nil }
            groups.append(outages.filter { !$0.isDeliberate }.map { Incident($0, in: namespace) })
            deliberate += outages.filter(\.isDeliberate).map { Incident($0, in: namespace) }
        }
        groups.append(hiddenFailures.withLock { [deliberate] in $0.update(deliberate: deliberate) })
        let unhealthy = Set((groups.joined() + deliberate).map(\.key))
        var observation = Observation(isIsolated: cluster?.isolationReason != nil)
        for (group, share) in zip(groups, FairShares.divide(limit, among: groups.map(\.count))) {
            let chosen = share < group.count ? group.sorted { $0.key < $1.key }.prefix(share) : group[...]
            for incident in chosen { observation.incidents[incident.key] = incident }
            observation.omitted += group.count - share
        }
        observation.hasRecovered = { [registry] incident in
            func isHealthy(_ service: String) -> Bool {
                !unhealthy.contains(Incident(.serviceDown, namespace: incident.namespace, name: service).key)
                    && registry.hasInstance(namespace: Namespace(incident.namespace), service: service)
            }
            return switch incident.kind {
            case .serviceDown: isHealthy(incident.name)
            case .siteFailover:
                failovers[incident.name] == nil
                    && registry.serviceNames(namespace: .default, inAnyCaseOf: incident.name).contains(where: isHealthy)
            case .nodeLost: members.state(of: incident.name) == .alive
            case .credentialExpiring: false
            }
        }
        observation.hasNoSite = { [view, policies = view.siteFailovers] service in
            failovers[service] == nil
                && policies[service].flatMap { view.failoverGap(of: service, order: $0) }?.followsAnySite == true
        }
        return observation
    }

    private func lostNodes(in members: MembershipView) -> [Incident] {
        let failed: [String: Int64] = members.nodes.compactMapValues {
            if case .failed(let since) = $0 { since } else { nil }
        }
        let stopped: [String: Int64] = stoppedNodes.withLock { stopped in
            stopped = failed.filter { node, since in members.graceEnds[node] != nil || stopped[node] == since }
            return stopped
        }
        guard members.isSettled else { return [] }
        let earliest: Int64 = clock.unixMilliseconds() - Self.nodeMilliseconds
        return failed.filter { stopped[$0] == nil && $1 > earliest }.map { Incident(.nodeLost, name: $0, since: $1) }
    }

    private var expiringCredentials: [Incident] {
        let now: Int64 = clock.unixMilliseconds() / 1_000
        return parts.credentials.filter { $0.reportedDuring.contains(now) && !$0.isShortLived }.map { credential in
            // Nodes may have the same file under different paths.
            let holder: String =
                if case .holder(let subject, let namespace) = credential.name { "\(namespace) \(subject ?? "")" } else {
                    ""
                }
            return Incident(
                .credentialExpiring, name: "\(credential.kind.rawValue) \(credential.expiry) \(holder)",
                detail: credential.message(now: now),
                since: max(0, min(now, credential.reportedDuring.lowerBound)) * 1_000)
        }
    }
}
