import DNSWire

extension IPAddress {
    /// Parses a label such as `10-0-0-1` or `fd00--1`.
    init?(dashed label: String) {
        func replacingDashes(with separator: Unicode.Scalar) -> ArraySlice<UInt8> {
            label.utf8.map { $0 == UInt8(ascii: "-") ? UInt8(ascii: separator) : $0 }[...]
        }
        guard !label.utf8.contains(UInt8(ascii: ".")), !label.utf8.contains(UInt8(ascii: ":")) else { return nil }
        if let address = IPAddressText.ipv4(replacingDashes(with: ".")) {
            self.init(ipv4: address)
        } else {
            guard let (high, low) = IPAddressText.ipv6(replacingDashes(with: ":")) else { return nil }
            self.init(high: high, low: low)
        }
    }

    /// The type of its address record.
    var type: RRType { isIPv4 ? .a : .aaaa }

    /// The address as a host name label, which neither starts nor ends with a dash.
    var dashed: String {
        let label = String(description.map { $0 == "." || $0 == ":" ? "-" : $0 })
        return (label.hasPrefix("-") ? "0" : "") + label + (label.hasSuffix("-") ? "0" : "")
    }
}
