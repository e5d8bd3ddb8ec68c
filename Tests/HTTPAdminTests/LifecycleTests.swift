import RegdnsTestKit
import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

struct LifecycleTests {
    @Test func instanceExpiresWithoutHeartbeats() async throws {
        let fixture = try APIFixture()
        let id = try await fixture.register("web", "a")
        fixture.clock.advance(milliseconds: 29_000)
        #expect(await fixture.sendRequest(.put, "/api/v1/instances/\(id)/heartbeat").status == .ok)
        let beat = await fixture.sendRequest(.get, "/api/v1/services/web").text
        #expect(beat.contains(#""last_heartbeat":"2023-11-14T22:30:29Z""#))
        fixture.clock.advance(milliseconds: 29_000)
        _ = fixture.registry.expireDue()
        #expect(await fixture.sendRequest(.get, "/api/v1/instances/\(id)").status == .ok)
        fixture.clock.advance(milliseconds: 2_000)
        _ = fixture.registry.expireDue()
        #expect(await fixture.sendRequest(.get, "/api/v1/services/web").status == .notFound)
        let gone = await fixture.sendRequest(.put, "/api/v1/instances/\(id)/heartbeat")
        #expect(gone.status == .gone)
        #expect(gone.error == "Failed to renew instance registration")
        #expect(await fixture.sendRequest(.delete, "/api/v1/instances/\(id)").status == .gone)
    }

