import Basics
import JSON
import RegistryStore

/// Something that a device offers, as it is registered.
package struct SSDPDevice: Hashable, Sendable {
    /// The source's name in the registry. Consul's clients find its devices as nodes.
    package static let source = "ssdp"

    package let device: String
    package let urn: String
    /// What the service is called.
    package let service: String
    /// The URL that the device tells; empty when it tells none.
    package let location: String

    /// What it registers. The path of the URL has no place in an address; it stays in the metadata.
    package var reading: CatalogReading {
        guard case .understood(let host, let port) = EndpointAddress(Self.withoutZone(location)), port > 0 else {
            let why =
                location.isEmpty ? "has no LOCATION header" : "has the invalid LOCATION \"\(location.prefix(200))\""
            return CatalogReading(complaints: ["\(service) on device \(device) \(why)"])
        }
        let metadata = JSONValue.object([("location", .string(location)), ("urn", .string(urn))])
        return CatalogReading(items: [
            CatalogItem(
                service: service, id: NodeServiceID(node: device, id: service).text,
                endpoint: HostPort.text(host.text, port), metadata: metadata.serialized())
        ])
    }

    /// How well an address serves others: those that hold on one link alone come last.
    static func rank(_ location: String) -> Int {
        switch EndpointAddress(withoutZone(location)) {
        case .understood(.ipv6(let high, _), _) where high >> 54 == 0xfe80 >> 6: 1
        case .understood: 0
        case .unusable: 2
        }
    }

    /// The device's own interface, as in `http://[fe80::1%25eth0]:80/`, says nothing to others.
    private static func withoutZone(_ url: String) -> String {
        guard let mark = url.firstIndex(of: "%"), let end = url[mark...].firstIndex(of: "]") else { return url }
        return String(url[..<mark] + url[end...])
    }
}
