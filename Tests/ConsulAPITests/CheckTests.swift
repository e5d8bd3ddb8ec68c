import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Checks", .timeLimit(.minutes(1)))
struct CheckTests {
    private static let service = #"{"ID":"w1","Name":"web","Address":"10.1.0.1","Port":80,"Check":{"TTL":"10s"}}"#

    @Test("A TTL check passes while heartbeats arrive and controls whether the service resolves")
    func heartbeats() async throws {
        let fixture = try ConsulFixture()
        try await fixture.following {
            try await fixture.register(Self.service)
            func isAnswered() -> Bool { fixture.registry.instances(namespace: .default).first?.isAnswered ?? false }
            #expect(!isAnswered())
            try await fixture.put("/v1/agent/check/pass/service:w1?note=fine")
            #expect(isAnswered())
            let revision = fixture.registry.revision
            for _ in 0..<3 {
                fixture.clock.advance(milliseconds: 8_000)
                try await fixture.put("/v1/agent/check/pass/service:w1?note=fine")
                _ = fixture.registry.expireDue()
            }
            #expect(isAnswered())
            #expect(fixture.registry.revision == revision, "heartbeats publish nothing")
            fixture.clock.advance(milliseconds: 11_000)
            _ = fixture.registry.expireDue()
            try await fixture.until { !isAnswered() }
            let check = try await fixture.json("/v1/agent/checks").member("service:w1")
            #expect(check?.member("Status")?.stringValue == "critical")
            #expect(check?.member("Output")?.stringValue == "TTL expired (last output before timeout follows): fine")
            try await fixture.put("/v1/agent/check/pass/service:w1")
            #expect(isAnswered())
        }
    }

    @Test("A service is deregistered only after DeregisterCriticalServiceAfter has passed")
    func reaping() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(
            #"{"Name":"web","Check":{"TTL":"10s","Status":"passing","DeregisterCriticalServiceAfter":"2m"}}"#)
        func step(_ seconds: Int64) -> Bool {
            fixture.clock.advance(milliseconds: seconds * 1000)
            _ = fixture.registry.expireDue()
            return !fixture.registry.instances(namespace: .default).isEmpty
        }
        try await fixture.put("/v1/agent/check/fail/service:web")
        #expect(step(100))
        try await fixture.put("/v1/agent/check/pass/service:web")
        #expect(step(100))
        try await fixture.put("/v1/agent/check/fail/service:web")
        #expect(step(110))
        try await fixture.put("/v1/agent/check/fail/service:web?note=still")
        #expect(!step(20))
    }

