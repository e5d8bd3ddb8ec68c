import Testing

@testable import RegistryStore

@Suite("Per-tenant quotas")
struct QuotaTests {
    private let a = Namespace("a")
    private let b = Namespace("b")

    private func fixture(_ change: (inout RegistryLimits) -> Void) throws -> Fixture {
        var limits = RegistryLimits()
        limits.hasTenants = true
        change(&limits)
        return try Fixture(limits: limits)
    }

    /// Repeats a write until it is rejected; returns how often it succeeded and the limit that stopped it.
    private func fill(_ write: (Int) throws -> Void) -> (count: Int, limit: String) {
        for count in 0..<1_000 {
            do {
                try write(count)
            } catch RegistryError.limitExceeded(let limit, _, _) {
                return (count, limit)
            } catch {
                return (count, "\(error)")
            }
        }
        return (1_000, "none")
    }

    private func key(_ number: Int) -> [UInt8] { Array("/k\(number)".utf8) }

    @Test("Plain keys count towards the capacity, separately from instances")
    func plainKeys() throws {
        let store = try fixture { $0.namespaceCapacity = 2 }
        #expect(fill { try store.put(key($0), "v", namespace: a) } == (2, "namespace_capacity"))
        #expect(fill { try store.register("web", "i\($0)", namespace: a) } == (2, "namespace_capacity"))
        try store.put(key(0), "overwritten", namespace: a)
        // Turning an instance into a plain key adds a plain key.
        let instance = store.layout.primaryKey(service: "web", id: "i0")
        #expect(refusal { try store.put(instance, "v", namespace: a) } != nil)
        try store.delete(key(0), namespace: a)
        try store.put(key(5), "v", namespace: a)
        // Consul KV keys with an external store; Consul's other records are not keys.
        #expect(fill { try store.put(key($0), "v", namespace: b.with(.consul)) } == (2, "namespace_capacity"))
        try store.put(Array("check/n/c".utf8), "v", namespace: b.with(.consul))
        #expect(store.inconsistency == nil)
    }

    @Test("A tenant cannot fill the store's memory", arguments: ["a", "default"])
    func memory(tenant: String) throws {
        let store = try fixture { $0.maxMemoryBytes = 80_000 }
        let value = String(repeating: "v", count: 1_000)
        let namespaces = [Namespace(tenant), Namespace(tenant, .consul)]
        #expect(fill { try store.put(key($0), value, namespace: namespaces[$0 % 2]) }.limit == "namespace_memory_bytes")
        #expect((68_000...70_000).contains(store.registry.counts().entryBytes))
        try store.put(key(0), value, namespace: b)
        // Writes that need no more memory still work.
        try store.put(key(0), String(repeating: "w", count: 1_000), namespace: namespaces[0])
        #expect(store.inconsistency == nil)
    }

    @Test("A tenant cannot take all entries, unless it is the only one")
    func entries() throws {
        let store = try fixture { $0.maxEntries = 80 }
        #expect(fill { try store.put(key($0), "v", namespace: a) } == (70, "namespace_entries"))
        try store.register("web", "1", namespace: b)
        let single = try fixture { ($0.maxEntries, $0.hasTenants) = (80, false) }
        #expect(fill { try single.put(key($0), "v") } == (80, "entries"))
    }

    @Test("A tenant cannot take all leases", arguments: ["a", "default"])
    func leases(name: String) throws {
        let (store, tenant) = (try fixture { $0.maxLeases = 80 }, Namespace(name))
        let granted = fill {
            _ = try store.registry.grantLease(id: LeaseID(Int64($0) + 1), milliseconds: 9, in: tenant)
        }
        #expect(granted == (70, "namespace_leases"))
        let own = fill { try store.put(key($0), "v", lease: .own(milliseconds: 9), namespace: tenant) }
        #expect(own == (0, "namespace_leases"))
        try store.registry.revokeLease(LeaseID(1), in: tenant)
        _ = try store.registry.grantLease(id: nil, milliseconds: 9, in: tenant)
        try store.register("web", "1", lease: .own(milliseconds: 9), namespace: b)
        #expect(store.inconsistency == nil)
    }

    @Test("A replicated key is not attached to another tenant's lease with the same ID")
    func replicatedLease() throws {
        let store = try fixture { _ in }
        _ = try store.registry.grantLease(id: LeaseID(7), milliseconds: 60_000, in: a)
        _ = store.registry.merge([
            RemoteOperation(
                namespace: b, key: key(0), version: Version(hlc: 1, kind: .write, origin: 99, sequence: 1),
                value: .bytes([1]),
                lease: .init(
                    id: LeaseID(7), milliseconds: 1_000, isShared: true, isSuspended: false, ownerNode: "other"))
        ])
        #expect(store.registry.lease(LeaseID(7))?.lengthMilliseconds == 60_000)
        try store.registry.revokeLease(LeaseID(7), in: a)
        #expect(store.entry(key(0), namespace: b) != nil && store.inconsistency == nil)
    }
}
