import Foundation
import RegdnsTestKit
import RegistryStore
import TLS
import Testing

@testable import RESP
@testable import RedisStore

/// Tests Redis outages, authentication, TLS and failover.
@Suite struct OutageTests {
    @Test func theMirrorSurvivesAnOutage() async throws {
        let redis = try await RedisProcess(["appendonly yes", "appendfsync always"])
        let fixture = try await RedisFixture(redis)
        try await fixture.store.apply([
            fixture.registration("s", "a", lease: .own(milliseconds: 1_000)), fixture.registration("s", "b"),
        ])
        try await redis.kill()
        try await fixture.until("a loss") { fixture.store.status.staleSeconds != nil }
        #expect(fixture.registry.deadlines.maxAnswerSeconds == 30)
        #expect(fixture.store.status.problem != nil && fixture.store.status.hasContent)
        await #expect {
            try await fixture.store.apply([fixture.registration("s", "c")])
        } throws: {
            if case .unavailable(let reason, _) = $0 as? RegistryError { reason.contains("Redis") } else { false }
        }
        await #expect(throws: RegistryError.self) { try await fixture.store.renew(namespace: .default, id: "a") }
        // The lease cannot be renewed during the outage, so the instance must stay.
        try await fixture.until("the time of a lease") {
            fixture.entry("a").flatMap { fixture.registry.leaseInfo(of: $0) }?.remainingMilliseconds == 0
        }
        #expect(fixture.entry("a") != nil && fixture.entry("b") != nil)
        try await redis.start()
        try await fixture.untilLive()
        #expect(fixture.registry.deadlines.maxAnswerSeconds == .max)
        try await fixture.until("the end of a lease") { fixture.entry("a") == nil }
        #expect(fixture.entry("b") != nil)
        try await fixture.store.apply([fixture.registration("s", "c")])
    }

    @Test func aHungRedisCountsAsAnOutage() async throws {
        let redis = try await RedisProcess()
        let fixture = try await RedisFixture(redis) {
            $0.server.responseTimeout = .seconds(1)
            $0.server.connectTimeout = .seconds(1)
        }
        // On a slow machine, a healthy Redis can miss these timeouts too.
        try await fixture.until("a write") { (try? await fixture.store.apply([fixture.registration("s", "a")])) != nil }
        try await fixture.untilLive()
        redis.pause()
        await #expect(throws: RegistryError.self) { try await fixture.store.apply([fixture.registration("s", "b")]) }
        try await fixture.until("a loss") { fixture.store.status.staleSeconds != nil }
        #expect(fixture.entry("a") != nil)
        redis.resume()
        try await fixture.untilLive()
    }

    /// The user of docs/guides/external-stores.md.
    private static let user =
        "user regdns on >s3cret ~reg:ns:* ~regdns:* resetchannels &__keyevent@0__:* -@all +get +set +del +mget +scan "
        + "+pttl +multi +exec +watch +subscribe +hello +auth"

    @Test func aUserNeedsFewRights() async throws {
        let redis = try await RedisProcess(["requirepass other", "notify-keyspace-events Exg$", Self.user])
        let credentials = RESPConfiguration.Credentials(user: "regdns", password: "s3cret")
        let fixture = try await RedisFixture(redis) { $0.server.credentials = credentials }
        try await fixture.store.apply([fixture.registration("s", "a"), fixture.registration("s", "b")])
        try await fixture.store.renew(namespace: .default, id: "a")
        let go = GoWriter(probe: try await redis.probe(credentials: .init(password: "other")))
        try await go.put("reg:ns:default:inst:c", GoWriter.value("c", "s"), seconds: 30)
        try await fixture.until("a registration") { fixture.entry("c") != nil }
        try await fixture.store.apply([fixture.deletion("s", "a")])
        let wrong = try RedisFixture(.servers([redis.server])) { $0.server.credentials = .init(password: "no") }
        try await wrong.until("a refusal") { wrong.store.status.problem?.contains("WRONGPASS") == true }
        #expect(!wrong.store.status.hasContent)
    }

    @Test func redisIsFollowedOverTLS() async throws {
        let authority = try await TestCA()
        let identity = try await authority.issue("redis", names: "IP:127.0.0.1")
        let redis = try await RedisProcess(
            [
                "tls-cert-file \(identity.certificate)", "tls-key-file \(identity.key)",
                "tls-ca-cert-file \(authority.certificate)", "tls-auth-clients no",
            ], isSecure: true)
        func client(_ authority: TestCA) throws -> ClientTLS {
            let authorities = Array(try Data(contentsOf: URL(filePath: authority.certificate)))
            return try ClientTLS(TLSMaterial(authorities: authorities, certificate: nil, key: nil), protocols: [])
        }
        let tls = try client(authority)
        let fixture = try await RedisFixture(redis) { $0.server.secure = { try tls.secure($0, host: $1) } }
        try await fixture.store.apply([fixture.registration("s", "a")])
        let other = try client(try await TestCA("Other"))
        let wrong = try RedisFixture(.servers([redis.server])) {
            $0.server.secure = { try other.secure($0, host: $1) }
        }
        try await wrong.until("a refusal") {
            wrong.store.status.problem?.contains("certificate is not trusted") == true
        }
    }

    @Test func theMasterThatSentinelNamesIsFollowed() async throws {
        let master = try await RedisProcess()
        _ = try await master.probe()
        let replica = try await RedisProcess(["replicaof 127.0.0.1 \(master.port)", "repl-diskless-sync-delay 0"])
        let sentinel = try await RedisProcess(
            [
                "sentinel monitor registry 127.0.0.1 \(master.port) 1", "sentinel down-after-milliseconds registry 500",
                "sentinel failover-timeout registry 3000",
            ], isSentinel: true)
        // Neither is a master, so skip the handshake that checks the role.
        let (watching, copy) = (try await sentinel.probe(isSentinel: true), try await replica.probe(isSentinel: true))
        let fixture = try RedisFixture(.sentinels([sentinel.server], master: "registry"))
        try await fixture.untilLive()
        #expect(fixture.store.status.endpoint == master.server.description)
        try await fixture.store.apply([fixture.registration("s", "a", lease: .permanent)])
        try await fixture.until("a replica that follows") {
            // The reply alternates field names and values.
            let facts = try await watching.call("SENTINEL replicas registry").elements?.first?.elements ?? []
            let copied = try await copy.call("EXISTS", "reg:ns:default:inst:a")
            return facts.map(\.string).contains("ok") && copied == .integer(1)
        }
        try await master.kill()
        try await fixture.until("the new master") {
            fixture.store.status.staleSeconds == nil && fixture.store.status.endpoint == replica.server.description
        }
        #expect(fixture.entry("a") != nil)
        try await fixture.store.apply([fixture.registration("s", "b")])

        let unknown = try RedisFixture(.sentinels([sentinel.server], master: "none"))
        try await unknown.until("a reason") {
            unknown.store.status.problem?.contains("no master named none") == true
        }
    }
}
