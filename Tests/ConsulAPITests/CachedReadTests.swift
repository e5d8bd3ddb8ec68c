import HTTPServer
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import ConsulAPI

/// Compares a server that has cached everything with one that has just started, while the registry changes at random.
@Suite("Cached reads", .timeLimit(.minutes(5)))
struct CachedReadTests {
    private static let services = ["web", "Web", "db"]
    private static let nodes = ["a", "B", "n1", "10.0.0.2", "host.test"]
    private static let targets: [String] = {
        var consul = [
            "catalog/services", "catalog/nodes", "catalog/services?node-meta=rack:1", "health/service/db?passing",
            "catalog/service/web", "health/service/web", "health/checks/web", "health/service/WEB?tag=x",
        ]
        for state in ["any", "passing", "warning", "critical"] { consul.append("health/state/\(state)") }
        for node in nodes { consul += ["catalog/node/\(node)", "health/node/\(node)"] }
        let native = [
            "services", "services/web", "services/db?healthy=true", "instances?status=STARTING",
            "instances?service_name=Web", "prometheus/targets", "prometheus/targets?service=web&tag=x&healthy=true",
        ]
        return consul.map { "/v1/\($0)" } + native.map { "/api/v1/\($0)" }
    }()

    private func change(_ server: ConsulFixture, _ random: inout SeededRandom) async throws {
        func pick(_ values: [String]) -> String { values[random.below(values.count)] }
        let (service, node, id) = (pick(Self.services), pick(Self.nodes), "i\(random.below(6))")
        let (tags, status) = (pick(["", #""x""#, #""y","x""#]), pick(["passing", "passing", "warning", "critical"]))
        let host = pick(["10.0.0.2", "10.0.0.3", "Host.test", "[2001:db8::1]"])
        let register = #"{"Node":"\#(node)","Address":"10.1.0.\#(random.below(2))","#
        let json: HTTPFields = [.contentType: "application/json"]
        switch random.below(12) {
        case 0, 1:
            let check = #""Check":{"CheckID":"c\#(id)","ServiceID":"\#(id)","Status":"\#(status)"}"#
            try await server.put(
                "/v1/catalog/register",
                register + #""SkipNodeUpdate":true,"Service":{"ID":"\#(id)","Service":"\#(service)","Tags":[\#(tags)]}"#
                    + (random.oneIn(2) ? ",\(check)}" : "}"))
        case 2: try await server.put("/v1/catalog/register", register + #""NodeMeta":{"rack":"\#(random.below(2))"}}"#)
        case 3: try await server.put("/v1/catalog/register", register + #""Check":{"Name":"n","Status":"\#(status)"}}"#)
        case 4:
            let part = random.oneIn(4) ? "" : #","ServiceID":"\#(id)""#
            try await server.put("/v1/catalog/deregister", #"{"Node":"\#(node)"\#(part)}"#)
        case 5, 6:
            let body =
                #"{"service_name":"\#(service)","instance_id":"\#(id)","ttl":30,"tags":[\#(tags)],"#
                + #""status":"\#(pick(["UP", "UP", "STARTING"]))","endpoint":{"type":"tcp","value":"\#(host):80"}}"#
            #expect(await server.send(.post, "/api/v1/instances", body, headers: json).status == .created)
        case 7: _ = await server.send(.delete, "/api/v1/instances/\(id)")
        case 8, 9: _ = await server.send(.put, "/api/v1/instances/\(id)/heartbeat")
        case 10:
            try await server.register(
                #"{"Name":"\#(service)","ID":"\#(id)","Check":{"TTL":"1h","Status":"\#(status)"}}"#)
        default:
            let key = Array("/skydns/local/skydns/db/\(id)".utf8)
            let value = Array(#"{"host":"\#(pick(["10.0.0.2", "HOST.test"]))"}"#.utf8)
            try server.registry.apply([.put(namespace: .default, key: key, value: .bytes(value), lease: .permanent)])
        }
        server.clock.advance(milliseconds: 1_000)
        _ = server.registry.expireDue()
    }

    @Test("Cached responses equal those of a new server, byte for byte")
    func equalsUncached() async throws {
        var random = SeededRandom.fromEnvironment()
        let server = try ConsulFixture()
        // With enough other instances, the summary is updated instead of built again.
        for number in 0..<64 {
            try await server.put(
                "/v1/catalog/register", #"{"Node":"z","Address":"10.2.0.1","Service":{"Service":"z\#(number)"}}"#)
        }
        for step in 0..<80 {
            for _ in 0...random.below(2) { try await change(server, &random) }
            let fresh = try ConsulFixture(clock: server.clock, registry: server.registry)
            for target in Self.targets {
                let (cached, built) = (await server.send(.get, target), await fresh.send(.get, target))
                try #require(cached.text == built.text, "step \(step): \(target)")
                #expect(cached.status == built.status && cached.headers[.entityTag] == built.headers[.entityTag])
            }
            try await compareWithServices(server)
        }
        #expect(server.api.index.cache.counts.hits > 100)
    }

    /// The lists of nodes and checks use the summary, and those of one service do not.
    private func compareWithServices(_ server: ConsulFixture) async throws {
        var entries: [JSONValue] = []
        for service in ["web", "db"] {
            entries += try await server.json("/v1/health/service/\(service)").arrayValue ?? []
        }
        let listed = try await server.json("/v1/catalog/nodes").arrayValue?.map { $0.text("Node").lowercased() } ?? []
        for (node, group) in Dictionary(grouping: entries, by: { $0.member("Node")?.text("Node").lowercased() ?? "" }) {
            #expect(listed.contains(node))
            #expect(
                try await server.json("/v1/catalog/node-services/\(node)").elements("Services")
                    .count { $0.text("Service") != "consul" } == group.count, "\(node)")
        }
        for status in ["passing", "warning", "critical"] {
            func ofServices(_ checks: [JSONValue]) -> Set<[UInt8]> {
                Set(checks.filter { $0.text("Status") == status && $0.text("ServiceID") != "" }.map { $0.serialized() })
            }
            let checks = try await server.json("/v1/health/state/\(status)").arrayValue ?? []
            #expect(ofServices(checks) == ofServices(entries.flatMap { $0.elements("Checks") }), "\(status)")
        }
    }

    @Test("A change to another service or node leaves a response in the cache")
    func unrelatedChanges() async throws {
        let server = try ConsulFixture()
        try await server.register(#"{"Name":"web"}"#)
        _ = await server.send(.get, "/v1/health/service/web")
        // A few of them may share a slot with the service.
        for number in 0..<20 {
            try await server.put("/v1/catalog/register", #"{"Node":"o\#(number)","Address":"10.0.0.9"}"#)
            try await server.register(#"{"Name":"other\#(number)"}"#)
            _ = await server.send(.get, "/v1/health/service/web")
        }
        #expect(server.api.index.cache.counts.hits >= 15)
    }

    @Test("Lists are complete when the summary does not fit")
    func summaryLimit() async throws {
        let server = try ConsulFixture()
        for number in 0..<80 { try await server.register(#"{"Name":"s\#(number)"}"#) }
        for limit in [1_000, 100_000] {
            let memory = IndexMemory(limit: limit, metricPrefix: "", of: "")
            let summary = CatalogSummary(of: server.registry, in: memory)
            #expect(summary.services.current(.default).services.count == 80)
            #expect((memory.bytes > 0) == (limit == 100_000))
        }
    }
}
