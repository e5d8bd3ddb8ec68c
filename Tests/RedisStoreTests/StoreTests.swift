import Foundation
import RegdnsTestKit
import RegistryStore
import Testing

@testable import RESP
@testable import RedisStore

/// Tests with a real Redis, both alone and shared with an Amalgam8 registry.
@Suite struct StoreTests {
    private static let key = "reg:ns:default:inst:a"

    // MARK: Writing

    @Test func aWriteIsInRedisAndTheMirrorWhenItReturns() async throws {
        let redis = try await RedisProcess()
        let (fixture, probe) = (try await RedisFixture(redis), try await redis.probe())
        let receipt = try await fixture.store.apply([fixture.registration("s", "a", metadata: #"{"k":1}"#)])
        #expect(receipt.changes.count == 1)
        let entry = try #require(fixture.entry("a"))
        #expect(entry.registration?.host == ServiceHost(text: "10.0.0.1") && entry.storedValue == nil)
        #expect(fixture.registry.leaseInfo(of: entry)?.lengthMilliseconds == 30_000)
        let value = try #require(try await probe.get(Self.key))
        #expect(value.hasPrefix(#"{"ID":"a","ServiceName":"s","Endpoint":{"Type":"tcp","Value":"10.0.0.1:80"},"#))
        #expect((29_000...30_000).contains(try #require(try await probe.timeToLive(Self.key))))

        try await fixture.store.apply([
            fixture.registration("s", "a", status: "OUT_OF_SERVICE", lease: .suspended(milliseconds: 30_000))
        ])
        #expect(try await probe.timeToLive(Self.key) == -1)
        #expect(fixture.entry("a").flatMap { fixture.registry.leaseInfo(of: $0) }?.isSuspended == true)

        try await fixture.store.apply([fixture.deletion("s", "a")])
        #expect(fixture.entry("a") == nil)
        #expect(try await probe.get(Self.key) == nil)
        await #expect(throws: RegistryError.self) { try await fixture.store.apply([fixture.deletion("s", "a")]) }
    }

    @Test func anInstanceMovesToAnotherServiceInOneWrite() async throws {
        let redis = try await RedisProcess()
        let fixture = try await RedisFixture(redis)
        try await fixture.store.apply([fixture.registration("s", "a")])
        try await fixture.store.apply([fixture.deletion("s", "a"), fixture.registration("t", "a")])
        #expect(fixture.registry.serviceNames(namespace: .default) == ["t"])
        // Such a write does not revive an instance that was deleted in the meantime.
        try await redis.probe().call("DEL", Self.key)
        await #expect(throws: RegistryError.self) {
            try await fixture.store.apply([fixture.deletion("t", "a"), fixture.registration("u", "a")])
        }
        #expect(fixture.entry("a") == nil)
    }

    /// Updates the way the Eureka API does: conditional on a version, and keeping the lease.
    @Test func aChangeOfAnOldVersionIsRefused() async throws {
        let redis = try await RedisProcess()
        let (fixture, probe) = (try await RedisFixture(redis) { $0.timings.scan = 600_000 }, try await redis.probe())
        try await fixture.store.apply([fixture.registration("s", "a", lease: .own(milliseconds: 50_000))])
        let version = try #require(fixture.entry("a")?.modRevision)
        func change(_ status: String, of version: Int64) async throws {
            try await fixture.store.apply([
                fixture.registration("s", "a", status: status, lease: .keep, preconditions: [.modRevision(version)])
            ])
        }
        // A renewal does not change the version.
        try await fixture.store.renew(namespace: .default, id: "a")
        try await change("STARTING", of: version)
        #expect(try #require(try await probe.timeToLive(Self.key)) > 40_000)
        let next = try #require(fixture.entry("a")?.modRevision)
        #expect(try await GoWriter(probe: probe).setStatus(Self.key, "OUT_OF_SERVICE", seconds: 50))
        await #expect(throws: RegistryError.self) { try await change("UP", of: next) }
        #expect(fixture.entry("a")?.instance?.status == "OUT_OF_SERVICE")
    }

    @Test func definitionsLieBesideTheInstances() async throws {
        let redis = try await RedisProcess()
        let (here, there) = (try await RedisFixture(redis), try await RedisFixture(redis))
        let namespace = Namespace.default.with(.definitions)
        let key = KeyLayout.definitionKey(of: "a:inst:b")
        let text = Array(#" {"x" : 1.0} "#.utf8)
        let put = Intent.put(namespace: namespace, key: key, value: .bytes(text), lease: .permanent)
        #expect(try await here.store.apply([put]).changes.map { $0.previous == nil } == [true])
        #expect(here.registry.entry(namespace: namespace, key: key)?.storedValue == text)
        #expect(try await redis.probe().get("reg:ns:default:def:a%3Ainst%3Ab") == String(decoding: text, as: UTF8.self))
        #expect(try await here.store.apply([put]).changes.isEmpty)

        // A definition can be read by name or found by a scan.
        try await there.store.fetchMissing(namespace: namespace, id: String(decoding: key, as: UTF8.self))
        #expect(there.registry.entry(namespace: namespace, key: key)?.storedValue == text)
        let late = try await RedisFixture(redis)
        #expect(late.registry.entry(namespace: namespace, key: key)?.storedValue == text)
        #expect(late.registry.instances(namespace: .default).isEmpty && late.registry.skippedValues().isEmpty)

        try await there.store.apply([.delete(namespace: namespace, key: key, preconditions: [.exists])])
        #expect(there.registry.entry(namespace: namespace, key: key) == nil)
        try await here.until("the end of the definition") { here.registry.entry(namespace: namespace, key: key) == nil }
    }

    /// Counts the keys other than the contact mark.
    private func keyCount(_ redis: RedisProcess) async throws -> Int? {
        let script = "return redis.call('DBSIZE') - redis.call('EXISTS', 'regdns:contact', 'regdns:dataset')"
        guard case .integer(let count) = try await redis.probe().call("EVAL", script, "0") else { return nil }
        return Int(count)
    }

    @Test func severalInstancesAreWrittenTogether() async throws {
        let redis = try await RedisProcess()
        let fixture = try await RedisFixture(redis)
        let receipt = try await fixture.store.apply((0..<20).map { fixture.registration("s", "i\($0)") })
        #expect(receipt.changes.count == 20)
        #expect(try await keyCount(redis) == 20)
    }

    @Test func unsupportedWritesAreRejectedWithAReason() async throws {
        let redis = try await RedisProcess()
        let fixture = try await RedisFixture(redis)
        let key = fixture.layout.primaryKey(service: "s", id: "a")
        let store = fixture.store
        let refused: [[Intent]] = [
            [.put(namespace: .default, key: key, value: .bytes([1]), lease: .permanent)],
            [.put(namespace: .default, key: key, value: nil, lease: .keep)],
            [.deleteRange(namespace: .default, lower: key, upper: nil)],
            [fixture.registration("s", "a", lease: .shared(LeaseID(1)))],
            [fixture.registration("s", "a", in: Namespace("a:inst:b"))],
            [fixture.registration("s", "a", preconditions: [.absent]), fixture.registration("s", "b")],
            [fixture.registration("s", "a", preconditions: [.exists, .modRevision(1)])],
        ]
        func isRefusedInWords(_ error: any Error) -> Bool {
            if case .invalid = error as? RegistryError { "\(error)".lowercased().contains("redis") } else { false }
        }
        for intents in refused {
            await #expect { try await store.apply(intents) } throws: { isRefusedInWords($0) }
        }
        await #expect {
            _ = try await store.grantLease(id: nil, milliseconds: 1, in: .default)
        } throws: {
            isRefusedInWords($0)
        }
        await #expect { _ = try await store.keepAlive(LeaseID(1), in: .default) } throws: { isRefusedInWords($0) }
        await #expect { try await store.revokeLease(LeaseID(1), in: .default) } throws: { isRefusedInWords($0) }
        #expect(try await keyCount(redis) == 0)
    }

    @Test func namespaceCapacityCountsLiveInstances() async throws {
        let redis = try await RedisProcess()
        var limits = RegistryLimits()
        limits.namespaceCapacity = 1
        let fixture = try await RedisFixture(redis, limits: limits)
        try await fixture.store.apply([fixture.registration("s", "a", lease: .own(milliseconds: 500))])
        await #expect(throws: RegistryError.limitExceeded(limit: "namespace_capacity", value: 2, bound: 1)) {
            try await fixture.store.apply([fixture.registration("s", "b")])
        }
        try await fixture.until("the end of a lease") { fixture.entry("a") == nil }
        try await fixture.store.apply([fixture.registration("s", "b")])
    }

    // MARK: Renewals

    @Test func aRenewalDoesNotReviveADeletedInstance() async throws {
        let redis = try await RedisProcess()
        let (fixture, probe) = (try await RedisFixture(redis), try await redis.probe())
        let go = GoWriter(probe: probe)
        // The instance is in Redis but not yet in this node's mirror.
        try await go.put(Self.key, GoWriter.value("a", "s", seconds: 50), seconds: 5)
        try await fixture.store.renew(namespace: .default, id: "a")
        #expect((49_000...50_000).contains(try #require(try await probe.timeToLive(Self.key))))
        let value = try #require(try await probe.get(Self.key))
        #expect(StoredInstance.isSame(Array(value.utf8), Array(GoWriter.value("a", "s", seconds: 50).utf8)))
        #expect(!value.contains("2026-01-02T03:04:05.678901234+01:00\",\"TTL"))
        #expect(fixture.entry("a") != nil)

        try await probe.call("DEL", Self.key)
        await #expect(throws: RegistryError.notFound(key: Array(Self.key.utf8))) {
            try await fixture.store.renew(namespace: .default, id: "a")
        }
        #expect(fixture.entry("a") == nil)
        #expect(try await probe.get(Self.key) == nil)
        for foreign in ["SET \(Self.key) {}", "HSET \(Self.key) field value"] {
            try await probe.call("DEL", Self.key)
            try await probe.call(foreign)
            await #expect(throws: RegistryError.notFound(key: Array(Self.key.utf8))) {
                try await fixture.store.renew(namespace: .default, id: "a")
            }
        }
    }

    /// Two registries renew one instance continuously while a third changes it, and no change is lost.
    @Test func renewalsOfTwoRegistriesKeepTheChangesOfAThird() async throws {
        let redis = try await RedisProcess()
        let (one, two, three) = (
            try await RedisFixture(redis), try await RedisFixture(redis), try await RedisFixture(redis)
        )
        try await one.store.apply([one.registration("s", "a")])
        let renewing = Task {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for store in [one.store, two.store] {
                    group.addTask {
                        while !Task.isCancelled {
                            do throws(RegistryError) {
                                try await store.renew(namespace: .default, id: "a")
                            } catch .unavailable {
                                // Every attempt conflicted. Retry, as a client would.
                            }
                        }
                    }
                }
                try await group.waitForAll()
            }
        }
        let probe = try await redis.probe()
        for number in 0..<100 {
            // Every second change takes the instance out of service, so that it does not expire.
            let isOut = number % 2 == 1
            try await three.store.apply([
                three.registration(
                    "s", "a", status: isOut ? "OUT_OF_SERVICE" : "UP", metadata: "\(number)",
                    lease: isOut ? .suspended(milliseconds: 30_000) : .own(milliseconds: 30_000))
            ])
            // A concurrent renewal may overwrite the change briefly.
            try await three.until("change \(number)") {
                let value = try await probe.get(Self.key) ?? ""
                let stays = try await probe.timeToLive(Self.key) == -1
                return try stays == isOut
                    && StoredInstance(Array(value.utf8), id: "a", address: RedisFixture.address).registration
                        .instance?.metadata == Array("\(number)".utf8)
            }
        }
        renewing.cancel()
        try await renewing.value
        for fixture in [one, two, three] {
            try await fixture.until("the last change") { fixture.entry("a")?.instance?.metadata == Array("99".utf8) }
        }
    }

    // MARK: Other writers

    @Test func whatAnotherNodeRegisteredIsFound() async throws {
        let redis = try await RedisProcess()
        let (one, two) = (try await RedisFixture(redis), try await RedisFixture(redis) { $0.timings.scan = 600_000 })
        try await one.store.apply([one.registration("s", "a")])
        #expect(two.entry("a") == nil)
        try await two.store.fetchMissing(namespace: .default, id: "a")
        try await two.store.apply([two.deletion("s", "a")])
        try await one.until("a removal") { one.entry("a") == nil }
    }

    @Test(arguments: [true, false])
    func whatAmalgam8WritesIsFollowed(hasEvents: Bool) async throws {
        let redis = try await RedisProcess(hasEvents ? ["notify-keyspace-events Exg$"] : [])
        let (fixture, probe) = (try await RedisFixture(redis) { $0.timings.scan = 300 }, try await redis.probe())
        let go = GoWriter(probe: probe)
        let tenant = Namespace("t*")
        try await go.put(Self.key, GoWriter.value("a", "s"), seconds: 30)
        try await go.put("reg:ns:t*:inst:b", GoWriter.value("b", "s", seconds: 1), seconds: 1)
        try await go.put("reg:ns:default:inst:bad", "{", seconds: 30)
        try await go.put("other", "x", seconds: nil)
        try await fixture.until("registrations") { fixture.entry("a") != nil && fixture.entry("b", in: tenant) != nil }
        try await fixture.until("what is skipped") { fixture.registry.skippedValues().count == 1 }
        #expect(try await go.setStatus(Self.key, "OUT_OF_SERVICE", seconds: 30))
        try await fixture.until("a status") { fixture.entry("a")?.instance?.status == "OUT_OF_SERVICE" }
        try await fixture.until("an end") { fixture.entry("b", in: tenant) == nil }
        try await probe.call("DEL", Self.key)
        try await fixture.until("a removal") { fixture.entry("a") == nil }
        #expect(fixture.registry.inconsistency == nil)
        // Amalgam8 can update what this node wrote.
        try await fixture.store.apply([fixture.registration("s", "c")])
        #expect(try await go.setStatus("reg:ns:default:inst:c", "STARTING", seconds: 30))
        try await fixture.until("a status") { fixture.entry("c")?.instance?.status == "STARTING" }
    }

    @Test func manyInstancesAreRead() async throws {
        let redis = try await RedisProcess()
        let probe = try await redis.probe()
        let commands = (0..<1_200).map { number in
            RESPCommand(
                "SET", [Array("reg:ns:n\(number % 3):inst:i\(number)".utf8), Array(GoWriter.value("x", "s").utf8)],
                "EX 300")
        }
        _ = try await probe.connection.send(commands)
        let fixture = try await RedisFixture(redis)
        #expect(fixture.registry.counts().entries == 1_200)
        try await probe.call("FLUSHALL")
        try await fixture.until("an empty copy") { fixture.registry.counts().entries == 0 }
    }

    @Test func instancesExpireOnTime() async throws {
        let redis = try await RedisProcess()
        let fixture = try await RedisFixture(redis) { $0.timings.scan = 600_000 }
        let start = ContinuousClock.now
        try await fixture.store.apply([fixture.registration("s", "a", lease: .own(milliseconds: 1_000))])
        try await fixture.store.apply([fixture.registration("s", "b", lease: .own(milliseconds: 60_000))])
        try await fixture.until("the end of a lease") { fixture.entry("a") == nil }
        #expect(ContinuousClock.now - start >= .milliseconds(1_000))
        #expect(fixture.entry("b") != nil)
    }
}
