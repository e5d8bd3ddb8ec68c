import DNSWire
import RegistryStore

/// An IP address in 16 bytes. IPv4 addresses are stored in their IPv4-mapped form.
struct ClusterAddress: Hashable, Sendable {
    private let high: UInt64
    private let low: UInt64

    private static let mappedPrefix: UInt64 = 0xffff

    /// Returns nil unless `host` is an address.
    init?(_ host: ServiceHost) {
        switch host {
        case .ipv4(let address): (high, low) = (0, Self.mappedPrefix << 32 | UInt64(address))
        case .ipv6(let high, let low): (self.high, self.low) = (high, low)
        case .name, .none: return nil
        }
    }

    /// Parses an address as the API server writes it.
    init?(text: String) {
        let bytes = Array(text.utf8)[...]
        self.init(IPAddressText.ipv4(bytes).map(ServiceHost.ipv4) ?? Self.ipv6(bytes))
    }

    /// Parses a label such as `10-0-0-1` or `fd00--1`.
    init?(dashed label: String) {
        func replacingDashes(with separator: Unicode.Scalar) -> ArraySlice<UInt8> {
            label.utf8.map { $0 == UInt8(ascii: "-") ? UInt8(ascii: separator) : $0 }[...]
        }
        guard !label.utf8.contains(UInt8(ascii: ".")), !label.utf8.contains(UInt8(ascii: ":")) else { return nil }
        let ipv4 = IPAddressText.ipv4(replacingDashes(with: "."))
        self.init(ipv4.map(ServiceHost.ipv4) ?? Self.ipv6(replacingDashes(with: ":")))
    }

    private static func ipv6(_ text: ArraySlice<UInt8>) -> ServiceHost {
        IPAddressText.ipv6(text).map { .ipv6($0.high, $0.low) } ?? .none
    }

    var isIPv4: Bool { high == 0 && low >> 32 == Self.mappedPrefix }

    var host: ServiceHost { isIPv4 ? .ipv4(UInt32(truncatingIfNeeded: low)) : .ipv6(high, low) }

    /// The type of its address record.
    var type: RRType { isIPv4 ? .a : .aaaa }

    /// The address as a host name label, which neither starts nor ends with a dash.
    var dashed: String {
        let text =
            isIPv4
            ? IPAddressText.format(ipv4: UInt32(truncatingIfNeeded: low)) : IPAddressText.format(ipv6: (high, low))
        let label = String(text.map { $0 == "." || $0 == ":" ? "-" : $0 })
        return (label.hasPrefix("-") ? "0" : "") + label + (label.hasSuffix("-") ? "0" : "")
    }
}
