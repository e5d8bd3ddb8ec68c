import APISupport
import DNSWire
import RegistryStore
import Synchronization
import Testing

@Suite struct ScopeRecordTests {
    private final class Fixture: Sendable {
        let now = Atomic<Int64>(1_000)
        let missingMembers = Mutex<[String]>([])
        let registry: Registry

        init(ceilings: MemoryCeilings? = nil) throws {
            var limits = RegistryLimits()
            limits.ceilings = ceilings
            registry = Registry(
                layout: KeyLayout(prefix: "skydns", domain: try .init("test")), node: "n1", origin: 1, limits: limits)
        }

        func sweeper(maxUnused: Int = 10) -> ScopeRecordSweeper {
            let clock = RegistryClock(
                monotonicMilliseconds: { self.now.load(ordering: .relaxed) }, unixMilliseconds: { 0 })
            return ScopeRecordSweeper(
                .confinedKeys(of: registry), registry: registry, writer: registry, clock: clock, maxUnused: maxUnused,
                missingMembers: { self.missingMembers.withLock { $0 } })
        }

        func key(_ number: Int) -> [UInt8] { Array("/skydns/test/pay/shop/x\(number)".utf8) }

        func confine(_ number: Int) throws {
            let scope = TokenScope(services: ["shop"], keyPrefixes: [], isReadOnly: false)
            try registry.apply([#require(registry.confinement(ofKey: key(number), in: .default, writtenWith: scope))])
        }

        var confined: [Int] {
            (1...3).filter {
                registry.entry(namespace: Namespace.default.with(.health), key: ConfinedKey.recordKey(of: key($0)))
                    != nil
            }
        }
    }

    @Test func aRecordOutlivesItsKeyByFiveMinutes() async throws {
        let fixture = try Fixture()
        let sweeper = fixture.sweeper()
        for number in 1...3 { try fixture.confine(number) }
        try fixture.registry.apply([
            .put(namespace: .default, key: fixture.key(1), value: .bytes([]), lease: .permanent)
        ])
        await sweeper.sweep()
        fixture.now.add(299_999, ordering: .relaxed)
        await sweeper.sweep()
        #expect(fixture.confined == [1, 2, 3])
        // A client is about to write this key again.
        try fixture.confine(2)
        fixture.now.add(1, ordering: .relaxed)
        await sweeper.sweep()
        #expect(fixture.confined == [1, 2])
    }

    @Test func theOldestUnusedRecordsAreRemovedEarly() async throws {
        let fixture = try Fixture()
        let sweeper = fixture.sweeper(maxUnused: 2)
        for number in 1...3 {
            try fixture.confine(number)
            fixture.now.add(1, ordering: .relaxed)
            await sweeper.sweep()
        }
        #expect(fixture.confined == [2, 3])
    }

    @Test(arguments: [true, false])
    func aRecordWaitsForAMissingMember(returns: Bool) async throws {
        let fixture = try Fixture()
        let sweeper = fixture.sweeper()
        func sweep(after milliseconds: Int64) async -> [Int] {
            fixture.now.add(milliseconds, ordering: .relaxed)
            await sweeper.sweep()
            return fixture.confined
        }
        try fixture.confine(1)
        fixture.missingMembers.withLock { $0 = ["n2"] }
        #expect(await sweep(after: 0) == [1])
        #expect(await sweep(after: returns ? 3_600_000 : 7 * 24 * 3_600_000 - 1) == [1])
        if returns { fixture.missingMembers.withLock { $0 = [] } }
        #expect(await sweep(after: 299_999) == [1])
        #expect(await sweep(after: 1) == [])
    }

    @Test(arguments: [(80, false, true), (80, true, false), (400, true, true), (20, false, false)])
    func unusedRecordsMakeRoom(count: Int, missesMember: Bool, areRemoved: Bool) async throws {
        let fixture = try Fixture(ceilings: MemoryCeilings(dividing: 400_000))
        let sweeper = fixture.sweeper(maxUnused: 1_000)
        fixture.missingMembers.withLock { $0 = missesMember ? ["n2"] : [] }
        // The first has a key, the second is the oldest without one, and the third is the latest.
        for number in [1, 2] + Array(4...count) + [3] { try fixture.confine(number) }
        try fixture.registry.apply([
            .put(namespace: .default, key: fixture.key(1), value: .bytes([]), lease: .permanent)
        ])
        await sweeper.sweep()
        #expect(fixture.confined == [1, 2, 3])
        fixture.now.add(1_000, ordering: .relaxed)
        await sweeper.sweep()
        #expect(fixture.confined == (areRemoved ? [1, 3] : [1, 2, 3]))
        #expect(fixture.registry.excessScopeRecordBytes(of: .key, onlyIfNearlyFull: missesMember).isEmpty)
    }

    @Test func aRecordWaitsForAKeyThatAPeerMayStillSend() async throws {
        let fixture = try Fixture()
        let sweeper = fixture.sweeper(maxUnused: 0)
        fixture.registry.startReplicating()
        for number in 1...2 { try fixture.confine(number) }
        try fixture.registry.apply([.delete(namespace: .default, key: fixture.key(2))])
        for (milliseconds, expected) in [(Int64(0), [1, 2]), (29_999, [1]), (1, [])] {
            fixture.now.add(milliseconds, ordering: .relaxed)
            await sweeper.sweep()
            #expect(fixture.confined == expected)
        }
    }

    @Test(arguments: [true, false])
    func anExcessOfUnusedRecordsIsSweptAgain(isComplete: Bool) async throws {
        let fixture = try Fixture(ceilings: MemoryCeilings(dividing: 400_000))
        for number in 1...80 { try fixture.confine(number) }
        fixture.registry.completeness.set(.refusedEntries, to: !isComplete)
        #expect(await !fixture.sweeper().sweep())
        let inUse = ScopeRecordSweeper.Kind(
            of: .key, prefix: ConfinedKey.recordPrefix, retentionMilliseconds: 0, gauge: ("", "")
        ) { _, _ in true }
        let clock = RegistryClock(monotonicMilliseconds: { 0 }, unixMilliseconds: { 0 })
        let sweeper = ScopeRecordSweeper(inUse, registry: fixture.registry, writer: fixture.registry, clock: clock)
        #expect(await sweeper.sweep() == isComplete)
    }

    @Test func anIncompleteNodeRemovesNothing() async throws {
        let fixture = try Fixture()
        let sweeper = fixture.sweeper(maxUnused: 0)
        try fixture.confine(1)
        fixture.registry.completeness.set(.refusedEntries, to: true)
        for _ in 1...2 {
            await sweeper.sweep()
            fixture.now.add(300_000, ordering: .relaxed)
        }
        #expect(fixture.confined == [1])
    }

    @Test(arguments: [
        (["pay*"], ["pay"], true), (["pay*"], ["pay-*"], true), (["pay"], ["pay*"], false),
        (["pay-*"], ["pay*"], false),
        (["pay"], ["pay", "shop"], false),
    ])
    func oneScopeIncludesAnother(wider: [String], narrower: [String], isIncluded: Bool) {
        func scope(_ services: [String]) -> TokenScope {
            TokenScope(services: services, keyPrefixes: [], isReadOnly: false)
        }
        #expect(scope(wider).includes(scope(narrower)) == isIncluded)
    }
}
