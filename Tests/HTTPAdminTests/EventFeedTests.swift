import RegdnsTestKit
import RegistryStore
import Testing

@testable import HTTPAdmin
@testable import HTTPServer

struct EventFeedTests {
    /// Reads a stream until `count` events have arrived, and returns their text.
    private func events(_ answer: HTTPResponse, count: Int) async -> [String] {
        guard case .stream(let produce) = answer.body else {
            Issue.record("no stream: \(answer.status)")
            return []
        }
        let (pieces, continuation) = AsyncStream<[UInt8]>.makeStream()
        return await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await produce { continuation.yield($0) } }
            var text = ""
            for await piece in pieces {
                text += String(decoding: piece, as: UTF8.self)
                if text.ranges(of: "\n\n").count >= count { break }
            }
            group.cancelAll()
            return text.split(separator: "\n\n").map(String.init)
        }
    }

    private func resume(_ fixture: APIFixture, from revision: Int64, _ query: String = "") async -> HTTPResponse {
        await fixture.sendRequest(.get, "/api/v1/events" + query, headers: [.lastEventID: "\(revision)"])
    }

    @Test func everyKindOfChange() async throws {
        let fixture = try APIFixture()
        let id = try await fixture.register("web", "a", #","ttl":10"#)
        _ = try await fixture.register("web", "a", #","ttl":10,"tags":["t"]"#)
        _ = await fixture.sendRequest(.put, "/api/v1/instances/\(id)/heartbeat")
        let other = try await fixture.register("api", "b")
        _ = await fixture.sendRequest(.delete, "/api/v1/instances/\(other)")
        fixture.clock.advance(milliseconds: 11_000)
        _ = fixture.registry.expireDue()
        let answer = await resume(fixture, from: 0)
        #expect(answer.headers[.contentType] == "text/event-stream; charset=utf-8")
        let events = await events(answer, count: 5)
        let kinds = events.map { $0.split(separator: "\n").first.map(String.init) ?? "" }
        #expect(
            kinds == [
                "event: registered", "event: updated", "event: registered", "event: deregistered", "event: expired",
            ])
        #expect(events[0].contains("\nid: 1\ndata: {\"revision\":1,\"instance\":{\"id\":\"\(id)\""))
        #expect(events[4].contains("\nid: 5\n"))
        #expect(events[3].contains(other))
    }

    @Test("Health transitions and drains are updates with the state, the reason and the checks")
    func healthTransitions() async throws {
        let fixture = try APIFixture()
        let id = try await fixture.register("web", "10.0.0.1:80", #","checks":[{"type":"ttl","ttl":"9s"}]"#)
        _ = await fixture.sendRequest(.put, "/api/v1/instances/\(id)/checks/ttl")
        _ = await fixture.sendRequest(
            .put, "/api/v1/instances/\(id)/checks/ttl", #"{"state":"critical","output":"full"}"#)
        _ = await fixture.sendRequest(.put, "/api/v1/instances/\(id)/drain", #"{"reason":"upgrade"}"#)
        let events = await events(resume(fixture, from: 0), count: 4)
        try #require(events.count == 4)
        #expect(events[0].contains(#""pending":true"#) && !events[0].contains("transition"))
        #expect(events.dropFirst().allSatisfy { $0.hasPrefix("event: updated\n") })
        #expect(events[1].contains(#""transition":{"from":"critical","to":"passing"}"#))
        #expect(events[2].contains(#""reason":"check ttl is critical: full","checks":[{"id":"ttl""#))
        #expect(events[3].contains(#""health":{"state":"maintenance","reason":"upgrade""#))
        #expect(events[3].contains(#""transition":{"from":"critical","to":"maintenance"}"#))
    }

    @Test("A large batch is sent in chunks, and only its last event has an ID")
    func largeBatch() async throws {
        let fixture = try APIFixture()
        let tags = #","tags":["\#(String(repeating: "x", count: 30_000))"]"#
        for number in 0..<10 { _ = try await fixture.register("web", "host\(number)", tags) }
        let entries = fixture.registry.snapshot().entries(in: .default)
        try fixture.registry.apply(entries.map { .delete(namespace: .default, key: $0.key) })
        let response = await resume(fixture, from: 10)
        let events = await events(response, count: 10)
        #expect(events.map { $0.contains("\nid: ") } == Array(repeating: false, count: 9) + [true])
        guard case .stream(let produce) = response.body else { return }
        await #expect(throws: CancellationError.self) {
            try await produce { chunk in
                #expect(chunk.count < 100_000)
                throw CancellationError()
            }
        }
    }

    @Test func newStreamsStartNow() async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "a")
        let answer = await fixture.sendRequest(.get, "/api/v1/events")
        _ = try await fixture.register("web", "b")
        let events = await events(answer, count: 2)
        #expect(events[0] == "event: ready\nid: 1\ndata: {\"revision\":1}")
        #expect(events[1].hasPrefix("event: registered\nid: 2\n"))
    }

    @Test func waitingStreamsAreWoken() async throws {
        let fixture = try APIFixture()
        let answer = await fixture.sendRequest(.get, "/api/v1/events")
        guard case .stream(let produce) = answer.body else { return }
        let (pieces, continuation) = AsyncStream<[UInt8]>.makeStream()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await produce { continuation.yield($0) } }
            var iterator = pieces.makeAsyncIterator()
            _ = await iterator.next()
            _ = try await fixture.register("web", "a")
            let second = String(decoding: await iterator.next() ?? [], as: UTF8.self)
            #expect(second.hasPrefix("event: registered\n"))
            group.cancelAll()
        }
    }

    @Test(.timeLimit(.minutes(1)))
    func aStreamWaitsBehindARevisionAtWhichNothingHappened() async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "a")
        guard case .stream(let produce) = await resume(fixture, from: fixture.registry.revision).body else { return }
        fixture.registry.beginRevisions(at: 1, marker: 9)
        await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await produce { _ in } }
            while fixture.registry.counts().waiters == 0 { await Task.yield() }
            group.cancelAll()
        }
    }

    @Test func oneServiceOnly() async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "a")
        _ = try await fixture.register("api", "b")
        let events = await events(await resume(fixture, from: 0, "?service_name=api"), count: 1)
        #expect(events.first?.contains(#""service_name":"api""#) == true)
        #expect(events.first?.hasPrefix("event: registered\nid: 2\n") == true)
    }

    @Test func onlyTheLastEventOfABatchHasAnID() async throws {
        let fixture = try APIFixture()
        let value = #"{"host":"10.0.0.1"}"#
        try fixture.registry.apply(
            (1...3).map { number in
                .put(
                    namespace: .default, key: Array("/skydns/local/skydns/web/\(number)".utf8),
                    value: .bytes(Array(value.utf8)), lease: .permanent)
            })
        let events = await events(await resume(fixture, from: 0), count: 3)
        #expect(events.map { $0.contains("\nid: ") } == [false, false, true])
    }

    @Test func valuesThatStopBeingServicesAreGone() async throws {
        let fixture = try APIFixture()
        try fixture.put("/skydns/local/skydns/web/1", #"{"host":"10.0.0.1"}"#)
        try fixture.put("/skydns/local/skydns/web/1", "nonsense")
        let events = await events(await resume(fixture, from: 0), count: 2)
        #expect(events.map { $0.prefix(15) } == ["event: register", "event: deregist"])
    }

    @Test(arguments: [Int64(0), 99])
    func unresumableStreamGetsCompacted(last: Int64) async throws {
        var limits = RegistryLimits()
        limits.feedEvents = 2
        let fixture = try APIFixture(limits: limits)
        for number in 1...5 { _ = try await fixture.register("web", "h\(number)") }
        let answer = await resume(fixture, from: last)
        let events = await events(answer, count: 1)
        #expect(events.first == "event: compacted\nid: 5\ndata: {\"revision\":5}")
    }

    @Test func heartbeatsMoveTheIDPastWhatIsNotSeen() async throws {
        var settings = EventFeed.Settings()
        settings.heartbeat = .milliseconds(5)
        let fixture = try APIFixture(feed: settings)
        try fixture.put("/other/key", "x")
        let events = await events(await resume(fixture, from: 0), count: 1)
        #expect(events.first == "id: 1\n: heartbeat")
    }

    @Test func streamsAreBounded() async throws {
        var settings = EventFeed.Settings()
        settings.streams = 1
        let fixture = try APIFixture(feed: settings)
        var first: HTTPResponse? = await fixture.sendRequest(.get, "/api/v1/events")
        #expect(first?.status == .ok)
        let second = await fixture.sendRequest(.get, "/api/v1/events")
        #expect(second.status == .serviceUnavailable)
        #expect(fixture.counters.total(.streamRefused) == 1)
        // A stream that never started also releases its slot.
        first = nil
        #expect(await fixture.sendRequest(.get, "/api/v1/events").status == .ok)
    }

    @Test(arguments: ["x", "-1", "1.5", "99999999999999999999"])
    func malformedResume(last: String) async throws {
        let answer = await (try APIFixture()).sendRequest(.get, "/api/v1/events", headers: [.lastEventID: last])
        #expect(answer.status == .badRequest)
    }
}
