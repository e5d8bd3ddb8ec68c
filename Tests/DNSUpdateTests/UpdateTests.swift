import DNSServer
import DNSWire
import RegistryStore
import Synchronization
import Testing

@testable import DNSUpdate

struct UpdateTests {
    /// A host with dynamic records, an alias, and a registration.
    private static func populated() async throws -> UpdateHarness {
        let harness = try UpdateHarness()
        try harness.register("web", "10.0.0.9")
        try await harness.update("a IN A 60 10.0.0.1; a IN A 60 10.0.0.2; a IN TXT 60 x; c IN CNAME 60 a.lan.test.")
        return harness
    }

    private static let prerequisites: [(String, RCODE)] = [
        ("a ANY A 0", .noError), ("a ANY AAAA 0", .nxRRSet), ("web ANY A 0", .noError), ("c ANY A 0", .nxRRSet),
        ("a NONE AAAA 0", .noError), ("A NONE A 0", .yxRRSet), ("web NONE A 0", .yxRRSet),
        ("a ANY ANY 0", .noError), ("b ANY ANY 0", .nxDomain), ("b NONE ANY 0", .noError),
        ("a NONE ANY 0", .yxDomain), ("web NONE ANY 0", .yxDomain), ("test. ANY SOA 0", .noError),
        ("a IN A 0 10.0.0.2; a IN A 0 10.0.0.1", .noError), ("a IN A 0 10.0.0.1", .nxRRSet),
        ("c IN CNAME 0 A.LAN.test.", .noError), ("web IN A 0 10.0.0.9", .noError),
        ("a IN A 0 10.0.0.3; a NONE ANY 0", .yxDomain),
        ("a ANY A 1", .formErr), ("a ANY A 0 10.0.0.1", .formErr), ("a IN A 0", .formErr),
        ("example. ANY ANY 0", .notZone), ("x.team ANY ANY 0", .notZone),
    ]

    @Test("Prerequisites decide whether an update is applied", arguments: prerequisites)
    func prerequisite(records: String, expected: RCODE) async throws {
        let harness = try await Self.populated()
        #expect(try await harness.update(if: records, "new IN A 60 10.0.0.5") == expected)
        #expect(try harness.records("new").isEmpty == (expected != .noError))
    }

