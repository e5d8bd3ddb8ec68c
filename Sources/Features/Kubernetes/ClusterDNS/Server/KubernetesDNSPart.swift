package import DNSServer
import DNSWire
package import Metrics
package import RegistryStore
package import ServerRuntime
package import ServiceLifecycle
package import Settings
import Synchronization

/// The server part that keeps the records of `--kubernetes-dns` in sync with the API server.
///
/// It also exists while that setting is off, to accept changes of its other settings.
package final class KubernetesDNSPart: Service, ServerPart {
    private let mirror: ClusterMirror?
    private let clock: RegistryClock
    private let view = Mutex<DNSView?>(nil)
    /// The API server to watch. Each new value replaces the running watches.
    private let servers = AsyncStream<KubernetesAccess>.makeStream(bufferingPolicy: .bufferingNewest(1))
    private let watched = Mutex<KubernetesAccess?>(nil)

    package init(_ configuration: KubernetesDNSConfiguration?, context: ServerContext, clock: RegistryClock) {
        mirror = configuration.map { ClusterMirror($0, logger: context.logs.logger("kubernetes-dns")) }
        self.clock = clock
        if let configuration { servers.continuation.yield(configuration.access) }
    }

    /// The cluster domain, or nil if it is off. Call `attach(to:)` once the view that serves it exists.
    var domain: ProvidedDomain? { mirror?.domain }

    package func attach(to view: DNSView) { self.view.withLock { $0 = view } }

    package var service: (any Service)? { mirror == nil ? nil : self }

    package func run() async throws {
        guard let mirror else { return }
        await cancelWhenGracefulShutdown { [self] in
            var watches: Task<Void, Never>?
            for await access in servers.stream {
                watches?.cancel()
                await watches?.value
                watched.withLock { $0 = access }
                watches = Task { await mirror.watch(access, clock: clock) }
            }
            watches?.cancel()
            await watches?.value
        }
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        let changesServer = change.concerns(KubernetesDNSSettings.server.spec)
        let changesTTL = change.concerns(KubernetesDNSSettings.ttl.spec)
        guard changesServer || changesTTL, let mirror, let next = try KubernetesDNSConfiguration(change.values) else {
            return nil
        }
        return { [self] in
            if changesServer { servers.continuation.yield(next.access) }
            if changesTTL, let view = view.withLock({ $0 }) { mirror.domain.setTTL(next.ttl, in: view) }
        }
    }

    // MARK: Reporting

    package var notReady: String? {
        guard let mirror, !mirror.records.isLoaded else { return nil }
        let reason = mirror.state.failures.values.min().map { ": \($0)" } ?? ""
        return "kubernetes-dns: waiting for the API server to list the services\(reason)"
    }

    package var degradations: [Degradation] {
        guard let mirror, let reason = mirror.state.failures.values.min() else { return [] }
        let effect = mirror.records.isLoaded ? "serving the last known records" : "cluster names get SERVFAIL"
        return [Degradation(what: "kubernetes-dns", why: "\(reason); \(effect)")]
    }

    package var credentials: [ExpiringCredential] { watched.withLock { $0 }?.certificates ?? [] }

    package var statusFields: [StatusField] {
        guard let mirror else { return [] }
        let (services, endpoints) = mirror.records.read { ($0.serviceCount, $0.endpointCount) }
        let contents =
            mirror.records.isLoaded
            ? "\(services) service\(services == 1 ? "" : "s"), \(endpoints) endpoint\(endpoints == 1 ? "" : "s")"
            : "loading"
        return [(name: "kubernetes_dns", value: "\(mirror.domain.name.textWithoutFinalDot), \(contents)")]
    }

    package func metrics() -> [MetricFamily] {
        guard let mirror else { return [] }
        let state = mirror.state
        let (services, endpoints) = mirror.records.read { ($0.serviceCount, $0.endpointCount) }
        let cache = view.withLock { $0 }?.providedCacheUsage
        return [
            .gauge(
                "regdns_kubernetes_dns_up", "1 if cluster DNS has listed all resources and is watching them.",
                state.unlisted.isEmpty && state.failures.isEmpty ? 1 : 0),
            .gauge("regdns_kubernetes_dns_services", "Kubernetes services known to cluster DNS.", services),
            .gauge(
                "regdns_kubernetes_dns_endpoints", "Endpoint addresses known to cluster DNS, whether ready or not.",
                endpoints),
            .counter("regdns_kubernetes_dns_events_total", "Watch events that cluster DNS applied.", state.eventCount),
            .counter(
                "regdns_kubernetes_dns_errors_total", "Lists and watches of cluster DNS that failed.",
                state.failureCount),
            .gauge(
                "regdns_kubernetes_dns_cache_bytes", "Memory used by the cached responses of cluster DNS, in bytes.",
                cache?.bytes ?? 0),
            .counter(
                "regdns_kubernetes_dns_cache_evictions_total",
                "Cluster names that were evicted from the response cache because it was full.", cache?.evictions ?? 0),
        ]
    }
}
