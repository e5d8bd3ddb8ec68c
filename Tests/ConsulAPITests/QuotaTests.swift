import HTTPServer
import RegistryStore
import Testing

@testable import ConsulAPI

@Suite("Consul API: quotas", .timeLimit(.minutes(1)))
struct QuotaTests {
    @Test("KV keys count towards the namespace capacity")
    func keys() async throws {
        var limits = RegistryLimits()
        limits.namespaceCapacity = 1
        let fixture = try ConsulFixture(limits: limits)
        try await fixture.put("/v1/kv/a?flags=1", "1")
        #expect(await fixture.send(.put, "/v1/kv/b", "1").status == .forbidden)
        try await fixture.put("/v1/kv/a", "2")
        try await fixture.register(#"{"Name":"web","Checks":[{"TTL":"9s","Status":"passing"},{"TTL":"9s"}]}"#)
    }

    @Test("A tenant gets half of the free blocking queries")
    func blockingQueries() async throws {
        var limits = RegistryLimits()
        limits.hasTenants = true
        let fixture = try ConsulFixture(limits: limits, maxWaiting: 2)
        let target = "/v1/catalog/services?index=\(try await fixture.index("/v1/catalog/services"))"
        let first = Task { await fixture.send(.get, target) }
        try await fixture.until { fixture.api.counts.waiting == 1 }
        #expect(await fixture.send(.get, target + "&wait=1s").status == .tooManyRequests)
        #expect(fixture.api.index.waitingSlot(for: Namespace("other")) != nil)
        first.cancel()
        _ = await first.value
        #expect(fixture.api.index.waitingSlot(for: .default) != nil)
    }
}
