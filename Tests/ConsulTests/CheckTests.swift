import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import Consul
@testable import HTTPServer

@Suite("Checks", .timeLimit(.minutes(1)))
struct CheckTests {
    private static let service = #"{"ID":"w1","Name":"web","Address":"10.1.0.1","Port":80,"Check":{"TTL":"10s"}}"#

    @Test("A TTL check passes while heartbeats arrive and controls whether the service resolves")
    func heartbeats() async throws {
        let bench = try ConsulBench()
        try await bench.following {
            try await bench.register(Self.service)
            func isAnswered() -> Bool { bench.registry.instances(namespace: .default).first?.isAnswered ?? false }
            #expect(!isAnswered())
            try await bench.put("/v1/agent/check/pass/service:w1?note=fine")
            #expect(isAnswered())
            let revision = bench.registry.revision
            for _ in 0..<3 {
                bench.clock.advance(milliseconds: 8_000)
                try await bench.put("/v1/agent/check/pass/service:w1?note=fine")
                _ = bench.registry.expireDue()
            }
            #expect(isAnswered())
            #expect(bench.registry.revision == revision, "heartbeats publish nothing")
            bench.clock.advance(milliseconds: 11_000)
            _ = bench.registry.expireDue()
            try await bench.until { !isAnswered() }
            let check = try await bench.json("/v1/agent/checks").member("service:w1")
            #expect(check?.member("Status")?.stringValue == "critical")
            #expect(check?.member("Output")?.stringValue == "TTL expired (last output before timeout follows): fine")
            try await bench.put("/v1/agent/check/pass/service:w1")
            #expect(isAnswered())
        }
    }

