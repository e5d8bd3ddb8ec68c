import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("What Consul clients and resolvers rely on", .timeLimit(.minutes(1)))
struct ClientExpectationTests {
    @Test("The agent reports a Consul version that Nomad accepts")
    func version() async throws {
        let agent = try await ConsulFixture().json("/v1/agent/self")
        #expect(agent.at("Config Version")?.stringValue == "1.8.0")
        #expect(agent.at("Config RegdnsVersion")?.stringValue == "1")
        #expect(agent.at("Member Tags build")?.stringValue == "1.8.0:regdns")
    }

    @Test("A session stored by an earlier version gets twice its TTL")
    func storedSession() async throws {
        let fixture = try ConsulFixture()
        let (namespace, key) = (Namespace.default.with(.consul), Session.key(of: "old"))
        let value = Array(#"{"Name":"","Node":"n1","Behavior":"release","TTL":10000}"#.utf8)
        try fixture.registry.apply([
            .put(namespace: namespace, key: key, value: .bytes(value), lease: .own(milliseconds: 10_000))
        ])
        try await fixture.following {
            try await fixture.until {
                let entry = try #require(fixture.registry.entry(namespace: namespace, key: key))
                return fixture.registry.leaseInfo(of: entry)?.lengthMilliseconds == 20_000
            }
        }
        #expect(try await fixture.json("/v1/session/info/old").at("0 TTL")?.stringValue == "10s")
    }

    private static let intervals: [(checks: String, ttl: UInt32)] = [
        ("", 0), (#"{"TTL":"30s"}"#, 30), (#"{"TTL":"2h"}"#, 3_600),
        (#"{"TCP":"10.1.0.1:80","Interval":"200ms"}"#, 1),
        (#"{"TTL":"30s"},{"TCP":"10.1.0.1:80","Interval":"2500ms"}"#, 2),
    ]

    @Test("The DNS TTL is at most the shortest check interval", arguments: intervals)
    func dnsTTL(checks: String, ttl: UInt32) async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"web","Address":"10.1.0.1","Checks":[\#(checks)]}"#)
        #expect(fixture.registry.entry(namespace: .default, id: "n1:web")?.registration?.ttl == ttl)
    }

    @Test("A check of the node limits the DNS TTL of its services for as long as it exists")
    func nodeCheck() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"web","Address":"10.1.0.1"}"#)
        try await fixture.put("/v1/agent/check/register", #"{"Name":"host","TTL":"7s","Status":"passing"}"#)
        #expect(fixture.registry.entry(namespace: .default, id: "n1:web")?.registration?.ttl == 7)
        try await fixture.put("/v1/agent/check/deregister/host")
        #expect(fixture.registry.entry(namespace: .default, id: "n1:web")?.registration?.ttl == 0)
    }
}
