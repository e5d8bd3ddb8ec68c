import Basics

/// A host field that is empty, an address or a name, depending on a type code.
///
/// In IPSECKEY it is the gateway, which follows the key's algorithm (RFC 4025 §2.1). In AMTRELAY it is the relay,
/// whose type shares an octet with a flag (RFC 8777 §4.2).
enum Gateway {
    /// Returns the field format for a gateway type, or nil if the type has no host or is unknown.
    static func field(ofType type: UInt8) -> RDATAField? {
        switch type {
        case 1: .ipv4
        case 2: .ipv6
        case 3: .name
        default: nil
        }
    }

    /// Returns the offset after the field, or nil if it is malformed. `isRelay` selects the AMTRELAY layout.
    static func end(in message: RawSpan, at: Int, end: Int, isRelay: Bool) -> Int? {
        guard let host = RDATAForm.bounded(at &+ (isRelay ? 1 : 2), end) else { return nil }
        let type = message.octet(at: at) & (isRelay ? 0x7f : 0xff)
        // Names are never compressed here. Any data is accepted for an unknown type.
        guard let field = field(ofType: type) else { return type == 0 ? host : end }
        return RDATAForm.fieldEnd(field, in: message, at: host, end: end, pointersAllowed: false)
    }

    static func text(_ octets: ArraySlice<UInt8>, isRelay: Bool) -> String? {
        guard let first = octets.first, let second = octets.dropFirst(isRelay ? 0 : 1).first else { return nil }
        let type = isRelay ? first & 0x7f : first
        let host = field(ofType: type).flatMap { RecordTextFormatter.format($0, octets.dropFirst(isRelay ? 1 : 2)) }
        return (isRelay ? "\(first >> 7) \(type) " : "\(type) \(second) ") + (host ?? ".")
    }
}

/// The host identity in a HIP record (RFC 8005 §5): tag length, algorithm, key length, tag and key.
enum HostIdentity {
    static func end(in message: RawSpan, at: Int, end: Int) -> Int? {
        guard at &+ 4 <= end else { return nil }
        return RDATAForm.bounded(at &+ 4 &+ Int(message.octet(at: at)) &+ Int(message.uint16(at: at &+ 2)), end)
    }

    static func text(_ octets: ArraySlice<UInt8>) -> String? {
        let header = Array(octets.prefix(4))
        guard header.count == 4 else { return nil }
        let tag = octets.dropFirst(4).prefix(Int(header[0]))
        return "\(header[1]) \(HexText.upper(tag)) \(Base64Text.encode(octets.dropFirst(4 + tag.count)))"
    }
}

extension RecordTextParser {
    mutating func readGateway(isRelay: Bool) throws(RecordTextError) {
        let first = UInt8(try number(limit: isRelay ? 1 : 3))
        let second = UInt8(try number(limit: isRelay ? 3 : 0xff))
        rdata += isRelay ? [first << 7 | second] : [first, second]
        if let field = Gateway.field(ofType: isRelay ? second : first) { return try read(field) }
        _ = try convert("a dot, because the gateway type is 0") { $0.elementsEqual([UInt8(ascii: ".")]) ? true : nil }
    }

    mutating func readHostIdentity() throws(RecordTextError) {
        let algorithm = UInt8(try number(limit: 0xff))
        let tag = try convert("a hexadecimal tag of at most 255 bytes") { text in
            HexText.decode(Array(text)).flatMap { (1...255).contains($0.count) ? $0 : nil }
        }
        let key = try convert("a base64 key") { text in
            Base64Text.decode(text, requiresCanonical: true).flatMap { (1...0xffff).contains($0.count) ? $0 : nil }
        }
        rdata += [UInt8(tag.count), algorithm]
        rdata.append(bigEndian: UInt16(key.count))
        rdata += tag + key
    }
}
