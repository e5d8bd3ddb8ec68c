import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import DNSServer

/// Names derived for registrations whose original names clients cannot use.
@Suite struct DerivedNamesTests {
    /// Whether a name consists only of letters, digits, inner hyphens and dots.
    static func isHostName(_ name: String) -> Bool {
        name.split(separator: ".").allSatisfy { label in
            label.first != "-" && label.last != "-" && label.count <= 63
                && label.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }
        }
    }

    /// Returns a response's targets, checking that each is a host name that resolves to its additional address.
    @discardableResult
    static func checkTargets(
        _ server: ViewHarness, _ name: String, _ type: RRType, source: SourceLocation = #_sourceLocation
    ) throws -> [String] {
        let answer = try server.sendQuery(name, type, tcp: true)
        #expect(!answer.answers.isEmpty, "\(name)", sourceLocation: source)
        return try answer.answers.map { record in
            let data = RecordText.format(type: record.type, rdata: record.rdata)
            let target = String(data.split(separator: " ").last?.dropLast() ?? "")
            #expect(isHostName(target), "\(name): \(target)", sourceLocation: source)
            let found = try server.sendQuery(target, .a).answers.map(\.rdata)
            let additionals = answer.additionals.filter { $0.owner.description == target + "." }.map(\.rdata)
            #expect(found.count == 1 && (type == .ptr || found == additionals), "\(target)", sourceLocation: source)
            return target
        }
    }

    private static let longest = String(repeating: "c", count: 63)

    /// Keys in Registrator's format, and others that are not valid host names.
    @Test(arguments: [
        ("hello/node1:web_1:80", "node1-web-1-80.hello", ["node1:web_1:80.hello", "node1-web_1-80.hello"]),
        ("my_app/a", "a.my-app", ["a.my_app", "my_app", "my-app"]), ("web/UP", "UP.web", ["up.web"]),
        ("web/-x-", "x.web", ["-x-.web"]), ("a b/東", "xn--7rv.a-b", []), ("web/%3A", "3a.web", ["-3a.web"]),
        ("web/", "web", []), ("web/a//", "a.web", ["web"]), ("/web//a", "a.web", ["web"]),
        ("web/" + longest + "0", longest + ".web", ["web"]), (longest + "0/a/", "a." + longest, [longest]),
    ])
    func keysHaveHostNames(path: String, target: String, others: [String]) throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/" + path, #"{"host":"10.0.0.1","port":80,"mail":true}"#)
        for type in [RRType.srv, .mx] {
            let found = try Self.checkTargets(server, "skydns.local", type)
            #expect(found == [target + ".skydns.local"])
        }
        for name in others {
            #expect(try server.sendQuery(name + ".skydns.local", .a).answers.count == 1, "\(name)")
        }
        try server.delete("/skydns/local/skydns/" + path)
        #expect(try server.sendQuery(target + ".skydns.local", .a).rcode == .nxDomain)
        #expect(server.view.invariantViolations() == [])
    }

    @Test(arguments: [("db", "db/"), ("db/" + longest + "0", "db/" + longest + "1")])
    func keysWithOneDNSNameAreSeparateEntries(first: String, second: String) throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/" + first, #"{"host":"10.0.0.1"}"#)
        try server.put("/skydns/local/skydns/" + second, #"{"host":"10.0.0.2"}"#)
        #expect(try server.sendQuery("db.skydns.local", .a).answers.count == 2)
        try server.delete("/skydns/local/skydns/" + first)
        #expect(try server.sendQuery("db.skydns.local", .a).answers.map(\.rdata) == [[10, 0, 0, 2]])
        #expect(server.view.invariantViolations() == [])
    }

    @Test func theDomainsOwnKeyMayEndWithASlash() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/", #"{"host":"10.0.0.1"}"#)
        #expect(try server.sendQuery("skydns.local", .a).answers.map(\.rdata) == [[10, 0, 0, 1]])
    }

    @Test(arguments: [
        "/skydns/" + longest + "0", "/skydns/local/skydns/dns/ns/" + longest + "0",
        "/skydns/local/skydns" + String(repeating: "/" + longest + "0", count: 4),
    ])
    func otherLongKeysAreSkipped(key: String) throws {
        let server = try ViewHarness()
        try server.put(key, #"{"host":"10.0.0.1"}"#)
        #expect(server.registry.entry(namespace: .default, key: Array(key.utf8))?.content == .opaque)
    }

    @Test func keyFoldersResolveInAnyLetterCase() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/East/MyApp/one", #"{"host":"10.0.0.1","port":80}"#)
        try server.put("/skydns/local/skydns/East/MyApp/Two", #"{"host":"10.0.0.2","port":80}"#)
        for name in ["east", "myapp.east", "MYAPP.East", "*.myapp.east", "myapp.*"] {
            #expect(try server.numbers(name) == [1, 2], "\(name)")
        }
        try Self.checkTargets(server, "myapp.east.skydns.local", .srv)
        try server.delete("/skydns/local/skydns/East/MyApp/one")
        #expect(try server.numbers("myapp.east") == [2])
        try server.delete("/skydns/local/skydns/East/MyApp/Two")
        #expect(try server.numbers("east") == nil)
        #expect(server.view.counts.names == 1 && server.view.invariantViolations() == [])
    }

    @Test func registrationsHaveHostNames() throws {
        let server = try ViewHarness()
        try server.register("My_App", "node1:web_1:80", host: .ipv4(0x0A00_0001), tags: ["v1.2"])
        for name in ["my_app", "my_app.v1-2", "v1-2", "skydns.local", "_my_app._tcp"] {
            try Self.checkTargets(server, name == "skydns.local" ? name : name + ".skydns.local", .srv)
        }
        #expect(
            try Self.checkTargets(server, "1.0.0.10.in-addr.arpa", .ptr) == ["node1-web-1-80.my-app.skydns.local"])
        #expect(
            try server.sendQuery("_my_app._tcp.skydns.local", .ptr).texts
                == ["_my_app._tcp.skydns.local. PTR node1-web_1-80._my_app._tcp.skydns.local."])
        #expect(try server.sendQuery("node1-web_1-80._my_app._tcp.skydns.local", .srv).answers.count == 1)
        #expect(
            try server.sendQuery("_services._dns-sd._udp.skydns.local", .ptr).texts
                == ["_services._dns-sd._udp.skydns.local. PTR _my_app._tcp.skydns.local."])
        #expect(try server.sendQuery("*.my_app.skydns.local", .a).answers.count == 1)
        #expect(try server.sendQuery("node1-web_1-80.*.skydns.local", .a).answers.count == 1)
    }

    @Test func nameServersHaveHostNames() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/dns/ns/a:1", #"{"host":"10.0.0.1"}"#)
        #expect(try Self.checkTargets(server, "skydns.local", .ns) == ["a-1.ns.dns.skydns.local"])
    }

    @Test func anExactNameWinsOverADerivedOne() throws {
        let server = try ViewHarness()
        func addresses(_ name: String) throws -> [String] {
            try server.sendQuery(name + ".skydns.local", .a).answers.map { "\($0.rdata[3])" }.sorted()
        }
        func delete(_ service: String, _ id: String) throws {
            let key = server.registry.layout.primaryKey(service: service, id: id)
            try server.delete(String(decoding: key, as: UTF8.self))
        }
        try server.register("web.api", "x", host: .ipv4(1), tags: ["t"])
        #expect(try addresses("web-api") == ["1"])
        #expect(try addresses("x.web-api") == ["1"])
        try server.register("web-api", "y", host: .ipv4(2), tags: ["t"])
        #expect(try addresses("web-api") == ["2"])
        #expect(try addresses("web-api.t") == ["2"])
        #expect(try addresses("t") == ["1", "2"], "both instances have the tag")
        try Self.checkTargets(server, "t.skydns.local", .srv)
        try delete("web-api", "y")
        #expect(try addresses("web-api") == [], "the name stays reserved")
        server.view.expireReservations(now: .max)
        #expect(try addresses("web-api") == ["1"])
        // A key also counts as an exact match.
        try server.put("/skydns/local/skydns/web-api/k", #"{"host":"0.0.0.3"}"#)
        #expect(try addresses("web-api") == ["3"])
        try server.delete("/skydns/local/skydns/web-api/k")
        try delete("web.api", "x")
        #expect(try server.sendQuery("web-api.skydns.local", .a).rcode == .nxDomain)
        #expect(server.view.counts.names == 1 && server.view.invariantViolations() == [])
    }

    /// Retired nodes are freed periodically, so this can happen at any step of a change. AddressSanitizer checks it.
    @Test func aDerivedNameCanChangeOwnerRepeatedly() throws {
        let server = try ViewHarness()
        try server.put("/skydns/local/skydns/web_api/a", #"{"host":"10.0.0.1"}"#)
        var random = SeededRandom(seed: 1)
        for _ in 0..<1000 {
            try server.put("/skydns/local/skydns/web-api/b", #"{"host":"10.0.0.2"}"#)
            // Retire a varying number of responses too, to shift the step at which reclamation runs.
            for name in ["web-api", "web_api", "b.web-api"].prefix(random.below(4)) {
                _ = try server.sendQuery(name + ".skydns.local", .a)
            }
            try server.delete("/skydns/local/skydns/web-api/b")
        }
        server.view.expireReservations(now: .max)
        #expect(try server.sendQuery("web-api.skydns.local", .a).texts == ["web-api.skydns.local. A 10.0.0.1"])
        #expect(server.view.invariantViolations() == [])
    }

    @Test func otherScriptsHaveNamesOfTheirOwn() throws {
        let server = try ViewHarness()
        try server.register("東京", "a", host: .ipv4(1))
        try server.register("大阪", "b", host: .ipv4(2))
        #expect(try server.sendQuery("xn--1lqs71d.skydns.local", .a).texts == ["xn--1lqs71d.skydns.local. A 0.0.0.1"])
        #expect(try server.sendQuery("xn--pssu33l.skydns.local", .a).texts == ["xn--pssu33l.skydns.local. A 0.0.0.2"])
        #expect(try server.sendQuery("-.skydns.local", .a).rcode == .nxDomain)
        // The ASCII fallback resolves unless a service has exactly that name.
        try server.register("größe", "c", host: .ipv4(3))
        #expect(try server.sendQuery("xn--gre-6ka8i.skydns.local", .a).answers.count == 1)
        #expect(try server.sendQuery("gr-e.skydns.local", .a).texts == ["gr-e.skydns.local. A 0.0.0.3"])
        try server.register("gr-e", "d", host: .ipv4(4))
        #expect(try server.sendQuery("gr-e.skydns.local", .a).texts == ["gr-e.skydns.local. A 0.0.0.4"])
    }

    @Test func keysWithTheSameHostNameGetDistinctTargets() throws {
        let server = try ViewHarness()
        for (number, id) in ["a-1", "a:1", "a_1", "a.1"].enumerated() {
            try server.put("/skydns/local/skydns/web/\(id)", #"{"host":"10.0.0.\#(number)","port":80}"#)
        }
        #expect(Set(try Self.checkTargets(server, "web.skydns.local", .srv)).count == 4)
        try server.delete("/skydns/local/skydns/web/a-1")
        #expect(Set(try Self.checkTargets(server, "web.skydns.local", .srv)).count == 3)
    }

    @Test func theNamesOfARegistrationAreReported() throws {
        let server = try ViewHarness()
        let names = ServedNames(server.view)
        func dnsNames(_ id: String) throws -> [String] {
            names.of(try #require(server.registry.entry(namespace: .default, id: id)))
        }
        try server.register("web.api", "x", host: .ipv4(1), tags: ["v1"])
        #expect(
            try dnsNames("x") == ["web-api", "x.web-api", "web-api.v1", "x.web-api.v1"].map { $0 + ".skydns.local" })
        #expect(names.of(service: "web.api") == ["web-api.skydns.local"])
        try server.register("web-api", "y", host: .ipv4(2))
        #expect(try dnsNames("y") == ["web-api.skydns.local", "y.web-api.skydns.local"])
        let others = try dnsNames("x")
        #expect(!others.contains("web-api.skydns.local"))
        for name in others {
            #expect(try server.sendQuery(name, .a).answers.map(\.rdata) == [[0, 0, 0, 1]], "\(name)")
        }
        try server.register("down", "z", host: .ipv4(3), status: "STARTING")
        try server.register("nowhere", "n", host: .none)
        #expect(try dnsNames("z") == [] && dnsNames("n") == [])
        try server.put("/skydns/local/skydns/hello/node:1", #"{"host":"10.0.0.1"}"#)
        let key = try #require(server.registry.instances(namespace: .default, service: "hello").first)
        #expect(names.of(key) == ["hello", "node:1.hello", "node-1.hello"].map { $0 + ".skydns.local" })
    }
}
