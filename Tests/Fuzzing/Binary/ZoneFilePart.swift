import DNSServer
import DNSWire
import RegistryStore

@testable import DNSZones

/// A zone file, the file that it may include, and its file name, separated by zero bytes. A zone that parses must
/// compile, and must be the same after it is printed and parsed again.
struct ZoneFilePart: FuzzPart {
    /// `$GENERATE` and `$INCLUDE` can legitimately produce millions of records, which would stall the fuzzer.
    private static let maxGeneratedRecords = 32
    private static let maxIncludes = 18

    private static let view = (try? OwnerName("registry.test")).map {
        DNSView(
            configuration: ViewConfiguration(Tenant(.default, domain: $0)),
            layout: KeyLayout(prefix: "skydns", domain: $0), clock: .system)
    }

    var dictionary: [String] {
        ["\n$ORIGIN ", "\n$TTL ", "\n$INCLUDE ", "\n$GENERATE 1-3 ", "\n$DATE ", "${0,3,n}", " IN ", ".zone", "db."]
    }

    func seeds() throws -> [[UInt8]] {
        let included = try SeedFiles.bytes("Released/05b2778/files/zones/included.part")
        let files = try SeedFiles.files(in: "Released/05b2778/files/zones").map {
            $0.bytes + [0] + included + [0] + $0.name.utf8
        }
        let start = Array("@ 60 SOA ns admin 1 2 3 4 5\n".utf8)
        let cases = try ["ZoneFileParserTests", "ZoneFileFormatTests"]
            .flatMap { try SeedFiles.literals(in: "DNSServerTests/\($0).swift") }
            .filter { $0.count(where: { $0 == UInt8(ascii: " ") }) >= 2 }
            .map { String(decoding: $0, as: UTF8.self).contains("SOA") ? $0 : start + $0 }
        let includes = [
            start + "$INCLUDE a\n\0$INCLUDE ../b\n".utf8, start + "$GENERATE 9-11 ${1,5,n}$$ TXT \\a${0,2,X}".utf8,
        ]
        return files + cases + includes
    }

    func run(_ input: [UInt8]) throws {
        let parts = input.split(separator: 0, maxSplits: 2, omittingEmptySubsequences: false).map(Array.init)
        guard !parts.prefix(2).contains(where: Self.generatesManyRecords) else { return }
        let file = parts.count > 2 ? String(decoding: parts[2], as: UTF8.self) : "zones/example.test.zone"
        var includeCount = 0
        let zone: Zone
        do {
            zone = try ZoneFileParser.parse(parts[0], file: file) { _, _ throws(IncludedFile.Unreadable) in
                includeCount += 1
                guard parts.count > 1, includeCount <= Self.maxIncludes else { throw .init(why: "does not exist") }
                return parts[1]
            }
        } catch {
            // The server looks for the name of a broken zone, so that it can respond with SERVFAIL.
            _ = ZoneFileParser.apex(parts[0], origin: ZoneFileParser.origin(ofFile: file))
            return try check(error.line >= 1, "the error has no line: \(error)")
        }
        try check(zone.rrsets.allSatisfy { $0.owner.isSubdomain(of: zone.origin) }, "a record is outside the zone")
        _ = Self.view?.prepare(zone)

        let text = try Self.text(of: zone)
        let again = try ZoneFileParser.parse(text, file: "printed", origin: zone.origin)
        try check(again.origin == zone.origin && again.soa == zone.soa, "the SOA record changed")
        try checkEqual(Set(again.rrsets), Set(zone.rrsets), "records")
        try checkEqual(ZoneFileParser.apex(text, origin: .root), zone.origin, "apex")
    }

    private static func text(of zone: Zone) throws -> [UInt8] {
        let soa = zone.soa
        let (primary, mailbox) = (try DomainName(wire: soa.mname), try DomainName(wire: soa.rname))
        var text = "\(zone.origin) \(soa.ttl) IN SOA \(primary) \(mailbox) "
        text += "\(soa.serial) \(soa.refresh) \(soa.retry) \(soa.expire) \(soa.minimum)\n"
        for set in zone.rrsets {
            for rdata in set.rdata {
                text += "\(set.owner) \(set.ttl) IN \(set.type) \(RecordText.format(type: set.type, rdata: rdata))\n"
            }
        }
        return Array(text.utf8)
    }

    private static func generatesManyRecords(_ file: [UInt8]) -> Bool {
        var lexer = MasterFileLexer(file)
        var tokens: [TextToken] = []
        while (try? lexer.next(into: &tokens)) == true {
            guard tokens.count > 1, let count = GeneratedNumbers(tokens[1].octets)?.count else { continue }
            if count > maxGeneratedRecords, count <= ZoneFileParser.maxRecords { return true }
        }
        return false
    }
}
