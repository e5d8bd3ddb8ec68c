import DNSWire
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

struct UpdateTests {
    final class Counter: Sendable {
        let value = Atomic(0)
    }

    let clock = VirtualClock()
    let key = Array("/counter".utf8)

    func registry(isMirror: Bool = false) throws -> Registry {
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        return Registry(layout: layout, node: "n1", origin: 1, clock: clock.registryClock, isMirror: isMirror)
    }

    func increment(in registry: Registry) -> [Intent] {
        let entry = registry.entry(namespace: .default, key: key)
        let value = (entry?.storedValue?.first ?? 0) + 1
        return Intent.put(.bytes([value]), at: key, in: .default, lease: .permanent, over: entry)
    }

    @Test("No concurrent update is lost")
    func concurrent() async throws {
        let registry = try registry()
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<64 {
                group.addTask {
                    try await registry.update(through: registry) { () async throws(RegistryError) in
                        let intents = increment(in: registry)
                        await Task.yield()
                        return intents
                    }
                }
            }
        }
        #expect(registry.entry(namespace: .default, key: key)?.storedValue == [64])
    }

    @Test("An update gives up after 10 s of conflicts", arguments: [9, 10])
    func deadline(conflicts: Int) async throws {
        let registry = try registry()
        let remaining = Atomic(conflicts)
        let store = FakeExternalStore(
            registry,
            refusal: { _ in
                guard remaining.subtract(1, ordering: .relaxed).oldValue > 0 else { return nil }
                clock.advance(milliseconds: 1_000)
                return .preconditionFailed(index: 0, precondition: .absent, current: nil)
            })
        var failure: RegistryError?
        do {
            try await registry.update(through: store) { () throws(RegistryError) in increment(in: registry) }
        } catch {
            failure = error
        }
        #expect(failure == (conflicts < 10 ? nil : .contended))
        #expect(registry.entry(namespace: .default, key: key)?.storedValue == (conflicts < 10 ? [1] : nil))
    }

    @Test("With an external store, writers of one key take turns, and a queue that advances does not time out")
    func turns() async throws {
        let (mirror, remote) = (try registry(isMirror: true), try registry())
        let writes = Atomic(0)
        let plans = Counter()
        let store = FakeExternalStore(
            remote,
            refusal: { _ in
                writes.add(1, ordering: .relaxed)
                clock.advance(milliseconds: 100)
                return nil
            })
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<200 {
                group.addTask {
                    try await mirror.update(through: store) { () async throws(RegistryError) in
                        let intents = increment(in: remote)
                        // All plan the same write first, and none plans again until the others are queued.
                        let isRepeated = plans.value.add(1, ordering: .relaxed).newValue > 200
                        while plans.value.load(ordering: .relaxed) < 200
                            || isRepeated && mirror.updates.count + value(in: remote) < 200
                        { await Task.yield() }
                        return intents
                    }
                }
            }
        }
        #expect(remote.entry(namespace: .default, key: key)?.storedValue == [200])
        #expect(writes.load(ordering: .relaxed) <= 202)
    }

    func value(in registry: Registry) -> Int {
        Int(registry.entry(namespace: .default, key: key)?.storedValue?.first ?? 0)
    }
}
