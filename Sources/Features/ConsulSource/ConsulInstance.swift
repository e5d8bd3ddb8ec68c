import Basics
import Catalogs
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
    let item: CatalogItem?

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
        guard !metadata.contains(where: { $0.0 == CatalogOrigin.mirrorMark }) else {
            item = nil
            return
        }
        metadata.append((CatalogOrigin.mirrorMark, .string("consul")))

        var address = body.member("Address")?.stringValue ?? ""
        if address.isEmpty { address = node.member("Address")?.stringValue ?? "" }
        if address.contains(":"), !address.hasPrefix("[") { address = "[\(address)]" }
        let port = body.member("Port")?.int64Value ?? 0
        let checks = value.member("Checks")?.arrayValue ?? []
        let health = checks.compactMap { $0.member("Status")?.stringValue }
        let isCritical = health.contains { $0 != "passing" && $0 != "warning" }
        let plain = CatalogItem(
            service: service, id: id, endpoint: port == 0 ? address : "\(address):\(port)",
            tags: (body.member("Tags")?.arrayValue ?? []).compactMap(\.stringValue), status: isCritical ? "DOWN" : "UP",
            metadata: JSONValue.object(metadata).serialized())
        let weight = body.member("Weights")?.member(health.contains("warning") ? "Warning" : "Passing")?.int64Value
        var registration = plain.registration
        registration.weight = weight.map { Int(min(max($0, 0), 65_535)) } ?? 1
        let intervals = checks.compactMap { $0.member("Interval")?.stringValue.flatMap(DurationText.parse) }
        registration.ttl = intervals.filter { $0 > .zero }.min().map(CatalogItem.dnsTTL) ?? 0
        item = CatalogItem(registration: registration)
    }
}
