import JSON
import Metrics
import RegistryStore
import ServerRuntime
import Testing

@testable import APISupport
@testable import ConsulAPI

struct SummaryMemoryTests {
    private func overflows(of server: ConsulFixture) -> Double {
        let families = server.api.indexMemory.metrics()
        return families.first { $0.name == "regdns_consul_index_overflows_total" }?.samples.first?.value ?? -1
    }

    @Test("With an address for each instance, only the list of nodes exceeds the smallest memory limit")
    func manyAddresses() async throws {
        let server = try ConsulFixture(memory: MemoryPlan(limit: MemoryPlan.minLimit))
        for number in 0..<4_000 {
            let key = Array("/skydns/local/skydns/web/i\(number)".utf8)
            let value = Array(#"{"host":"10.0.\#(number / 256).\#(number % 256)"}"#.utf8)
            try server.registry.apply([.put(namespace: .default, key: key, value: .bytes(value), lease: .permanent)])
        }
        #expect(try await server.json("/v1/catalog/services").member("web") != nil)
        #expect(try await server.json("/v1/catalog/node-services/10.0.1.1").elements("Services").count == 1)
        #expect(try await server.json("/v1/health/state/critical").arrayValue == [])
        #expect(overflows(of: server) == 0)
        #expect(try await server.json("/v1/catalog/nodes").arrayValue?.count == 4_001)
        #expect(overflows(of: server) > 0)
    }
}
