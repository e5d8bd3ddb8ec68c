import DNSWire

/// A fast parser for the simple SkyDNS values that most clients write.
///
/// It accepts one object with only SkyDNS's own fields, spelled exactly, whose values are printable ASCII strings
/// without escapes or short integers. It gives the same result as `SkyDNSValue` in a tenth of the time. All other
/// values are left to `SkyDNSValue`.
enum SimpleValueParser {
    /// Returns nil if the value needs the full parser.
    static func read(_ bytes: [UInt8]) -> Registration? {
        var registration = Registration(host: .none)
        var offset = 0
        guard take("{", bytes, &offset) else { return nil }
        repeat {
            guard let name = text(bytes, &offset), take(":", bytes, &offset),
                readField(name, bytes, &offset, &registration)
            else { return nil }
        } while take(",", bytes, &offset)
        return take("}", bytes, &offset) && offset == bytes.count ? registration : nil
    }

    /// The raw value is the field name's bytes as a big-endian integer.
    private enum Field: UInt64 {
        case host = 0x686f_7374
        case port = 0x706f_7274
        case priority = 0x7072_696f_7269_7479
        case weight = 0x7765_6967_6874
        case ttl = 0x74_746c
        case text = 0x7465_7874
        case group = 0x67_726f_7570
    }

    private static func readField(
        _ name: Range<Int>, _ bytes: [UInt8], _ offset: inout Int, _ registration: inout Registration
    ) -> Bool {
        guard name.count <= 8,
            let field = Field(rawValue: ByteOrder.digest(bytes, at: name.lowerBound) >> UInt64(8 * (8 - name.count)))
        else { return false }
        switch field {
        case .host, .text, .group:
            guard let range = text(bytes, &offset) else { return false }
            if field == .host, let address = IPAddressText.ipv4(bytes[range]) {
                registration.host = .ipv4(address)
                return true
            }
            let text = String(decoding: bytes[range], as: UTF8.self)
            switch field {
            case .host: registration.host = ServiceHost(text: text)
            case .text: registration.text = text
            default: registration.group = text
            }
        case .port, .priority, .weight, .ttl:
            guard let number = number(bytes, &offset) else { return false }
            switch field {
            case .port: registration.port = number
            case .priority: registration.priority = number
            case .weight: registration.weight = number
            default: registration.ttl = UInt32(number)
            }
        }
        return true
    }

    private static func skipSpaces(_ bytes: [UInt8], _ offset: inout Int) {
        while offset < bytes.count, bytes[offset] == UInt8(ascii: " ") { offset += 1 }
    }

    private static func take(_ mark: Unicode.Scalar, _ bytes: [UInt8], _ offset: inout Int) -> Bool {
        skipSpaces(bytes, &offset)
        guard offset < bytes.count, bytes[offset] == UInt8(ascii: mark) else { return false }
        offset += 1
        return true
    }

    /// Consumes a string and returns the byte range between its quotes.
    private static func text(_ bytes: [UInt8], _ offset: inout Int) -> Range<Int>? {
        guard take("\"", bytes, &offset) else { return nil }
        let start = offset
        while offset < bytes.count, (0x20...0x7e).contains(bytes[offset]), bytes[offset] != UInt8(ascii: "\\") {
            offset += 1
            if bytes[offset - 1] == UInt8(ascii: "\"") { return start..<(offset - 1) }
        }
        return nil
    }

    /// Reads up to nine digits, which fit into 32 bits.
    private static func number(_ bytes: [UInt8], _ offset: inout Int) -> Int? {
        skipSpaces(bytes, &offset)
        let start = offset
        var number = 0
        while offset < bytes.count, (0x30...0x39).contains(bytes[offset]) {
            // JSON does not allow leading zeros.
            guard offset - start < 9, offset == start || number > 0 else { return nil }
            number = number * 10 + Int(bytes[offset] - 0x30)
            offset += 1
        }
        return offset > start ? number : nil
    }
}
