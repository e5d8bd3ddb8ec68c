import EtcdMessages
import GRPC
import NIOCore
import NIOEmbedded
import RegistryStore
import Testing

@testable import EtcdAPI

@Suite("v3: watches")
struct V3WatchTests {
    private let loop = EmbeddedEventLoop()

    private func setUp(
        limits: RegistryLimits = .init(), configuration: EtcdV3Configuration = .init()
    ) throws -> (V3Fixture, WatchClient) {
        let api = try V3Fixture(limits: limits, configuration: configuration)
        return (api, WatchClient(api.v3, on: loop))
    }

    @Test("A write just before the first watch is admitted does not leave the hub behind")
    func writeBeforeFirstWatch() throws {
        let fixture = try V3Fixture()
        let hub = fixture.v3.watch.hub(on: EmbeddedEventLoop())
        hub.catchUp()
        try fixture.put("a", "1")
        #expect(hub.admit())
        #expect(hub.position == fixture.v3.context.registry.revision)
    }

    @Test("A watch is created, gets each revision in one response, and can be cancelled")
    func live() throws {
        let (api, client) = try setUp()
        try api.put("a/1", "before")
        try client.create("a/", "a0")
        let created = try client.responses()
        #expect(created.count == 1 && created[0].created && !created[0].canceled && created[0].watchID == 0)
        #expect(created[0].header.revision == 2)
        try api.put("a/1", "1")
        try api.put("b", "other")
        let first = try client.responses()
        #expect(first.map { $0.events.map(\.text) } == [["+a/1=1@3"]])
        #expect(first[0].events[0].kv.createRevision == 2 && first[0].events[0].kv.version == 2)
        #expect(!first[0].events[0].hasPrevKv)
        _ = try api.txn(then: [.put("a/2", "2"), .delete("a/1"), .put("a/0", "0")])
        let batch = try client.responses()
        #expect(batch.map { $0.events.map(\.text) } == [["+a/2=2@5", "-a/1@5", "+a/0=0@5"]])
        #expect(batch[0].header.revision == 5)
        #expect(batch[0].events[1].kv.createRevision == 0)
        try client.cancel(0)
        let cancelled = try client.responses()
        #expect(cancelled.count == 1 && cancelled[0].canceled && cancelled[0].compactRevision == 0)
        try api.put("a/1", "after")
        #expect(try client.responses().isEmpty)
        try client.cancel(0)
        #expect(try client.responses().isEmpty)
        #expect(client.stream.flushes > 0)
    }

    @Test("A watch from the current revision gets no earlier changes, even undistributed ones")
    func fromNow() throws {
        let (api, client) = try setUp()
        try client.create("k")
        _ = try client.responses()
        try api.put("k", "1")
        let late = WatchClient(api.v3, on: loop)
        try late.create("k")
        try api.put("k", "2")
        #expect(try client.events() == ["+k=1@2", "+k=2@3"])
        #expect(try late.events() == ["+k=2@3"])
    }

    @Test("An identical put produces an event, but a TTL renewal does not")
    func renewals() throws {
        let (api, client) = try setUp()
        try client.create("k")
        let put = Intent.put(namespace: .default, key: [107], value: .bytes([118]), lease: .own(milliseconds: 9_000))
        try api.registry.apply([put])
        try api.registry.apply([.renew(namespace: .default, key: [107])])
        for length in [9_000, 20_000] as [Int64] {
            try api.registry.apply([
                .put(namespace: .default, key: [107], value: nil, lease: .own(milliseconds: length))
            ])
        }
        #expect(try client.events() == ["+k=v@2"])
        try api.put("k", "v")
        try api.put("k", "v")
        #expect(try client.events() == ["+k=v@5", "+k=v@6"])
        let lease = try api.grant(60)
        try api.put("k", "v", lease: lease)
        api.wait(seconds: 61)
        #expect(try client.events() == ["+k=v@7", "-k@8"])
    }

    @Test("Filters drop events, and prev_kv adds previous values")
    func filters() throws {
        let (api, client) = try setUp()
        try client.create("k", id: 1) { $0.filters = [.noput] }
        try client.create("k", id: 2) { $0.filters = [.nodelete] }
        try client.create("k", id: 3) { $0.prevKv = true }
        _ = try client.responses()
        try api.put("k", "1")
        try api.put("k", "2")
        try api.delete("k")
        let responses = try client.responses()
        func of(_ id: Int64) -> [EtcdEvent] { responses.filter { $0.watchID == id }.flatMap(\.events) }
        #expect(of(1).map(\.text) == ["-k@4"])
        #expect(of(2).map(\.text) == ["+k=1@2", "+k=2@3"])
        #expect(of(3).map { $0.hasPrevKv ? $0.prevKv.text : "" } == ["", "k=1", "k=2"])
    }

    struct Bad: Sendable {
        let key: String
        let end: String
        let id: Int64
        let reason: String
    }

