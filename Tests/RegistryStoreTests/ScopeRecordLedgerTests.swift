import RegdnsTestKit
import Testing

@testable import RegistryStore

@Suite("Memory of scope records")
struct ScopeRecordLedgerTests {
    /// One array for all keys, because the estimate includes its capacity, which the allocator chooses.
    private let value = Array(#"{"host":"10.0.0.1"}"#.utf8)

    private func makeStore(hasCeilings: Bool = true) throws -> Registry {
        var limits = RegistryLimits()
        limits.hasTenants = true
        if hasCeilings { limits.ceilings = MemoryCeilings(dividing: 400_000) } else { limits.maxMemoryBytes = 300_000 }
        return try Fixture(limits: limits).registry
    }

    private func key(_ number: Int) -> [UInt8] { Array("/skydns/local/skydns/east/web/x\(number)".utf8) }

    private func put(_ number: Int) -> Intent {
        .put(namespace: .default, key: key(number), value: .bytes(value), lease: .permanent)
    }

    private func record(_ number: Int, in tenant: Namespace = .default) -> Intent {
        ConfinedKey(key: key(number), levels: 1).put(in: tenant)
    }

    /// Returns the number of batches that fit.
    private func fill(_ registry: Registry, _ batch: (Int) -> [Intent]) -> Int {
        (0..<10_000).prefix { (try? registry.apply(batch($0))) != nil }.count
    }

    @Test(arguments: [true, false])
    func theRecordOfAKeyTakesNoRoom(hasCeilings: Bool) throws {
        let (plain, scoped) = (try makeStore(hasCeilings: hasCeilings), try makeStore(hasCeilings: hasCeilings))
        let count = fill(plain) { [put($0)] }
        #expect(count > 100 && fill(scoped) { [record($0), put($0)] } == count)
        #expect(scoped.counts().usedBytes == plain.counts().usedBytes)
        for number in 0..<count { try plain.apply([record(number)]) }
    }

    @Test(arguments: [true, false])
    func recordsWithoutKeysCountBeyondTheAllowance(hasCeilings: Bool) throws {
        let registry = try makeStore(hasCeilings: hasCeilings)
        try registry.apply((0..<50).map { record($0) })
        #expect(registry.counts().usedBytes == 0)
        // The tenant's share and the allowance add up to 300,000 bytes, and a record has 708.
        #expect((420...425).contains(fill(registry) { [record($0)] }))
        try registry.apply([record(0, in: Namespace("other"))])
        #expect(Array(registry.excessScopeRecordBytes(of: .key, onlyIfNearlyFull: false).keys) == [.default])
        try registry.apply([.deleteRange(namespace: .default.with(.health), lower: [], upper: nil)])
        #expect(
            registry.counts().usedBytes == 0
                && registry.excessScopeRecordBytes(of: .key, onlyIfNearlyFull: false).isEmpty)
    }

    @Test func anOlderPeerGetsRecordsOnlyWhileItHasRoom() throws {
        let registry = try makeStore()
        registry.setHasOlderPeers(true)
        #expect(registry.shouldAddScopeRecord(isOptional: false))
        _ = fill(registry) { [put($0)] }
        #expect(!registry.hasOmittedScopeRecords)
        #expect(!registry.shouldAddScopeRecord(isOptional: false) && registry.hasOmittedScopeRecords)
        registry.setHasOlderPeers(false)
        #expect(registry.shouldAddScopeRecord(isOptional: true))
    }
}
