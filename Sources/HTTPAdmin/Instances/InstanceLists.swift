import APISupport
import Basics
import DNSServer
import HTTPServer
import JSON
import RegistryStore
import Synchronization

/// The routes that read instances and services. Their responses have a weak `ETag`, and the lists are cached.
struct InstanceLists: Sendable {
    let registry: Registry
    let writer: any RegistryWriter
    let names: DNSNames?
    let cache: ResponseCache

    /// How many items are written between two yields, so that a long list does not delay short requests.
    private static let chunkSize: Int = 256

    static func shouldYield(_ index: Int) -> Bool { index % chunkSize == chunkSize - 1 }

    func addRoutes(to routes: inout RouteTable<Operation>) {
        typealias Build = @Sendable (Invocation, inout ResponseSources) async throws(APIError) -> HTTPResponse
        func add(_ pattern: String, _ name: String, failing failure: String, _ build: @escaping Build) {
            let operation = Operation(name, access: .tenant) { invocation in
                cache.item(for: Self.key(of: invocation), mayWait: false)?.response.conditional(on: invocation.call)
            } handle: { invocation throws(APIError) in
                try writer.checkContent(failing: failure)
                return try await cache.respond(to: Self.key(of: invocation)) { sources throws(APIError) in
                    try await build(invocation, &sources)
                }.conditional(on: invocation.call)
            }
            routes.add(.get, pattern, operation.cancelOnDisconnect.alsoForScopedTokens)
        }
        add("/api/v1/instances", "ListInstances", failing: "Failed to list instances", instances)
        add("/api/v1/services", "ListServices", failing: "Failed to list services", services)
        add("/api/v1/services/{name}", "ListServiceInstances", failing: Self.serviceFailure, service)
        routes.declare("ListInstances", readingService: Self.queriedService)
        routes.declare("ListServiceInstances", readingService: { $0.parameters[0] })
        // The CLI selects a server for a backup, a restore or an undo with this request.
        routes.declare(readsBeforeWrites: "ListServiceInstances") { $0.target == "/api/v1/services/-" }
    }

    private static let serviceFailure: String = "Failed to enumerate service names"

    /// Returns the `service_name` parameter of a request.
    static func queriedService(_ invocation: Invocation) -> String? {
        invocation.call.query.flatMap(URLText.queryItems)?.last { $0.name == "service_name" }?.value
    }

    private static func key(of invocation: Invocation) -> ResponseKey {
        ResponseKey([invocation.call.target], of: invocation.call, in: invocation.namespace)
    }

    // MARK: Instances

    private func instances(_ invocation: Invocation, _ sources: inout ResponseSources) async throws(APIError)
        -> HTTPResponse
    {
        let (filter, namespace) = (try InstanceFilter(query: invocation.call.query), invocation.namespace)
        try registry.checkSources(of: filter.service, in: namespace)
        sources.add(filter.service.map { .service(namespace, $0.lowercased()) } ?? .namespace(namespace))
        let entries: [Entry] =
            if let id = filter.id, filter.locality == nil {
                [registry.entry(namespace: namespace, id: id)].compactMap { $0 }
            } else {
                registry.instances(namespace: namespace, service: filter.service)
            }
        return try await respond(entries, filter, in: namespace, &sources)
    }

    private func service(_ invocation: Invocation, _ sources: inout ResponseSources) async throws(APIError)
        -> HTTPResponse
    {
        let (name, namespace) = (invocation.parameters[0], invocation.namespace)
        try registry.checkSources(of: name, in: namespace)
        sources.add(.service(namespace, name.lowercased()))
        let entries: [Entry] = registry.instances(namespace: namespace, service: name)
        let filter = try InstanceFilter(service: name, query: invocation.call.query, among: entries)
        guard !entries.isEmpty else {
            throw APIError(.notFound, Self.serviceFailure, detail: "service \"\(name)\" has no instances")
        }
        return try await respond(entries, filter, in: namespace, service: name, &sources)
    }