    @Test("A service is deregistered only after DeregisterCriticalServiceAfter has passed")
    func reaping() async throws {
        let bench = try ConsulBench()
        try await bench.register(
            #"{"Name":"web","Check":{"TTL":"10s","Status":"passing","DeregisterCriticalServiceAfter":"2m"}}"#)
        func step(_ seconds: Int64) -> Bool {
            bench.clock.advance(milliseconds: seconds * 1000)
            _ = bench.registry.expireDue()
            return !bench.registry.instances(namespace: .default).isEmpty
        }
        try await bench.put("/v1/agent/check/fail/service:web")
        #expect(step(100))
        try await bench.put("/v1/agent/check/pass/service:web")
        #expect(step(100))
        try await bench.put("/v1/agent/check/fail/service:web")
        #expect(step(110))
        try await bench.put("/v1/agent/check/fail/service:web?note=still")
        #expect(!step(20))
    }

    @Test("Registering again preserves the check status and publishes no change")
    func again() async throws {
        let bench = try ConsulBench()
        try await bench.register(Self.service)
        try await bench.put("/v1/agent/check/pass/service:w1")
        let revision = bench.registry.revision
        try await bench.register(Self.service)
        #expect(bench.registry.revision == revision)
        #expect(try await bench.json("/v1/health/service/web?passing").count == 1)
        try await bench.register(#"{"ID":"w1","Name":"web","Port":81,"Check":{"Name":"other","TTL":"9s"}}"#)
        #expect(try await bench.json("/v1/health/checks/web").count == 1, "both checks have the id of the service")
        try await bench.put("/v1/agent/check/register", #"{"Name":"mem","TTL":"1m","ServiceID":"w1"}"#)
        try await bench.register(#"{"ID":"w1","Name":"web","Port":81}"#)
        #expect(try await bench.json("/v1/health/checks/web").count == 2)
        try await bench.put(
            "/v1/agent/service/register?replace-existing-checks=true", #"{"ID":"w1","Name":"web","Port":81}"#)
        #expect(try await bench.json("/v1/health/checks/web").count == 0)
        let left = bench.registry.range(namespace: Namespace("default", .consul), lower: [], upper: nil)
        #expect(left.entries.isEmpty, "heartbeats go with their checks")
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
        let bench = try ConsulBench(writer: {
            StandInStore($0, takesSingleWrites: true) { intents in
                let isOther = intents.contains { intent in
                    guard case .put(_, _, .bytes, _, _) = intent else { return false }
                    return true
                }
                return isOther ? .registrationsOnly("redis") : nil
            }
        })
        let answer = await bench.ask(.put, target, body)
        #expect(answer.status == (isTaken ? .ok : .badRequest), "\(answer.text)")
        #expect(answer.text.contains("--store etcd") != isTaken)
        #expect(answer.text.contains("HTTP, TCP or GRPC check") != isTaken)
    }

    @Test("Agent health is reported for one service by ID and for a list by name")
    func health() async throws {
        let bench = try ConsulBench()
        for (id, status) in [("a", "passing"), ("b", "warning")] {
            try await bench.register(
                #"{"ID":"\#(id)","Name":"web","Check":{"TTL":"1h","Status":"\#(status)","Notes":"n"}}"#)
        }
        func ask(_ path: String) async -> HTTPAnswer { await bench.ask(.get, "/v1/agent/health/service/\(path)") }
        let one = await ask("id/a")
        #expect(one.status == .ok && one.text.hasPrefix(#"{"AggregatedStatus":"passing","Service":{"ID":"a","#))
        #expect(try JSONValue.parse(one.bytes).at("Checks 0 Notes")?.stringValue == "n")
        let all = await ask("name/web")
        #expect(all.status == .tooManyRequests)
        #expect(try JSONValue.parse(all.bytes).count == 2)
        #expect(await ask("name/web?format=text").text == "warning")
        try await bench.put("/v1/agent/maintenance?enable=true")
        #expect(await ask("id/a?format=text").text == "maintenance")
        #expect(await ask("id/a").status == .serviceUnavailable)
        for (path, text) in [
            ("name/none", "[]"), ("id/none", #"{"AggregatedStatus":"critical","Service":null,"Checks":null}"#),
        ] {
            let none = await ask(path)
            #expect(none.status == .notFound && none.text == text)
        }
    }

    @Test("Heartbeat entries lost in a crash are recreated")
    func crash() async throws {
        let bench = try ConsulBench()
        try await bench.register(Self.service)
        try await bench.put("/v1/agent/check/pass/service:w1")
        let namespace = Namespace("default", .consul)
        try bench.registry.apply([.deleteRange(namespace: namespace, lower: [], upper: nil)])
        let other = ConsulDoor(
            registry: bench.registry, writer: bench.registry,
            agent: ConsulAgent(node: "n1", address: "10.0.0.1", version: "1"), manners: bench.door.manners,
            looksAtTokens: false)
        let task = Task { await other.follow { Issue.record("\($0)") } }
        defer { task.cancel() }
        try await bench.until {
            !bench.registry.range(namespace: namespace, lower: [], upper: nil).entries.isEmpty
        }
        #expect(try await bench.json("/v1/health/service/web?passing").count == 1)
    }

    @Test(
        "An invalid check is rejected with a reason",
        arguments: [
            (#"{"TTL":"1s"}"#, "Missing check name"), (#"{"Name":"c"}"#, "expected one of TTL"),
            (#"{"Name":"c","Args":["rm"]}"#, "Args"), (#"{"Name":"c","script":"x","interval":"1s"}"#, "Script"),
            (#"{"Name":"c","HTTP":"http://h/"}"#, "Interval"),
            (#"{"Name":"c","TTL":"soon"}"#, "TTL: expected a duration"),
            (#"{"Name":"c","TTL":"1s","Status":"well"}"#, "not one of passing, warning, critical"),
            (#"{"Name":"c","TTL":"1s","ServiceID":"none"}"#, "Unknown service ID"), ("[]", "decode"),
        ])
    func refused(body: String, reason: String) async throws {
        let bench = try ConsulBench()
        let answer = await bench.ask(.put, "/v1/agent/check/register", body)
        #expect([400, 404].contains(answer.status.code))
        #expect(answer.text.contains(reason), "\(answer.text)")
        #expect(bench.registry.revision == 0)
    }
}
