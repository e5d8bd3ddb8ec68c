import DNSWire
import Testing

@testable import DNSHosts
@testable import DNSServer

extension HostsFile {
    /// Parses text in chunks of `chunkSize` bytes.
    init(text: String, path: String = "hosts", role: Role = .hosts, chunkSize: Int = 4_096) {
        var parser: any HostsFileParser =
            role == .hosts ? HostsParser(path: path) : BlocklistParser(path: path, isAllowlist: role == .allowlist)
        let bytes = Array(text.utf8)
        for start in stride(from: 0, to: bytes.count, by: chunkSize) {
            parser.parse(Array(bytes[start...].prefix(chunkSize)))
        }
        self = parser.finish()
    }

    var index: HostsIndex { indexes[0] }
    var warnings: [String] { skipped.warnings }
    var invalidCount: Int { skipped.count }
}

@Suite struct HostsParserTests {
    /// The addresses or the PTR target of a name, or nil if it is not listed.
    private func data(_ file: HostsFile, _ name: String) throws -> [PlainRecord.Data]? {
        try HostsTable(files: [file.index], ttl: 1).answer(for: DomainName(name).wire, types: [.a, .aaaa, .ptr])?
            .records.map(\.data)
    }

    @Test(
        arguments: [
            "10.0.0.1 my_nas.test", "\t10.0.0.1\t \tMY_NAS.Test.  \n",
            "# 10.0.0.2 my_nas.test\n\n10.0.0.1 my_nas.test#x",
            "10.0.0.1\u{A0}my_nas.test # voilà\n\u{1A}", "10.0.0.1 a my_nas.test my_nas.test\n10.0.0.1 my_nas.test\n",
            "0.0.0.0 0.0.0.0\nfe80::1%lo0 localhost\n0.0.0.0 my_nas.test\n10.0.0.1 my_nas.test",
        ], [1, 4_096])
    func acceptsTheFormsOfRealFiles(text: String, chunkSize: Int) throws {
        let file = HostsFile(text: text, chunkSize: chunkSize)
        #expect(file.warnings == [])
        #expect(try data(file, "my_nas.test") == [.ipv4(0x0A00_0001)])
        #expect(try data(file, "test") == nil)
        #expect(try data(file, "localhost") == nil)
    }

    @Test func dropsZoneIDs() throws {
        #expect(try data(HostsFile(text: "FE80::1%eth0 gw"), "gw") == [.ipv6(0xFE80 << 48, 1)])
    }

    @Test(arguments: [
        ("10.0.0.256 a", "'10.0.0.256' is not an IP address"), ("ads.test", "'ads.test' is not an IP address"),
        ("10.0.0.1 # a", "'10.0.0.1' has no host name"), ("::1 *.a", "no wildcards"), ("::1 a..b", "1 to 63"),
        ("::1 .", "1 to 63"), ("::1 \(String(repeating: "a", count: 64))", "1 to 63"), ("::1 à.test", "xn--"),
        ("::1 \(String(repeating: "a.", count: 400))", "at most 253"), ("10.0.0.1 10.0.0.2", "one address per line"),
        ("::1 a,b", "'a,b' is not a valid host name"),
    ])
    func reportsAnInvalidLineAndKeepsTheOthers(line: String, message: String) {
        let file = HostsFile(text: "10.0.0.8 before\n\(line)\n10.0.0.9 after")
        #expect(file.index.nameCount == 2 && file.invalidCount == 1)
        #expect(file.warnings.map { $0.hasPrefix("hosts:2: ") && $0.contains(message) } == [true], "\(file.warnings)")
    }

    @Test func anInvalidNameKeepsTheRestOfItsLine() throws {
        #expect(try data(HostsFile(text: "10.0.0.1 a/b c"), "c") == [.ipv4(0x0A00_0001)])
    }

    @Test func limitsWarningsAndAddresses() throws {
        let file = HostsFile(text: (1...100).map { "10.0.0.\($0) a\n" }.joined())
        #expect(try data(file, "a")?.count == 64 && file.invalidCount == 36)
        #expect(file.warnings.count == 11 && file.warnings.last == "hosts: skipped 26 more invalid entries")
    }

    @Test func anAddressPointsToItsFirstNameUnlessItIsForBlocking() throws {
        let blocked = (1...20).map { "127.0.0.2 ad\($0)\n" }.joined()
        let file = HostsFile(
            text: "10.0.0.2 z y\n10.0.0.1 x\n10.0.0.2 a\n0.0.0.0 b\n127.0.0.1 c\n127.0.1.1 pc\n2001:db8::a v6\n"
                + blocked)
        let ipv6 = "a." + String(repeating: "0.", count: 23) + "8.b.d.0.1.0.0.2.ip6.arpa"
        for (name, target) in [("2.0.0.10.in-addr.arpa", "z"), ("1.1.0.127.in-addr.arpa", "pc"), (ipv6, "v6")] {
            #expect(try data(file, name) == [.name(DomainName(target).wire)])
        }
        for name in ["0.0.0.0", "1.0.0.127", "2.0.0.127", "3.0.0.10", "02.0.0.10", "0.0.10", "1.2.0.0.10"] {
            #expect(try data(file, name + ".in-addr.arpa") == nil)
        }
    }

    @Test func aBlocklistTakesLittleMemory() throws {
        let names = (0..<5_000).map { "ads\($0).tracker\($0 % 97).example" }
        let file = HostsFile(text: names.map { "0.0.0.0 \($0)\n:: \($0)\n" }.joined())
        #expect(file.index.nameCount == names.count && file.index.byteCount < 50 * names.count)
        #expect(try names.allSatisfy { try data(file, $0) == [.ipv4(0), .ipv6(0, 0)] })
    }
}
