import JSON
import RegdnsTestKit
import RegistryStore
import Testing

@testable import ConsulAPI
@testable import HTTPServer

@Suite("KV transactions", .timeLimit(.minutes(1)))
struct TransactionTests {
    /// Each operation is a verb and a key. Writes store the value `1`.
    private static func body(_ operations: [String]) -> String {
        let items = operations.map { $0.split(separator: " ") }.map {
            #"{"KV":{"Verb":"\#($0[0])","Key":"\#($0[1])","Value":"MQ=="}}"#
        }
        return "[\(items.joined(separator: ","))]"
    }

    private func run(_ operations: String..., on fixture: ConsulFixture) async throws -> JSONValue {
        try JSONValue.parse(await fixture.send(.put, "/v1/txn", Self.body(operations)).bytes)
    }

    @Test("Reads see earlier operations, and a failure undoes them")
    func atomicity() async throws {
        let fixture = try ConsulFixture()
        try await fixture.put("/v1/kv/t/old?flags=1", "0")
        let done = try await run("delete-tree t/", "cas t/new", "get-tree t/", "get-or-empty u", on: fixture)
        #expect(done.at("Results")?.count == 3 && done.at("Results 2 KV ModifyIndex")?.int64Value == 0)
        #expect(try await done.at("Results 1 KV") == fixture.json("/v1/kv/t/new").at("0"))
        let failed = await fixture.send(.put, "/v1/txn", Self.body(["delete t/new", "set u", "get t/new"]))
        #expect(failed.status == .conflict && failed.text.contains(#""OpIndex":2"#))
        #expect(await fixture.send(.get, "/v1/kv/?keys").text == #"["t/new"]"#)
    }

    @Test("A key that is created during the request fails its check", arguments: ["check-not-exists a", "cas a"])
    func conflict(check: String) async throws {
        let fixture = try ConsulFixture(writer: { registry in
            FakeExternalStore(registry) { _ in
                let key = KeyValues.key(of: "a".utf8)
                _ = try? registry.apply([
                    .put(namespace: .default, key: key, value: .bytes([]), lease: .permanent, preconditions: [.absent])
                ])
                return nil
            }
        })
        #expect(try await run(check, "set b", on: fixture).at("Errors")?.count == 1)
        #expect(await fixture.send(.get, "/v1/kv/b").status == .notFound)
    }

    @Test("Catalog operations and too many operations are rejected")
    func rejections() async throws {
        let fixture = try ConsulFixture()
        let node = await fixture.send(.put, "/v1/txn", #"[{"Node":{"Verb":"get"}}]"#)
        #expect(node.status == .badRequest && node.text.hasPrefix("Node operations in transactions are not supported"))
        let long = Self.body(Array(repeating: "set a", count: 129))
        #expect(await fixture.send(.put, "/v1/txn", long).status == .contentTooLarge)
    }

    @Test("An unchanged value keeps its index, and still beats an earlier delete on another node")
    func unchangedValue() async throws {
        let (a, b) = (try ConsulFixture(), try ConsulFixture(origin: 2))
        for fixture in [a, b] { fixture.registry.startReplicating() }
        try await a.put("/v1/kv/a?flags=1", "1")
        try b.merge(from: a)
        let before = try await b.json("/v1/kv/a")
        #expect(await a.send(.delete, "/v1/kv/a").status == .ok)
        b.clock.advance(milliseconds: 10)
        try await b.put("/v1/kv/a?flags=1", "1")
        #expect(try await b.json("/v1/kv/a") == before)
        try a.merge(from: b)
        #expect(try await a.json("/v1/kv/a").at("0 Flags")?.int64Value == 1)
    }
}
