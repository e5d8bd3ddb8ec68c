import Basics

/// Parses the tokens of one record into RDATA, field by field.
struct RecordTextParser {
    private let type: RRType
    private let origin: OwnerName
    var tokens: ArraySlice<TextToken>
    var rdata: [UInt8] = []

    init(type: RRType, tokens: ArraySlice<TextToken>, origin: OwnerName) {
        self.type = type
        self.origin = origin
        self.tokens = tokens
    }

    mutating func finish() throws(RecordTextError) -> [UInt8] {
        if let rest = tokens.first {
            throw RecordTextError(field: "\(type) data", value: rest.text, expected: "the end of the record")
        }
        guard rdata.count <= RecordText.maxLength else {
            throw RecordTextError(
                field: "\(type) data", value: "\(rdata.count) bytes", expected: "at most \(RecordText.maxLength)")
        }
        return rdata
    }

    mutating func read(_ field: RDATAField) throws(RecordTextError) {
        switch field {
        case .octet: rdata.append(UInt8(truncatingIfNeeded: try number(limit: 0xff)))
        case .uint16: rdata.append(bigEndian: UInt16(truncatingIfNeeded: try number(limit: 0xffff)))
        case .uint32: rdata.append(bigEndian: try number(limit: .max))
        case .period: rdata.append(bigEndian: try convert("a duration such as 3600 or 1h") { NumberText.seconds($0) })
        case .time: rdata.append(bigEndian: try convert("a timestamp as YYYYMMDDHHmmSS") { TimeText.decode($0) })
        case .code(let names):
            let number = try convert("a number, or a name such as \(names.example)") { names.number($0) }
            if names.octets == 2 { rdata.append(UInt8(number >> 8)) }
            rdata.append(UInt8(truncatingIfNeeded: number))
        case .keyFlags:
            rdata.append(bigEndian: try convert("a number, or flags such as ZONE|KSK") { KeyFlagsText.decode($0) })
        case .type: rdata.append(bigEndian: try convert("a record type") { RRType(text: $0) }.rawValue)
        case .ipv4: rdata.append(bigEndian: try convert("an IPv4 address") { IPAddressText.ipv4($0) })
        case .ipv6:
            let address = try convert("an IPv6 address") { IPAddressText.ipv6($0) }
            rdata += RDATA.aaaa(address.high, address.low)
        case .name, .compressedName: try readName()
        case .names: while !tokens.isEmpty { try readName() }
        case .characterString: try readString()
        case .optionalCharacterString: if !tokens.isEmpty { try readString() }
        case .tag:
            guard let first = tokens.first, !first.octets.isEmpty else { throw missing("a tag") }
            try readString()
        case .characterStrings:
            try readString()
            while !tokens.isEmpty { try readString() }
        case .hexString:
            try readCounted("hexadecimal digits, or -") {
                $0.elementsEqual("-".utf8) ? [] : HexText.decode(Array($0))
            }
        case .base32String: try readCounted("base32") { Base32Text.decode($0) }
        case .notation(let notation): rdata += try convert(notation.expected) { notation.decode($0) }
        case .quotedRest: rdata.append(contentsOf: try unescaped(next("a quoted string"), limit: RecordText.maxLength))
        case .hexRest: rdata.append(contentsOf: try rest("hexadecimal digits", HexText.decode))
        case .base64Rest:
            rdata.append(contentsOf: try rest("base64") { Base64Text.decode($0, requiresCanonical: true) })
        case .base64OrNothing: if !tokens.isEmpty { try read(.base64Rest) }
        case .base64OrDash:
            rdata += try rest("base64, or -") {
                $0.elementsEqual("-".utf8) ? [] : Base64Text.decode($0, requiresCanonical: true)
            }
        case .typeBitmap: try readTypeBitmap()
        case .lowTypeBitmap: try readLowTypes()
        case .serviceParameters: try readServiceParameters()
        case .ports: try readPorts()
        case .location: try readLocation()
        case .addressPrefixes:
            while !tokens.isEmpty {
                rdata += try convert("a prefix such as 1:192.0.2.0/24 or !2:2001:db8::/32") { AddressPrefix.decode($0) }
            }
        case .addressSuffix: try readAddressSuffix()
        case .gateway, .relay: try readGateway(isRelay: field == .relay)
        case .hostIdentity: try readHostIdentity()
        }
    }

    private func missing(_ expected: String) -> RecordTextError {
        RecordTextError(field: "\(type) data", value: "", expected: expected)
    }

