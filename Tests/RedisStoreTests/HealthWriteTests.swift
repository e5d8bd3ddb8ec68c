import JSON
import Metrics
import RegdnsTestKit
import RegistryStore
import Testing

@testable import RESP
@testable import RedisStore

/// Tests health changes and records with a real Redis.
@Suite struct HealthWriteTests {
    private static let key = "reg:ns:default:inst:a"
    private static let drain = Drain(reason: "reboot", since: 1)

    private func stored(_ probe: RedisProbe) async throws -> StoredInstance {
        let value = try #require(try await probe.get(Self.key))
        return try StoredInstance(Array(value.utf8), id: "a", address: RedisFixture.address)
    }

    @Test func anAmendmentKeepsTheExpiryAndReachesOtherNodes() async throws {
        let redis = try await RedisProcess()
        let (fixture, probe) = (try await RedisFixture(redis), try await redis.probe())
        try await GoWriter(probe: probe).put(Self.key, GoWriter.value("a", "s", seconds: 500), seconds: 100)
        try await fixture.store.fetchMissing(namespace: .default, id: "a")
        let before = try await stored(probe)
        let receipt = try await fixture.store.apply([fixture.amendment(.checked(.critical))])
        #expect(receipt.changes.map(\.current?.status) == ["DOWN"])
        #expect(try await probe.get(Self.key)?.contains(#""Status":"DOWN""#) == true)
        #expect((1...100_000).contains(try #require(try await probe.timeToLive(Self.key))))
        let after = try await stored(probe)
        #expect(after.lastRenewal == before.lastRenewal && after.leaseMilliseconds == 500_000)
        let entry = try #require(try await RedisFixture(redis).entry("a"))
        #expect(entry.health == .checked(.critical) && entry.instance?.ownerStatus == "UP" && entry.storedValue == nil)
    }

    @Test func registeringAgainOnAnotherNodeKeepsTheResults() async throws {
        let redis = try await RedisProcess()
        let (one, two) = (try await RedisFixture(redis), try await RedisFixture(redis) { $0.timings.scan = 600_000 })
        try await one.store.apply([one.registration("s", "a")])
        try await one.store.apply([one.amendment(.checked(.passing))])
        let entry = try #require(one.entry("a"))
        let again = try #require(entry.registration).withHealth(InstanceHealth(checks: entry.health?.checks ?? []))
        try await two.store.apply([.put(namespace: .default, key: entry.key, value: .registration(again), lease: .keep)]
        )
        #expect(two.entry("a")?.health == .checked(.passing))
    }

