import Basics
package import Discovery
import JSON
import RegistryStore

/// A service that an SSDP device advertises.
package struct SSDPDevice: Hashable, Sendable {
    /// The source's name in the registry. The Consul API shows its devices as nodes.
    package static let source = "ssdp"

    package let device: String
    /// The announced URN, whose version may be higher than the one in `service`.
    package let urn: String
    /// The service name to register.
    package let service: String
    /// The `LOCATION` URL; empty if the device sent none.
    package let location: String

    /// The registration. The URL's path is preserved only in the metadata.
    package var reading: SourceReading {
        guard case .parsed(let host, let port) = EndpointAddress(Self.withoutZone(location)), port > 0 else {
            let why =
                location.isEmpty ? "has no LOCATION header" : "has the invalid LOCATION \"\(location.prefix(200))\""
            return SourceReading(warnings: ["\(service) on device \(device) \(why)"])
        }
        let metadata = JSONValue.object([("location", .string(location)), ("urn", .string(urn))])
        return SourceReading(items: [
            SourceItem(
                service: service, id: NodeServiceID(node: device, id: service).text,
                endpoint: HostPort.text(host.text, port), metadata: metadata.serialized())
        ])
    }

    /// Ranks a location; lower is better. Link-local addresses rank below other valid addresses.
    package static func rank(_ location: String) -> Int {
        // The shifts compare the top 10 bits of the address with the link-local prefix fe80::/10.
        switch EndpointAddress(withoutZone(location)) {
        case .parsed(.ipv6(let high, _), _) where high >> 54 == 0xfe80 >> 6: 1
        case .parsed: 0
        case .unusable: 2
        }
    }

    /// Removes the IPv6 zone, as in `http://[fe80::1%25eth0]:80/`, which is meaningful only on the device.
    private static func withoutZone(_ url: String) -> String {
        guard let percent = url.firstIndex(of: "%"), let end = url[percent...].firstIndex(of: "]") else { return url }
        return String(url[..<percent] + url[end...])
    }
}
