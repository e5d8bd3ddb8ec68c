import APISupport
import HTTPServer
import JSON
import RegistryStore

/// The last response to a query of one service, with the position of each instance. After a change, only the instances
/// that were affected are encoded again.
final class EncodedInstances: Sendable {
    /// The largest service for which this is worth its memory.
    static let maxInstances: Int = 1_000

    /// Identifies the stored state of an instance and of its node.
    struct Source: Equatable {
        let revision: Int64
        private let key: [UInt8]
        private let nodeRevision: Int64?

        /// Returns nil for an instance with a drain or an ID that can change without a new revision.
        init?(_ entry: Entry, node: Entry?) {
            guard entry.derivedIdentity == nil, entry.health?.drain == nil else { return nil }
            (revision, key, nodeRevision) = (entry.modRevision, entry.key, node?.modRevision)
        }
    }

    /// An instance's range of the body, which is empty if the query omits it.
    typealias Positions = [Int64: (source: Source, range: Range<Int>)]

    let body: [UInt8]
    /// By `Source.revision`. Of several instances that were written together, only the last is known.
    private let positions: Positions

    init(body: [UInt8], positions: Positions) {
        self.body = body
        self.positions = positions
    }

    var byteCount: Int { body.capacity + 64 * positions.capacity }

    func text(of source: Source) -> ArraySlice<UInt8>? {
        positions[source.revision].flatMap { $0.source == source ? body[$0.range] : nil }
    }
}

extension ConsulCatalog {
    /// Responds with the instances of the service in the path that match the request's tags, node metadata and filter.
    ///
    /// - Parameter render: Returns nil to omit an instance.
    func instances(
        _ request: ConsulRequest, _ schema: Schema, render: @escaping (CatalogInstance) -> Rendering?
    ) throws(APIError) -> HTTPResponse {
        let (tenant, tags, meta) = (request.namespace, request.values("tag"), request.nodeMeta)
        let render: (CatalogInstance) -> Rendering? = { $0.has(tags: tags) && $0.node.has(meta) ? render($0) : nil }
        // The positions are dropped when the members change, which are not in the store.
        let sources: ResponseSources = cache.makeSources()
        let entries: [Entry] = registry.instances(namespace: tenant, ofServiceInAnyCase: request.name)
        let servers: [ConsulMember] = servers(running: request.name)
        if servers.isEmpty { try registry.checkSources(of: request.name, in: tenant) }
        guard (2...EncodedInstances.maxInstances).contains(entries.count), servers.isEmpty, !request.hasFilter,
            !request.has("near"), !request.has("pretty"), registry.localHealth.results.isEmpty
        else {
            return try .consul(
                list: instances(entries, servers: servers, tenant).lazy.compactMap(render), schema, request)
        }
        let key: ResponseKey = request.queryKey
        let known: EncodedInstances? = cache.attachment(for: key) as? EncodedInstances
        var positions: EncodedInstances.Positions = Dictionary(minimumCapacity: entries.count)
        let response: HTTPResponse = try .consul(request) { json, meter throws(APIError) in
            json.reserveCapacity(known?.body.count ?? 0)
            json.beginArray()
            var nodes = NodeReader(lookup, tenant)
            for item in ListItem.sorted(entries) {
                guard case .stored(let entry) = item.source else { continue }
                let (source, start) = (EncodedInstances.Source(entry, node: nodes.entry(named: item.node)), json.count)
                if let text = source.flatMap({ known?.text(of: $0) }) {
                    if !text.isEmpty { json.verbatim(text) }
                } else if let record = ServiceRecord(entry) {
                    render(CatalogInstance(record, entry: entry, on: nodes.node(named: item.node)))?(&json)
                }
                // Every item but the first starts with a comma.
                let range: Range<Int> = min(start == 1 ? start : start + 1, json.count)..<json.count
                if let source { positions[source.revision] = (source, range) }
                try meter.collect(json.count) { json.takeBytes() }
            }
            json.endArray()
        }
        // A response that was compressed as it was written has other positions.
        guard response.headers[.contentEncoding] == nil else { return response }
        let encoded = EncodedInstances(body: response.bytes, positions: positions)
        cache.attach(encoded, holding: encoded.byteCount, for: key, builtFrom: sources)
        return response
    }
}
