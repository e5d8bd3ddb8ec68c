import DNSServer
import DNSWire
import Testing

@testable import DNSZones

/// Zone file directives and edge cases, parsed as BIND's named-compilezone does.
@Suite struct ZoneFileFormatTests {
    static let head = "$TTL 60\n@ SOA ns1 h 1 2 3 4 5\n NS ns1\nns1 A 192.0.2.1\n"

    /// Parses `text` as `zones/t.test.zone`, with `files` available for inclusion.
    static func parse(_ text: String, files: [String: String] = [:]) throws -> Zone {
        try ZoneFileParser.parse(Array(text.utf8), file: "zones/t.test.zone") {
            path, maxBytes throws(IncludedFile.Unreadable) in
            guard let text = files[path], text.utf8.count <= maxBytes else {
                throw IncludedFile.Unreadable(why: "does not exist")
            }
            return Array(text.utf8)
        }
    }

    /// Returns the records after those of `head`, as `owner ttl type data` with names relative to the zone.
    static func lines(_ zone: Zone) -> [String] {
        ZoneFileParserTests.lines(zone).dropFirst(2).map { $0.replacing(".t.test.", with: "") }
    }

    @Test func includedFilesHaveAnOriginAndAnOwnerOfTheirOwn() throws {
        let files = [
            "zones/sub/hosts.inc":
                " TXT \"owner from outside\"\nhost A 192.0.2.9\n$TTL 90\n$ORIGIN inner\nx A 192.0.2.10\n"
                + "$INCLUDE sub/more.inc\n",
            "zones/sub/more.inc": "y A 192.0.2.11",
            "/keys/t.key": "k TXT key\n",
        ]
        let zone = try Self.parse(
            Self.head + """
                www A 192.0.2.2
                $INCLUDE sub/hosts.inc ; a comment
                 AAAA ::3
                $include "sub/hosts.inc" deep
                after A 192.0.2.4
                $INCLUDE /keys/t.key
                """, files: files)
        #expect(
            Self.lines(zone) == [
                "www 60 A 192.0.2.2", "www 60 TXT \"owner from outside\"", "www 90 AAAA ::3", "host 60 A 192.0.2.9",
                "x.inner 90 A 192.0.2.10", "y.inner 90 A 192.0.2.11", "host.deep 90 A 192.0.2.9",
                "x.inner.deep 90 A 192.0.2.10", "y.inner.deep 90 A 192.0.2.11", "after 90 A 192.0.2.4",
                "k 90 TXT \"key\"",
            ])
    }

    static let generated: [(entry: String, records: [String])] = [
        ("1-3/2 a${0,3} A 10.0.0.$", ["a001 60 A 10.0.0.1", "a003 60 A 10.0.0.3"]),
        (
            "10-11 h${-10,2,x}-${5,0,X}-${0,4,o} 30 IN CNAME $$.x$.y",
            ["h00-f-0012 30 CNAME \\$.x10.y", "h01-10-0013 30 CNAME \\$.x11.y"]
        ),
        (#"18-18 n${0,3,n}m${0,4,N}z${0,0,n} TXT "\"a $\" b$""#, [#"n2.1m2.1.z2.1 60 TXT "a 18" "b18""#]),
        (##"1-1 c.${-3} TYPE65400 "\# 1 0$""##, [##"c.-2 60 TYPE65400 \# 1 01"##]),
        ("0-1 e\\$$ IN 9 A 10.0.0.${1}", ["e\\$0 9 A 10.0.0.1", "e\\$1 9 A 10.0.0.2"]),
        ("1026-1026 ${0,3,n} AAAA 2001:db8::${0,4,x}", ["2.0.4 60 AAAA 2001:db8::402"]),
        ("1024-1024 ${-2000,0,N} PTR h", ["0.3.C.F.F.F.F.F 60 PTR h"]),
        ("19-28/2147483645 $ CNAME x", ["19 60 CNAME x"]),
    ]

    @Test(arguments: generated)
    func recordsAreGenerated(entry: String, records: [String]) throws {
        let zone = try Self.parse(Self.head + "$GENERATE \(entry)\n TXT x\n")
        // `$GENERATE` does not change the current owner.
        #expect(Self.lines(zone).map { $0.lowercased() } == ["ns1 60 txt \"x\""] + records.map { $0.lowercased() })
    }

    static let odd: [(text: String, records: [String], warning: String?)] = [
        (
            head + "ns1.host.test. A 192.0.2.9\n AAAA ::1\nhost.test. CNAME a\n A 192.0.2.1\nb A 192.0.2.2\n",
            ["b 60 A 192.0.2.2"],
            "5: owner: \"ns1.host.test.\": expected a name in the zone t.test.; skipping its records"
        ),
        (
            head + "b A 192.0.2.2\n@ 5 IN SOA NS1 h 1 2 3 4 5\n", ["b 60 A 192.0.2.2"],
            "6: type: \"SOA\": expected only one SOA record; skipping the identical copy"
        ),
        (
            head + "other. SOA a b 1 2 3 4 5\n", [],
            "5: owner: \"other.\": expected a name in the zone t.test.; skipping its records"
        ),
        (
            head + "b 3000000000 A 192.0.2.2\n", ["b 0 A 192.0.2.2"],
            "5: TTL: \"3000000000\": expected at most 2147483647 seconds, as a number or a duration such as 1h30m; "
                + "using 0"
        ),
        (
            head + "d DNAME a\nd DNAME b\n", ["d 60 DNAME a"],
            "5: type: \"DNAME\": expected only one DNAME record at d.t.test.; using the first"
        ),
        ("\u{feff}" + head + "b A 192.0.2.2\n", ["b 60 A 192.0.2.2"], nil),
        (head.replacing("\n", with: "\r") + "b A 192.0.2.2\r", ["b 60 A 192.0.2.2"], nil),
        (head.replacing("\n", with: "\r\n") + "b A 192.0.2.2\r\n", ["b 60 A 192.0.2.2"], nil),
        (head + "$DATE 20240101000000\nb TXT \"a\\\nb\" \\# c", [##"b 60 TXT "a\010b" "#" "c""##], nil),
        (head + "b CNAME a\nb KEY 512 3 1 AQID", ["b 60 CNAME a", "b 60 KEY 512 3 1 AQID"], nil),
    ]

    @Test(arguments: odd)
    func oddFilesAreRead(text: String, records: [String], warning: String?) throws {
        let zone = try Self.parse(text)
        #expect(Self.lines(zone) == records)
        #expect(zone.warnings.first?.description == warning.map { "zones/t.test.zone:" + $0 })
    }

    static let problems: [(text: String, message: String)] = [
        (
            "$INCLUDE none.inc",
            "t.test.zone:5: $INCLUDE: \"zones/none.inc\": expected a readable file, but it does not exist"
        ),
        ("$INCLUDE", "t.test.zone:5: $INCLUDE: \"$INCLUDE\": expected a file name and an optional origin"),
        ("$INCLUDE self.inc", "self.inc:2: $INCLUDE: \"self.inc\": expected at most 16 levels of nested includes"),
        ("$INCLUDE bad.inc", "bad.inc:2: A data: \"x\": expected an IPv4 address"),
        (
            "a CNAME b\n$INCLUDE a.inc",
            "a.inc:2: type: \"A\": expected no other records at a.t.test., which has a CNAME"
        ),
        ("$GENERATE 3-1 a$ A 10.0.0.$", "t.test.zone:5: $GENERATE: \"3-1\": expected a range such as 1-254 or 0-10/2"),
        (
            "$GENERATE 1-2/0 a$ A 10.0.0.$",
            "t.test.zone:5: $GENERATE: \"1-2/0\": expected a range such as 1-254 or 0-10/2"
        ),
        (
            "$GENERATE 0-2147483647 a$ A 10.0.0.1",
            "t.test.zone:5: $GENERATE: \"0-2147483647\": expected at most 4000000 records in a zone"
        ),
        (
            "$GENERATE 1-2 a${0,2,z} A 10.0.0.1",
            "t.test.zone:5: $GENERATE: \"a${0,2,z}\": "
                + "expected $ or ${offset,width,base}, with d, o, x, X, n or N as the base"
        ),
        ("$GENERATE 255-256 a$ A 10.0.0.$", "t.test.zone:5: A data: \"10.0.0.256\": expected an IPv4 address"),
        (
            "$GENERATE 1-2 a$ MX 10 b$",
            "t.test.zone:5: $GENERATE: \"b$\": expected the data as one token, quoted if it contains spaces"
        ),
        (
            "$GENERATE 1-2 a${2147483647} A 10.0.0.1",
            "t.test.zone:5: $GENERATE: \"1\": expected a number that fits in 31 bits after adding the offset"
        ),
    ]

    @Test(arguments: problems)
    func problemsNameFileAndLine(text: String, message: String) {
        let files = [
            "zones/self.inc": "\n$INCLUDE self.inc", "zones/bad.inc": "a A 192.0.2.1\nb A x\n",
            "zones/a.inc": "\na A 192.0.2.1\n",
        ]
        let error = #expect(throws: ZoneFileProblem.self) { try Self.parse(Self.head + text, files: files) }
        #expect(error?.description == "zones/" + message)
    }

    /// Errors must not leak the content of included files outside the zone's folder into logs.
    @Test(arguments: ["/etc/secret", "../secret", "//etc/secret"])
    func filesOutsideTheZoneFolderAreNotQuoted(path: String) {
        let read = path.hasPrefix("/") ? path : "zones/" + path
        let error = #expect(throws: ZoneFileProblem.self) {
            try Self.parse(Self.head + "$INCLUDE \(path)", files: [read: "root secret\n"])
        }
        #expect(error?.description == "\(read):1: type: \"…\": expected a record type, a TTL or class IN")
    }
}
