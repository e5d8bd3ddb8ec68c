import HTTPServer
import RegdnsTestKit
import RegistryStore
import Testing

@testable import EtcdAPI

/// Tests `wait` and `stream`: which writes notify which watches, with which action, and the limits on watches.
struct WatchTests {
    /// Returns the action and key of an event line.
    static func summary(_ line: [UInt8]?) throws -> String {
        let text = String(decoding: try required(line), as: UTF8.self)
        let found = try required(text.firstMatch(of: /^\{"action":"(\w+)","node":\{"key":"([^"]*)"/))
        return "\(found.1) \(found.2)"
    }

    private func put(_ api: EtcdFixture, _ key: String, _ value: String, lease: LeaseRequest = .permanent) throws {
        _ = try api.registry.apply([
            .put(namespace: .default, key: Array(key.utf8), value: .bytes(Array(value.utf8)), lease: lease)
        ])
    }

    @Test(arguments: [
        ("PUT", "value=2", "set"), ("PUT", "value=2&prevExist=true", "update"),
        ("PUT", "value=2&prevValue=1", "compareAndSwap"), ("PUT", "ttl=5&prevExist=true", "update"),
        ("DELETE", "", "delete"), ("DELETE", "prevValue=1", "compareAndDelete"),
    ])
    func eventsMatchTheWritersResponse(_ method: String, _ query: String, _ action: String) async throws {
        let api = try EtcdFixture()
        try await api.put("/a/b", "value=1&ttl=50")
        let events = try await api.watch("/a", "&recursive=true")
        let written = try await api.send(method, "/v2/keys/a/b?\(query)")
        let line = try required(await events.next())
        #expect(line == written.body)
        #expect(try Self.summary(line) == "\(action) /a/b")
        #expect(await events.next() == nil)
        #expect(api.handler.counters.watches == 0)
    }

    @Test func creationsKeepTheirName() async throws {
        let api = try EtcdFixture()
        let created = try await api.watch("/q", "&recursive=true&stream=true")
        let first = try await api.put("/q/x", "value=1&prevExist=false")
        let second = try await api.send("POST", "/v2/keys/q?value=2")
        #expect(await created.next() == first.body)
        #expect(await created.next() == second.body)
    }

    /// Changes through other APIs get v2 actions: puts are `set`, removals `delete`, and expired leases `expire`.
    @Test func changesFromOtherAPIsHaveV2Actions() async throws {
        let api = try EtcdFixture()
        let events = try await api.watch("/", "&recursive=true&stream=true")
        try put(api, "/a", "1", lease: .own(milliseconds: 2000))
        try put(api, "/b", "2")
        try put(api, "no path", "3")
        try put(api, "/x//y", "3")
        _ = try api.registry.apply([.delete(namespace: .default, key: Array("/b".utf8))])
        api.wait(milliseconds: 2000)
        try put(api, "/c", "4")
        var lines: [String] = []
        for _ in 0..<5 { lines.append(try Self.summary(await events.next())) }
        #expect(lines == ["set /a", "set /b", "delete /b", "expire /a", "set /c"])
    }

    @Test func anExpiryShowsWhatWasThere() async throws {
        let api = try EtcdFixture()
        try await api.put("/a", "value=1")
        try await api.put("/a", "value=2&ttl=2&prevExist=true")
        let events = try await api.watch("/a")
        api.wait(milliseconds: 2000)
        let line = String(decoding: try required(await events.next()), as: UTF8.self)
        let when = "\"expiration\":\"2023-11-14T22:30:02Z\""
        #expect(
            line == "{\"action\":\"expire\",\"node\":{\"key\":\"/a\",\"modifiedIndex\":4,\"createdIndex\":2},"
                + "\"prevNode\":{\"key\":\"/a\",\"value\":\"2\",\(when),\"modifiedIndex\":3,\"createdIndex\":2}}\n")
    }

    @Test func aRefreshWakesNoWatcher() async throws {
        let api = try EtcdFixture()
        try await api.put("/a", "value=1&ttl=5")
        let events = try await api.watch("/a")
        try await api.put("/a", "ttl=9&refresh=true&prevExist=true")
        try await api.put("/a", "ttl=9&refresh=true")
        try await api.put("/d/x", "value=1")
        try await api.put("/a", "value=2")
        #expect(String(decoding: try required(await events.next()), as: UTF8.self).contains("\"value\":\"2\""))
    }

    /// A write notifies the watches on its key, and recursive ones on its ancestors unless a hidden name is in between.
    @Test(arguments: [
        ("/w/a", false, "/w/a", true), ("/w", false, "/w/a", false), ("/w", true, "/w/a", true),
        ("/w/a", true, "/w/ab", false), ("/w/a", false, "/w/b", false), ("/", true, "/w", true),
        ("/w", true, "/w/_h/c", false), ("/w/_h", true, "/w/_h/c", true), ("/w/_h/c", false, "/w/_h/c", true),
        ("/", true, "/_h", false), ("/w", true, "/w/a_b", true), ("/w/a", true, "/w/a/b/c", true),
    ])
    func aWriteNotifiesMatchingWatches(_ path: String, _ recursive: Bool, _ key: String, _ isWoken: Bool) async throws {
        let api = try EtcdFixture()
        _ = try await api.watch("/kept")
        let events = try await api.watch(path, "&recursive=\(recursive)")
        try await api.put(key, "value=1")
        #expect(api.handler.counters.watches == (isWoken ? 0 : 1))
        if isWoken { #expect(try Self.summary(await events.next()) == "set \(key)") }
        events.cancel()
        #expect(api.handler.counters.watches == 0)
        #expect(await (try api.watch("/x")).cancelled() == nil)
    }

    @Test func deletingADirectoryNotifiesWatchesBelowIt() async throws {
        let api = try EtcdFixture()
        try await api.put("/d/a/b", "value=1")
        try await api.put("/d/a-c", "value=1")
        try await api.put("/d/e", "dir=true")
        try put(api, "/d/other/door", "1")
        let woken = ["/d/a/b", "/d/a", "/d", "/d/e", "/d/a-c", "/d/other"]
        var waiting: [EtcdEventStream] = []
        for path in woken { waiting.append(try await api.watch(path)) }
        let sleeping = [
            try await api.watch("/d/none"), try await api.watch("/dz"), try await api.watch("/d/a/none"),
        ]
        try await api.send("DELETE", "/v2/keys/d?recursive=true")
        for events in waiting { #expect(try Self.summary(await events.next()) == "delete /d") }
        #expect(api.handler.counters.watches == 3)
        // In the history, a directory's removal matches every path below it.
        let line = try await api.send("GET", "/v2/keys/d/none?wait=true&waitIndex=2").body
        #expect(try Self.summary(line) == "delete /d")
        for events in sleeping { events.cancel() }
    }

    // MARK: History

    @Test func aWaitIndexFindsTheFirstEventFromThereOn() async throws {
        let api = try EtcdFixture()
        for value in 1...3 { try await api.put("/a", "value=\(value)") }
        try await api.delete("/a")
        for (index, mark) in [(2, "\"value\":\"1\""), (3, "\"value\":\"2\""), (4, "\"value\":\"3\""), (5, "delete")] {
            let answer = try await api.send("GET", "/v2/keys/a?wait=true&waitIndex=\(index)")
            #expect(answer.text.prefix(60).contains(mark))
            #expect(answer.fields["x-etcd-index"] == "5")
        }
        let future = try await api.watch("/a", "&waitIndex=7")
        try await api.put("/a", "value=6")
        try await api.put("/a", "value=7")
        #expect(String(decoding: try required(await future.next()), as: UTF8.self).contains("\"value\":\"7\""))
    }

    @Test func aStreamFromThePastGoesOn() async throws {
        let api = try EtcdFixture()
        for value in 1...150 { try await api.put("/a", "value=\(value)") }
        let events = try await api.watch("/", "&recursive=true&stream=true&waitIndex=2")
        for value in 151...250 { try await api.put("/a", "value=\(value)") }
        for value in 1...250 {
            let line = String(decoding: try required(await events.next()), as: UTF8.self)
            #expect(line.contains("\"value\":\"\(value)\""))
        }
    }

    /// Revisions start at 1 in this fixture.
    @Test(arguments: [
        ("0", 200), ("1", 200), ("2", 200), ("3", 200), ("35184372088833", 400), ("18446744073709551615", 400),
    ])
    func indicesOfOtherNodesAreCleared(_ index: String, _ status: Int) async throws {
        let api = try EtcdFixture()
        try await api.put("/a", "value=1")
        let reply = try await api.reply("GET", "/v2/keys/a?wait=true&waitIndex=\(index)")
        #expect(reply.status.code == status)
    }

    /// Simulates a restart with a persisted registry.
    @Test func aLaterKeyspaceKnowsWhatHappenedBefore() async throws {
        let api = try EtcdFixture()
        for value in 1...3 { try await api.put("/a", "value=\(value)") }
        try await api.delete("/a")
        let later = Keyspace(registry: api.registry, numbers: api.keyspace.numbers, clock: api.clock.registryClock)
        let (events, index) = try later.watch(Array("/a".utf8), recursive: false, stream: true, since: 3)
        #expect(index == 5)
        for expected in ["set", "set", "delete"] {
            #expect(try Self.summary(await events.next()) == "\(expected) /a")
        }
    }

    @Test func onlyAThousandEventsAreRetained() async throws {
        let api = try EtcdFixture()
        try await api.put("/a", "value=1")
        for _ in 0..<1000 { try await api.put("/b", "value=x") }
        let gone = try await api.send("GET", "/v2/keys/a?wait=true&waitIndex=2")
        #expect(gone.status == 400)
        #expect(
            gone.text == "{\"errorCode\":401,\"message\":\"The event in requested index is outdated and cleared\","
                + "\"cause\":\"the requested history has been cleared [3/2]\",\"index\":1002}\n")
        #expect(gone.fields["x-etcd-index"] == "1002")
        #expect(try await api.send("GET", "/v2/keys/b?wait=true&waitIndex=3").status == 200)
    }

    @Test func bigEventsAreRetainedInFewerBytes() async throws {
        let api = try EtcdFixture()
        let value = String(repeating: "x", count: 1 << 20)
        for number in 0..<70 { try put(api, "/big/\(number)", value) }
        #expect(try await api.send("GET", "/v2/keys/big/0?wait=true&waitIndex=2").text.contains("\"errorCode\":401"))
        #expect(try await api.send("GET", "/v2/keys/big/69?wait=true&waitIndex=60").status == 200)
    }

    // MARK: Limits

    @Test func watchesAreBoundedAndFreed() async throws {
        let api = try EtcdFixture(watches: 3)
        var held: [EtcdEventStream] = []
        for number in 0..<3 { held.append(try await api.watch("/\(number)")) }
        let refused = try await api.send("GET", "/v2/keys/x?wait=true")
        #expect(refused.status == 503)
        #expect(refused.fields["retry-after"] == "1")
        #expect(refused.text.contains("\"errorCode\":603"))
        #expect(refused.text.contains("\"cause\":\"watchers: at most 3\""))
        #expect(api.handler.counters.watchesRefused == 1)
        // Releasing a watch frees its slot.
        held.removeLast()
        #expect(api.handler.counters.watches == 2)
        held.append(try await api.watch("/x"))
        held = []
        #expect(api.handler.counters.watches == 0)
    }

    @Test func aCancelledTaskFreesItsWatch() async throws {
        let api = try EtcdFixture()
        let task = Task { try await api.send("GET", "/v2/keys/x?wait=true") }
        while api.handler.counters.watches == 0 { await Task.yield() }
        task.cancel()
        #expect(try await task.value.body.isEmpty)
        #expect(api.handler.counters.watches == 0)
    }

    @Test func aStreamThatIsNotReadIsCut() async throws {
        let api = try EtcdFixture()
        let events = try await api.watch("/", "&recursive=true&stream=true")
        for value in 1...101 { try await api.put("/a", "value=\(value)") }
        #expect(api.handler.counters.watches == 0)
        #expect(api.handler.counters.watchesCut == 1)
        for _ in 1...100 { #expect(try Self.summary(await events.next()) == "set /a") }
        #expect(await events.next() == nil)
    }

    @Test func manyWatchersGetEveryEvent() async throws {
        let api = try EtcdFixture(watches: 1000)
        try await withThrowingTaskGroup(of: Int.self) { group in
            for _ in 0..<1000 {
                let events = try await api.watch("/s", "&recursive=true&stream=true")
                group.addTask {
                    var count = 0
                    while count < 50, await events.next() != nil { count += 1 }
                    return count
                }
            }
            for value in 1...50 { try await api.put("/s/x", "value=\(value)") }
            for try await count in group { #expect(count == 50) }
        }
        #expect(api.handler.counters.watches == 0)
    }
}

extension EtcdEventStream {
    /// Cancels the watch and returns its next line.
    fileprivate func cancelled() async -> [UInt8]? {
        cancel()
        return await next()
    }
}
