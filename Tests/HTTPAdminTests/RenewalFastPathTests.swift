import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import HTTPServer

@Suite("Renewals on the event loop")
struct RenewalFastPathTests {
    private static let heartbeat = "/api/v1/instances/i1/heartbeat?holder=a"
    private static let report = "/api/v1/instances/i1/checks/ttl"
    private let fixture: APIFixture

    init() async throws {
        fixture = try APIFixture()
        try await register()
        // The first report ends the pending state, and differs from later ones.
        for _ in 0..<2 { try #require(await fixture.sendRequest(.put, Self.report).status == .ok) }
    }

    private func register(holder: String = "a", ttl: String = "10s") async throws {
        let more = #","instance_id":"i1","lease":10,"holder":"\#(holder)","checks":[{"type":"ttl","ttl":"\#(ttl)"}]"#
        _ = try await fixture.register("web", "10.0.0.1:80", more)
    }

    /// Whether a request succeeds without a task.
    private func isImmediate(_ target: String, _ body: String = "") -> Bool {
        let call = HTTPCall(
            method: .put, target: target, headers: [.contentType: "application/json"], body: Array(body.utf8))
        guard case .now(let response) = fixture.router.plan(call).response(to: call) else { return false }
        return response.status == .ok
    }

    @Test func repeatedRenewalsPublishNothing() {
        let revision = fixture.registry.revision
        for _ in 0..<3 {
            #expect(isImmediate(Self.heartbeat) && isImmediate(Self.report, #"{"state":"passing"}"#))
            fixture.clock.advance(milliseconds: 8_000)
            _ = fixture.registry.expireDue()
        }
        #expect(fixture.registry.revision == revision)
    }

    @Test func changesAreLeftToTheHandler() async throws {
        #expect(!isImmediate(Self.heartbeat + "b"))
        #expect(!isImmediate(Self.report, #"{"state":"warning"}"#) && !isImmediate(Self.report, #"{"output":"x"}"#))
        try await register(holder: "b", ttl: "5s")
        #expect(!isImmediate(Self.heartbeat) && !isImmediate(Self.report))
    }

    @Test(arguments: ["web", "db"], [heartbeat, report]) func scopeApplies(service: String, target: String) {
        let scope = TokenScope(services: [service], keyPrefixes: [], isReadOnly: false)
        let access = ScopedAccess(scope, in: .default, of: fixture.registry)
        #expect(ScopedAccess.$current.withValue(access) { isImmediate(target) } == (service == "web"))
    }

    @Test func replacedEntryIsNotRenewed() async throws {
        let entry = try #require(fixture.registry.entry(namespace: .default, id: "i1"))
        #expect(fixture.registry.tryRenew(entry) && !fixture.registry.tryRenew(entry, ifLasting: 1))
        try await register(holder: "b")
        #expect(!fixture.registry.tryRenew(entry))
    }
}
