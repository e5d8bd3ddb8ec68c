import APISupport
import HTTPServer
import Metrics
import RegistryStore

/// Builds the responses that list applications and instances.
struct EurekaLists: Sendable {
    private let registry: Registry
    private let clock: RegistryClock
    private let deltaLog: DeltaLog
    private let cache: ListCache
    private let responses: ResponseCache
    private let indexMemory: IndexMemory
    private let statuses: LazyIndex<StatusCounts>
    private let instanceIDs: LazyIndex<NameIndex>
    /// These two are indexed in upper case.
    private let vips: LazyIndex<NameIndex>
    private let secureVIPs: LazyIndex<NameIndex>
    let vipOwners: VIPDirectory

    /// - Parameter maxBytes: The memory for the full lists and the indexes together. The indexes may take half.
    init(registry: Registry, clock: RegistryClock, responses: ResponseCache, maxBytes: Int, maxDeltaBytes: Int) {
        self.registry = registry
        self.clock = clock
        self.responses = responses
        deltaLog = DeltaLog(observing: registry, clock: clock, maxBytes: maxDeltaBytes)
        let indexMemory: IndexMemory = IndexMemory(
            limit: maxBytes / 2, metricPrefix: "regdns_eureka_", of: "Eureka API")
        self.indexMemory = indexMemory
        cache = ListCache(observing: registry, clock: clock, maxBytes: maxBytes) { indexMemory.bytes }
        statuses = LazyIndex(StatusCounts(), of: registry, in: indexMemory)
        instanceIDs = LazyIndex(NameIndex { [$0.instanceID] }, of: registry, in: indexMemory)
        func vipIndex(isSecure: Bool) -> LazyIndex<NameIndex> {
            let empty: NameIndex = NameIndex { $0.vips(isSecure: isSecure).map { $0.uppercased() } }
            return LazyIndex(empty, of: registry, in: indexMemory)
        }
        (vips, secureVIPs) = (vipIndex(isSecure: false), vipIndex(isSecure: true))
        vipOwners = VIPDirectory(of: registry, clock: clock, in: indexMemory)
    }

    func metrics() -> [MetricFamily] { deltaLog.metrics() + cache.metrics() + indexMemory.metrics() }

    private func document(_ root: ListDocument.Root, _ entries: [Entry], _ request: EurekaRequest) -> ListDocument {
        let items = registry.localHealth.results.shown(entries).map { ListedInstance(entry: $0) }
        return ListDocument(root, items, for: request, in: registry)
    }

    func all(_ request: EurekaRequest) async throws(APIError) -> HTTPResponse {
        try registry.checkSources(of: nil, in: request.namespace)
        let key: ListCache.Key = request.listKey
        return try await cache.response(for: key) { previous async throws(APIError) in
            // Read the revision before the list. A client that sees a later change twice loses nothing.
            let revision: Int64 = registry.revision
            let entries: [Entry] = registry.instances(namespace: request.namespace)
            let list = try await LargeListLimiter.shared.write(of: entries.count, for: request.namespace) {
                () async throws(APIError) in
                try await ListBuilder.build(
                    document(.applications(revision: revision), entries, request), compressed: key.isCompressed,
                    reusing: previous, clock: clock)
            }
            return (list.response.listing(isEmpty: entries.isEmpty), list.pieces, entries.count)
        }
    }

    /// Responds with the instances that have the VIP address in the path. The list may be empty: Java clients treat a
    /// 404 as a failed server, and would retain their last instances.
    func vip(_ request: EurekaRequest, isSecure: Bool) async throws(APIError) -> HTTPResponse {
        try await responses.respond(to: request.responseKey(isSecure ? .secureVIP : .vip)) {
            sources async throws(APIError) in
            // The response shows the revision, so every write outdates it.
            let (revision, vip): (Int64, String) = (registry.revision, request.name)
            sources.add(holding: 0) { [registry] in registry.revision(mayWait: $0) == revision }
            // `VIPMonitor` may not have corrected the intruders yet, or may do so while they are being listed.
            var intruders = Set(vipOwners.intruders(at: [vip], in: request.namespace).map(\.entry.key))
            var found: [Entry] = try await find(vip.uppercased(), in: isSecure ? secureVIPs : vips, request.namespace) {
                $0.has(vip: vip, isSecure: isSecure, in: request.dialect)
            }
            if registry.revision != revision {
                intruders.formUnion(vipOwners.intruders(at: [vip], in: request.namespace).map(\.entry.key))
            }
            if !intruders.isEmpty { found.removeAll { intruders.contains($0.key) } }
            if found.isEmpty { try registry.checkSources(of: vip, in: request.namespace) }
            sources.addLeases(of: found)
            return try await respond(.applications(revision: revision), found, request).listing(isEmpty: found.isEmpty)
        }
    }

