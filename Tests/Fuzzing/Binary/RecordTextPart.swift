@testable import DNSWire

/// A record type, a space, and the record's data as in a zone file. Whatever parses must be valid RDATA.
struct RecordTextPart: FuzzPart {
    var dictionary: [String] {
        KnownTypes.all.map { " \($0.mnemonic) " } + [
            "\\# ", "\\000", "TYPE", "CLASS", "mandatory=", "alpn=", "no-default-alpn", "port=", "ipv4hint=", "ech=",
            "ipv6hint=", "dohpath=", "key65", "ZONE|KSK", "20240102030405", "::ffff:", "4294967295", "65535",
        ]
    }

    /// In these tables, a type is followed by its data.
    func seeds() throws -> [[UInt8]] {
        let literals = try ["RecordTypeTests", "TextTests"].flatMap {
            try SeedFiles.literals(in: "DNSWireTests/\($0).swift")
        }
        let cases = zip(literals, literals.dropFirst()).filter { RRType(octets: $0.0[...]) != nil }
        let common = [
            "A 192.0.2.1", "AAAA 2001:db8::1", "CNAME www.test.", "MX 10 mail", "SOA ns admin 1 2h 3m 4w 5",
            "SRV 1 2 80 www", #"TXT "a\"b\010""#, #"CAA 0 issue "ca.test""#,
            #"SVCB 1 . mandatory=alpn,port alpn="h2,a\\,b" no-default-alpn port=1 ipv4hint=192.0.2.1 ech=AQID"#,
            "HTTPS 1 . ipv6hint=::1,::2 dohpath=/q{?dns} key9=x key10",
        ]
        return cases.map { $0 + [UInt8(ascii: " ")] + $1 } + common.map { Array($0.utf8) }
    }

    func run(_ input: [UInt8]) throws {
        guard let (type, rdata) = Self.parse(input) else { return }
        try check(RDATAForm.isWellFormed(type: type, rdata: rdata), "parsed invalid \(type) data: \(rdata)")
        try RecordDataPart.checkRoundTrips(type: type, rdata: rdata)
    }

    static func parse(_ input: [UInt8]) -> (type: RRType, rdata: [UInt8])? {
        let name = input.prefix { $0 != UInt8(ascii: " ") }
        let text = String(decoding: input.dropFirst(name.count + 1), as: UTF8.self)
        guard let type = RRType(octets: name), let origin = try? OwnerName("origin.test") else { return nil }
        return (try? RecordText.parse(type: type, text: text, origin: origin)).map { (type, $0) }
    }
}