    @Test func manyHeartbeatsInOneRequest() async throws {
        let fixture = try APIFixture()
        let retained = try await [fixture.register("web", "a"), fixture.register("web", "b")]
        fixture.clock.advance(milliseconds: 29_000)
        let renewals = fixture.registry.counts().renewals
        let answer = await fixture.sendRequest(
            .post, "/api/v1/heartbeats", #"{"ids":["x","\#(retained[0])","\#(retained[1])","y"]}"#)
        #expect(answer.status == .ok && answer.text == #"{"renewed":2,"gone":["x","y"]}"#)
        #expect(fixture.registry.counts().renewals == renewals + 2)
        fixture.clock.advance(milliseconds: 29_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.ids() == retained.sorted())

        let tooMany = "{\"ids\":[" + Array(repeating: "\"a\"", count: 1001).joined(separator: ",") + "]}"
        for (body, status, why) in [
            (#"{"ids":[]}"#, HTTPStatus.ok, #""gone":[]"#), ("{}", .badRequest, "expected an array of instance IDs"),
            (#"{"ids":"a"}"#, .badRequest, "expected an array of strings"),
            (tooMany, .badRequest, "expected at most 1000, got 1001"),
        ] {
            let answer = await fixture.sendRequest(.post, "/api/v1/heartbeats", body)
            #expect(answer.status == status && answer.text.contains(why), "\(answer.text)")
        }
    }

    @Test("Batch heartbeats wait for an external store, and return 503 if it is unavailable")
    func heartbeatsElsewhere() async throws {
        let fixture = try APIFixture { WaitingWriter(registry: $0) }
        var ids: [String] = []
        for number in 0..<100 { ids.append(try await fixture.register("web", "h\(number)")) }
        func sendRequest(_ ids: [String]) async -> HTTPResponse {
            let list = ids.map { "\"\($0)\"" }.joined(separator: ",")
            return await fixture.sendRequest(.post, "/api/v1/heartbeats", "{\"ids\":[\(list)]}")
        }
        #expect(await sendRequest(ids + ["none"]).text == #"{"renewed":100,"gone":["none"]}"#)
        let away = await sendRequest(ids + ["away"])
        #expect(away.status == .serviceUnavailable && away.headers[.retryAfter] == "7")
    }

    /// A writer without a synchronous fast path, which is unavailable for the ID `away`.
    private struct WaitingWriter: RegistryWriter {
        let registry: Registry

        func renew(namespace: Namespace, id: String) async throws(RegistryError) {
            await Task.yield()
            if id == "away" { throw .unavailable(reason: "away", retryAfterSeconds: 7) }
            try registry.renew(namespace: namespace, id: id)
        }

        func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt { try registry.apply(intents) }

        func grantLease(
            id: LeaseID?, milliseconds: Int64, in namespace: Namespace
        ) async throws(RegistryError) -> LeaseInfo {
            try registry.grantLease(id: id, milliseconds: milliseconds, in: namespace)
        }

        func revokeLease(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> Receipt {
            try registry.revokeLease(id, in: namespace)
        }

        func keepAlive(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> LeaseInfo {
            try registry.keepAlive(id, in: namespace)
        }
    }

    @Test func outOfServiceDoesNotRunOut() async throws {
        let fixture = try APIFixture()
        let id = try await fixture.register("web", "a", #","status":"OUT_OF_SERVICE","ttl":10"#)
        fixture.clock.advance(milliseconds: 3_600_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.ids("?service_name=web") == [id])
        #expect(await fixture.sendRequest(.put, "/api/v1/instances/\(id)/heartbeat").status == .ok)
        fixture.clock.advance(milliseconds: 3_600_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.ids("?service_name=web") == [id])
        // Returning to service restarts the lease.
        _ = try await fixture.register("web", "a", #","ttl":10"#)
        fixture.clock.advance(milliseconds: 11_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.ids("?service_name=web") == [])
    }

    @Test func deleteOnceOnly() async throws {
        let fixture = try APIFixture()
        let id = try await fixture.register("web", "a")
        let first = await fixture.sendRequest(.delete, "/api/v1/instances/\(id)")
        #expect(first.status == .ok && first.bytes.isEmpty)
        let second = await fixture.sendRequest(.delete, "/api/v1/instances/\(id)")
        #expect(second.status == .gone)
        #expect(second.error == "Failed to deregister instance")
    }

    @Test func getOne() async throws {
        let fixture = try APIFixture()
        let id = try await fixture.register("web", "10.0.0.1:80")
        let answer = await fixture.sendRequest(.get, "/api/v1/instances/\(id)?fields=dns,ttl")
        #expect(
            answer.text == #"{"id":"\#(id)","endpoint":{"type":"tcp","value":"10.0.0.1:80"},"ttl":30,"dns":true}"#)
        let unknown = await fixture.sendRequest(.get, "/api/v1/instances/none")
        #expect(unknown.status == .notFound)
        #expect(unknown.error == "Instance not found")
    }

    @Test func updateReplacesTheInstance() async throws {
        let fixture = try APIFixture()
        let id = try await fixture.register("web", "a", #","tags":["t"]"#)
        let revision = fixture.registry.revision
        let answer = await fixture.sendRequest(
            .put, "/api/v1/instances/\(id)", APIFixture.body("api", "b:1", #","ttl":60"#))
        #expect(answer.status == .ok)
        #expect(answer.text.hasPrefix(#"{"id":"\#(id)","ttl":60,"links":"#))
        #expect(fixture.registry.revision == revision + 1)
        #expect(await fixture.sendRequest(.get, "/api/v1/services/web").status == .notFound)
        let text = await fixture.sendRequest(.get, "/api/v1/services/api").text
        #expect(text.contains(#""value":"b:1""#) && !text.contains("tags"))
        let same = await fixture.sendRequest(
            .put, "/api/v1/instances/\(id)", APIFixture.body("api", "c", #","instance_id":"\#(id)""#))
        #expect(same.status == .ok)
        #expect(try await fixture.ids() == [id])
    }

    @Test(arguments: [
        ("none", APIFixture.body("web", "a"), 410), ("ID", "{", 400),
        ("ID", APIFixture.body("web", "a", #","instance_id":"x""#), 400),
    ])
    func updateRefusals(id: String, body: String, status: Int) async throws {
        let fixture = try APIFixture()
        let real = try await fixture.register("web", "a")
        let answer = await fixture.sendRequest(.put, "/api/v1/instances/\(id == "ID" ? real : id)", body)
        #expect(answer.status.code == status)
    }

    // MARK: Entries written through etcd

    @Test func foreignEntriesAreShown() async throws {
        let fixture = try APIFixture()
        try fixture.put("/skydns/local/skydns/east/rails/1", #"{"host":"10.0.0.1","port":8080}"#)
        try fixture.put("/skydns/local/skydns/dns/ns1", #"{"host":"10.0.0.2"}"#)
        try fixture.put("/other", "x")
        let id = SHA256.hex(Array("/skydns/local/skydns/east/rails/1".utf8), digits: 16)
        let expected =
            #"{"service_name":"rails","instances":[{"id":"\#(id)","service_name":"rails","#
            + #""endpoint":{"type":"tcp","value":"10.0.0.1:8080"},"status":"UP","#
            + #""last_heartbeat":"0001-01-01T00:00:00Z","tags":["east"],"#
            + #""key":"/skydns/local/skydns/east/rails/1"}]}"#
        let shown = await fixture.sendRequest(.get, "/api/v1/services/rails").text
        #expect(shown == expected)
        #expect(await fixture.sendRequest(.get, "/api/v1/services").text == #"{"services":["rails"]}"#)
        #expect(await fixture.sendRequest(.get, "/api/v1/instances/\(id)").status == .ok)
    }

    @Test func foreignEntriesCanBeDeletedAndRenewedButNotUpdated() async throws {
        let fixture = try APIFixture()
        let key = "/skydns/local/skydns/rails/1"
        try fixture.put(key, #"{"host":"10.0.0.1"}"#)
        let id = SHA256.hex(Array(key.utf8), digits: 16)
        // A heartbeat for an entry without a lease succeeds and has no effect.
        #expect(await fixture.sendRequest(.put, "/api/v1/instances/\(id)/heartbeat").status == .ok)
        let update = await fixture.sendRequest(.put, "/api/v1/instances/\(id)", APIFixture.body("rails", "b"))
        #expect(update.status == .conflict)
        #expect(await fixture.sendRequest(.delete, "/api/v1/instances/\(id)").status == .ok)
        #expect(fixture.registry.entry(namespace: .default, key: Array(key.utf8)) == nil)

        try fixture.put(key, #"{"host":"10.0.0.1"}"#, lease: .own(milliseconds: 10_000))
        fixture.clock.advance(milliseconds: 9_000)
        #expect(await fixture.sendRequest(.put, "/api/v1/instances/\(id)/heartbeat").status == .ok)
        fixture.clock.advance(milliseconds: 9_000)
        _ = fixture.registry.expireDue()
        #expect(try await fixture.ids() == [id])
    }

    @Test func skippedValuesAreListed() async throws {
        let fixture = try APIFixture()
        try fixture.put("/skydns/local/skydns/web/1", "not json")
        let text = await fixture.sendRequest(.get, "/api/v1/skipped").text
        #expect(text.hasPrefix(#"{"skipped":[{"key":"/skydns/local/skydns/web/1","reason":""#))
    }
}
