import HealthChecks
import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

extension ConsulFixture {
    func session(_ body: String = "") async throws -> String {
        let response = await send(.put, "/v1/session/create", body)
        try #require(response.status == .ok, "\(response.text)")
        return try #require(JSONValue.parse(response.bytes).member("ID")?.stringValue)
    }

    func acquire(_ session: String) async -> Bool { await send(.put, "/v1/kv/lock?acquire=\(session)").text == "true" }
}

@Suite("Sessions and locks", .timeLimit(.minutes(1)))
struct SessionTests {
    private static let service = #"{"Name":"web","Check":{"TTL":"1h","Status":"passing"}}"#

    @Test(
        "A session ends with its check or node",
        arguments: [
            ("agent/check/fail/service:web", ""), ("agent/check/deregister/service:web", ""),
            ("agent/service/deregister/web", ""), ("catalog/deregister", #"{"Node":"n1"}"#),
        ])
    func invalidation(path: String, body: String) async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(Self.service)
        #expect(await fixture.acquire(try await fixture.session(#"{"Checks":["service:web"]}"#)))
        try await fixture.put("/v1/agent/check/warn/service:web")
        let before = try await fixture.json("/v1/kv/lock")
        #expect(before.at("0 Session") != nil)
        try await fixture.put("/v1/\(path)", body)
        // The session ends even though the check is back before anything looks at it.
        try await fixture.register(Self.service)
        try await fixture.put("/v1/agent/check/pass/service:web")
        let after = try await fixture.json("/v1/kv/lock")
        #expect(after.at("0 Session") == nil && after.at("0 ModifyIndex") != before.at("0 ModifyIndex"))
        #expect(try await fixture.json("/v1/session/list").count == 0)
    }

    @Test("A session needs its node and healthy checks")
    func admission() async throws {
        let fixture = try ConsulFixture()
        try await fixture.put("/v1/agent/check/register", #"{"Name":"down","TTL":"1h"}"#)
        let errors = [
            #"{"Node":"far"}"#: "Missing node registration", #"{"Checks":["a"]}"#: "Missing check 'a' registration",
            #"{"NodeChecks":["down"]}"#: "Check 'down' is in critical state",
        ]
        for (body, error) in errors { #expect(await fixture.send(.put, "/v1/session/create", body).text == error) }
    }

    @Test("The lock delay outlasts the key and a restart", arguments: ["release", "delete"])
    func lockDelay(behavior: String) async throws {
        let old = try ConsulFixture()
        #expect(await old.acquire(try await old.session(#"{"TTL":"10s","Behavior":"\#(behavior)"}"#)))
        old.clock.advance(milliseconds: 21_000)
        _ = old.registry.expireDue()
        // The new process has never seen the session.
        let fixture = try ConsulFixture(clock: old.clock, registry: old.registry)
        #expect(await fixture.send(.get, "/v1/kv/lock").status == (behavior == "delete" ? .notFound : .ok))
        let next = try await fixture.session()
        #expect(await fixture.send(.delete, "/v1/kv/lock").status == .ok)
        fixture.clock.advance(milliseconds: 14_900)
        #expect(await !fixture.acquire(next))
        fixture.clock.advance(milliseconds: 200)
        #expect(await fixture.acquire(next))
    }

    @Test("Only sessions with serfHealth end when their node fails")
    func nodeFailure() async throws {
        let holder = try ConsulFixture(node: "n2")
        let membership = NodeMembership(MembershipView(localNode: "n1", nodes: ["n2": .failed(since: 0)]))
        let fixture = try ConsulFixture(membership: membership, clock: holder.clock, registry: holder.registry)
        _ = try await holder.session()
        let free = try await holder.session(#"{"Checks":[]}"#)
        fixture.api.sessions.checkAgents()
        #expect(try await fixture.json("/v1/session/list").count == 2)
        fixture.clock.advance(milliseconds: SessionMonitor.graceMilliseconds)
        fixture.api.sessions.checkAgents()
        #expect(try await fixture.json("/v1/session/list").arrayValue?.map { $0.member("ID") } == [.string(free)])
    }

    @Test("The end of a session causes work only for the locks that it still holds")
    func trackedLocks() async throws {
        let fixture = try ConsulFixture()
        let (holder, other, idle) = (
            try await fixture.session(), try await fixture.session(), try await fixture.session()
        )
        try await fixture.put("/v1/kv/loaded?acquire=\(holder)")
        var table = SessionTable()
        var position = fixture.registry.revision
        table.load(fixture.registry.snapshot(), now: 0)
        func end(_ id: String) async throws {
            try await fixture.api.keys.endSessions([id], in: .default)
            let feed = try fixture.registry.changesAndRevision(after: position, limit: 100)
            for batch in feed.batches { table.record(batch, now: 0, isOrdered: true) }
            position = feed.through
        }
        for query in [
            "held?acquire=\(holder)", "moved?acquire=\(holder)", "moved?release=\(holder)", "moved?acquire=\(other)",
        ] {
            try await fixture.put("/v1/kv/\(query)")
        }
        try await end(idle)
        #expect(!table.hasWork)
        try await end(holder)
        let names = table.orphanedLocks[.default]?.keys.map { String(decoding: $0, as: UTF8.self) }
        #expect(names?.sorted() == ["held", "loaded"])
    }

    @Test("A lock that is stored after its session has ended is released")
    func lateLock() async throws {
        let fixture = try ConsulFixture()
        try await fixture.put("/v1/kv/lock", "1")
        var attributes = KeyAttributes()
        attributes.setHolder(Session(id: "ended", node: "n1"))
        _ = try fixture.registry.apply(attributes.intents(KeyValues.attributesKey(of: "lock".utf8), in: .default))
        #expect(try await fixture.json("/v1/kv/lock").at("0 Session") == nil)
    }

    @Test("A lock is not acquired by a session that ends during the request")
    func acquireRace() async throws {
        let fixture = try ConsulFixture(writer: { registry in
            FakeExternalStore(registry) { _ in
                for session in Session.all(in: registry, of: .default) {
                    _ = try? registry.apply([session.deletion(in: .default)])
                }
                return nil
            }
        })
        let session = try await fixture.session()
        #expect(await fixture.send(.put, "/v1/kv/lock?acquire=\(session)").text == "invalid session \"\(session)\"")
        #expect(await fixture.send(.get, "/v1/kv/lock").status == .notFound)
    }
}