    @Test("Registering again preserves the check status and publishes no change")
    func again() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(Self.service)
        try await fixture.put("/v1/agent/check/pass/service:w1")
        let revision = fixture.registry.revision
        try await fixture.register(Self.service)
        #expect(fixture.registry.revision == revision)
        #expect(try await fixture.json("/v1/health/service/web?passing").count == 1)
        try await fixture.register(#"{"ID":"w1","Name":"web","Port":81,"Check":{"Name":"other","TTL":"9s"}}"#)
        #expect(try await fixture.json("/v1/health/checks/web").count == 1, "both checks have the id of the service")
        try await fixture.put("/v1/agent/check/register", #"{"Name":"mem","TTL":"1m","ServiceID":"w1"}"#)
        try await fixture.register(#"{"ID":"w1","Name":"web","Port":81}"#)
        #expect(try await fixture.json("/v1/health/checks/web").count == 2)
        try await fixture.put(
            "/v1/agent/service/register?replace-existing-checks=true", #"{"ID":"w1","Name":"web","Port":81}"#)
        #expect(try await fixture.json("/v1/health/checks/web").count == 0)
        let left = fixture.registry.range(namespace: Namespace("default", .consul), lower: [], upper: nil)
        #expect(left.entries.isEmpty, "heartbeats are deleted with their checks")
    }

    @Test(
        "A store that holds only services accepts them, and explains why other writes fail",
        arguments: [
            ("/v1/agent/service/register", #"{"Name":"web","Address":"10.1.0.1"}"#, true),
            (
                "/v1/agent/service/register",
                #"{"Name":"web","Address":"10.1.0.1","Check":{"TCP":"10.1.0.1:80","Interval":"9s"}}"#, true
            ),
            ("/v1/agent/service/register", #"{"Name":"web","Check":{"TTL":"9s"}}"#, false),
            ("/v1/agent/check/register", #"{"Name":"c","TTL":"9s"}"#, false),
            ("/v1/kv/a", "1", false), ("/v1/session/create", "", false),
            ("/v1/catalog/register", #"{"Node":"far","Address":"10.1.0.1"}"#, false),
        ])
    func servicesAlone(target: String, body: String, isTaken: Bool) async throws {
        let fixture = try ConsulFixture(writer: {
            FakeExternalStore($0, takesSingleWrites: true) { intents in
                let isOther = intents.contains { intent in
                    guard case .put(_, _, .bytes, _, _) = intent else { return false }
                    return true
                }
                return isOther ? .registrationsOnly("redis") : nil
            }
        })
        let response = await fixture.send(.put, target, body)
        #expect(response.status == (isTaken ? .ok : .badRequest), "\(response.text)")
        #expect(response.text.contains("--store etcd") != isTaken)
        #expect(response.text.contains("HTTP, TCP or GRPC check") != isTaken)
    }

    @Test("Agent health is reported for one service by ID and for a list by name")
    func health() async throws {
        let fixture = try ConsulFixture()
        for (id, status) in [("a", "passing"), ("b", "warning")] {
            try await fixture.register(
                #"{"ID":"\#(id)","Name":"web","Check":{"TTL":"1h","Status":"\#(status)","Notes":"n"}}"#)
        }
        func send(_ path: String) async -> HTTPResponse { await fixture.send(.get, "/v1/agent/health/service/\(path)") }
        let one = await send("id/a")
        #expect(one.status == .ok && one.text.hasPrefix(#"{"AggregatedStatus":"passing","Service":{"ID":"a","#))
        #expect(try JSONValue.parse(one.bytes).at("Checks 0 Notes")?.stringValue == "n")
        let all = await send("name/web")
        #expect(all.status == .tooManyRequests)
        #expect(try JSONValue.parse(all.bytes).count == 2)
        #expect(await send("name/web?format=text").text == "warning")
        try await fixture.put("/v1/agent/maintenance?enable=true")
        #expect(await send("id/a?format=text").text == "maintenance")
        #expect(await send("id/a").status == .serviceUnavailable)
        for (path, text) in [
            ("name/none", "[]"), ("id/none", #"{"AggregatedStatus":"critical","Service":null,"Checks":null}"#),
        ] {
            let none = await send(path)
            #expect(none.status == .notFound && none.text == text)
        }
    }

    @Test("Heartbeat entries lost in a crash are recreated")
    func crash() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(Self.service)
        try await fixture.put("/v1/agent/check/pass/service:w1")
        let namespace = Namespace("default", .consul)
        try fixture.registry.apply([.deleteRange(namespace: namespace, lower: [], upper: nil)])
        let other = ConsulAPI(
            registry: fixture.registry, writer: fixture.registry,
            agent: ConsulAgent(node: "n1", address: "10.0.0.1", version: "1"), dialect: fixture.api.dialect,
            requiresTokens: false)
        let task = Task { await other.follow { Issue.record("\($0)") } }
        defer { task.cancel() }
        try await fixture.until {
            !fixture.registry.range(namespace: namespace, lower: [], upper: nil).entries.isEmpty
        }
        #expect(try await fixture.json("/v1/health/service/web?passing").count == 1)
    }

    @Test(
        "An invalid check is rejected with a reason",
        arguments: [
            (#"{"TTL":"1s"}"#, "Missing check name"), (#"{"Name":"c"}"#, "expected one of TTL"),
            (#"{"Name":"c","Args":["rm"]}"#, "Args"), (#"{"Name":"c","script":"x","interval":"1s"}"#, "Script"),
            (#"{"Name":"c","HTTP":"http://h/"}"#, "Interval"),
            (#"{"Name":"c","TTL":"soon"}"#, "TTL: expected a duration"),
            (#"{"Name":"c","TTL":"1s","Status":"well"}"#, "not one of passing, warning, critical"),
            (#"{"Name":"c","TTL":"1s","ServiceID":"none"}"#, "does not exist"), ("[]", "decode"),
        ])
    func refused(body: String, reason: String) async throws {
        let fixture = try ConsulFixture()
        let response = await fixture.send(.put, "/v1/agent/check/register", body)
        #expect([400, 404].contains(response.status.code))
        #expect(response.text.contains(reason), "\(response.text)")
        #expect(fixture.registry.revision == 0)
    }
}
