import RegdnsTestKit
import Testing

@testable import RegistryStore

@Suite("Tenants' shares of the reserve")
struct ReserveShareTests {
    private static let ceilings = MemoryCeilings(dividing: 400_000)
    private let store: Fixture
    private let other = Namespace("other")
    private let text = String(repeating: "x", count: 1_000)

    init() throws {
        var limits = RegistryLimits()
        (limits.ceilings, limits.hasTenants) = (Self.ceilings, true)
        store = try Fixture(limits: limits)
    }

    private func fill(_ tenant: Namespace) -> RegistryError? {
        refusal { for number in 0..<2_000 { try store.put(Array("/fill/\(number)".utf8), "", namespace: tenant) } }
    }

    private func drainHosts() -> RegistryError? {
        refusal { for number in 0..<2_000 { try store.registry.apply([.drain(.host(.name("h\(number)")))]) } }
    }

    @Test("Drains leave room for other tenants and for the tenant's own check results")
    func drains() throws {
        try store.register(.checked())
        #expect(drainHosts()?.memoryLimitText?.hasPrefix("the namespace is full") == true)
        try store.report(.critical, output: text)
        try store.register("web", "a", namespace: other)
        #expect(store.registry.counts().usedBytes < Self.ceilings.clientBytes / 16 * 15)
    }

    @Test("A full tenant records health, up to its allowance, after others have filled the rest")
    func allowance() throws {
        try store.register(.checked())
        for tenant in [.default, other, Namespace("third")] { #expect(fill(tenant) != nil) }
        try store.report(.critical, output: String(repeating: text, count: 4))
        #expect(refusal { try store.report(.passing, output: String(repeating: text, count: 12)) } != nil)
        try store.registry.apply([.drain(.instance(id: "a"), in: other)])
        #expect(store.registry.locked { $0.core.reserveBaselines.count } == 2)
        try store.registry.apply([.deleteRange(namespace: .default, lower: [1], upper: nil)])
        #expect(store.registry.locked { Array($0.core.reserveBaselines.keys) } == [other])
    }

    @Test("A host's drain is charged for the overlays on its raw values")
    func overlays() throws {
        for number in 0..<100 { try store.put(store.key("web/i\(number)"), #"{"host":"10.0.0.1"}"#) }
        let host = DrainRecord.Target.host(ServiceHost(text: "10.0.0.1"))
        #expect(refusal { try store.registry.apply([.drain(host, reason: text)]) }?.memoryLimitText != nil)
        try store.registry.apply([.drain(host)])
        #expect(store.registry.counts().usedBytes < Self.ceilings.clientBytes)
    }

    @Test("Without a memory limit, health cannot fill the store's fixed limit either")
    func fixedLimit() throws {
        var limits = RegistryLimits()
        (limits.maxMemoryBytes, limits.hasTenants) = (16_000, true)
        let store = try Fixture(limits: limits)
        try store.register(.checked())
        #expect(refusal { try store.report(.critical, output: String(repeating: text, count: 16)) } != nil)
        try store.register("web", "a", namespace: other)
    }
}
