import HTTPServer
import RegistryStore
import Testing

@testable import Consul

@Suite("Consul API: quotas", .timeLimit(.minutes(1)))
struct QuotaTests {
    @Test("KV keys count towards the namespace capacity")
    func keys() async throws {
        var limits = RegistryLimits()
        limits.namespaceCapacity = 1
        let bench = try ConsulBench(limits: limits)
        try await bench.put("/v1/kv/a?flags=1", "1")
        #expect(await bench.ask(.put, "/v1/kv/b", "1").status == .forbidden)
        try await bench.put("/v1/kv/a", "2")
        try await bench.register(#"{"Name":"web","Checks":[{"TTL":"9s","Status":"passing"},{"TTL":"9s"}]}"#)
    }

    @Test("A tenant gets half of the free blocking queries")
    func blockingQueries() async throws {
        var limits = RegistryLimits()
        limits.hasTenants = true
        let bench = try ConsulBench(limits: limits, waitingMax: 2)
        let target = "/v1/catalog/services?index=\(try await bench.index("/v1/catalog/services"))"
        let first = Task { await bench.ask(.get, target) }
        try await bench.until { bench.door.counts.waiting == 1 }
        #expect(await bench.ask(.get, target + "&wait=1s").status == .tooManyRequests)
        #expect(bench.door.index.waitingSlot(for: Namespace("other")) != nil)
        first.cancel()
        _ = await first.value
        #expect(bench.door.index.waitingSlot(for: .default) != nil)
    }
}
