import Metrics
import RegistryStore
import Testing

@testable import RESP
@testable import RedisStore

/// The store moves to the current master while the previous one is still running.
@Suite struct FailoverTests {
    /// Longer than any test, so that only the mechanism under test can notice a change.
    private static let never: Int64 = 3_600_000

    @Test func aClosedCommandConnectionIsReplacedWithoutAScan() async throws {
        let redis = try await RedisProcess()
        let fixture = try await RedisFixture(redis) {
            $0.timings.scan = Self.never
            $0.server.pollInterval = .milliseconds(Self.never)
        }
        try await redis.probe().call("CLIENT KILL TYPE normal")
        try await fixture.until("a new connection") {
            fixture.store.extraMetrics.first { $0.name == "regdns_store_connects_total" }?.samples.first?.value == 2
        }
        try await fixture.untilLive()
        try await fixture.store.apply([fixture.registration("s", "a")])
    }

    @Test func aDemotedMasterIsLeftWithoutAWrite() async throws {
        let redis = try await RedisProcess()
        let other = try await RedisProcess()
        let fixture = try await RedisFixture(redis) { $0.server.pollInterval = .milliseconds(50) }
        try await redis.probe().call("REPLICAOF 127.0.0.1 \(other.port)")
        try await fixture.until("the demotion") { fixture.store.status.problem?.contains("is a replica") == true }
    }

    @Test func aPlannedFailoverIsFollowedByEventAndByPolling() async throws {
        // Sentinel cannot demote this server, so it keeps accepting writes like a master in a network partition.
        let old = try await RedisProcess([
            "rename-command SLAVEOF \"\"", "rename-command REPLICAOF \"\"", "repl-diskless-sync-delay 0",
        ])
        _ = try await old.probe()
        let new = try await RedisProcess(["replicaof 127.0.0.1 \(old.port)"])
        let replica = try await new.probe(isSentinel: true)
        let direct = try await RedisFixture(old)
        try await direct.until("replication") {
            try await replica.call("INFO replication").string?.contains("master_link_status:up") == true
        }
        let sentinel = try await RedisProcess(
            [
                "sentinel monitor registry 127.0.0.1 \(old.port) 1", "requirepass events",
                "user poller on >polls resetchannels -@all +auth +sentinel|get-master-addr-by-name",
            ], isSentinel: true)
        let admin = try await sentinel.probe(isSentinel: true)
        try await admin.call("AUTH events")
        let topology = RESPConfiguration.Topology.sentinels([sentinel.server], master: "registry")
        let subscriber = try RedisFixture(topology) {
            $0.server.sentinelCredentials = .init(password: "events")
            $0.server.pollInterval = .milliseconds(Self.never)
        }
        let poller = try RedisFixture(topology) {
            $0.server.sentinelCredentials = .init(user: "poller", password: "polls")
            $0.server.pollInterval = .milliseconds(50)
        }
        for fixture in [subscriber, poller] { try await fixture.untilLive() }
        try await direct.until("the failover") { (try? await admin.call("SENTINEL FAILOVER registry")) != nil }

        for (fixture, id) in [(subscriber, "a"), (poller, "b")] {
            try await fixture.until("the new master") {
                let status = fixture.store.status
                return status.staleSeconds == nil && status.endpoint == new.server.description
            }
            try await fixture.store.apply([fixture.registration("s", id)])
            try await fixture.until("the write") { (try? await new.probe().get("reg:ns:default:inst:\(id)")) != nil }
        }
    }

    @Test func aSentinelWithoutItsOwnCredentialsGetsTheMastersPassword() async throws {
        let master = try await RedisProcess(["requirepass shared"])
        let sentinel = try await RedisProcess(
            ["sentinel monitor registry 127.0.0.1 \(master.port) 1", "requirepass shared"], isSentinel: true)
        let topology = RESPConfiguration.Topology.sentinels([sentinel.server], master: "registry")
        try await RedisFixture(topology) { $0.server.credentials = .init(password: "shared") }.untilLive()
        let wrong = try RedisFixture(topology) { $0.server.credentials = .init(password: "other") }
        try await wrong.until("the refusal") {
            wrong.store.status.problem?.contains("no Sentinel password is configured") == true
        }
    }
}
