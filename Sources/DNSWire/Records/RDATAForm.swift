/// Validates, decompresses and splits RDATA according to the field layout of its type.
enum RDATAForm {
    /// The fields, or nil for a type that is carried as opaque octets (RFC 3597).
    static func fields(of type: RRType) -> [RDATAField]? { KnownTypes.fields(of: type) }

    /// Whether domain names are among the fields.
    static func hasNames(_ fields: [RDATAField]) -> Bool { fields.contains { $0 == .name || $0 == .compressedName } }

    /// Returns whether the octets from `at` to `end` are valid RDATA for `type`. O(length).
    static func isWellFormed(
        type: RRType, in message: RawSpan, at: Int, end: Int, pointersAllowed: Bool = true
    ) -> Bool {
        guard let fields = fields(of: type) else { return true }
        var here = at
        for field in fields {
            guard let next = fieldEnd(field, in: message, at: here, end: end, pointersAllowed: pointersAllowed) else {
                return false
            }
            here = next
        }
        return here == end
    }

    /// Returns whether `rdata` is valid, uncompressed RDATA for `type`. O(length).
    static func isWellFormed(type: RRType, rdata: [UInt8]) -> Bool {
        isWellFormed(type: type, in: rdata.span.octets, at: 0, end: rdata.count, pointersAllowed: false)
    }

    /// Returns the RDATA from `at` to `end` with its names decompressed, or nil if it is not valid for `type`.
    static func selfContained(type: RRType, in message: RawSpan, at: Int, end: Int) -> [UInt8]? {
        var rdata: [UInt8] = []
        rdata.reserveCapacity(end &- at)
        var here = at
        for field in fields(of: type) ?? [] {
            let next: Int?
            switch field {
            case .name, .compressedName:
                next = CompressedName.read(in: message, at: here, limit: end, into: &rdata)
            default:
                next = fieldEnd(field, in: message, at: here, end: end, pointersAllowed: false)
                for offset in here..<(next ?? here) { rdata.append(message.octet(at: offset)) }
            }
            guard let next else { return nil }
            here = next
        }
        if fields(of: type) == nil {
            for offset in here..<end { rdata.append(message.octet(at: offset)) }
            return rdata
        }
        return here == end ? rdata : nil
    }

    /// Returns the offset after `field`, which starts at `at`, or nil if it is malformed or extends past `end`.
    static func fieldEnd(
        _ field: RDATAField, in message: RawSpan, at: Int, end: Int, pointersAllowed: Bool
    ) -> Int? {
        switch field {
        case .octet: return bounded(at &+ 1, end)
        case .uint16, .type, .keyFlags: return bounded(at &+ 2, end)
        case .uint32, .period, .time, .ipv4: return bounded(at &+ 4, end)
        case .ipv6: return bounded(at &+ 16, end)
        case .code(let names): return bounded(at &+ names.octets, end)
        case .notation(let notation): return notation.octets.map { bounded(at &+ $0, end) } ?? end
        case .name, .compressedName:
            return CompressedName.end(in: message, at: at, limit: end, pointersAllowed: pointersAllowed)
        case .names:
            return repeated(at: at, end: end) {
                CompressedName.end(in: message, at: $0, limit: end, pointersAllowed: pointersAllowed)
            }
        case .characterString, .hexString, .base32String: return stringEnd(in: message, at: at, end: end)
        case .optionalCharacterString: return at == end ? end : stringEnd(in: message, at: at, end: end)
        case .tag:
            guard let next = stringEnd(in: message, at: at, end: end), next > at &+ 1 else { return nil }
            return next
        case .characterStrings:
            guard at < end else { return nil }
            return repeated(at: at, end: end) { stringEnd(in: message, at: $0, end: end) }
        case .quotedRest, .hexRest, .base64Rest, .base64OrNothing, .base64OrDash, .lowTypeBitmap: return end
        case .ports: return at < end ? end : nil
        case .typeBitmap: return TypeBitmap.isWellFormed(in: message, at: at, end: end) ? end : nil
        case .serviceParameters: return ServiceParameters.isWellFormed(in: message, at: at, end: end) ? end : nil
        case .location: return Location.end(in: message, at: at, end: end)
        case .addressPrefixes: return repeated(at: at, end: end) { AddressPrefix.end(in: message, at: $0, end: end) }
        case .addressSuffix: return AddressSuffix.end(in: message, at: at, end: end)
        case .gateway, .relay: return Gateway.end(in: message, at: at, end: end, isRelay: field == .relay)
        case .hostIdentity: return HostIdentity.end(in: message, at: at, end: end)
        }
    }

    /// Returns `end` if repeated items fill the range exactly, or nil otherwise. `next` returns the end of one item.
    private static func repeated(at: Int, end: Int, _ next: (Int) -> Int?) -> Int? {
        var here = at
        while here < end {
            guard let after = next(here) else { return nil }
            here = after
        }
        return end
    }

    private static func stringEnd(in message: RawSpan, at: Int, end: Int) -> Int? {
        guard at < end else { return nil }
        return bounded(at &+ 1 &+ Int(message.octet(at: at)), end)
    }

    /// Returns the offset `next`, or nil if it is past `end`.
    static func bounded(_ next: Int, _ end: Int) -> Int? { next <= end ? next : nil }
}
