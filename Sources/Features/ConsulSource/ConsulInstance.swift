import Basics
import Discovery
import JSON
import RegistryStore

/// An instance from a remote Consul's health API, and the registration that mirrors it.
struct ConsulInstance: Hashable, Sendable {
    /// The service that was queried.
    let service: String
    /// The node name and service ID, which are unique together.
    let id: String
    /// Nil for an instance that the remote Consul itself mirrors from another registry. Importing it could create a
    /// loop in which it could never be removed.
    let item: SourceItem?

    /// Whether an element of the health API is a remote regdns node itself, which is not mirrored. Unlike Consul,
    /// regdns does not store its `consul` service, so the index is always 1.
    static func isRegdnsNode(_ value: JSONValue) -> Bool {
        let service = value.member("Service")
        return service?.member("ID")?.stringValue == "consul" && service?.member("ModifyIndex")?.int64Value == 1
    }

    /// Parses one element of the response to `/v1/health/service/NAME`. Returns nil if it is malformed.
    init?(_ value: JSONValue, service: String) {
        guard let body = value.member("Service"), let node = value.member("Node"),
            let nodeName = node.member("Node")?.stringValue
        else { return nil }
        self.service = service
        let serviceID = body.member("ID")?.stringValue ?? service
        let encodedNode = PercentText.encode(nodeName.utf8, where: PercentText.isUnreserved)
        id = "\(String(decoding: encodedNode, as: UTF8.self)):\(serviceID)"
        var metadata: [(String, JSONValue)] = []
        if case .object(let fields)? = body.member("Meta") { metadata = fields }
        guard !metadata.contains(where: { $0.0 == SourceOrigin.mirrorMark }) else {
            item = nil
            return
        }
        metadata.append((SourceOrigin.mirrorMark, .string("consul")))

        var address = body.text("Address")
        if address.isEmpty { address = node.text("Address") }
        if address.contains(":"), !address.hasPrefix("[") { address = "[\(address)]" }
        let port = body.member("Port")?.int64Value ?? 0
        let checks = value.elements("Checks")
        let health = checks.compactMap { $0.member("Status")?.stringValue }
        let isCritical = health.contains { $0 != "passing" && $0 != "warning" }
        let tags = body.strings("Tags")
        let metadataText = JSONValue.object(metadata).serialized()
        let usedBytes = (tags + [service, id, address, address]).reduce(metadataText.count) {
            $0 + $1.utf8.count + RegistryLimits.tagOverheadBytes
        }
        let plain = SourceItem(
            service: service, id: id, endpoint: port == 0 ? address : "\(address):\(port)", tags: tags,
            status: isCritical ? "DOWN" : "UP", metadata: metadataText,
            extra: ConsulFields(service: body, node: node, checks: checks).extra(besides: usedBytes))
        let weight = body.member("Weights")?.member(health.contains("warning") ? "Warning" : "Passing")?.int64Value
        var registration = plain.registration
        let stated: JSONValue? = body.member("Locality") ?? node.member("Locality")
        let locality: Locality? = stated.flatMap { Locality(region: $0.text("Region"), zone: $0.text("Zone")) }
        registration.instance?.explicitLocality = locality
        // Consul allows a warning weight of 0, which here would select the default of 100.
        registration.weight = weight.map { Int(min(max($0, 1), 65_535)) } ?? 1
        let intervals = checks.compactMap { $0.member("Interval")?.stringValue.flatMap(DurationText.parse) }
        registration.ttl = intervals.filter { $0 > .zero }.min().map(SourceItem.dnsTTL) ?? 0
        item = SourceItem(registration: registration)
    }
}
