import Basics
import DNSWire
import Settings

/// The contents of a `.key` file: one DNSKEY record in zone file format.
struct PublicKeyFile {
    let key: DNSKEY
    /// The record's TTL in seconds, if the file has one.
    let ttl: UInt32?

    private static let expected = "expected one record such as 'example.com. IN DNSKEY 257 3 13 ...'"
    private static let remedy = "use a .key file from 'regdns keygen dnssec' or dnssec-keygen"

    /// - Parameter path: The file's path, for error messages.
    init(parsing text: [UInt8], path: String) throws(UserError) {
        let (tokens, line) = try Self.record(in: text, path: path)
        func invalid(_ why: String) -> UserError { UserError(what: "\(path):\(line)", why: why, remedy: Self.remedy) }
        // The line is not quoted, because it may be a secret from the wrong file.
        guard
            let typeIndex = tokens.indices.dropFirst().prefix(3).first(where: {
                RRType(octets: tokens[$0].octets) == .dnskey
            })
        else { throw invalid("is not a DNSKEY record, \(Self.expected)") }
        guard let zone = try? OwnerName(String(decoding: tokens[0].octets, as: UTF8.self)), tokens[0].text != "@" else {
            throw invalid("the owner \(PlainText.quoted(tokens[0].text)) is not a domain name")
        }
        var ttl: UInt32?
        for token in tokens[1..<typeIndex] where token.text.uppercased() != "IN" {
            guard ttl == nil, let seconds = NumberText.seconds(token.octets, limit: UInt32(Int32.max)) else {
                throw invalid("found \(PlainText.quoted(token.text)) before DNSKEY, expected a TTL or the class IN")
            }
            ttl = seconds
        }
        let rdata: [UInt8]
        do {
            rdata = try RecordText.parse(type: .dnskey, tokens: tokens[(typeIndex + 1)...], origin: .root)
        } catch {
            throw invalid("\(error)")
        }
        key = try Self.key(zone: zone, rdata: rdata, location: "\(path):\(line)")
        // BIND writes a TTL of 0 as no TTL.
        self.ttl = ttl == 0 ? nil : ttl
    }

    /// Returns the tokens and the line number of the file's only record.
    private static func record(in text: [UInt8], path: String) throws(UserError) -> ([TextToken], line: Int) {
        var lexer = MasterFileLexer(text)
        var records: [([TextToken], line: Int)] = []
        var tokens: [TextToken] = []
        do {
            while records.count < 2, try lexer.next(into: &tokens) { records.append((tokens, lexer.line)) }
        } catch {
            throw UserError(what: "\(path):\(lexer.line)", why: "has unbalanced quotes or parentheses", remedy: remedy)
        }
        guard let record = records.first else {
            throw UserError(what: path, why: "has no record, \(expected)", remedy: remedy)
        }
        guard records.count == 1 else {
            throw UserError(what: "\(path):\(records[1].line)", why: "is a second entry, \(expected)", remedy: remedy)
        }
        return record
    }

    private static func key(zone: OwnerName, rdata: [UInt8], location: String) throws(UserError) -> DNSKEY {
        guard rdata.count > 4, rdata[2] == DNSKEY.protocolNumber else {
            throw UserError(what: location, why: "expected the protocol 3 and a public key", remedy: remedy)
        }
        let flags = DNSKEY.Flags(rawValue: UInt16(rdata[0]) << 8 | UInt16(rdata[1]))
        guard flags.contains(.zone) else {
            throw UserError(
                what: location, why: "the flags are \(flags.rawValue), expected those of a zone key (256 or 257)",
                remedy: remedy)
        }
        guard let algorithm = KeyAlgorithm(rawValue: rdata[3]) else {
            let supported = KeyAlgorithm.allCases.map { "\($0.rawValue) (\($0.mnemonic))" }.joined(separator: ", ")
            throw UserError(
                what: location, why: "algorithm \(rdata[3]) is not supported, expected one of \(supported)",
                remedy: "create a key with 'regdns keygen dnssec \(zone.textWithoutFinalDot)'")
        }
        return DNSKEY(zone: zone, flags: flags, algorithm: algorithm, publicKey: Array(rdata[4...]))
    }
}