    @Test func aHealthChangeFailsAfterAWriteThatTheMirrorLacks() async throws {
        let redis = try await RedisProcess()
        let (fixture, probe) = (try await RedisFixture(redis) { $0.timings.scan = 600_000 }, try await redis.probe())
        for (status, expires) in [("STARTING", false), ("DOWN", true)] {
            try await fixture.store.apply([fixture.registration("s", "a")])
            let intent = expires ? try fixture.expiry() : try fixture.amendment(.checked(.critical))
            #expect(try await GoWriter(probe: probe).setStatus(Self.key, status, seconds: 30))
            await #expect { try await fixture.store.apply([intent]) } throws: {
                if case .preconditionFailed? = $0 as? RegistryError { true } else { false }
            }
            #expect(try await stored(probe).registration.instance?.ownerStatus == status)
        }
        try await fixture.store.apply([fixture.expiry()])
        #expect(try await probe.get(Self.key) == nil)
        #expect(fixture.entry("a") == nil)
    }

    @Test func aConcurrentWriteOfAClientAlwaysWins() async throws {
        let redis = try await RedisProcess()
        let (one, two, probe) = (try await RedisFixture(redis), try await RedisFixture(redis), try await redis.probe())
        for round in 0..<200 {
            try await one.store.apply([one.registration("s", "a")])
            let amendment = try one.amendment(.checked(.critical))
            async let amended = try? one.store.apply([amendment])
            // Vary the step of the amendment that the write coincides with.
            for _ in 0..<round % 4 { try await probe.call("PING") }
            try await two.store.apply([two.registration("s", "a", metadata: "\(round)")])
            _ = await amended
            #expect(try await stored(probe).registration.instance?.metadata == Array("\(round)".utf8))
        }
    }

    @Test func concurrentRenewalsDoNotUndoAnAmendment() async throws {
        let redis = try await RedisProcess()
        let (one, two, three) = (
            try await RedisFixture(redis), try await RedisFixture(redis), try await RedisFixture(redis)
        )
        let probe = try await redis.probe()
        try await one.store.apply([one.registration("s", "a")])
        for round in 0..<100 {
            let health = InstanceHealth.checked(round % 2 == 0 ? .critical : .passing)
            let amendment = try one.amendment(health)
            async let first: Void = two.store.renew(namespace: .default, id: "a")
            async let second: Void = three.store.renew(namespace: .default, id: "a")
            try await one.store.apply([amendment])
            _ = try await (first, second)
            #expect(try await stored(probe).registration.instance?.health == health)
            try await one.store.fetchMissing(namespace: .default, id: "a")
        }
    }

    /// A second edit would build on a value that a renewal has put back, however briefly.
    @Test func renewalsOfAnInstanceWithReportsNeverPutAnOldValueBack() async throws {
        let redis = try await RedisProcess()
        let (one, two, probe) = (try await RedisFixture(redis), try await RedisFixture(redis), try await redis.probe())
        let checks = try HealthCheck.list(from: .array([["type": "ttl", "ttl": "1h"]]))
        try await one.store.apply([one.registration("s", "a")])
        try await one.store.apply([one.amendment(InstanceHealth(checks: checks, node: "n"))])
        try await two.store.fetchMissing(namespace: .default, id: "a")
        let renewals = Task {
            while !Task.isCancelled { try? await two.store.renew(namespace: .default, id: "a") }
        }
        for round in 0..<300 {
            try await one.store.apply([one.amendment(InstanceHealth(checks: checks, node: "n\(round)"))])
            try await one.store.fetchMissing(namespace: .default, id: "a")
        }
        renewals.cancel()
        await renewals.value
        #expect(try await stored(probe).registration.instance?.health?.node == "n299")
        #expect(two.store.counters.restoredWrites.value == 0)
    }

    @Test func theLeaseOfADrainedInstanceKeepsRunning() async throws {
        let redis = try await RedisProcess()
        let (fixture, probe) = (try await RedisFixture(redis), try await redis.probe())
        try await fixture.store.apply([fixture.registration("s", "a")])
        try await fixture.store.apply([fixture.amendment(InstanceHealth(drain: Self.drain))])
        #expect(fixture.entry("a")?.status == "OUT_OF_SERVICE")
        // Amalgam8 removes the expiry of an instance with that status.
        try await probe.call("PERSIST", Self.key)
        let late = try await RedisFixture(redis)
        #expect(late.entry("a").flatMap { late.registry.leaseInfo(of: $0) }?.isSuspended == false)
        try await fixture.store.renew(namespace: .default, id: "a")
        #expect(try #require(try await probe.timeToLive(Self.key)) > 0)
        try await probe.call("PERSIST", Self.key)
        try await fixture.store.apply([fixture.amendment(nil)])
        #expect(try #require(try await probe.timeToLive(Self.key)) > 0)
    }

    @Test func expectedRecordsAreReadWithoutAScanUpToALimit() async throws {
        let redis = try await RedisProcess()
        let (fixture, probe) = (try await RedisFixture(redis) { $0.timings.scan = 600_000 }, try await redis.probe())
        let keys = (0...ExpectedKeys.maxKeys).map { EntryKey(Namespace("t", .health), Array("k\($0)".utf8)) }
        fixture.store.expectWrites(to: keys)
        for number in keys.indices.reversed() {
            try await probe.call("SET regdns:t:health:k\(number)", "0 {}")
        }
        try await fixture.until("the records") { fixture.registry.counts().entries == ExpectedKeys.maxKeys }
        let unpolled = fixture.store.extraMetrics.first { $0.name == "regdns_store_unpolled_keys_total" }
        #expect(unpolled?.samples.first?.value == 1)
    }

    @Test func aKeyIsExpectedUntilItsDeadline() {
        let expected = ExpectedKeys()
        #expect(expected.insert([1], until: 10) && expected.insert([2], until: 11))
        #expect(expected.current(at: 10) == [[2]])
    }

    @Test func recordsAreMirroredRenewedAndDeleted() async throws {
        let redis = try await RedisProcess()
        let (fixture, probe) = (try await RedisFixture(redis), try await redis.probe())
        let (health, policies, key) = (Namespace("a:inst:b", .health), Namespace("t", .policies), Array("n:1".utf8))
        let (leased, value) = ("regdns:a%3Ainst%3Ab:health:n:1", PutValue.bytes(Array("{}".utf8)))
        try await fixture.store.apply([
            .put(namespace: health, key: key, value: value, lease: .own(milliseconds: 500_000)),
            .put(namespace: policies, key: key, value: value, lease: .permanent),
        ])
        #expect(try await probe.get("regdns:t:policies:n:1") == "0 {}")
        try await probe.call("SET regdns:unrelated x")
        let other = try await RedisFixture(redis)
        let entry = try #require(other.registry.entry(namespace: health, key: key))
        #expect(other.registry.leaseInfo(of: entry)?.lengthMilliseconds == 500_000)
        #expect(other.registry.counts().entries == 2 && other.registry.skippedValues().isEmpty)

        try await probe.call("EXPIRE \(leased) 100")
        try await other.store.apply([.renew(namespace: health, key: key)])
        #expect(try #require(try await probe.timeToLive(leased)) > 100_000)
        #expect(other.registry.entry(namespace: health, key: key) === entry)
        try await probe.call("DEL", leased)
        await #expect(throws: RegistryError.notFound(key: key)) {
            try await other.store.apply([.renew(namespace: health, key: key)])
        }
        try await other.store.apply([.delete(namespace: policies, key: key, preconditions: [.exists])])
        #expect(try await probe.get("regdns:t:policies:n:1") == nil)
        try await other.store.apply([.put(namespace: health, key: key, value: value, lease: .own(milliseconds: 50))])
        try await other.until("the record's expiry") { other.registry.counts().entries == 0 }
    }

    @Test func aUserOfAnEarlierVersionStillMirrorsAndAmends() async throws {
        let user = "user old on >s3cret ~reg:ns:* -@all +get +set +del +mget +scan +pttl +multi +exec +hello +auth"
        let redis = try await RedisProcess([user])
        try await redis.probe().call("SET", "regdns:default:policies:s", "0 {}")
        let fixture = try await RedisFixture(redis) { $0.server.credentials = .init(user: "old", password: "s3cret") }
        try await fixture.store.apply([fixture.registration("s", "a")])
        try await fixture.store.apply([fixture.amendment(.checked(.critical))])
        #expect(fixture.entry("a")?.status == "DOWN")
    }
}

extension InstanceHealth {
    fileprivate static func checked(_ state: HealthState) -> InstanceHealth {
        InstanceHealth(
            checks: [HealthCheck(id: "tcp", kind: .tcp)],
            results: [CheckResult(id: "tcp", type: "tcp", state: state, output: "", since: 1)], node: "n")
    }
}

extension RedisFixture {
    fileprivate func amendment(_ health: InstanceHealth?) throws -> Intent {
        let entry = try #require(self.entry("a"))
        let registration = try #require(entry.registration).withHealth(health)
        return .amend(
            namespace: .default, key: entry.key, value: .registration(registration), modRevision: entry.modRevision)
    }

    fileprivate func expiry() throws -> Intent {
        let entry = try #require(self.entry("a"))
        return .expire(namespace: .default, key: entry.key, modRevision: entry.modRevision)
    }
}
