import DNSWire
import Testing

@testable import DNSServer
@testable import DNSZones

/// Identifying a file's zone by its name and by its content.
@Suite struct ZoneFileNameTests {
    @Test(arguments: [
        ("example.test.zone", "example.test"), ("db.example.test", "example.test"), ("example.test.db", "example.test"),
        ("zones/DB.Example.Test", "example.test"), ("db.example.test.zone", "example.test"),
        ("2.0.192.in-addr.arpa.zone", "2.0.192.in-addr.arpa"), ("db.local", "local"),
    ])
    func zones(file: String, zone: String) throws {
        guard case .zone(let found, _) = ZoneFileName(file) else {
            Issue.record("\(file) is \(ZoneFileName(file))")
            return
        }
        #expect(found == (try OwnerName(zone)))
    }

    @Test func prefixOfAZoneOfItsOwn() throws {
        let name = ZoneFileName("db.example.test.zone")
        #expect(name == .zone(try OwnerName("example.test"), second: try OwnerName("db.example.test")))
        #expect(ZoneFileName("db.example.test") == .zone(try OwnerName("example.test"), second: nil))
    }

    @Test(arguments: [
        ("db.192.168.1", ZoneFileName.ambiguous), ("10.zone", .ambiguous), ("db.", .ambiguous), (".zone", .copy),
        ("db.example.test~", .copy), ("db.example.test.bak", .copy), ("db.example.test.1", .copy),
        ("db.example.test.dpkg-old", .copy), ("db.example.test.jnl", .copy), (".db.example.test.swp", .copy),
        ("#db.example.test#", .copy), ("example.test.zone.orig", .copy), ("example.test", .other),
        ("named.conf", .other), ("README", .other), ("", .other),
    ])
    func others(file: String, name: ZoneFileName) { #expect(ZoneFileName(file) == name) }

    /// The apex is found despite errors before or after the SOA record.
    @Test(arguments: [
        ("@ IN SOA ns h 1 1h 30m 2w 30\nwww IN A 192.0.2.300\n", "named.test"),
        ("$TTL soon\n$ORIGIN example.test.\n@ 1h IN SOA ns h (\n 1 ; serial\n 1h 30m 2w 30 )\n", "example.test"),
        ("$ORIGIN test.\nexample SOA ns h 1 1h 30m 2w\n", "example.test"),
        ("example.test. IN 60 SOA ns h 1 1 1 1 1", "example.test"),
    ])
    func apex(text: String, zone: String) throws {
        let found = ZoneFileParser.apex(Array(text.utf8), origin: try OwnerName("named.test"))
        #expect(found == (try OwnerName(zone)))
    }

    @Test(arguments: ["", "www IN A 192.0.2.1\n", "The SOA record begins a zone.\n", "( @ SOA a b 1"])
    func noApex(text: String) throws {
        #expect(ZoneFileParser.apex(Array(text.utf8), origin: try OwnerName("named.test")) == nil)
    }
}
