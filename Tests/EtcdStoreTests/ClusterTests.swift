import EtcdMessages
import Foundation
import GRPC
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdStore

/// Tests with real etcd members. Each test looks up a key throughout and ends with the mirror equal to the cluster.
@Suite("Mirroring a real cluster", .serialized)
struct ClusterTests {
    private func service(_ number: Int) -> String { #"{"host":"10.0.0.\#(number % 250 + 1)","port":80}"# }

    private func path(_ number: Int) -> String { "/skydns/local/skydns/east/rails/\(number)" }

    /// A key that always exists.
    private static let steady = "steady/one"

    private func fill(_ probe: EtcdProbe, _ count: Int) async throws {
        try await probe.put("/skydns/local/skydns/\(Self.steady)", service(1))
        try await probe.put((0..<count).map { (path($0), service($0)) })
    }

    @Test("The installed etcd binaries have the expected versions", arguments: EtcdRelease.allCases)
    func releases(release: EtcdRelease) async throws {
        for program in [release.etcd, release.etcdctl] {
            let version = program == release.etcd ? "--version" : "version"
            let result = try await ChildProcess(
                program, [version], environment: ["PATH": "/usr/bin:/bin", "ETCDCTL_API": "3"]
            ).end()
            #expect(result.output.lowercased().contains("version: \(release.rawValue)."), "\(result.errors)")
        }
    }

    @Test("Puts, deletes, transactions and leases are mirrored")
    func follows() async throws {
        let cluster = try await EtcdCluster(1)
        let probe = EtcdProbe(cluster.members[0])
        try await fill(probe, 250)
        let fixture = try StoreFixture([cluster.members[0].endpoint])
        try await fixture.untilLive()
        try await fixture.untilEqual(probe)
        #expect(fixture.registry.deadlines.maxAnswerSeconds == .max)

        try await probe.put(path(1), "changed")
        try await probe.delete(path(2))
        let lease = try await probe.grant(seconds: 100)
        try await probe.put("/skydns/local/skydns/leased/a", service(3), lease: lease)
        try await probe.put("/other/prefix", "not followed")
        try await fixture.untilEqual(probe)
        try await fixture.until("the lease's length") { fixture.registry.lease(LeaseID(lease)) != nil }
        let info = try #require(fixture.registry.lease(LeaseID(lease)))
        #expect(info.lengthMilliseconds == 100_000)
        #expect(info.remainingMilliseconds ?? 0 > 90_000)
        let entry = try #require(fixture.entry("leased/a"))
        let bound = fixture.registry.deadlines.answerMilliseconds(
            entry.deadlineSlot, now: RegistryClock.system.monotonicMilliseconds())
        #expect((90_000...100_000).contains(bound))
        try await probe.revoke(lease)
        try await fixture.untilEqual(probe)
        #expect(fixture.entry("leased/a") == nil)
        #expect(fixture.registry.counts().leases == 0)
        await fixture.stop()
    }

    @Test("20,000 keys are listed in pages during concurrent writes", arguments: EtcdRelease.allCases)
    func pages(on release: EtcdRelease) async throws {
        let cluster = try await EtcdCluster(1, release: release)
        let probe = EtcdProbe(cluster.members[0])
        try await fill(probe, 20_000)
        let writer = Task {
            var revision: Int64 = 0
            var number = 0
            while !Task.isCancelled {
                revision = try await probe.put(path(number % 20_500), "round \(number)")
                number += 37
            }
            return revision
        }
        let fixture = try StoreFixture([cluster.members[0].endpoint])
        let observer = Batches()
        fixture.registry.addObserver(observer)
        try await fixture.untilLive()
        // The initial content arrives as one batch, never as a partial list.
        #expect(observer.sizes.first { $0 > 0 } ?? 0 >= 20_001)
        writer.cancel()
        _ = try? await writer.value
        try await fixture.untilEqual(EtcdProbe(cluster.members[0]))
        await fixture.stop()
    }

    @Test("The mirror stays in sync when the watched member dies and restarts", arguments: EtcdRelease.allCases)
    func memberRestarts(on release: EtcdRelease) async throws {
        let cluster = try await EtcdCluster(3, release: release)
        let probe = EtcdProbe(cluster.members[0])
        try await fill(probe, 50)
        let fixture = try StoreFixture(cluster.members.map(\.endpoint))
        try await fixture.untilLive()
        let lookups = Lookups(fixture, Self.steady)
        let endpoint = fixture.store.status.endpoint
        let watched = try #require(cluster.members.first { "\($0.endpoint)" == endpoint })
        let other = EtcdProbe(try #require(cluster.members.first { $0 !== watched }))
        try await watched.kill()
        try await fixture.until("the loss") { fixture.store.status.endpoint != endpoint }
        try await other.untilServing()
        try await other.put(path(3), "written while it was away")
        try await other.delete(path(4))
        try await fixture.untilLive()
        try await fixture.untilEqual(other)
        try await cluster.start(watched)
        try await EtcdProbe(watched).untilServing()
        try await other.put(path(5), "after")
        try await fixture.untilEqual(other)
        await lookups.end()
        await fixture.stop()
    }

    @Test("Pings detect a hung member, and the follower moves to another")
    func memberHangs() async throws {
        let cluster = try await EtcdCluster(3)
        try await fill(EtcdProbe(cluster.members[0]), 50)
        let fixture = try StoreFixture(cluster.members.map(\.endpoint)) {
            $0.client.keepaliveInterval = .seconds(1)
            $0.client.keepaliveDeadline = .seconds(2)
        }
        try await fixture.untilLive()
        let lookups = Lookups(fixture, Self.steady)
        let endpoint = fixture.store.status.endpoint
        let watched = try #require(cluster.members.first { "\($0.endpoint)" == endpoint })
        let other = EtcdProbe(try #require(cluster.members.first { $0 !== watched }))
        watched.pause()
        try await other.untilServing()
        try await other.put(path(3), "written while it hangs")
        try await fixture.untilEqual(other)
        #expect(fixture.store.status.endpoint != endpoint)
        watched.resume()
        await lookups.end()
        await fixture.stop()
    }

    @Test(
        "Without a quorum, names still resolve and writes fail quickly, until the cluster recovers",
        arguments: EtcdRelease.allCases)
    func majorityStops(on release: EtcdRelease) async throws {
        let cluster = try await EtcdCluster(3, release: release)
        let probe = EtcdProbe(cluster.members[0])
        try await fill(probe, 50)
        let fixture = try StoreFixture([cluster.members[0].endpoint])
        try await fixture.untilLive()
        try await fixture.store.apply([fixture.registration("web", "i-1", lease: .own(milliseconds: 60_000))])
        let lookups = Lookups(fixture, Self.steady)
        cluster.members[1].pause()
        cluster.members[2].pause()
        try await fixture.until("staleness") { fixture.store.status.staleSeconds ?? 0 > 0.3 }
        #expect(fixture.registry.deadlines.maxAnswerSeconds == 30)
        #expect(fixture.store.status.hasContent)
        let begin = ContinuousClock.now
        await #expect(throws: RegistryError.self) {
            try await fixture.store.apply([fixture.registration("web", "i-2", lease: .own(milliseconds: 60_000))])
        }
        await #expect(throws: RegistryError.self) { try await fixture.store.renew(namespace: .default, id: "i-1") }
        #expect(ContinuousClock.now - begin < .seconds(7))
        #expect(fixture.entry("web/i-1") != nil)
        cluster.members[1].resume()
        cluster.members[2].resume()
        try await fixture.untilLive()
        #expect(fixture.registry.deadlines.maxAnswerSeconds == .max)
        try await probe.put(path(7), "after the outage")
        try await fixture.untilEqual(probe)
        try await fixture.store.renew(namespace: .default, id: "i-1")
        await lookups.end()
        await fixture.stop()
    }

    @Test("A node that starts without a quorum loads one member's state")
    func coldStartWithoutQuorum() async throws {
        let cluster = try await EtcdCluster(3)
        let probe = EtcdProbe(cluster.members[0])
        try await fill(probe, 20)
        cluster.members[1].pause()
        cluster.members[2].pause()
        let fixture = try StoreFixture([cluster.members[0].endpoint]) { $0.timings.coldSerializable = 500 }
        try await fixture.until("content") { fixture.store.status.hasContent }
        #expect(fixture.entry(Self.steady) != nil)
        #expect(fixture.registry.deadlines.maxAnswerSeconds == 30)
        cluster.members[1].resume()
        cluster.members[2].resume()
        try await fixture.untilLive()
        try await probe.put(path(1), "after")
        try await fixture.untilEqual(probe)
        await fixture.stop()
    }

    /// Disconnects a store, runs `meanwhile` against the cluster, and waits for the store to catch up.
    private func unreachable(
        on release: EtcdRelease, _ meanwhile: (EtcdProbe, _ lease: Int64) async throws -> Void
    ) async throws -> StoreFixture {
        let cluster = try await EtcdCluster(1, release: release)
        let probe = EtcdProbe(cluster.members[0])
        try await fill(probe, 50)
        let lease = try await probe.grant(seconds: 600)
        try await probe.put("/skydns/local/skydns/leased/a", service(3), lease: lease)
        let gate = NetworkSwitch()
        let fixture = try StoreFixture([cluster.members[0].endpoint]) {
            $0.client.configureTransport = { try gate.pass($0) }
        }
        try await fixture.untilLive()
        #expect(fixture.entry("leased/a") != nil)
        let lookups = Lookups(fixture, Self.steady)
        gate.shut()
        try await fixture.until("the loss") { fixture.store.status.staleSeconds != nil }
        try await meanwhile(probe, lease)
        gate.open()
        try await fixture.untilLive()
        try await fixture.untilEqual(probe)
        await lookups.end()
        await fixture.stop()
        return fixture
    }

    @Test(
        "The follower lists again if the cluster was compacted while it was disconnected",
        arguments: EtcdRelease.allCases)
    func compaction(on release: EtcdRelease) async throws {
        let fixture = try await unreachable(on: release) { probe, lease in
            try await probe.revoke(lease)
            try await probe.delete(path(1))
            try await probe.compact(try await probe.put(path(2), "while away"))
        }
        #expect(fixture.entry("leased/a") == nil)
        #expect(fixture.count("compactions") == 1)
        #expect(fixture.count("lists") == 2)
    }

    @Test(
        "A lease revoked while the follower is disconnected is picked up by the watch", arguments: EtcdRelease.allCases)
    func revokedWhileAway(on release: EtcdRelease) async throws {
        let fixture = try await unreachable(on: release) { probe, lease in try await probe.revoke(lease) }
        #expect(fixture.entry("leased/a") == nil)
        #expect(fixture.count("lists") == 1, "the watch resumes at its last revision")
    }

    @Test("The mirror follows a restored backup to a lower revision", arguments: EtcdRelease.allCases)
    func restore(on release: EtcdRelease) async throws {
        let cluster = try await EtcdCluster(1, release: release)
        let member = cluster.members[0]
        let probe = EtcdProbe(member)
        try await fill(probe, 50)
        let backup = cluster.directory.appending(path: "backup.db").path()
        try await cluster.control(["snapshot", "save", backup])
        try await probe.put((50..<150).map { (path($0), service($0)) })
        try await probe.put(path(1), "will be lost")
        let fixture = try StoreFixture([member.endpoint])
        try await fixture.untilLive()
        try await fixture.untilEqual(probe)
        let lookups = Lookups(fixture, Self.steady)
        let revision = fixture.registry.revision
        try await member.kill()
        try FileManager.default.removeItem(at: member.directory)
        try await cluster.control([
            "snapshot", "restore", backup, "--data-dir", member.directory.path(), "--name", member.name,
            "--initial-cluster", cluster.text, "--initial-advertise-peer-urls", member.peerURL,
        ])
        try await cluster.start(member)
        try await probe.untilServing()
        try await fixture.until("the other history") {
            fixture.count("history_changes") > 0
                || fixture.count("lists") > 1
        }
        try await fixture.untilEqual(probe)
        #expect(fixture.registry.revision < revision)
        #expect(fixture.count("history_changes") >= 1)
        try await probe.put(path(2), "in the new history")
        try await fixture.untilEqual(probe)
        await lookups.end()
        await fixture.stop()
    }

    @Test("The mirror follows a restored cluster that has passed its revision again")
    func restoreAndOvertake() async throws {
        let cluster = try await EtcdCluster(1)
        let member = cluster.members[0]
        let probe = EtcdProbe(member)
        try await fill(probe, 50)
        let backup = cluster.directory.appending(path: "backup.db").path()
        try await cluster.control(["snapshot", "save", backup])
        try await probe.put(path(1), "will be lost")
        try await probe.put(path(60), "will be removed")
        try await probe.delete(path(2))
        let gate = NetworkSwitch()
        let fixture = try StoreFixture([member.endpoint]) { $0.client.configureTransport = { try gate.pass($0) } }
        try await fixture.untilLive()
        gate.shut()
        try await member.kill()
        try FileManager.default.removeItem(at: member.directory)
        try await cluster.control([
            "snapshot", "restore", backup, "--data-dir", member.directory.path(), "--name", member.name,
            "--initial-cluster", cluster.text, "--initial-advertise-peer-urls", member.peerURL,
        ])
        try await cluster.start(member)
        try await probe.untilServing()
        for number in 10..<15 { try await probe.put(path(number), "in the new history") }
        gate.open()
        try await fixture.untilEqual(probe)
        #expect(fixture.count("lists") == 1, "the revision did not show the restore")
        await fixture.stop()
    }

    @Test("Expired and invalidated tokens are replaced", arguments: EtcdRelease.allCases)
    func tokens(on release: EtcdRelease) async throws {
        let cluster = try await EtcdCluster(1, release: release, flags: ["--auth-token-ttl", "1"])
        try await fill(EtcdProbe(cluster.members[0]), 5)
        try await cluster.control(["user", "add", "root:secret"])
        try await cluster.control(["user", "grant-role", "root", "root"])
        try await cluster.control(["auth", "enable"])
        let credentials = EtcdStoreConfiguration.Credentials(user: "root", password: "secret")
        let probe = EtcdProbe(cluster.members[0], credentials: credentials)
        let fixture = try StoreFixture([cluster.members[0].endpoint], credentials: credentials)
        try await fixture.untilLive()
        // An unused token expires at the same time as the store's.
        let witness = EtcdProbe(cluster.members[0])
        let token = try await authenticate(witness, credentials)
        try await fixture.until("the end of a token") { try await !isTaken(token, by: cluster.members[0]) }
        try await fixture.store.apply([fixture.registration("web", "i-1", lease: .own(milliseconds: 60_000))])
        #expect(fixture.entry("web/i-1") != nil)
        try await probe.put(path(1), "seen by a watch of an old token")
        try await fixture.untilEqual(probe)

        // A restarted member has forgotten all tokens.
        try await cluster.members[0].kill()
        try await fixture.until("the loss") { fixture.store.status.staleSeconds != nil }
        try await cluster.start(cluster.members[0])
        try await fixture.untilLive()
        try await fixture.store.renew(namespace: .default, id: "i-1")
        try await fixture.store.apply([fixture.registration("web", "i-2", lease: .own(milliseconds: 60_000))])
        let again = EtcdProbe(cluster.members[0], credentials: credentials)
        try await again.put(path(2), "after the restart")
        try await fixture.untilEqual(again)

        // Any change to users invalidates all tokens.
        try await cluster.control(["--user", "root:secret", "user", "add", "another:secret"])
        try await fixture.store.apply([fixture.registration("web", "i-3", lease: .own(milliseconds: 60_000))])
        try await again.put(path(3), "after a change of users")
        try await fixture.untilEqual(again)
        await fixture.stop()
    }

    private func authenticate(
        _ probe: EtcdProbe, _ credentials: EtcdStoreConfiguration.Credentials
    ) async throws -> String {
        var request = EtcdAuthenticateRequest()
        request.name = credentials.user
        request.password = credentials.password
        let answer: EtcdAuthenticateResponse = try await probe.call("Auth/Authenticate", request)
        return answer.token
    }

    /// Whether the cluster still accepts a token. It sleeps first, because each use extends the token's life.
    private func isTaken(_ token: String, by member: EtcdProcess) async throws -> Bool {
        try await Task.sleep(for: .milliseconds(2500))
        let client = try await GRPCClient.connect(host: "127.0.0.1", port: member.clientPort)
        var request = EtcdRangeRequest()
        request.key = Data("/".utf8)
        let bytes = try ClusterConnection.bytes(of: request)
        do {
            _ = try await client.unary("/etcdserverpb.KV/Range", bytes, metadata: [("token", token)])
            await client.close()
            return true
        } catch {
            await client.close()
            #expect(error.code == .unauthenticated)
            return false
        }
    }
}
