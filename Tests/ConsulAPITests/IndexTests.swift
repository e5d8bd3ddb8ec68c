import DNSWire
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("Indexes across restarts and nodes", .timeLimit(.minutes(1)))
struct IndexTests {
    /// Expects that a query blocks, and that it returns after `change`.
    private func expectWait(
        _ fixture: ConsulFixture, _ target: String, until change: () async throws -> Void
    ) async throws {
        async let response = fixture.send(.get, target)
        try await fixture.until { fixture.api.counts.waiting == 1 }
        try await change()
        fixture.api.index.follow()
        #expect(await response.headers[.consulIndex] != nil)
    }

    @Test("A key or a prefix waits with any index from its last change on", arguments: ["a/b?", "a/b?recurse&"])
    func laterIndex(path: String) async throws {
        let before = try ConsulFixture()
        for key in ["first", "a/b", "a/other"] { try await before.put("/v1/kv/\(key)", "1") }
        let modified = before.registry.revision - 1
        let fixture = try ConsulFixture(registry: before.registry)
        #expect(try await fixture.index("/v1/kv/\(path)") == modified)
        #expect(try await fixture.index("/v1/kv/\(path)index=\(modified - 1)") == modified)
        for step in 0..<2 as Range<Int64> {
            let index = try await fixture.index("/v1/kv/\(path)")
            try await fixture.put("/v1/kv/a/other", "\(step)")
            try await expectWait(fixture, "/v1/kv/\(path)index=\(index + step)") {
                try await fixture.put("/v1/kv/a/b", "new\(step)")
            }
        }
    }

    @Test("An index from before a restart stays valid, and a deletion is not missed")
    func history() async throws {
        let before = try ConsulFixture()
        for key in ["a/1", "a/2"] { try await before.put("/v1/kv/\(key)", "1") }
        try await before.register(#"{"Name":"web"}"#)
        let (service, folder) = (try await before.index("/v1/health/service/web"), before.registry.revision)
        _ = await before.send(.delete, "/v1/kv/a/2")
        let fixture = try ConsulFixture(registry: before.registry)
        #expect(try await fixture.index("/v1/health/service/web") == service)
        #expect(try await fixture.index("/v1/kv/a/?recurse&index=\(folder)") > folder)
    }

    @Test("The deletion of a key that a client saw on another node is reported", arguments: ["a/b?", "a/?recurse&"])
    func seenElsewhere(path: String) async throws {
        let fixture = try ConsulFixture()
        let other = try ConsulFixture(registry: fixture.registry)
        try await other.put("/v1/kv/a/first", "1")
        _ = try await fixture.index("/v1/kv/\(path)")
        try await other.put("/v1/kv/a/b", "1")
        let seen = try await other.index("/v1/kv/\(path)")
        _ = await other.send(.delete, "/v1/kv/a/b")
        #expect(try await fixture.index("/v1/kv/\(path)index=\(seen)") > seen)
    }

    @Test("A query with an index from the future waits, and returns for a change")
    func future() async throws {
        let fixture = try ConsulFixture()
        try await expectWait(fixture, "/v1/kv/a?index=99999999") { try await fixture.put("/v1/kv/a", "1") }
    }

    @Test("In a gossip cluster, indexes have at most 14 digits and those of other nodes are not trusted")
    func cluster() async throws {
        let fixture = try ConsulFixture()
        let registry = fixture.registry
        registry.beginRevisions(at: fixture.clock.registryClock.unixMilliseconds(), marker: 0)
        try await fixture.put("/v1/kv/a", "1")
        let standalone = try await fixture.index("/v1/kv/a")
        registry.beginRevisions(at: 0, marker: 7)
        for key in ["a", "b"] { try await fixture.put("/v1/kv/\(key)", "2") }
        let index = try await fixture.index("/v1/kv/a")
        #expect((standalone + 1..<100_000_000_000_000).contains(index))
        let cases: [(Int64, IndexStatus)] = [
            (standalone, .outdated), (index, .current), (index + 1, .current), (index + 64, .unverified),
            (registry.revision, .unverified), (index + 2 * ConsulIndex.clusterHour, .future), (.max, .future),
        ]
        for (named, status) in cases {
            #expect(IndexStatus(of: named, number: index, changedAt: index, in: registry) == status, "\(named)")
        }
    }

    @Test("An unverified index waits for as long as the response has been unchanged, within limits")
    func hold() {
        let holds = [Duration.zero, .seconds(3), .seconds(99)].map { IndexStatus.unverified.hold(age: $0) }
        #expect(holds == [.milliseconds(250), .seconds(3), .seconds(10)])
    }

    @Test("A change of the members wakes a query, although the store has not changed")
    func members() async throws {
        let fixture = try ConsulFixture()
        let index = fixture.api.index
        let before = index.state(of: [.members])
        async let woke = index.wait(for: ChangeIndex.TopicList([.members]), after: before)
        try await fixture.until { fixture.api.counts.waiting == 1 }
        index.membersChanged()
        #expect(await woke)
        #expect(index.state(of: [.members]).index > before.index)
    }
}
