import APISupport
import Basics
import DNSServer
import HTTPServer
import RegistryStore

/// Serves the reads of services with `?dc=` from this node's copy of a peer site.
struct RemoteCatalog {
    /// The raw value is the route.
    enum Read: String {
        case services = "/v1/catalog/services"
        case service = "/v1/catalog/service/{name...}"
        case health = "/v1/health/service/{name...}"
        case checks = "/v1/health/checks/{name...}"
    }

    let site: String
    let sites: PeerSites
    let index: ChangeIndex
    let clock: RegistryClock

    static func unsupported(in site: String) -> APIError {
        APIError(
            .badRequest, "Not supported for a remote datacenter",
            detail: "\"\(site)\" is a peer site, for which only catalog/services, catalog/service, health/service and "
                + "health/checks can be read; send this request to a node of that site")
    }

    func respond(to request: ConsulRequest, at pattern: String) async throws(APIError) -> HTTPResponse {
        guard let read = Read(rawValue: pattern) else { throw Self.unsupported(in: site) }
        let service: String? = read == .services ? nil : request.name.lowercased()
        guard service != "" else { throw APIError(.badRequest, "Missing service name", detail: "") }
        func itemCount() -> Int {
            sites.peers[site]?.copy.map { service.map($0.entries(of:))?.count ?? $0.instanceCount } ?? 0
        }
        var response: HTTPResponse = try await index.respond(
            request, { [.remote(site: site, service: service)] }, items: itemCount
        ) { () throws(APIError) in try evaluate(read, request, of: service) }
        guard let peer = sites.peers[site], !peer.isConnected else { return response }
        if request.has("consistent") { throw unavailable("this node's copy may be stale, which ?consistent forbids") }
        response.headers[.knownLeader] = "false"
        response.headers[.lastContact] = String(peer.staleSince.map { clock.monotonicMilliseconds() - $0 } ?? 0)
        return response
    }

    /// Consul's clients know this text as the error for a datacenter that is down.
    private func unavailable(_ reason: String) -> APIError {
        APIError(
            .internalServerError, "Remote DC has no server currently reachable",
            detail: "site \"\(site)\": \(reason); 'regdns status' shows why")
    }

    private func evaluate(_ read: Read, _ request: ConsulRequest, of service: String?) throws(APIError) -> HTTPResponse
    {
        guard let peer = sites.peers[site], let copy = peer.copy else { throw unavailable("this node has no copy yet") }
        guard !peer.isExpired else { throw unavailable("no contact for longer than --peer-site-max-stale") }
        guard let service else { return try services(of: copy, request) }
        guard !copy.omits(service) else { throw unavailable("the service does not fit in this node's memory") }
        let instances: AnySequence<CatalogInstance> = instances(copy.entries(of: service), request)
        let tags: [String] = request.values("tag")
        let needsPassing: Bool = try read == .health ? request.boolean("passing") ?? false : false
        let selected = instances.lazy.filter { $0.has(tags: tags) && (!needsPassing || $0.isPassing) }
        switch read {
        case .health: return try .consul(list: selected.map { $0.health(site) }, .healthService, request)
        case .checks: return try .consul(list: Self.checksByNode(of: instances), .check, request)
        default: return try .consul(list: selected.map { $0.listed(site) }, .catalogService, request)
        }
    }

    private func instances(_ entries: [Entry], _ request: ConsulRequest) -> AnySequence<CatalogInstance> {
        let meta: [String: String] = request.nodeMeta
        return AnySequence(CatalogInstance.sorted(remote: entries).lazy.filter { $0.node.has(meta) })
    }

    /// Decodes one node's instances at a time.
    private static func checksByNode(of instances: AnySequence<CatalogInstance>) -> some Sequence<Rendering> {
        let iterator: AnyIterator<CatalogInstance> = instances.makeIterator()
        let lists = sequence(state: iterator.next()) { next -> [Rendering]? in
            guard let node = next?.node.name.foldedCase else { return nil }
            var onNode: [CatalogInstance] = []
            while let instance = next, instance.node.name.foldedCase == node {
                onNode.append(instance)
                next = iterator.next()
            }
            return CatalogInstance.checks(of: onNode, andOf: nil)
        }
        return lists.joined()
    }

    private func services(of copy: SiteCopy, _ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        // Clients would drop the services that are missing from the list.
        guard copy.omittedServices.isEmpty else { throw unavailable("some services do not fit in this node's memory") }
        guard request.nodeMeta.isEmpty, !request.hasFilter else {
            return try ServiceList(of: instances(copy.entries, request), in: site, matching: request).response(request)
        }
        var tags: [String: Set<String>] = [:]
        for entry in copy.entries {
            tags[entry.indexedService ?? "", default: []].formUnion(entry.instance?.tags ?? [])
        }
        return try ServiceList(services: tags.map { ($0, $1.sorted()) }.sorted { $0.name < $1.name }).response(request)
    }
}

extension ConsulAgent {
    /// Returns the peer sites that a tenant can read. This datacenter hides a site of the same name.
    func remoteDatacenters(for tenant: Namespace) -> [String] {
        tenant == .default ? environment.sites?.names.filter { $0 != datacenter.lowercased() } ?? [] : []
    }

    /// Checks the `Datacenter` field of a write.
    func checkIsLocal(datacenter name: String?, for tenant: Namespace) throws(APIError) {
        guard let site = try ConsulRequest.peerSite(name, local: datacenter, peers: remoteDatacenters(for: tenant))
        else { return }
        throw RemoteCatalog.unsupported(in: site)
    }
}
