import JSON
import RegistryStore

/// An instance as a target group of Prometheus's HTTP service discovery.
struct ScrapeTarget {
    private let entry: Entry
    private let registration: Registration
    private let identity: InstanceIdentity

    /// Returns nil if the entry is not an instance, or has no host to scrape.
    init?(_ entry: Entry, in registry: Registry) {
        guard let registration = entry.registration, registration.host.canonical != .none,
            let identity = registry.identity(of: entry)
        else { return nil }
        self.entry = entry
        self.registration = registration
        self.identity = identity
    }

    var tags: [String] { identity.tags }

    var isHealthy: Bool { entry.isHealthy }

    func write(into json: inout JSONWriter) {
        let host: String = registration.host.canonical.text
        let urlHost: String = host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]" : host
        let port: String = registration.port == 0 ? "" : String(registration.port)
        let endpointType: String = registration.instance?.endpointType ?? ""
        json.beginObject()
        json.member("targets", [port.isEmpty ? urlHost : "\(urlHost):\(port)"])
        json.name("labels")
        json.beginObject()
        json.member("__meta_regdns_namespace", entry.namespace.tenant)
        json.member("__meta_regdns_service", identity.service)
        json.member("__meta_regdns_instance_id", identity.id)
        json.member("__meta_regdns_host", host)
        json.member("__meta_regdns_port", port)
        json.member("__meta_regdns_endpoint_type", endpointType.isEmpty ? "tcp" : endpointType)
        json.member("__meta_regdns_status", entry.status)
        json.member("__meta_regdns_health", (entry.health?.state ?? .passing).rawValue)
        // As in Consul's discovery, the outer commas let a regular expression match a tag in any position.
        json.member("__meta_regdns_tags", tags.isEmpty ? "" : ",\(tags.joined(separator: ",")),")
        writeMetadata(into: &json)
        json.endObject()
        json.endObject()
    }

    /// Writes a label for each field of the metadata. Metadata that is not a JSON object has none.
    private func writeMetadata(into json: inout JSONWriter) {
        guard let metadata = registration.instance?.metadata else { return }
        var reader = JSONReader(metadata)
        var labels: Set<String> = []
        try? reader.readObject { name, reader throws(JSONError) in
            let isString: Bool = reader.peek() == UInt8(ascii: "\"")
            let value: String =
                try isString ? reader.readString() : String(decoding: reader.readCompact(), as: UTF8.self)
            let label: String = "__meta_regdns_metadata_" + Self.sanitized(name)
            if labels.insert(label).inserted { json.member(label, value) }
        }
    }

    /// Replaces the characters that a label name cannot have. One such name would make Prometheus reject the list.
    private static func sanitized(_ name: String) -> String {
        String(name.unicodeScalars.map(Character.init).map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
    }
}
