import GRPC
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdStore

@Suite("Lease renewals with expiring tokens", .serialized)
struct RenewalTests {
    /// Registers instances with their own leases, through a member that checks the token of each renewal.
    private func withRenewals(
        on release: EtcdRelease, _ body: (StoreFixture, RenewalTokens, _ ids: [String]) async throws -> Void
    ) async throws {
        let cluster = try await EtcdCluster(1, release: release)
        try await cluster.control(["user", "add", "root:secret"])
        try await cluster.control(["user", "grant-role", "root", "root"])
        try await cluster.control(["auth", "enable"])
        let member = try await StrictMember(cluster.members[0])
        let credentials = EtcdStoreConfiguration.Credentials(user: "root", password: "secret")
        let fixture = try StoreFixture([member.endpoint], credentials: credentials) {
            // Only the outcome matters here, however slow the machine is.
            $0.writeDeadline = .seconds(20)
        }
        try await fixture.untilLive()
        let ids = (0..<40).map { "i-\($0)" }
        for id in ids {
            try await fixture.store.apply([fixture.registration("web", id, lease: .own(milliseconds: 60_000))])
        }
        try await body(fixture, member.tokens, ids)
        await fixture.stop()
        withExtendedLifetime((cluster, member)) {}
    }

    /// Sends heartbeats for all instances concurrently, which uses every stream.
    private func renew(_ ids: [String], of fixture: StoreFixture) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for id in ids {
                group.addTask { try await fixture.store.renew(namespace: .default, id: id) }
            }
            try await group.waitForAll()
        }
    }

    @Test("Heartbeats continue after their stream's token expires", arguments: EtcdRelease.allCases)
    func renewals(on release: EtcdRelease) async throws {
        try await withRenewals(on: release) { fixture, tokens, ids in
            try await renew(ids, of: fixture)
            #expect(tokens.refusals == 0)
            let losses = fixture.count("losses")
            for round in 1...3 {
                let (refusals, authentications) = (tokens.refusals, tokens.authentications)
                tokens.end()
                try await renew(ids, of: fixture)
                #expect(tokens.refusals > refusals, "round \(round)")
                #expect(tokens.authentications == authentications + 1, "all streams share the new token")
            }
            #expect(fixture.registry.instances(namespace: .default, service: "web").count == ids.count)
            #expect(fixture.count("losses") == losses)
        }
    }

    @Test("A cancelled heartbeat does not affect the others", .timeLimit(.minutes(2)))
    func cancelled() async throws {
        try await withRenewals(on: .new) { fixture, _, ids in
            for _ in 0..<20 {
                let gone = ids.prefix(10).map { id in
                    Task { try await fixture.store.renew(namespace: .default, id: id) }
                }
                for task in gone { task.cancel() }
                try await renew(Array(ids.dropFirst(10)), of: fixture)
                for task in gone { _ = await task.result }
            }
        }
    }

    @Test("A heartbeat after shutdown fails instead of hanging", .timeLimit(.minutes(2)))
    func afterTheEnd() async throws {
        let cluster = try await EtcdCluster(1)
        let endpoint = cluster.members[0].endpoint
        let connection = ClusterConnection(EtcdStoreConfiguration(endpoints: [endpoint], prefix: []))
        try await connection.connect(to: endpoint)
        let keepAlives = KeepAliveConnection(connection: connection, clock: .system)
        let reading = Task { await keepAlives.run() }
        reading.cancel()
        await reading.value
        await #expect(throws: GRPCStatus.self) { try await keepAlives.renew(LeaseID(7), until: .max) }
        await connection.release("done")?.close()
        withExtendedLifetime(cluster) {}
    }

    @Test("Retries stop if the member rejects every token", .timeLimit(.minutes(2)))
    func hopeless() async throws {
        try await withRenewals(on: .new) { fixture, tokens, ids in
            tokens.takeNone(true)
            await #expect(throws: RegistryError.self) {
                try await fixture.store.renew(namespace: .default, id: ids[0])
            }
            #expect(tokens.refusals < 10)
            tokens.takeNone(false)
            try await renew(ids, of: fixture)
        }
    }
}