    private func respond(
        _ root: ListDocument.Root, _ entries: [Entry], _ request: EurekaRequest
    ) async throws(APIError) -> HTTPResponse {
        try await LargeListLimiter.shared.write(of: entries.count, for: request.namespace) {
            () async throws(APIError) in
            try await document(root, entries, request).response()
        }
    }

    /// Returns a cached response, or builds that of a small application, without waiting for a lock. Such a request
    /// needs no task.
    func immediateResponse(_ list: EurekaRequest.CachedList, _ request: EurekaRequest) -> HTTPResponse? {
        responses.respondNow(to: request.responseKey(list)) { sources in
            guard case .application = list,
                let found = registry.fewInstancesIfUnlocked(
                    namespace: request.namespace, service: request.name, inAnyCase: request.dialect == .netflix),
                !found.isEmpty, registry.localHealth.results.isEmpty
            else { return nil }
            sources.add(.service(request.namespace, request.name.lowercased()))
            sources.addLeases(found.compactMap { $0.lease })
            var leases: [ObjectIdentifier: LeaseInfo] = Dictionary(minimumCapacity: found.count)
            for (entry, lease) in found { leases[ObjectIdentifier(entry)] = lease }
            return document(.application, found.map { $0.entry }, request).response(leases: leases)
        }
    }

    /// Returns the first instance in any application that has the ID in the path.
    func findInstance(_ request: EurekaRequest) async throws(APIError) -> EurekaView? {
        let id: String = request.name
        let found: [Entry] = try await find(id, in: instanceIDs, request.namespace) { $0.instanceID.isExactly(id) }
        return found.first.flatMap { EurekaView($0) }
    }

    /// Returns the wanted instances in the store's order. Without an index, every instance is a candidate.
    private func find(
        _ name: String, in index: LazyIndex<NameIndex>, _ namespace: Namespace, where isWanted: (EurekaView) -> Bool
    ) async throws(APIError) -> [Entry] {
        let indexed: [Entry]? = try await index.read(namespace) { $0.candidates(named: name) }
        let candidates: [Entry] = indexed ?? registry.instances(namespace: namespace)
        return try await LargeListLimiter.shared.write(of: candidates.count, for: namespace) {
            let found: [Entry] = candidates.filter { EurekaView($0).map(isWanted) == true }
            return indexed == nil ? found : Entry.sortedByService(found)
        }
    }

    /// Responds with the delta and the hash code of the full list. A client whose hash code differs fetches the full
    /// list.
    func changes(_ request: EurekaRequest) async throws(APIError) -> HTTPResponse {
        let (revision, namespace): (Int64, Namespace) = (registry.revision, request.namespace)
        // Building the index takes a while, so it must not happen between reading the changes and the hash code.
        _ = try await statuses.read(namespace) { _ in }
        // Local results are in no delta. Once they have ended, the hash code shows whether a client still has them.
        let hasLocalResults: Bool = registry.localHealth.results.byInstance[namespace] != nil
        guard let changes = deltaLog.changes(in: namespace), !hasLocalResults else {
            // No list has this hash code, so every client fetches the full list.
            let root: ListDocument.Root = .applications(revision: revision, hash: "INCOMPLETE_1_")
            var response: HTTPResponse = try await document(root, [], request).response()
            response.headers[.errorDetail] = "the delta is incomplete; fetch the full list from apps"
            return response
        }
        let list: DeltaList = DeltaList(changes, in: registry, namespace)
        let counts: StatusCounts =
            try await statuses.read(namespace) { $0 } ?? StatusCounts(registry.instances(namespace: namespace))
        let root: ListDocument.Root = .applications(revision: revision, hash: counts.hash)
        return try await ListDocument(root, list.items, for: request, in: registry).response()
    }

    /// Responds with one application.
    ///
    /// - Parameter services: Returns the services that match its name.
    func application(_ request: EurekaRequest, services: () -> [String]) async throws(APIError) -> HTTPResponse {
        try await responses.respond(to: request.responseKey(.application)) { sources async throws(APIError) in
            sources.add(.service(request.namespace, request.name.lowercased()))
            let entries: [Entry] = services().flatMap { registry.instances(namespace: request.namespace, service: $0) }
            guard !entries.isEmpty else {
                try registry.checkSources(of: request.name, in: request.namespace)
                throw APIError(
                    .notFound, "Failed to look-up application",
                    detail: "application \"\(request.name)\" has no instances")
            }
            sources.addLeases(of: entries)
            return try await respond(.application, entries, request)
        }
    }

    func instance(_ request: EurekaRequest, _ view: EurekaView) -> HTTPResponse {
        var writer: DocumentWriter = DocumentWriter(isXML: request.wantsXML)
        let view: EurekaView = EurekaView(registry.localHealth.results.shown(view.entry)) ?? view
        writer.beginDocument("instance")
        writer.beginItem("instance")
        view.write(registry.leaseInfo(of: view.entry), in: request.dialect, into: &writer)
        writer.end("instance")
        writer.endDocument()
        return writer.response()
    }
}