    @Test(
        "An invalid watch is created and cancelled in one response",
        arguments: [
            Bad(key: "b", end: "a", id: 0, reason: "mvcc: watcher range is empty"),
            Bad(key: "b", end: "b", id: 0, reason: "mvcc: watcher range is empty"),
            Bad(key: "b", end: "", id: 7, reason: "mvcc: duplicate watch ID provided on the WatchStream"),
        ])
    func refusals(_ bad: Bad) throws {
        let (_, client) = try setUp()
        try client.create("a", id: 7)
        _ = try client.responses()
        try client.create(bad.key, bad.end, id: bad.id)
        let answers = try client.responses()
        #expect(answers.count == 1 && answers[0].created && answers[0].canceled && answers[0].watchID == -1)
        #expect(answers[0].cancelReason == bad.reason)
    }

    @Test("A watch gets the client's ID or the next free one")
    func ids() throws {
        let (_, client) = try setUp()
        for id in [0, 1, 0, -1, 0] as [Int64] { try client.create("a", id: id) }
        #expect(try client.responses().map(\.watchID) == [0, 1, 2, -1, 3])
    }

    @Test("A watch can start in the past or the future, but not before the compaction revision")
    func starts() throws {
        let (api, client) = try setUp()
        for value in 2...6 { try api.put("k", "\(value)") }
        try api.compact(3)
        try client.create("k", start: 3, id: 3)
        try client.create("k", start: 6, id: 6)
        try client.create("k", start: 7, id: 7)
        try client.create("k", start: 9, id: 9)
        var events: [Int64: [String]] = [:]
        for response in try client.responses() { events[response.watchID, default: []] += response.events.map(\.text) }
        #expect(events[3] == ["+k=3@3", "+k=4@4", "+k=5@5", "+k=6@6"])
        #expect(events[6] == ["+k=6@6"])
        #expect(events[7] == [] && events[9] == [])
        for start in [2, 1, -4] as [Int64] {
            try client.create("k", start: start, id: 50)
            let answers = try client.responses()
            #expect(answers.map(\.created) == [true, false] && answers.map(\.canceled) == [false, true])
            #expect(answers.last?.compactRevision == 3 && answers.last?.cancelReason == "", "\(start)")
        }
        for value in 7...9 { try api.put("k", "\(value)") }
        events = [:]
        for response in try client.responses() { events[response.watchID, default: []] += response.events.map(\.text) }
        #expect(events[7] == ["+k=7@7", "+k=8@8", "+k=9@9"])
        #expect(events[9] == ["+k=9@9"])
        try api.put("k", "10")
        #expect(try client.events().count == 4)
        #expect(api.v3.counters.watchersCompacted == 3)
    }

    @Test("A watch from a future revision is woken even if it is the only one")
    func future() throws {
        let (api, client) = try setUp()
        try client.create("k", start: 4)
        _ = try client.responses()
        for value in 2...3 {
            try api.put("k", "\(value)")
            #expect(try client.events().isEmpty)
        }
        try api.put("k", "4")
        #expect(try client.events() == ["+k=4@4"])
    }

    @Test("A blocked stream resumes where it stopped, and does not delay others")
    func slow() throws {
        let (api, slow) = try setUp()
        let quick = WatchClient(api.v3, on: loop)
        for client in [slow, quick] {
            try client.create("k")
            _ = try client.responses()
        }
        slow.stream.isWritable = false
        for value in 2...400 { try api.put("k", "\(value)") }
        #expect(try quick.events().count == 399)
        #expect(try slow.events().isEmpty)
        #expect(api.v3.counters.watchersBehind == 1)
        slow.stream.isWritable = true
        slow.stream.room = 1
        slow.handler.becameWritable()
        let some = try slow.events()
        #expect(some.first == "+k=2@2" && some.count < 399)
        slow.stream.isWritable = true
        slow.stream.room = nil
        slow.handler.becameWritable()
        #expect(try some + slow.events() == (2...400).map { "+k=\($0)@\($0)" })
        try api.put("k", "401")
        #expect(try slow.events() == ["+k=401@401"])
    }

    @Test("A stream that falls behind the feed is cancelled as compacted")
    func tooSlow() throws {
        var limits = RegistryLimits()
        limits.feedEvents = 10
        let (api, client) = try setUp(limits: limits)
        try client.create("k")
        try client.create("other", id: 9)
        _ = try client.responses()
        client.stream.isWritable = false
        for value in 2...30 {
            try api.put("k", "\(value)")
            loop.run()
        }
        client.stream.isWritable = true
        client.handler.becameWritable()
        let answers = try client.responses()
        #expect(answers.map(\.watchID) == [0] && answers[0].canceled && answers[0].events.isEmpty)
        // The feed has the last ten changes: from 21 on.
        #expect(answers[0].compactRevision == 21)
        try api.put("other", "31")
        #expect(try client.events() == ["+other=31@31"])
    }

    @Test("A burst larger than the feed also cancels synced watches")
    func burst() throws {
        var limits = RegistryLimits()
        limits.feedEvents = 10
        let (api, client) = try setUp(limits: limits)
        try client.create("k")
        _ = try client.responses()
        for value in 2...30 { try api.put("k", "\(value)") }
        let answers = try client.responses()
        #expect(answers.map(\.canceled) == [true] && answers[0].compactRevision == 21)
        try client.create("k", start: 21)
        #expect(try client.events().count == 10)
    }

