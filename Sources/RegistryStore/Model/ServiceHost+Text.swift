package import DNSWire

extension ServiceHost {
    /// Parses a host as SkyDNS does (Go's `net.ParseIP`): as an address if possible, and otherwise as a name.
    ///
    /// IPv4-mapped IPv6 becomes IPv4. `127.0.0.257` and addresses with leading zeros or a zone are names. Empty text is
    /// `.none`.
    package init(text: String) {
        self = text.isEmpty ? .none : IPAddress(text: text)?.host ?? .name(text)
    }

    /// The normalized host: an IPv4-mapped IPv6 address becomes IPv4, and an empty name becomes `.none`.
    package var canonical: ServiceHost {
        switch self {
        case .ipv6(0, let low) where low >> 32 == 0xffff: return .ipv4(UInt32(truncatingIfNeeded: low))
        case .name(""): return .none
        default: return self
        }
    }

    /// The canonical host with its name in lowercase, as drains compare it.
    package var folded: ServiceHost {
        guard case .name(let name) = canonical else { return canonical }
        return .name(name.lowercased())
    }

    /// The host as text: a dotted quad, RFC 5952 IPv6, the name as stored, or the empty string.
    package var text: String {
        switch self {
        case .none: return ""
        case .ipv4(let address): return IPAddressText.format(ipv4: address)
        case .ipv6(let high, let low): return IPAddressText.formatGroups(ipv6: (high, low))
        case .name(let name): return name
        }
    }

    /// The address, or nil for a name or no host.
    package var address: IPAddress? {
        switch self {
        case .ipv4(let address): IPAddress(ipv4: address)
        case .ipv6(let high, let low): IPAddress(high: high, low: low)
        case .name, .none: nil
        }
    }
}

extension IPAddress {
    package var host: ServiceHost { isIPv4 ? .ipv4(UInt32(truncatingIfNeeded: low)) : .ipv6(high, low) }
}
