import DNSWire
import JSON
import RegistryStore

extension RecordedState {
    /// Longer metadata, texts and lists of tags are stored, but not shown.
    private static let maxShownBytes: Int = 2_048

    /// The state as clients see it. It has no check definitions and none of an API's own fields, which include them.
    var json: JSONValue {
        switch kind {
        case .instance: return .object(instanceFields)
        case .drain: return ["reason": .string(drain?.drain.reason ?? "")]
        case .policy: return policy?.storedJSON ?? [:]
        case .outage: return ["reason": .string(document?.text("cause") ?? "")]
        case .node: return ["endpoint": .string(document?.text("Address").shortened() ?? "")]
        case .record:
            guard let record else { return [:] }
            return [
                "type": .string("\(record.type)"), "ttl": .integer(Int(record.ttl)),
                "data": .string(record.dataText.shortened(to: Self.maxShownBytes)),
            ]
        }
    }

    private var instanceFields: [(String, JSONValue)] {
        guard let registration else { return [] }
        var fields: [(String, JSONValue)] = [
            ("endpoint", .string(endpoint.shortened())), ("status", .string(ownerStatus)),
            ("health", .string(health.state.rawValue)),
        ]
        if tags.reduce(0, { $0 + $1.utf8.count + 3 }) <= Self.maxShownBytes { fields.append(("tags", .texts(tags))) }
        if let metadata = instance?.metadata, metadata.count <= Self.maxShownBytes {
            // As text, so that its nesting cannot make the page too deep to parse.
            fields.append(("metadata", .string(String(decoding: metadata, as: UTF8.self))))
        }
        if let locality = instance?.locality { fields.append(("locality", .string(locality.description))) }
        if let priority = registration.srvPriority { fields.append(("priority", .integer(priority))) }
        if let weight = registration.srvWeight { fields.append(("weight", .integer(weight))) }
        if registration.ttl > 0 { fields.append(("ttl_answer", .integer(Int(registration.ttl)))) }
        if !registration.text.isEmpty {
            fields.append(("text", .string(registration.text.shortened(to: Self.maxShownBytes))))
        }
        if lease?.milliseconds != 0 { fields.append(("lease", .string(leaseText))) }
        if !health.results.isEmpty { fields.append(("checks", .texts(health.results.map { $0.id.shortened() }))) }
        return fields
    }

    var leaseText: String {
        guard let lease else { return "never" }
        return lease.milliseconds > 0 ? "\(lease.milliseconds / 1_000)s" : "leased"
    }
}

extension String {
    /// Returns at most `limit` Unicode scalars, with an ellipsis if there are more.
    func shortened(to limit: Int = 300) -> String {
        unicodeScalars.dropFirst(limit).isEmpty ? self : String(unicodeScalars.prefix(limit)) + "…"
    }
}
