import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import HealthChecks

@Suite("Presence records that a store denies, or that a node no longer needs")
struct DeniedPresenceTests {
    private final class Counts: Sendable {
        let writes = Atomic(0)
        let failures = Atomic(0)
    }

    @Test("An optional record is tried once and silently, until something requires it", arguments: [true, false])
    func optionalRecord(addsChecks: Bool) async throws {
        let counts = Counts()
        let refusal: FakeExternalStore.Refusal = { _ in
            counts.writes.add(1, ordering: .relaxed)
            return .unavailable(reason: "Redis denied the write: NOPERM", retryAfterSeconds: 30)
        }
        let node = try MonitorFixture(membership: .shared("n1"), refusal: refusal)
        let membership = node.service.membership
        membership.setNeedsPresence(true, for: "consul", isOptional: true)
        var monitor = PresenceMonitor(
            registry: node.registry, writer: node.service.writer, membership: membership,
            clock: node.clock.registryClock, isStoreCurrent: { true },
            onFailure: { _ in counts.failures.add(1, ordering: .relaxed) })
        for _ in 0..<30 {
            node.clock.advance(milliseconds: 1_000)
            await monitor.step()
            #expect(membership.state(of: "n2") == .unknown)
        }
        let (writes, failures) = (counts.writes.load(ordering: .relaxed), counts.failures.load(ordering: .relaxed))
        #expect(writes == 1 && failures == 0)

        if addsChecks {
            membership.setNeedsPresence(true, for: "checks")
        } else {
            let key = Array("node/n2".utf8)
            try node.registry.apply([
                .put(namespace: Namespace.default.with(.health), key: key, value: .bytes([]), lease: .permanent)
            ])
        }
        await monitor.step()
        let reported = counts.failures.load(ordering: .relaxed)
        #expect(reported == 1)
    }

    @Test("A node that no longer needs its record announces that, so its peers report no failure")
    func withdrawal() async throws {
        let node = try MonitorFixture(membership: .shared("n1"))
        let membership = node.service.membership
        var monitor = PresenceMonitor(
            registry: node.registry, writer: node.service.writer, membership: membership,
            clock: node.clock.registryClock, isStoreCurrent: { true }, onFailure: { _ in })
        for isNeeded in [true, false, true] {
            membership.setNeedsPresence(isNeeded, for: "webhooks")
            await monitor.step()
            let record = node.registry.entry(namespace: PresenceRecord.namespace, key: PresenceRecord.key(of: "n1"))
            #expect(record?.storedValue == (isNeeded ? PresenceRecord.running : PresenceRecord.leaving))
        }
    }
}
