import Basics

/// Formats individual RDATA fields as zone file text.
enum RecordTextFormatter {
    /// Formats one validated field. Returns nil if the value has no text representation.
    static func format(_ field: RDATAField, _ octets: ArraySlice<UInt8>) -> String? {
        switch field {
        case .octet, .uint16, .uint32, .period, .code, .keyFlags: String(number(octets))
        case .time: TimeText.encode(UInt32(truncatingIfNeeded: number(octets)))
        case .type: RRType(rawValue: UInt16(truncatingIfNeeded: number(octets))).name
        case .ipv4: IPAddressText.format(ipv4: UInt32(truncatingIfNeeded: number(octets)))
        case .ipv6: IPAddressText.format(ipv6: (number(octets.prefix(8)), number(octets.dropFirst(8))))
        case .name, .compressedName: NameText.format(Array(octets))
        case .names: names(octets)
        case .characterString, .optionalCharacterString, .characterStrings: strings(octets)
        case .tag:
            octets.dropFirst().allSatisfy(isAlphanumeric) ? String(decoding: octets.dropFirst(), as: UTF8.self) : nil
        case .hexString: octets.count > 1 ? HexText.upper(octets.dropFirst()) : "-"
        case .base32String: octets.count > 1 ? Base32Text.encode(octets.dropFirst()) : nil
        case .notation(let notation): notation.encode(octets)
        case .quotedRest: quoted(octets)
        case .hexRest: octets.isEmpty ? nil : HexText.upper(octets)
        case .base64Rest: octets.isEmpty ? nil : Base64Text.encode(octets)
        case .base64OrNothing: Base64Text.encode(octets)
        case .base64OrDash: octets.isEmpty ? "-" : Base64Text.encode(octets)
        case .typeBitmap: TypeBitmap.decode(octets).map(\.name).joined(separator: " ")
        case .lowTypeBitmap: PlainBitmap.decode(octets).map { RRType(rawValue: $0).name }.joined(separator: " ")
        case .serviceParameters: ServiceParameters.decode(octets)
        case .ports:
            ([number(octets.prefix(1))] + PlainBitmap.decode(octets.dropFirst()).map { UInt64($0) })
                .map { String($0) }.joined(separator: " ")
        case .location: Location.text(octets)
        case .addressPrefixes: AddressPrefix.text(octets)
        case .addressSuffix: AddressSuffix.text(octets)
        case .gateway, .relay: Gateway.text(octets, isRelay: field == .relay)
        case .hostIdentity: HostIdentity.text(octets)
        }
    }

    private static func isAlphanumeric(_ octet: UInt8) -> Bool {
        NameText.isDigit(octet) || (octet | 0x20) &- 0x61 < 26
    }

    static func number(_ octets: ArraySlice<UInt8>) -> UInt64 {
        octets.reduce(0) { $0 << 8 | UInt64($1) }
    }

    private static func names(_ octets: ArraySlice<UInt8>) -> String {
        var parts: [String] = []
        var left = octets
        while !left.isEmpty {
            var end = left.startIndex
            while end < left.endIndex, left[end] != 0 { end += 1 + Int(left[end]) }
            parts.append(NameText.format(Array(left[..<min(end + 1, left.endIndex)])))
            left = left.dropFirst(end + 1 - left.startIndex)
        }
        return parts.joined(separator: " ")
    }

    private static func strings(_ octets: ArraySlice<UInt8>) -> String {
        var parts: [String] = []
        var left = octets
        while let count = left.popFirst() {
            parts.append(quoted(left.prefix(Int(count))))
            left = left.dropFirst(Int(count))
        }
        return parts.joined(separator: " ")
    }

    private static func quoted(_ octets: ArraySlice<UInt8>) -> String { "\"\(NameText.escapedString(octets))\"" }
}
