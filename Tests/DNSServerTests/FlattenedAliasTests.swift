import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSTransfer

/// `--flatten-aliases true`
struct FlattenedAliasTests {
    private let server: ViewHarness

    init() throws {
        server = try ViewHarness { $0.flattensAliases = true }
        try server.serveZone("lan.test", "host A 10.2.0.1", "host TXT t", "www CNAME web.skydns.local.")
        try server.register("web", "i1", host: .name("host.lan.test"))
    }

    @Test(arguments: ["web", "i1.web", "*.web"])
    func noTypeReturnsACNAME(name: String) throws {
        #expect(try server.answerData(name, .a) == ["A 10.2.0.1"])
        #expect(
            try server.sendQuery(name + ".skydns.local", .a).answers.map { "\($0.owner)" } == [name + ".skydns.local."])
        for type in [RRType.aaaa, .cname, .https, .soa] { #expect(try server.answerData(name, type) == [], "\(type)") }
        #expect(try server.answerData(name, .srv)?.map { $0.hasSuffix(" host.lan.test.") } == [true])
    }

    @Test func otherTypesAreFlattenedAndTheCNAMEsOfFilesRemain() throws {
        #expect(try server.answerData("web", .txt) == [#"TXT "t""#])
        #expect(try server.answerData("www.lan.test.", .a) == ["A 10.2.0.1", "CNAME web"])
    }

    @Test func aTransferHasACNAMEOnlyForAnExternalHost() throws {
        try server.register("out", "i2", host: .name("example.org"))
        let snapshot = try server.makeSnapshotter().snapshot()
        #expect(snapshot.texts(at: "web.skydns.local").map { $0.prefix(3) } == ["A 1", "SRV"])
        #expect(snapshot.texts(at: "out.skydns.local") == ["CNAME example.org."])
    }
}