    /// Returns the instances of each service that a client in a locality gets, or all of them for nil.
    ///
    /// - Parameter entries: Sorted by service.
    private func nearest(
        to locality: Locality?, among entries: [Entry], _ sources: inout ResponseSources,
        where isWanted: (Entry) -> Bool
    ) async throws(APIError) -> [Entry] {
        guard let locality, let served = names?.served, let namespace = entries.first?.namespace else { return entries }
        // The choice also depends on the policy, the settings and the time since an instance expired.
        sources.isCacheable = false
        return try await LargeListLimiter.shared.write(of: entries.count, for: namespace) { () async throws(APIError) in
            var selected: [Entry] = []
            var rest: ArraySlice<Entry> = entries[...]
            while let first = rest.first {
                let instances: [Entry] = Array(rest.prefix { $0.indexedService == first.indexedService })
                rest.removeFirst(instances.count)
                let policy: RoutingPolicy? = first.indexedService.flatMap { registry.policy(of: $0, in: namespace) }
                selected += served.nearest(to: locality, among: instances, policy: policy, where: isWanted)
            }
            return selected
        }
    }

    private func respond(
        _ candidates: [Entry], _ filter: InstanceFilter, in namespace: Namespace, service: String? = nil,
        _ sources: inout ResponseSources
    ) async throws(APIError) -> HTTPResponse {
        let entries: [Entry] = try await nearest(to: filter.locality, among: candidates, &sources) {
            filter.matches(tags: $0.identity?.tags ?? [])
        }
        let fields: InstanceFields = filter.fields
        sources.addLeases(of: entries)
        let local: LocalResults = registry.localHealth.results
        let isUsual: Bool =
            names?.add(to: &sources, listing: fields.selected == nil ? local.shown(entries) : nil) ?? false
        return try await LargeListLimiter.shared.write(of: entries.count, for: namespace) { () async throws(APIError) in
            try await ResponseMeter.respond(items: entries.count, contentType: HTTPResponse.jsonType) {
                meter throws(APIError) in
                var (json, tag) = (JSONWriter(), EntityTag())
                json.beginObject()
                if let service { json.member("service_name", service) }
                if !filter.warnings.isEmpty { json.member("warnings", filter.warnings) }
                json.name("instances")
                json.beginArray()
                var policy: (service: String, effects: PolicyEffects)?
                var isEmpty: Bool = true
                for (index, entry) in entries.enumerated() {
                    if Self.shouldYield(index) { await Task.yield() }
                    guard var view = InstanceView(entry, in: registry, names: names, showing: local),
                        filter.matches(view)
                    else { continue }
                    isEmpty = false
                    view.hasUsualNames = isUsual
                    if fields.needsPolicyEffects, let names {
                        // The entries are sorted by service.
                        if policy?.service.isExactly(view.service) != true {
                            policy = (view.service, names.policyEffects(entry))
                        }
                        view.policyEffects = policy?.effects
                    }
                    tag.add(writingTo: &json) { view.write(fields, omitsEmptyHealth: true, into: &$0) }
                    try await meter.flush(json.count) { json.takeBytes() }
                }
                json.endArray()
                json.endObject()
                return tag.response(json).listing(isEmpty: isEmpty)
            }
        }
    }

    // MARK: Services

    private func services(_ invocation: Invocation, _ sources: inout ResponseSources) async throws(APIError)
        -> HTTPResponse
    {
        let namespace: Namespace = invocation.namespace
        try registry.checkSources(of: nil, in: namespace)
        sources.add(.namespace(namespace))
        names?.add(to: &sources, listing: nil)
        var (json, tag) = (JSONWriter(), EntityTag())
        var meter = ResponseMeter()
        var others: [(service: String, names: [String])] = []
        let names: DNSNames? = names?.hasDomain(namespace) == true ? names : nil
        json.beginObject()
        json.name("services")
        json.beginArray()
        let services: [String] = registry.serviceNames(namespace: namespace)
        for (index, service) in services.enumerated() {
            if Self.shouldYield(index) { await Task.yield() }
            tag.add(service)
            json.string(service)
            try meter.collect(json.count) { json.takeBytes() }
            guard let resolvingNames = names?.ofService(service, namespace) else { continue }
            if !DNSNames.isExpected(resolvingNames, of: service) { others.append((service, resolvingNames)) }
        }
        json.endArray()
        if !others.isEmpty {
            json.name("dns_names")
            json.beginObject()
            for (service, names) in others {
                tag.add(writingTo: &json) { json in
                    json.member(service, names)
                    return nil
                }
                try meter.collect(json.count) { json.takeBytes() }
            }
            json.endObject()
        }
        json.endObject()
        return try meter.finish(tag.response(json)).listing(isEmpty: services.isEmpty)
    }
}