    @Test("A progress response follows the events that precede it")
    func progress() throws {
        let (api, client) = try setUp()
        try client.create("k")
        _ = try client.responses()
        try api.put("k", "1")
        try client.requestProgress()
        let answers = try client.responses()
        #expect(answers.map(\.watchID) == [0, -1])
        #expect(answers[0].events.map(\.text) == ["+k=1@2"] && answers[1].header.revision == 2)
        #expect(answers[1].events.isEmpty && !answers[1].created)
        client.stream.isWritable = false
        try api.put("k", "2")
        try client.requestProgress()
        #expect(try client.responses().isEmpty)
        client.stream.isWritable = true
        client.handler.becameWritable()
        #expect(try client.responses().map(\.watchID) == [0, -1])
    }

    @Test("An idle watch with progress_notify periodically gets the current revision")
    func notifications() throws {
        let (api, client) = try setUp()
        try client.create("k", id: 1) { $0.progressNotify = true }
        try client.create("k", id: 2)
        _ = try client.responses()
        try api.put("other", "1")
        loop.advanceTime(by: .minutes(10))
        let received = try client.responses()
        #expect(received.map(\.watchID) == [1] && received[0].header.revision == 2 && received[0].events.isEmpty)
        try api.put("k", "1")
        _ = try client.responses()
        loop.advanceTime(by: .minutes(10))
        #expect(try client.responses().isEmpty)
        loop.advanceTime(by: .minutes(10))
        #expect(try client.responses().map(\.watchID) == [1])
        client.handler.closed()
        loop.advanceTime(by: .minutes(30))
        #expect(try client.responses().isEmpty)
    }

    @Test("Large responses are split between revisions, or within one if fragments are allowed")
    func fragments() throws {
        let (api, client) = try setUp()
        try client.create("k", "l", id: 1)
        try client.create("k", "l", id: 2) { $0.fragment = true }
        _ = try client.responses()
        let value = String(repeating: "v", count: 700_000)
        for index in 0..<3 { try api.put("k\(index)", value) }
        var responses = try client.responses()
        for id in [1, 2] as [Int64] {
            let sizes = responses.filter { $0.watchID == id }.map(\.events.count)
            #expect(sizes == [2, 1])
        }
        #expect(responses.filter { $0.watchID == 2 }.map(\.fragment) == [true, false])
        #expect(responses.allSatisfy { $0.watchID == 2 || !$0.fragment })
        _ = try api.txn(then: (0..<4).map { .put("k\($0)", value) })
        responses = try client.responses()
        #expect(responses.filter { $0.watchID == 1 }.map(\.events.count) == [4])
        #expect(responses.filter { $0.watchID == 2 }.map(\.events.count) == [2, 2])
        #expect(responses.filter { $0.watchID == 2 }.map(\.fragment) == [true, false])
        // Clients end a stream whose message is longer than 4 MiB.
        _ = try api.txn(then: (0..<7).map { .put("k\($0)", value) })
        responses = try client.responses().filter { $0.watchID == 1 }
        #expect(responses.map(\.events.count) == [5, 2])
        #expect(responses.allSatisfy { !$0.fragment })
    }

    @Test("Watch limits are enforced, and closing a stream frees its watches")
    func bounds() throws {
        var configuration = EtcdV3Configuration()
        configuration.maxWatchersPerStream = 2
        configuration.maxWatchers = 3
        configuration.maxUnreadResponses = 4
        let (api, first) = try setUp(configuration: configuration)
        let second = WatchClient(api.v3, on: loop)
        for client in [first, second] { for _ in 0..<3 { try client.create("k") } }
        #expect(try first.responses().map(\.canceled) == [false, false, true])
        #expect(try second.responses().map(\.canceled) == [false, true, true])
        #expect(api.v3.counters.watchersOverLimit == 3)
        #expect(api.v3.counters.watchers == 3 && api.v3.counters.watchStreams == 2)
        first.handler.closed()
        #expect(api.v3.counters.watchers == 1 && api.v3.counters.watchStreams == 1)
        try second.create("k")
        #expect(try second.responses().map(\.canceled) == [false])
        second.stream.isWritable = false
        for _ in 0..<9 { try second.create("k") }
        #expect(try second.responses().count == 4)
        #expect(second.stream.status?.code == .resourceExhausted)
        second.handler.closed()
        #expect(api.v3.counters.watchers == 0)
        try api.put("k", "1")
        loop.run()
        #expect(second.stream.takeBytes().isEmpty)
    }

    @Test("A malformed request ends the stream, and an empty one is ignored")
    func malformed() throws {
        let (_, client) = try setUp()
        try client.send(EtcdWatchRequest())
        #expect(try client.responses().isEmpty && client.stream.status == nil)
        client.handler.received(ByteBuffer(bytes: [0x0a, 0xff]))
        #expect(client.stream.status?.code == .internalError)
    }
}
