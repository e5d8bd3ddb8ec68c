import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Writes on two nodes of a gossip cluster", .timeLimit(.minutes(1)))
struct ClusterWriteTests {
    private static let service = #"{"Node":"host","Address":"10.0.0.9","Service":{"ID":"a","Service":"web"}}"#
    private let a: ConsulFixture
    private let b: ConsulFixture

    init() throws {
        (a, b) = (try ConsulFixture(), try ConsulFixture(origin: 2))
        for fixture in [a, b] { fixture.registry.startReplicating() }
    }

    private func tick() { for fixture in [a, b] { fixture.clock.advance(milliseconds: 10) } }

    private func converge() throws {
        for (from, to) in [(a, b), (b, a), (a, b)] { try to.merge(from: from) }
        #expect(a.registry.summary() == b.registry.summary())
        tick()
    }

    @Test(
        "An unchanged registration beats an earlier deregistration and does not move the index",
        arguments: [#"{"Node":"host","ServiceID":"a"}"#, #"{"Node":"host"}"#])
    func unchangedRegistration(deregistration: String) async throws {
        try await a.put("/v1/catalog/register", Self.service)
        try converge()
        let index = try await b.index("/v1/health/service/web")
        try await a.put("/v1/catalog/deregister", deregistration)
        tick()
        try await b.put("/v1/catalog/register", Self.service)
        #expect(try await b.index("/v1/health/service/web") == index)
        try converge()
        #expect(try await a.json("/v1/catalog/service/web").at("0 Address")?.stringValue == "10.0.0.9")
    }

    @Test(
        "A deregistration beats an earlier registration that the node has not seen",
        arguments: [#"{"Node":"host","ServiceID":"a"}"#, #"{"Node":"host"}"#])
    func unseenService(deregistration: String) async throws {
        try await a.put("/v1/catalog/register", Self.service)
        try await a.put("/v1/catalog/register", Self.service.replacing("host", with: "host2"))
        tick()
        try await b.put("/v1/catalog/deregister", deregistration)
        try converge()
        #expect(a.registry.instances(namespace: .default).compactMap { $0.identity?.id } == ["host2:a"])
    }

    @Test("A delete beats an earlier put that the node has not seen", arguments: ["app/colour", "app/?recurse"])
    func unseenKey(target: String) async throws {
        try await a.put("/v1/kv/app/colour?flags=1", "red")
        tick()
        #expect(await b.send(.delete, "/v1/kv/" + target).status == .ok)
        try converge()
        #expect(a.registry.counts().entries == 0)
    }

    @Test("A TTL check's heartbeat is not a write")
    func heartbeat() async throws {
        try await a.register(#"{"Name":"web","Check":{"TTL":"30s","Status":"passing"}}"#)
        try await a.put("/v1/agent/check/pass/service:web")
        let context = a.registry.context()
        tick()
        try await a.put("/v1/agent/check/pass/service:web")
        #expect(a.registry.context() == context)
    }
}
