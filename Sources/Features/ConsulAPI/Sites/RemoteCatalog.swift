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
        case state = "/v1/health/state/{name...}"
    }

    let site: String
    let sites: PeerSites
    let index: ChangeIndex
    let clock: RegistryClock

    static func unsupported(in site: String) -> APIError {
        APIError(
            .badRequest, "Not supported for a remote datacenter",
            detail:
                "\"\(site)\" is a peer site, of which only services and their checks can be read; send this request "
                + "to a node of that site")
    }

    func respond(to request: ConsulRequest, at pattern: String) async throws(APIError) -> HTTPResponse {
        guard let read = Read(rawValue: pattern) else { throw Self.unsupported(in: site) }
        if read != .services, request.name.isEmpty {
            throw APIError(.badRequest, read == .state ? "Missing check state" : "Missing service name", detail: "")
        }
        let service: String? = read == .services || read == .state ? nil : request.name.lowercased()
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
        // Clients would drop the services that are missing from a list.
        if service.map(copy.omits) ?? !copy.omittedServices.isEmpty {
            throw unavailable("its exports do not fit in this node's memory")
        }
        let entries: [Entry] = service.map(copy.entries) ?? copy.entries
        let tags: [String] = request.values("tag")
        switch read {
        case .services: return try services(of: entries, request)
        case .service:
            let selected = instances(entries, request).lazy.filter { $0.has(tags: tags) }
            return try .consul(list: selected.map { $0.listed(site) }, .catalogService, request)
        case .health:
            let needsPassing: Bool = try request.boolean("passing") ?? false
            let selected = instances(entries, request).lazy.filter {
                $0.has(tags: tags) && (!needsPassing || $0.isPassing)
            }
            return try .consul(list: selected.map { $0.health(site) }, .healthService, request)
        case .checks, .state:
            let state: String = read == .state ? request.name : "any"
            let checks = Self.groupedByNode(instances(entries, request)).lazy.flatMap { group in
                CatalogInstance.checks(of: group, andOf: read == .state ? group.first?.node : nil) {
                    state == "any" || $0.status.rawValue == state
                }
            }
            return try .consul(list: checks, .check, request)
        }
    }

    private func instances(_ entries: [Entry], _ request: ConsulRequest) -> AnySequence<CatalogInstance> {
        let meta: [String: String] = request.nodeMeta
        return AnySequence(CatalogInstance.sorted(remote: entries).lazy.filter { $0.node.has(meta) })
    }

    /// Decodes one node's instances at a time.
    private static func groupedByNode(_ instances: AnySequence<CatalogInstance>) -> some Sequence<[CatalogInstance]> {
        let iterator: AnyIterator<CatalogInstance> = instances.makeIterator()
        return sequence(state: iterator.next()) { next -> [CatalogInstance]? in
            guard let node = next?.node.name.foldedCase else { return nil }
            var onNode: [CatalogInstance] = []
            while let instance = next, instance.node.name.foldedCase == node {
                onNode.append(instance)
                next = iterator.next()
            }
            return onNode
        }
    }

    private func services(of entries: [Entry], _ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        guard request.nodeMeta.isEmpty, !request.hasFilter else {
            return try ServiceList(of: instances(entries, request), in: site, matching: request).response(request)
        }
        var tags: [String: Set<String>] = [:]
        for entry in entries {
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
