import DNSWire

extension ServiceHost {
    /// Parses a host as SkyDNS does (Go's `net.ParseIP`): as an address if possible, and otherwise as a name.
    ///
    /// IPv4-mapped IPv6 becomes IPv4. `127.0.0.257` and addresses with leading zeros or a zone are names. Empty text is
    /// `.none`.
    package init(text: String) {
        let bytes = Array(text.utf8)[...]
        if bytes.isEmpty {
            self = .none
        } else if let address = IPAddressText.ipv4(bytes) {
            self = .ipv4(address)
        } else if let (high, low) = IPAddressText.ipv6(bytes) {
            self = ServiceHost.ipv6(high, low).canonical
        } else {
            self = .name(text)
        }
    }

    /// The normalized host: an IPv4-mapped IPv6 address becomes IPv4, and an empty name becomes `.none`.
    package var canonical: ServiceHost {
        switch self {
        case .ipv6(0, let low) where low >> 32 == 0xffff: return .ipv4(UInt32(truncatingIfNeeded: low))
        case .name(""): return .none
        default: return self
        }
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
}
