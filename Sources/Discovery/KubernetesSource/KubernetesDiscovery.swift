import Catalogs
import DNSServer

extension SourceFactory {
    /// How long, in milliseconds, instances stay after the last node that watches the Kubernetes cluster stops.
    private static let clusterLease: Int64 = 600_000

    func kubernetes() -> CatalogsPart.Source? {
        guard let kubernetes = settings.kubernetes else { return nil }
        var rules = CatalogRules(
            source: "kubernetes", node: settings.node, scope: .shared(kubernetes.scope), lease: Self.clusterLease)
        // Watches should miss nothing. An hourly list catches anything that an API server bug would hide.
        rules.relist = 3_600_000
        let catalog = KubernetesCatalog(kubernetes, clock: clock) { [view] service, exists in
            view.setKubernetesService(service.name, namespace: service.namespace, exists: exists)
        }
        let follower = follow(catalog, rules, initialLoad: beginInitialLoad(of: kubernetes.scope))
        return CatalogsPart.Source(follower: follower, place: kubernetes.access.description)
    }

    /// Makes missing names of the default namespace SERVFAIL until some node has loaded the source.
    private func beginInitialLoad(of source: String) -> InitialLoad {
        let setLoaded: @Sendable (Bool) -> Void = { [view, gossip] isLoaded in
            view.setAwaitsSource(!isLoaded)
            gossip?.advertise(source: source, isLoaded: isLoaded)
        }
        setLoaded(false)
        return InitialLoad(
            peers: { [gossip] in gossip?.peerLoadState(of: source) ?? .unread }, onDone: { setLoaded(true) })
    }
}
