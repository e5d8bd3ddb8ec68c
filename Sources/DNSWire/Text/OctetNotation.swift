import Basics

/// The type-specific notations in which zone files write binary data as one token.
enum OctetNotation: Hashable, Sendable {
    /// `00-00-5e-00-53-2a` (RFC 7043 §3.2).
    case eui48
    /// `00-00-5e-ef-10-00-00-2a` (RFC 7043 §4.2).
    case eui64
    /// Half of an IPv6 address as four groups: `2001:0db8:1140:1000` (RFC 6742 §2.1.2).
    case locator
    /// `0x47.0005.80…`, where dots are ignored (RFC 1706 §7).
    case nsap
    /// `39.246f…` in hexadecimal, or `+61.2.0000.0000`: a telephone number.
    case atm

    /// The length of the field in octets, or nil if it extends to the end of the RDATA.
    var octets: Int? {
        switch self {
        case .eui48: 6
        case .eui64, .locator: 8
        case .nsap, .atm: nil
        }
    }

    /// A description of the notation for error messages.
    var expected: String {
        switch self {
        case .eui48: "six bytes such as 00-00-5e-00-53-2a"
        case .eui64: "eight bytes such as 00-00-5e-ef-10-00-00-2a"
        case .locator: "four groups such as 2001:db8:1140:1000"
        case .nsap: "0x and hexadecimal digits"
        case .atm: "hexadecimal digits, or + and a telephone number"
        }
    }

    func decode(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        switch self {
        case .eui48, .eui64: return Self.groups(text, of: 1, count: octets, separator: UInt8(ascii: "-"))
        case .locator: return Self.groups(text, of: 2, count: 4, separator: UInt8(ascii: ":"))
        case .nsap:
            guard text.starts(with: "0x".utf8) || text.starts(with: "0X".utf8) else { return nil }
            return Self.dotted(text.dropFirst(2)).flatMap(HexText.decode)
        case .atm:
            // The first octet is the format: 0 for a hexadecimal address, 1 for an E.164 number.
            guard text.first == UInt8(ascii: "+") else {
                return Self.dotted(text).flatMap(HexText.decode).map { [0] + $0 }
            }
            guard let digits = Self.dotted(text.dropFirst()), digits.allSatisfy(NameText.isDigit) else { return nil }
            return [1] + digits
        }
    }

    /// Formats the octets, or returns nil if the notation cannot represent them.
    func encode(_ octets: ArraySlice<UInt8>) -> String? {
        switch self {
        case .eui48, .eui64: return octets.map { HexText.lower([$0]) }.joined(separator: "-")
        case .locator:
            return stride(from: octets.startIndex, to: octets.endIndex, by: 2)
                .map { HexText.lower(octets[$0..<min($0 + 2, octets.endIndex)]) }.joined(separator: ":")
        case .nsap: return octets.isEmpty ? nil : "0x" + HexText.lower(octets)
        case .atm:
            guard let format = octets.first, octets.count > 1 else { return nil }
            if format == 0 { return HexText.lower(octets.dropFirst()) }
            return format == 1 ? "+" + String(decoding: octets.dropFirst(), as: UTF8.self) : nil
        }
    }

    /// Parses groups of hexadecimal digits of `size` octets each. Leading zeros may be omitted.
    private static func groups(_ text: ArraySlice<UInt8>, of size: Int, count: Int?, separator: UInt8) -> [UInt8]? {
        let groups = text.split(separator: separator, omittingEmptySubsequences: false)
        guard groups.count == count else { return nil }
        var octets: [UInt8] = []
        for group in groups {
            guard (1...2 * size).contains(group.count),
                let value = HexText.decode([UInt8](repeating: 0x30, count: 2 * size - group.count) + group)
            else { return nil }
            octets += value
        }
        return octets
    }

    /// The text without its dots; nil when nothing is left.
    private static func dotted(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        let digits = text.filter { $0 != UInt8(ascii: ".") }
        return digits.isEmpty ? nil : Array(digits)
    }
}

/// Octets in base 32 with the extended hexadecimal alphabet, without padding (RFC 4648 §7, RFC 5155 §3.3).
package enum Base32Text {
    private static let alphabet = Array("0123456789ABCDEFGHIJKLMNOPQRSTUV".utf8)

    /// Decodes base 32. Returns nil for an invalid character, an invalid length or non-zero trailing bits.
    static func decode(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        var octets: [UInt8] = []
        var bits: UInt32 = 0
        var held = 0
        for character in text {
            let value: UInt8
            switch character {
            case 0x30...0x39: value = character - 0x30
            case 0x41...0x56: value = character - 0x41 + 10
            case 0x61...0x76: value = character - 0x61 + 10
            default: return nil
            }
            bits = bits << 5 | UInt32(value)
            held += 5
            if held >= 8 {
                held -= 8
                octets.append(UInt8(truncatingIfNeeded: bits >> UInt32(held)))
                bits &= 1 << UInt32(held) - 1
            }
        }
        return bits == 0 && held < 5 ? octets : nil
    }

    /// Encodes in upper case.
    package static func encode(_ octets: ArraySlice<UInt8>) -> String {
        var text: [UInt8] = []
        var bits: UInt32 = 0
        var held = 0
        for octet in octets {
            bits = (bits & 0x1f) << 8 | UInt32(octet)
            held += 8
            while held >= 5 {
                held -= 5
                text.append(alphabet[Int(bits >> UInt32(held) & 31)])
            }
        }
        if held > 0 { text.append(alphabet[Int(bits << UInt32(5 - held) & 31)]) }
        return String(decoding: text, as: UTF8.self)
    }
}