    /// Returns the error for an invalid token.
    func refused(_ token: TextToken, expected: String) -> RecordTextError {
        RecordTextError(field: "\(type) data", value: token.text, expected: expected)
    }

    mutating func next(_ expected: @autoclosure () -> String) throws(RecordTextError) -> TextToken {
        guard let token = tokens.popFirst() else { throw missing(expected()) }
        return token
    }

    /// Consumes one unquoted token and parses it with `read`. `expected` describes valid input for the error.
    mutating func convert<Value>(
        _ expected: @autoclosure () -> String, _ read: (ArraySlice<UInt8>) -> Value?
    ) throws(RecordTextError) -> Value {
        let token = try next(expected())
        guard !token.isQuoted, let value = read(token.octets) else { throw refused(token, expected: expected()) }
        return value
    }

    mutating func number(limit: UInt32) throws(RecordTextError) -> UInt32 {
        try convert("a number up to \(limit)") { NumberText.decimal($0, limit: limit) }
    }

    private mutating func readName() throws(RecordTextError) {
        let token = try next("a domain name")
        do {
            try token.appendName(origin: origin, to: &rdata)
        } catch {
            throw refused(token, expected: "a domain name (\(error))")
        }
    }

    private mutating func readString() throws(RecordTextError) {
        let octets = try unescaped(next("a character string"), limit: 255)
        rdata.append(UInt8(octets.count))
        rdata.append(contentsOf: octets)
    }

    /// Decodes one token and appends it as a length-prefixed string.
    private mutating func readCounted(
        _ expected: String, _ decode: (ArraySlice<UInt8>) -> [UInt8]?
    ) throws(RecordTextError) {
        let octets = try convert(expected) { text in decode(text).flatMap { $0.count <= 255 ? $0 : nil } }
        rdata.append(UInt8(octets.count))
        rdata += octets
    }

    private func unescaped(_ token: TextToken, limit: Int) throws(RecordTextError) -> [UInt8] {
        guard let octets = NameText.unescaped(token.octets) else {
            throw refused(token, expected: "valid escapes (\\DDD is at most \\255)")
        }
        guard octets.count <= limit else { throw refused(token, expected: "at most \(limit) bytes") }
        return octets
    }

    /// Consumes all remaining tokens and decodes their concatenation.
    private mutating func rest(
        _ expected: String, _ decode: ([UInt8]) -> [UInt8]?
    ) throws(RecordTextError) -> [UInt8] {
        let text = tokens.flatMap(\.octets)
        guard !text.isEmpty, let octets = decode(text) else {
            throw refused(TextToken(octets: text[...]), expected: expected)
        }
        tokens = []
        return octets
    }

    private mutating func readServiceParameters() throws(RecordTextError) {
        do {
            rdata.append(contentsOf: try ServiceParameters.encode(tokens))
            tokens = []
        } catch {
            throw refused(error.item, expected: error.expected)
        }
    }

    private mutating func readTypeBitmap() throws(RecordTextError) {
        var types: [RRType] = []
        while !tokens.isEmpty { types.append(try convert("a record type") { RRType(octets: $0) }) }
        rdata.append(contentsOf: TypeBitmap.encode(types))
    }
}

extension RRType {
    /// Parses a type inside RDATA, which may be a plain number or anything that `init(octets:)` accepts.
    init?(text: ArraySlice<UInt8>) {
        if let number = NumberText.decimal(text, limit: 0xffff) {
            self.init(rawValue: UInt16(number))
        } else {
            self.init(octets: text)
        }
    }
}

extension TextToken {
    /// Parses the token as a lowercase name. `@` means `origin`, which is also appended to relative names.
    public func ownerName(origin: OwnerName) throws(WireError) -> OwnerName {
        var wire: [UInt8] = []
        wire.reserveCapacity(octets.count + origin.wire.count + 1)
        try appendName(origin: origin, to: &wire)
        NameBytes.fold(&wire)
        return OwnerName(trusted: wire)
    }

    /// Parses the token as a name and appends its wire format, preserving letter case. `@` means `origin`, which is
    /// also appended to relative names.
    public func appendName(origin: some WireName, to wire: inout [UInt8]) throws(WireError) {
        if octets.count == 1, octets.first == 0x40, !isQuoted {
            wire.append(contentsOf: origin.wire)
            return
        }
        let start = wire.count
        if try !NameText.parse(octets.span, into: &wire) {
            guard wire.count - start + origin.wire.count <= NameBytes.maxLength else {
                throw .nameTooLong(offset: octets.count)
            }
            wire.append(contentsOf: origin.wire)
        }
    }
}