    private static let operations: [(updates: String, name: String, expected: String)] = [
        ("a IN A 5 10.0.0.3", "a", #"A 5 10.0.0.1; A 5 10.0.0.2; A 5 10.0.0.3; TXT 60 "x""#),
        ("a NONE A 0 10.0.0.1; a NONE A 0 10.0.0.7", "a", #"A 60 10.0.0.2; TXT 60 "x""#),
        ("a ANY A 0", "a", #"TXT 60 "x""#), ("a ANY ANY 0", "a", ""),
        ("a ANY ANY 0; a IN A 60 10.0.0.1", "a", "A 60 10.0.0.1"),
        ("b IN A 60 10.0.0.1; b NONE A 0 10.0.0.1", "b", ""),
        ("b NONE A 0 10.0.0.1; b IN A 60 10.0.0.1", "b", "A 60 10.0.0.1"),
        ("a ANY A 0; a IN CNAME 60 b.test.", "a", #"TXT 60 "x""#),
        ("a ANY ANY 0; a IN CNAME 60 b.test.", "a", "CNAME 60 b.test."),
        ("c IN A 60 10.0.0.1", "c", "CNAME 60 a.lan.test."), ("c IN CNAME 5 b.test.", "c", "CNAME 5 b.test."),
        ("b IN SRV 60 1 2 3 b.test.; b IN AAAA 60 ::1", "b", "AAAA 60 ::1; SRV 60 1 2 3 b.test."),
        ("web IN TXT 60 x", "web", #"TXT 60 "x""#), ("b ANY MX 0", "b", ""),
        ("web IN MX 60 1 a.test.; web IN HTTPS 60 1 .", "web", "HTTPS 60 1 .; MX 60 1 a.test."),
        ("* ANY ANY 0; * IN A 60 10.0.0.1", "*", "A 60 10.0.0.1"),
    ]

    @Test("Operations apply in order, and follow the CNAME rules", arguments: operations)
    func operation(updates: String, name: String, expected: String) async throws {
        let harness = try await Self.populated()
        #expect(try await harness.update(updates) == .noError)
        #expect(try harness.records(name) == expected)
    }

    private static let rejected: [(String, RCODE)] = [
        ("web IN A 60 10.0.0.1", .refused), ("web IN AAAA 60 ::1", .refused), ("web IN CNAME 60 a.test.", .refused),
        ("web ANY A 0", .refused), ("web ANY ANY 0", .refused), ("web NONE A 0 10.0.0.9", .refused),
        ("other.test. IN A 60 10.0.0.1", .refused), ("xlan.test. ANY ANY 0", .refused),
        ("b IN NS 60 a.test.", .refused), ("b IN DNAME 60 a.test.", .refused),
        ("lan.test. IN HTTPS 60 1 a.test.", .refused),
        ("any.web IN TXT 60 x", .refused), ("web.any IN TXT 60 x", .refused), ("any.b IN A 60 10.0.0.1", .refused),
        ("example. IN A 60 10.0.0.1", .notZone), ("x.team IN A 60 10.0.0.1", .notZone),
        ("b IN ANY 60", .formErr), ("b ANY A 1", .formErr), ("b ANY AXFR 0", .formErr), ("b NONE ANY 0", .formErr),
    ]

    @Test("One rejected operation prevents all others", arguments: rejected)
    func rejection(record: String, expected: RCODE) async throws {
        let harness = try await Self.populated()
        #expect(try await harness.update("new IN A 60 10.0.0.5; " + record) == expected)
        #expect(try harness.records("new").isEmpty)
    }

    @Test("Unsigned updates and those for other zones write nothing")
    func unauthorized() async throws {
        let harness = try UpdateHarness()
        let revision = harness.registry.revision
        #expect(try await harness.send(harness.message("a IN A 60 10.0.0.1", isSigned: false)) == .refused)
        #expect(try await harness.update("a IN A 60 10.0.0.1", zone: "lan.test") == .notAuth)
        #expect(try await harness.update(zone: "example") == .notAuth)
        #expect(try await harness.update(if: "11.in-addr.arpa. ANY ANY 0", zone: "11.in-addr.arpa") == .refused)
        #expect(harness.registry.revision == revision)
    }

    @Test("A PTR record needs no zone file, and can be renewed and removed after an instance takes its address")
    func reverse() async throws {
        let harness = try UpdateHarness()
        let (name, zone) = ("9.0.0.10.in-addr.arpa.", "10.in-addr.arpa")
        let replace = "\(name) ANY PTR 0; \(name) IN PTR 60 a.test."
        #expect(try await harness.update(replace, zone: zone) == .noError)
        try harness.register("web", "10.0.0.9")
        #expect(try await harness.update(replace, zone: zone) == .noError)
        #expect(try await harness.update(if: "\(name) IN PTR 0 a.test.", "\(name) ANY ANY 0", zone: zone) == .noError)
        #expect(try harness.records(name).isEmpty)
    }

    @Test("A replay gets the first result and changes nothing, whatever its message ID")
    func replay() async throws {
        let harness = try UpdateHarness()
        var add = try harness.message(if: "a NONE ANY 0", "a IN A 60 10.0.0.1")
        let failed = try harness.message(if: "a NONE ANY 0", "a IN A 60 10.0.0.2")
        #expect(
            try await [harness.send(add), harness.send(add), harness.send(failed)] == [.noError, .noError, .yxDomain])
        try await harness.update("a ANY ANY 0")
        add[0] ^= 0xff
        #expect(try await [harness.send(add), harness.send(failed)] == [.noError, .yxDomain])
        #expect(try harness.records("a").isEmpty)
    }

    @Test("A replay succeeds only once the first result is persisted")
    func replayOfUnpersistedUpdate() async throws {
        let harness = try UpdateHarness()
        let message = try harness.message("a IN A 60 10.0.0.1")
        harness.disk.isFailing.store(true, ordering: .relaxed)
        #expect(try await [harness.send(message), harness.send(message)] == [.servFail, .servFail])
        harness.disk.isFailing.store(false, ordering: .relaxed)
        let revision = harness.registry.revision
        #expect(try await harness.send(message) == .noError)
        #expect(harness.registry.revision == revision)
    }

    @Test("An RRset cannot outgrow a message")
    func rrsetSize() async throws {
        let harness = try UpdateHarness()
        func addition(_ letter: String) -> String {
            "a IN TXT 60" + String(repeating: " " + String(repeating: letter, count: 255), count: 120)
        }
        #expect(try await harness.update(addition("x")) == .noError)
        #expect(try await harness.update(addition("y")) == .refused)
        #expect(try await harness.update("a ANY TXT 0; " + addition("y")) == .noError)
    }

    @Test("Exactly one of many concurrent claims of a name succeeds")
    func concurrentClaims() async throws {
        let harness = try UpdateHarness()
        let successes = try await withThrowingTaskGroup(of: RCODE.self) { group in
            for host in 1...20 {
                group.addTask { try await harness.update(if: "a NONE ANY 0", "a IN A 60 10.0.0.\(host)") }
            }
            return try await group.reduce(0) { $0 + ($1 == .noError ? 1 : 0) }
        }
        #expect(successes == 1)
    }

    @Test("A full replay log, a full namespace and a registry that is not loaded give SERVFAIL")
    func serverFailures() async throws {
        var limits = RegistryLimits()
        limits.namespaceCapacity = 20
        let harness = try UpdateHarness(capacity: 2, limits: limits)
        func additions(_ count: Int) -> String { (1...count).map { "a IN A 60 10.0.0.\($0)" }.joined(separator: ";") }
        #expect(try await harness.update(additions(21)) == .servFail)
        #expect(try harness.records("a").isEmpty)
        let first = try harness.message(additions(20))
        harness.view.setHasContent(false)
        #expect(try await harness.send(first) == .servFail)
        harness.view.setHasContent(true)
        #expect(try await harness.send(first) == .noError)
        #expect(try await harness.update("a ANY A 0; b IN A 60 10.0.0.1") == .noError)
        #expect(try await harness.update("b ANY A 0") == .servFail)
        #expect(try await harness.send(first) == .noError)
        #expect(try harness.records("a").isEmpty && !harness.records("b").isEmpty)
    }

    @Test("Invalid policies are rejected", arguments: ["dhcp", "=test", "dhcp=", "dhcp=*.test", "a=b=c", "a=b..c"])
    func invalidPolicy(text: String) { #expect(UpdateGrant.parse(text) == nil) }
}
