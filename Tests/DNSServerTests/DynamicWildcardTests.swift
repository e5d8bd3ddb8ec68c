import DNSWire
import RegistryStore
import Testing

@testable import DNSServer
@testable import DNSTransfer

@Suite("Wildcards from dynamic updates")
struct DynamicWildcardTests {
    private let server: ViewHarness
    private let covered: [String]? = ["A 10.9.0.1"]

    init() throws { server = try ViewHarness() }

    @Test func aWildcardCoversTheMissingNamesBelowItsParent() throws {
        #expect(try server.answerData("a.apps", .a) == nil)
        try server.addRecords("*.apps A 10.9.0.1", #"x.own.apps TXT "t""#)
        for name in ["a.apps", "A.b.Apps", "*.apps", "any.apps", "_443._tcp.a.apps"] {
            #expect(try server.answerData(name, .a) == covered, "\(name)")
            #expect(try server.answerData(name, .txt) == [], "\(name)")
        }
        for name in ["apps", "own.apps", "x.own.apps"] { #expect(try server.answerData(name, .a) == [], "\(name)") }
        let composed = server.engine.value.counters.composed
        #expect(try server.answerData("a.apps", .a) == covered)
        #expect(try server.answerData("a.other", .a) == nil)
        #expect(server.engine.value.counters.composed == composed)
        #expect(try server.answerData("y.own.apps", .a) == nil)
        try server.removeRecords("*.apps A 10.9.0.1")
        #expect(try server.answerData("a.apps", .a) == nil)
        #expect(server.view.invariantViolations() == [] && !server.view.hasDynamicWildcards)
    }

    @Test(arguments: [false, true])
    func noWildcardCoversAService(isInFile: Bool) throws {
        if isInFile {
            try server.serveZone("skydns.local", "* A 10.9.0.1")
        } else {
            try server.addRecords("* A 10.9.0.1")
        }
        #expect(try server.answerData("web", .a) == covered)
        try server.set("web", 1, .critical, tags: ["v1"])
        for name in ["web", "i1.web", "x.web", "web.v1", "_web._tcp"] {
            #expect(try server.answerData(name, .a) == nil, "\(name)")
        }
        try server.set("web", 1, nil)
        #expect(try server.answerData("web", .a) == ["A 10.0.0.1"])
        try server.remove("web", 1)
        #expect(try server.answerData("web", .a) == (isInFile ? covered : nil))
        server.view.expireReservations(now: .max)
        #expect(try server.answerData("web", .a) == covered)
    }

    @Test func aServiceThatMayNotBeLoadedYetIsNotCovered() throws {
        try server.addRecords("* A 10.9.0.1", "*.apps A 10.9.0.1")
        server.set(.unreadSource, to: true)
        #expect(try server.sendQuery("web.skydns.local", .a).rcode == .servFail)
        #expect(try server.answerData("a.apps", .a) == covered)
    }

    @Test func queriesThatMatchInstancesReturnThem() throws {
        try server.addRecords("*.web A 10.9.0.1", #"owner.*.web TXT "t""#)
        #expect(try server.answerData("*.web", .a) == covered)
        try server.add("web", 1)
        for name in ["*.web", "any.web"] { #expect(try server.answerData(name, .a) == ["A 10.0.0.1"]) }
        #expect(try server.answerData("x.web", .a) == covered)
        #expect(try server.answerData("owner.*.web", .txt) == [#"TXT "t""#])
        try server.set("web", 1, .critical)
        for name in ["*.web", "any.web", "i1.web"] { #expect(try server.answerData(name, .a) ?? [] == [], "\(name)") }
    }

    @Test func aTransferShieldsServicesFromItsWildcards() throws {
        let snapshotter = try server.makeSnapshotter()
        func records(_ name: String) throws -> [String] { try snapshotter.snapshot().texts(at: name + ".skydns.local") }
        try server.set("web", 1, .critical)
        #expect(try records("web") == [])
        try server.addRecords("* A 10.9.0.1")
        #expect(try records("*") == ["A 10.9.0.1"])
        try server.set("db", 1, .critical)
        for name in ["web", "db"] { #expect(try records(name) == [#"TXT "no healthy instances""#]) }
        try server.set("web", 1, nil)
        #expect(try !records("web").contains { $0.hasPrefix("TXT") })
        try server.removeRecords("* A 10.9.0.1")
        #expect(try records("db") == [])
    }
}
