import Basics
package import JSON
import RegistryStore

/// An instance of a service as Consul's health API tells of it, and what the registry has of it.
package struct ConsulInstance: Hashable, Sendable {
    /// The service that was asked for.
    package let service: String
    /// Node and id of the service, which are unique together.
    package let id: String
    /// Nil for what that Consul has from another registry: it would come back to where it came from, and nobody could
    /// ever remove it.
    package let item: CatalogItem?

    /// One element of the answer of `/v1/health/service/NAME`; nil for what is none.
    package init?(_ value: JSONValue, service: String) {
        guard let body = value.member("Service"), let node = value.member("Node"),
            let nodeName = node.member("Node")?.stringValue
        else { return nil }
        self.service = service
        let serviceID = body.member("ID")?.stringValue ?? service
        let place = PercentText.encode(nodeName.utf8, where: PercentText.isUnreserved)
        id = "\(String(decoding: place, as: UTF8.self)):\(serviceID)"
        var metadata: [(String, JSONValue)] = []
        if case .object(let members)? = body.member("Meta") { metadata = members }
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
