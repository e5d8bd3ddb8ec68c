import APISupport
import HTTPServer
import JSON

/// The content of `catalog/services`: the services in order, each with the union of its instances' tags.
struct ServiceList {
    let services: [(name: String, tags: [String])]

    func response(_ request: ConsulRequest) throws(APIError) -> HTTPResponse {
        try .consul(request) { json, meter throws(APIError) in
            json.beginObject()
            for (name, tags) in services {
                json.member(name, tags)
                try meter.collect(json.count) { json.takeBytes() }
            }
            json.endObject()
        }
    }
}

extension ServiceList {
    /// Lists the instances that match `?node-meta=` and `?filter=`.
    init(of instances: some Sequence<CatalogInstance>, in datacenter: String, matching request: ConsulRequest)
        throws(APIError)
    {
        // The keys are bytes, because Swift treats some different spellings as equal.
        var found: [[UInt8]: TagUnion] = [:]
        let meta: [String: String] = request.nodeMeta
        try request.withFilter(.catalogService) { matches throws(APIError) in
            for instance in instances where instance.node.has(meta) && matches(instance.listed(datacenter)) {
                found[Array(instance.record.name.utf8), default: TagUnion()].add(instance.record.tags)
            }
        }
        services = found.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map {
            (String(decoding: $0.key, as: UTF8.self), $0.value.all)
        }
    }
}
