import JSON
import RegistryStore

extension PublishedService {
    /// Converts a discovered registration. Returns nil if it has no instance.
    package init?(_ item: SourceItem) {
        guard let instance = item.registration.instance else { return nil }
        let colon = instance.endpoint.lastIndex(of: ":") ?? instance.endpoint.endIndex
        let host = instance.endpoint[..<colon]
        self.init(
            service: instance.service, id: instance.id,
            address: host.hasPrefix("[") ? String(host.dropFirst().dropLast()) : String(host),
            port: Int(instance.endpoint[colon...].dropFirst()) ?? 0, tags: instance.tags,
            attributes: Self.attributes(instance.metadata))
        transport = instance.endpointType == "udp" ? "udp" : "tcp"
        isOutOfService = instance.status != "UP"
        check = ServiceCheck(words: attributes, at: instance.endpoint)
    }

    private static func attributes(_ metadata: [UInt8]?) -> [String: String] {
        guard case .object(let fields)? = metadata.flatMap({ try? JSONValue.parse($0) }) else { return [:] }
        let texts = fields.map { ($0.0, $0.1.stringValue ?? String(decoding: $0.1.serialized(), as: UTF8.self)) }
        return Dictionary(texts) { $1 }
    }
}
