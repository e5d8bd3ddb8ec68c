import JSON
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

@testable import APISupport
@testable import ConsulAPI
@testable import HTTPServer

/// A blocking query returns once for a relevant change, and never for unrelated ones.
@Suite("Blocking queries", .timeLimit(.minutes(1)))
struct BlockingQueryTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let target: String
        /// Unrelated changes. `change` is the one that must wake the query.
        let others: [Step]
        let change: Step
        var testDescription: String { target }
    }

    struct Step: Sendable {
        let method: RequestMethod
        let target: String
        var body: String?

        static func register(_ body: String) -> Step {
            Step(method: .put, target: "/v1/agent/service/register", body: body)
        }
        static func put(_ target: String, _ body: String? = nil) -> Step {
            Step(method: .put, target: target, body: body)
        }
    }

    private static let others: [Step] = [
        .register(#"{"Name":"db","Port":2}"#), .put("/v1/kv/other/a", "1"), .put("/v1/agent/check/pass/service:db"),
    ]
    private static let beats: [Step] = [.put("/v1/agent/check/pass/service:web")]

    static let cases = [
        Case(
            target: "/v1/health/service/web", others: others + beats,
            change: .put("/v1/agent/check/fail/service:web")),
        Case(
            target: "/v1/health/service/web?passing", others: others + beats,
            change: .put("/v1/agent/service/deregister/web")),
        Case(
            target: "/v1/catalog/service/new", others: others + beats, change: .register(#"{"Name":"new"}"#)),
        Case(
            target: "/v1/catalog/services", others: Array(others.dropFirst()) + beats + [.put("/v1/kv/a/b", "3")],
            change: .register(#"{"Name":"web","ID":"web2","Tags":["blue"]}"#)),
        Case(
            target: "/v1/kv/a/b", others: others + [.put("/v1/kv/a", "2"), .put("/v1/kv/a/b/c", "2")],
            change: .put("/v1/kv/a/b", "2")),
        Case(
            target: "/v1/kv/a/?recurse", others: others + [.put("/v1/kv/a", "2"), .put("/v1/kv/ab", "2")],
            change: Step(method: .delete, target: "/v1/kv/a/b")),
        Case(
            target: "/v1/kv/a/b?recurse", others: others + [.put("/v1/kv/a/c", "2")],
            change: .put("/v1/kv/a/bc", "2")),
        Case(target: "/v1/kv/none", others: others, change: .put("/v1/kv/none", "2")),
        Case(
            target: "/v1/health/state/any", others: [.put("/v1/kv/a/b", "3")] + beats,
            change: .put("/v1/agent/check/warn/service:web")),
    ]

    @Test("A blocking query returns only for a change that affects it", arguments: cases)
    func wakes(case: Case) async throws {
        let fixture = try ConsulFixture()
        try await fixture.following {
            try await fixture.register(#"{"Name":"db","Check":{"TTL":"1h","Status":"passing"}}"#)
            try await fixture.register(#"{"Name":"web","Check":{"TTL":"1h","Status":"passing"}}"#)
            try await fixture.put("/v1/kv/a/b", "1")
            let index = try await fixture.first(`case`.target)
            let isAnswered = Atomic(false)
            async let waiting = fixture.waiting(`case`.target, index) { isAnswered.store(true, ordering: .relaxed) }
            try await fixture.until { fixture.api.counts.waiting == 1 }
            for step in `case`.others {
                _ = await fixture.send(step.method, step.target, step.body)
                fixture.api.index.follow()
            }
            // A query that woke has been evaluated and blocks again.
            try await fixture.until { fixture.api.counts.waiting == 1 || isAnswered.load(ordering: .relaxed) }
            let wokeEarly = isAnswered.load(ordering: .relaxed)
            #expect(!wokeEarly, "an unrelated change woke the blocking query")
            let response = await fixture.send(`case`.change.method, `case`.change.target, `case`.change.body)
            #expect(response.status == .ok, "\(response.text)")
            let update = await waiting
            let next = try #require(update.headers[.consulIndex].flatMap { Int64($0) })
            #expect(next > index)
            let now = await fixture.send(.get, `case`.target)
            #expect(update.bytes == now.bytes)
            #expect(now.headers[.consulIndex] == "\(next)", "it would wake once more")
        }
    }

    @Test(
        "The index changes only when the data of the query does",
        arguments: [
            ("/v1/health/service/web?passing", "/v1/agent/check/fail/service:bad", true),
            ("/v1/health/service/web", "/v1/agent/check/fail/service:bad", false),
            ("/v1/catalog/services", "/v1/agent/service/deregister/web2", false),
            ("/v1/catalog/services", "/v1/agent/check/pass/service:bad", true),
            ("/v1/kv/a/?keys", "/v1/kv/a/b", false), ("/v1/kv/a/?recurse", "/v1/kv/a/b", false),
            ("/v1/kv/a/b?keys", "/v1/kv/a/c", true), ("/v1/kv/a/b?recurse", "/v1/kv/a/c", true),
        ])
    func numbers(target: String, change: String, isSame: Bool) async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"web"}"#)
        try await fixture.register(#"{"Name":"web","ID":"web2"}"#)
        try await fixture.register(#"{"Name":"web","ID":"bad","Check":{"TTL":"1h"}}"#)
        try await fixture.put("/v1/agent/check/fail/service:bad?note=before")
        try await fixture.put("/v1/kv/a/b", "1")
        let index = try await fixture.index(target)
        try await fixture.put(change, "2")
        let next = try await fixture.index(target)
        #expect((next == index) == isSame)
    }

    @Test("A node change affects only queries for services on that node")
    func nodes() async throws {
        let fixture = try ConsulFixture()
        func register(_ node: String, _ address: String) async throws {
            try await fixture.put(
                "/v1/catalog/register",
                #"{"Node":"\#(node)","Address":"\#(address)","Service":{"Service":"s-\#(node)"}}"#)
        }
        try await register("Near", "10.1.0.1")
        try await register("far", "10.1.0.2")
        let topics = fixture.api.catalog.topics(ofService: "s-near", .default)
        fixture.api.index.follow()
        let before = fixture.api.index.state(of: topics).index
        try await register("far", "10.1.0.3")
        fixture.api.index.follow()
        #expect(fixture.api.index.state(of: topics).index == before)
        try await register("near", "10.1.0.4")
        fixture.api.index.follow()
        #expect(fixture.api.index.state(of: topics).index > before)
    }

    /// A response value and the number of times it was read.
    private final class Source: Sendable {
        let looks = Atomic(0)
        let value = Atomic(1)
    }

    @Test("Identical blocking queries share a response")
    func shared() async throws {
        let fixture = try ConsulFixture(maxWaiting: 200)
        let index = fixture.api.index
        let source = Source()
        @Sendable func send(_ number: String) async throws -> HTTPResponse {
            let call = HTTPCall(method: .get, target: "/v1/kv/a?index=\(number)")
            let request = try ConsulRequest(Invocation(call: call, namespace: .default), datacenter: "dc1")
            return try await index.respond(request, { [.keys(.default, Array("a".utf8)[...])] }) {
                source.looks.add(1, ordering: .relaxed)
                return HTTPResponse(
                    status: .ok, body: .bytes(Array("\(source.value.load(ordering: .relaxed))".utf8)))
            }
        }
        let number = try #require(try await send("0").headers[.consulIndex])
        try await withThrowingTaskGroup(of: String.self) { group in
            for _ in 0..<200 { group.addTask { try await send(number).text } }
            try await fixture.until { fixture.api.counts.waiting == 200 }
            #expect((2..<201).contains(source.looks.exchange(0, ordering: .relaxed)))
            source.value.store(2, ordering: .relaxed)
            try await fixture.put("/v1/kv/a", "2")
            index.follow()
            for try await text in group { #expect(text == "2") }
        }
        #expect((1..<200).contains(source.looks.load(ordering: .relaxed)))
    }

    @Test("A blocking query over the limit gets 429, while one with an older index still succeeds")
    func tooMany() async throws {
        let fixture = try ConsulFixture(maxWaiting: 1)
        for name in ["a", "b"] { try await fixture.register(#"{"Name":"\#(name)"}"#) }
        let index = try await fixture.index("/v1/catalog/services")
        let first = Task { await fixture.send(.get, "/v1/catalog/services?index=\(index)") }
        try await fixture.until { fixture.api.counts.waiting == 1 }
        let refused = await fixture.send(.get, "/v1/catalog/services?index=\(index)")
        #expect(refused.status == .tooManyRequests && refused.headers[.retryAfter] != nil)
        #expect(await fixture.send(.get, "/v1/catalog/services?index=\(index - 1)").status == .ok)
        #expect(fixture.api.counts.refused == 1)
        first.cancel()
        _ = await first.value
    }

    @Test("A blocking query returns the unchanged response when its wait time expires")
    func timeout() async throws {
        let fixture = try ConsulFixture()
        try await fixture.register(#"{"Name":"web"}"#)
        let index = try await fixture.index("/v1/catalog/service/web")
        let response = await fixture.send(.get, "/v1/catalog/service/web?index=\(index)&wait=1ms")
        #expect(response.headers[.consulIndex] == "\(index)")
        #expect(try JSONValue.parse(response.bytes).count == 1)
        // An index from another node may be higher than this node's.
        let ahead = await fixture.send(.get, "/v1/catalog/service/web?index=\(index + 9)&wait=1ms")
        #expect(ahead.headers[.consulIndex] == "\(index)")
    }

    @Test("A cancelled blocking query stops waiting")
    func gone() async throws {
        let fixture = try ConsulFixture()
        let index = try await fixture.index("/v1/catalog/services")
        let task = Task { await fixture.send(.get, "/v1/catalog/services?index=\(index)") }
        try await fixture.until { fixture.api.counts.waiting == 1 }
        task.cancel()
        _ = await task.value
        #expect(fixture.api.counts.waiting == 0)
    }
}

extension ConsulFixture {
    fileprivate func first(_ target: String) async throws -> Int64 {
        try #require(await send(.get, target).headers[.consulIndex].flatMap { Int64($0) })
    }

    fileprivate func waiting(_ target: String, _ index: Int64, done: @Sendable () -> Void) async -> HTTPResponse {
        let response = await send(.get, "\(target)\(target.contains("?") ? "&" : "?")index=\(index)&wait=10m")
        done()
        return response
    }
}
