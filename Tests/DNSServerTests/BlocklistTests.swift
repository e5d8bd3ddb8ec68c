import DNSWire
import Testing

@testable import DNSHosts
@testable import DNSServer

@Suite struct BlocklistTests {
    private static let names = ["ads.test", "www.ads.test", "a.b.ads.test", "bads.test"]

    /// Returns those of `names` that the files block.
    private func blocked(_ files: HostsFile...) throws -> [String] {
        let lists = HostsTable(files: files.flatMap(\.indexes), ttl: 1)
        return try Self.names.filter { name in
            let wire = try DomainName(name).wire
            return lists.blocks(wire, queryName: wire)
        }
    }

    private func list(_ text: String, chunkSize: Int = 4_096) -> HostsFile {
        HostsFile(text: text, path: "list", role: .blocklist, chunkSize: chunkSize)
    }

    @Test(
        arguments: [
            "ads.test", " ADS.Test.\t# comment", "ads.test#comment", "\u{A0}ads.test\u{A0}; x\n\u{1A}", "*.ads.test",
            ".ads.test", "[Adblock Plus 2.0]\n! Title: x\n||ads.test^", "[AdBlock]\n||ads.test^|", "||ads.test",
            "||ads.test^$important", "||ads.test^$all ! x", "address=/ads.test/0.0.0.0", "address=/.ads.test/::",
            "address=/x.test/ads.test/#", "address=/ads.test/", "local=/ads.test/", "server=/ads.test/",
            "0.0.0.0 ads.test\n||*.ads.test^",
        ], [1, 4_096])
    func blocksADomainWithItsSubdomains(text: String, chunkSize: Int) throws {
        let file = list(text, chunkSize: chunkSize)
        #expect(file.warnings == [])
        #expect(try blocked(file) == ["ads.test", "www.ads.test", "a.b.ads.test"])
    }

    @Test(arguments: [
        "0.0.0.0 ads.test", "127.0.0.1\tx.test ads.test#x", ":: ads.test # bads.test", "0 ads.test", "|ads.test^",
        "://ads.test^",
        "127.0.0.1 localhost localhost.localdomain\nff02::1 ip6-allnodes\n0.0.0.0 0.0.0.0\n::1 ads.test",
        "||ads.test^\n@@||*.ads.test^", "local=/ads.test/\nserver=/www.ads.test/b.ads.test/#",
    ])
    func blocksOneName(text: String) throws {
        #expect(list(text).warnings == [])
        #expect(try blocked(list(text)) == ["ads.test"])
    }

    @Test(arguments: [
        ("ads.test##.banner", "page element"), ("ads.test#@#.banner", "page element"), ("||ads.test/x.js", "URL"),
        ("https://ads.test", "URL"), ("/^ads\\.test$/", "regular expression"), ("||ads*.test^", "wildcards"),
        ("||ads.test^$third-party", "modifiers"), ("||ads.test^$important,badfilter", "modifiers"),
        ("||test.", "whole domain"), ("-ads.test^", "whole domain"), ("test", "whole domain"),
        (".test.", "whole domain"), ("404: Not Found", "one rule"), ("192.0.2.1", "number"),
        ("192.0.2.1 ads.test", "--hosts"), ("192.0.2.1 nas", "--hosts"),
        ("address=/ads.test/192.0.2.1", "a rule that blocks"),
        ("server=/ads.test/127.0.0.1", "a rule that blocks"), ("address=/#/", "letters"), ("local=/ads.test", "slash"),
    ])
    func countsARuleThatItCannotApply(rule: String, message: String) throws {
        let file = list("before.example\n\(rule)\nafter.example")
        #expect(try blocked(file) == [] && file.nameCount == 2)
        #expect(file.warnings.map { $0.hasPrefix("list:2: ") && $0.contains(message) } == [true], "\(file.warnings)")
    }

    @Test(arguments: [
        ("ads.test", 1), (" ADS.test. # comment", 1), ("ads.test#comment", 1), ("*.ads.test", 3), (".ads.test", 3),
        ("||ads.test^", 3), ("ads.test^", 3), ("ads.test$all", 3), ("local=/ads.test/", 3),
    ])
    func onlyPlainNamesCanBeExact(rule: String, count: Int) throws {
        var parser = BlocklistParser(path: "list", isAllowlist: false, plainNames: .name)
        parser.parse(Array(rule.utf8))
        let file = parser.finish()
        #expect(try blocked(file) == Array(Self.names.prefix(count)))
    }

    @Test func theStrongestRuleOfAllFilesApplies() throws {
        let (exception, important) = (list("@@||ads.test^"), list("||b.ads.test^$important"))
        #expect(try blocked(list("||test^\nwww.ads.test"), exception) == ["bads.test"])
        #expect(try blocked(exception, important) == ["a.b.ads.test"])
        #expect(try blocked(important, list("@@||ads.test^$important")) == [])
        #expect(try blocked(important, HostsFile(text: "ads.test", role: .allowlist)) == [])
    }

    @Test func aWebPageHasNoRules() {
        let file = list("\n<!DOCTYPE html>\n<title>\nads.test\n</title>")
        #expect(!file.hasValidEntry && file.invalidCount == 4)
    }

    @Test func limitsRulesAndLines() throws {
        var parser = BlocklistParser(path: "list", isAllowlist: false, maxRules: 2)
        parser.parse([UInt8](repeating: 0x61, count: BlocklistParser.maxLineBytes + 2))
        parser.parse(Array("\nx.test\n@@||y.test^\nads.test\n".utf8))
        let file = parser.finish()
        try #require(file.nameCount == 2 && file.warnings.count == 2)
        #expect(file.warnings[0].contains("at most 1048576 bytes") && file.warnings[1].contains("at most 2 rules"))
    }

    @Test func aBlockedNameNeedsNoComposing() throws {
        let server = try ViewHarness { $0.forwards = true }
        server.serveHosts()
        server.view.setHosts(HostsTable(files: list("ads.test\nlocal=/canary.test/").indexes, ttl: 7))
        #expect(try server.sendQuery("canary.test", .a, edns: 1_232).rcode == .nxDomain)
        #expect(try server.sendQuery("www.ads.test", .aaaa).texts == ["www.ads.test. AAAA ::"])
        #expect(server.composedCount == 0)
    }
}
