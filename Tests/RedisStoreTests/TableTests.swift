import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import RedisStore

/// Tests how replies update the registry, in any processing order.
@Suite struct TableTests {
    private let clock = VirtualClock()
    private let registry: Registry
    private let table: InstanceTable

    init() throws {
        let layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        registry = Registry(layout: layout, node: "n", origin: 1, clock: clock.registryClock, isMirror: true)
        table = InstanceTable(registry: registry, clock: clock.registryClock, address: RedisFixture.address)
        table.begin()
    }

    private func take(_ id: String, _ value: String?, remaining: Int64? = 30_000, serial: UInt64) {
        let reading = InstanceTable.Reading(
            key: RedisKey(.default, id: id).bytes, value: value.map { Array($0.utf8) }, remaining: remaining)
        table.take([reading], serial: serial)
        #expect(registry.inconsistency == nil)
    }

    private func status(_ id: String) -> String? { registry.entry(namespace: .default, id: id)?.instance?.status }

    @Test func theLatestReplyWins() {
        take("a", GoWriter.value("a", "s", status: "STARTING"), serial: 5)
        take("a", GoWriter.value("a", "s", status: "UP"), serial: 4)
        #expect(status("a") == "STARTING")
        take("a", nil, serial: 7)
        take("a", GoWriter.value("a", "s"), serial: 6)
        #expect(status("a") == nil)
        take("a", GoWriter.value("a", "s"), serial: 8)
        #expect(status("a") == "UP")
    }

    @Test func aReplyThatIsAppliedLateDoesNotHideAnExpiry() {
        let (key, readAt) = (RedisKey(.default, id: "a").bytes, clock.now)
        clock.advance(milliseconds: 2_000)
        let value = Array(GoWriter.value("a", "s").utf8)
        table.take([.init(key: key, value: value, remaining: 3_000)], serial: 1, readAt: readAt)
        clock.advance(milliseconds: 1_000)
        let removal = table.take([.init(key: key, value: nil, remaining: nil)], serial: 2)
        #expect(removal.changes.map(\.kind) == [.expiry])
    }

    @Test func overflowingRemovalsDoNotHideInstances() {
        let removals = (0...100_000).map { number in
            InstanceTable.Reading(key: Array("\(number)".utf8), value: nil, remaining: nil)
        }
        let registration = InstanceTable.Reading(
            key: RedisKey(.default, id: "a").bytes, value: Array(GoWriter.value("a", "s").utf8), remaining: 30_000)
        table.take(removals + [registration], serial: 5)
        #expect(status("a") == "UP")
        take("b", GoWriter.value("b", "s"), serial: 4)
        #expect(status("b") == nil)
        take("b", GoWriter.value("b", "s"), serial: 6)
        #expect(status("b") == "UP")
    }

    @Test func aRenewalPublishesNothing() throws {
        take("a", GoWriter.value("a", "s"), serial: 1)
        let entry = try #require(registry.entry(namespace: .default, id: "a"))
        clock.advance(milliseconds: 20_000)
        #expect(registry.leaseInfo(of: entry)?.remainingMilliseconds == 10_000)
        let revision = registry.revision
        take("a", GoWriter.value("a", "s", lastRenewal: "2026-01-02T03:04:25+01:00"), serial: 2)
        #expect(registry.revision == revision)
        #expect(registry.leaseInfo(of: entry)?.remainingMilliseconds == 30_000)
        #expect(table.due() == [])
    }

    @Test func anInstanceMovesToAnotherService() {
        take("a", GoWriter.value("a", "s"), serial: 1)
        take("a", GoWriter.value("a", "t"), serial: 2)
        #expect(registry.serviceNames(namespace: .default) == ["t"])
    }

    @Test func anOutOfServiceInstanceHasASuspendedLease() throws {
        take("a", GoWriter.value("a", "s", status: "OUT_OF_SERVICE", seconds: 25), remaining: nil, serial: 1)
        let entry = try #require(registry.entry(namespace: .default, id: "a"))
        let lease = try #require(registry.leaseInfo(of: entry))
        #expect(lease.isSuspended && lease.lengthMilliseconds == 25_000 && lease.renewedAt == 1_767_319_445_678)
        clock.advance(milliseconds: 3_600_000)
        #expect(table.due() == [])
        take("a", GoWriter.value("a", "s", seconds: 25), remaining: 25_000, serial: 2)
        #expect(registry.leaseInfo(of: entry)?.isSuspended == false)
    }

    @Test func aKeyWithoutAnExpiryIsReadAgainOnTime() {
        take("a", GoWriter.value("a", "s", seconds: 10), remaining: nil, serial: 1)
        clock.advance(milliseconds: 9_000)
        #expect(table.due() == [])
        clock.advance(milliseconds: 1_200)
        #expect(table.due() == [RedisKey(.default, id: "a").bytes])
    }

    @Test func anInvalidValueIsReportedAsSkipped() {
        take("a", GoWriter.value("a", "s"), serial: 1)
        take("a", "{", serial: 2)
        #expect(status("a") == nil)
        #expect(registry.skippedValues().map { String(decoding: $0.key, as: UTF8.self) } == ["reg:ns:default:inst:a"])
        take("a", GoWriter.value("a", "s"), serial: 3)
        #expect(status("a") == "UP" && registry.skippedValues().isEmpty)
        take("b", "{", serial: 4)
        take("b", nil, serial: 5)
        #expect(registry.skippedValues().isEmpty)
    }

    @Test func keysMissingFromAScanAreReadIndividually() {
        take("a", GoWriter.value("a", "s"), serial: 1)
        take("b", GoWriter.value("b", "s"), serial: 3)
        #expect(table.keys(olderThan: 2) == [RedisKey(.default, id: "a").bytes])
    }
}
