import FeatureAPI
import Logging
import RegdnsTestKit
import Synchronization
import Testing

@testable import Discovery
@testable import RegistryStore

/// `SourceFollower` with a scripted source and virtual time.
struct FollowerTests {
    @Test("A source is listed again after a failure and periodically, and its entries stay meanwhile")
    func life() async throws {
        let fixture = try FollowerFixture()
        try await fixture.run { follower, sessions in
            let first = try #require(await sessions.next())
            #expect(!follower.status.isSettled)
            first.emit(.all(["x": ["s/1"]]))
            try await fixture.has(["s/1"])
            first.emit(.one("y", ["s/2", "t/3"]))
            try await fixture.has(["s/1", "s/2", "t/3"])
            #expect(follower.status.isSettled)
            #expect(follower.status.state == "connected")

            first.end(SourceError("does not answer"))
            try await fixture.until { follower.status.state == "lost" }
            #expect(follower.status.problem == "does not answer")
            #expect(fixture.content == ["s/1", "s/2", "t/3"])
            try await fixture.advance(milliseconds: 30_000)

            let second = try #require(await sessions.next())
            #expect(fixture.content == ["s/1", "s/2", "t/3"])
            second.emit(.all(["x": ["s/1"], "y": ["s/4"]]))
            try await fixture.has(["s/1", "s/4"])

            // A deleted entry that is still listed is restored.
            let entry = try #require(fixture.registry.entry(namespace: .default, id: "1"))
            try fixture.registry.apply([.delete(namespace: .default, key: entry.key)])
            try await fixture.advance(milliseconds: 10_000)
            try await fixture.has(["s/1", "s/4"])

            // The periodic full listing.
            try await fixture.advance(milliseconds: 700_000)
            let third = try #require(await sessions.next())
            third.emit(.all(["x": ["s/1"]]))
            try await fixture.has(["s/1"])
            #expect(follower.status.counters.first { $0.name == "losses" }?.value == 1)
        }
        #expect(fixture.content == ["s/1"])
    }

    @Test("When the writer of a shared source fails, another node takes over")
    func takeover() async throws {
        let fixture = try FollowerFixture()
        var rules = SourceFixture.rules("a")
        rules.scope = .shared("cluster")
        let members = Members(["a", "b"])
        let first = rules.scope.isWriter("a", among: ["a", "b"]) ? "a" : "b"
        let second = first == "a" ? "b" : "a"
        try await fixture.run(rules, node: second, members) { follower, sessions in
            let standby = try #require(await sessions.next())
            standby.emit(.all(["x": ["s/1", "s/2"]]))
            let other = try FollowerFixture(beside: fixture)
            try await other.run(rules, node: first, members) { _, sessions in
                // Another node was already running and may have written after the first listing, so it lists again.
                _ = try #require(await sessions.next())
                let session = try #require(await sessions.next())
                session.emit(.all(["x": ["s/1"]]))
                try await fixture.has(["s/1"])
            }
            // Nothing changes until the member list drops the failed node.
            #expect(fixture.content == ["s/1"])
            #expect(follower.status.counters.first { $0.name == "writes" }?.value == 0)
            members.set([second])
            try await fixture.advance(milliseconds: 1_000)
            // Its listing may be older than the failed node's writes, so it lists again first.
            let next = try #require(await sessions.next())
            #expect(fixture.content == ["s/1"])
            #expect(follower.status.isWriter)
            next.emit(.all(["x": ["s/1", "s/3"]]))
            try await fixture.has(["s/1", "s/3"])
        }
    }

    @Test("A node stops advertising a source after five seconds without it")
    func partition() async throws {
        let fixture = try FollowerFixture()
        var rules = SourceFixture.rules("a")
        rules.scope = .shared("cluster")
        let members = Members(["a", "b"])
        let first = rules.scope.isWriter("a", among: ["a", "b"]) ? "a" : "b"
        try await fixture.run(rules, node: first, members) { follower, sessions in
            // Another node is present at startup and may have written, so the source is listed twice.
            _ = try #require(await sessions.next())
            try await fixture.until { follower.status.isWriter }
            let session = try #require(await sessions.next())
            session.emit(.all(["x": ["s/1"]]))
            try await fixture.has(["s/1"])
            session.end(SourceError("does not answer"))
            try await fixture.until { follower.status.state == "lost" }
            try await fixture.advance(milliseconds: 1_000)
            try await fixture.until { members.hasSource == true }
            try await fixture.advance(milliseconds: 5_000)
            try await fixture.until { members.hasSource == false }
        }
    }

    @Test("A writer that finds another node's deletion lists the source again instead of undoing it")
    func returningWriter() async throws {
        let fixture = try FollowerFixture()
        var rules = SourceFixture.rules("a")
        rules.scope = .shared("cluster")
        rules.check = 1_000
        try await fixture.run(rules) { follower, sessions in
            let first = try #require(await sessions.next())
            first.emit(.all(["x": ["s/1"], "y": ["s/2"], "z": ["s/3"]]))
            try await fixture.until { follower.status.isSettled }
            // Changes that the source reports need no new list.
            first.emit(.one("z", nil))
            try await fixture.has(["s/1", "s/2"])

            let entry = try #require(fixture.registry.entry(namespace: .default, id: "2"))
            try fixture.registry.apply([.delete(namespace: .default, key: entry.key)])
            try await fixture.advance(milliseconds: 1_000)
            let second = try #require(await sessions.next())
            #expect(fixture.content == ["s/1"])
            second.emit(.all(["x": ["s/1", "s/4"]]))
            try await fixture.has(["s/1", "s/4"])
        }
    }

    @Test("A writer whose probes fail stops advertising the source although its connection looks open")
    func silentSource() async throws {
        let fixture = try FollowerFixture()
        var rules = SourceFixture.rules("a")
        rules.scope = .shared("cluster")
        let members = Members(["a"])
        try await fixture.run(rules, members, probed: true) { follower, sessions in
            try #require(await sessions.next()).emit(.all(["x": ["s/1"]]))
            try await fixture.until { members.hasSource == true }
            try await fixture.until {
                fixture.time.advance(milliseconds: 1_000)
                return members.hasSource == false
            }
            #expect(follower.status.state == "connected" && follower.status.problem.contains("probes"))
        }
    }

    @Test("A node is not ready while its first list makes progress")
    func slowFirstList() async throws {
        let fixture = try FollowerFixture()
        try await fixture.run(probed: true) { follower, _ in
            try await fixture.until { fixture.time.sleepers == 3 }
            fixture.time.advance(milliseconds: ProbedSource.listDuration + 9_999)
            #expect(!follower.status.isSettled)
            fixture.time.advance(milliseconds: 1)
            #expect(follower.status.isSettled)
        }
    }

    @Test("With a shared store, a node that has lost the source does not restore what the others delete")
    func sharedStore() throws {
        let fixture = try SourceFixture()
        var rules = SourceFixture.rules("a")
        rules.sharesStore = true
        var core = SourceCore(rules)
        var random = SeededRandom(seed: 1)
        core.list(["s/1"], at: fixture.clock.registryClock.now)
        try fixture.settle(&core)
        _ = core.lose(SourceError("timed out"), now: fixture.clock.registryClock.now, random: &random)
        let entry = try #require(fixture.registry.entry(namespace: .default, id: "1"))
        try fixture.registry.apply([.delete(namespace: .default, key: entry.key)])
        try fixture.settle(&core)
        #expect(fixture.content.isEmpty)
    }

    @Test("A node gives up the source after five seconds of failed probes, and lists again after a stall")
    func probesAndStalls() {
        var rules = SourceFixture.rules("a")
        rules.scope = .shared("cluster")
        var core = SourceCore(rules)
        func relist() {
            core.beginSession()
            core.list(["s/1"], at: VirtualClock().registryClock.now)
        }
        core.take(["a"])
        relist()
        core.recordProbe(succeeded: false, sentAt: 0, now: 4_999)
        #expect(core.hasSource(now: 4_999) && !core.needsList)
        core.recordProbe(succeeded: false, sentAt: 4_999, now: 5_000)
        #expect(!core.hasSource(now: 5_000) && core.needsList)
        core.recordProbe(succeeded: true, sentAt: 6_000, now: 6_000)
        #expect(core.hasSource(now: 6_000) && core.isOutdated)

        relist()
        for now: Int64 in [6_000, 7_000] { core.recordMemberCheck(now: now) }
        #expect(!core.isOutdated)
        core.recordMemberCheck(now: 20_000)
        #expect(core.needsList)
    }

    @Test(
        "A source counts as loaded if a peer says so, or if its entries predate the start",
        arguments: [
            (SourceLoadState.unread, [false, true], false), (.unread, [true], true), (.loaded, [false], true),
            (.writing, [true, true], false),
        ])
    func initialLoad(peers: SourceLoadState, hasEntries: [Bool], isDone: Bool) {
        let load = InitialLoad(peers: { peers }, onDone: {})
        for value in hasEntries { load.check(trustsNewEntries: false) { value } }
        #expect(load.isDone == isDone)
    }

    @Test("An instance that the store rejects is reported and does not block others")
    func refusals() async throws {
        let fixture = try FollowerFixture()
        try await fixture.run { follower, sessions in
            let session = try #require(await sessions.next())
            let long = String(repeating: "x", count: 70_000)
            session.emit(.all(["x": ["s/1", "s/2"]]))
            try await fixture.has(["s/1", "s/2"])
            session.emit(.all(["x": ["s/1", "s/2:\(long)", "s/3"]]))
            try await fixture.has(["s/1", "s/2", "s/3"])
            try await fixture.until { !follower.status.warnings.isEmpty }
            let start = "failed to register s/2: registration_bytes"
            #expect(follower.status.warnings.allSatisfy { $0.hasPrefix(start) })
            session.emit(.all(["x": ["s/1", "s/3"]]))
            try await fixture.has(["s/1", "s/3"])
            #expect(follower.status.warnings.isEmpty)
        }
    }
}

/// A source that the test controls. Each call of `follow` is a session.
private final class ScriptedSource: SourceFeed {
    struct Session: Sendable {
        let emit: @Sendable (SourceEvent<[String]>) -> Void
        let end: @Sendable (SourceError?) -> Void
    }

    let sessions: AsyncStream<Session>
    private let began: AsyncStream<Session>.Continuation

    init() { (sessions, began) = AsyncStream.makeStream() }

    func follow(_ emit: @escaping @Sendable (SourceEvent<[String]>) -> Void) async throws(SourceError) {
        let (ends, end) = AsyncStream<SourceError?>.makeStream()
        began.yield(Session(emit: emit, end: { end.yield($0) }))
        if let fault = await ends.first(where: { _ in true }) ?? nil { throw fault }
    }

    func read(_ sourceObject: [String]) -> SourceReading { SourceReading(items: items(sourceObject)) }
}

/// A scripted source whose probes fail, and whose first list makes progress for a minute.
private struct ProbedSource: SharedSourceFeed {
    static let listDuration: Int64 = 60_000

    let script: ScriptedSource
    let clock: VirtualClock
    let start: Int64

    func follow(_ emit: @escaping @Sendable (SourceEvent<[String]>) -> Void) async throws(SourceError) {
        try await script.follow(emit)
    }

    func read(_ sourceObject: [String]) -> SourceReading { script.read(sourceObject) }
    func isReachable(within timeout: Duration) async -> Bool { false }
    var lastListProgress: Int64? { min(clock.now, start + Self.listDuration) }
}

/// A virtual clock with timers, which advances only when the test says so.
private final class VirtualTime: Sendable {
    private struct State {
        var next = 0
        var sleepers: [Int: (due: Int64, continuation: CheckedContinuation<Void, Never>)] = [:]
        var cancelled: Set<Int> = []
    }

    let clock: VirtualClock
    private let state = Mutex(State())

    init(_ clock: VirtualClock) { self.clock = clock }

    func sleep(_ milliseconds: Int64) async {
        let number = state.withLock { state in
            state.next += 1
            return state.next
        }
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isOver = state.withLock { state in
                    if state.cancelled.remove(number) != nil { return true }
                    state.sleepers[number] = (clock.now + milliseconds, continuation)
                    return false
                }
                if isOver { continuation.resume() }
            }
        } onCancel: {
            let sleeper = state.withLock { state in
                let sleeper = state.sleepers.removeValue(forKey: number)
                if sleeper == nil { state.cancelled.insert(number) }
                return sleeper
            }
            sleeper?.continuation.resume()
        }
    }

    var sleepers: Int { state.withLock { $0.sleepers.count } }

    func advance(milliseconds: Int64) {
        clock.advance(milliseconds: milliseconds)
        let due = state.withLock { state in
            let due = state.sleepers.filter { $0.value.due <= clock.now }
            for number in due.keys { state.sleepers[number] = nil }
            return due
        }
        for sleeper in due.values { sleeper.continuation.resume() }
    }
}

/// A fake cluster member list.
private final class Members: Sendable {
    private let state: Mutex<(names: [String], hasSource: Bool?)>

    init(_ names: [String]) { state = Mutex((names, nil)) }

    /// What the follower last reported about its own source.
    var hasSource: Bool? { state.withLock { $0.hasSource } }

    func sendRequest(_ hasSource: Bool) -> [String] {
        state.withLock { state in
            state.hasSource = hasSource
            return state.names
        }
    }

    func set(_ names: [String]) { state.withLock { $0.names = names } }
}

private struct FollowerFixture {
    let registry: Registry
    let time: VirtualTime
    private let source = ScriptedSource()

    /// Creates another node that shares the registry and clock.
    init(beside other: FollowerFixture) throws {
        registry = other.registry
        time = other.time
    }

    init() throws {
        let fixture = try SourceFixture()
        registry = fixture.registry
        time = VirtualTime(fixture.clock)
    }

    /// Runs a follower for the duration of `body`.
    func run(
        _ rules: SourceRules = SourceFixture.rules("a"), node: String = "a",
        _ members: Members = Members(["a"]), probed: Bool = false,
        _ body: (SourceFollower, inout AsyncStream<ScriptedSource.Session>.Iterator) async throws -> Void
    ) async throws {
        let time = time
        var rules = rules
        rules.node = node
        func follow(_ source: some SourceFeed) -> SourceFollower {
            SourceFollower(
                source, rules, registry: registry, writer: registry,
                time: .init(clock: time.clock.registryClock) { await time.sleep($0) },
                members: { members.sendRequest($0) },
                logger: Logger(label: "test"))
        }
        let follower =
            probed ? follow(ProbedSource(script: source, clock: time.clock, start: time.clock.now)) : follow(source)
        let task = Task { await follower.run() }
        var sessions = source.sessions.makeAsyncIterator()
        do {
            try await body(follower, &sessions)
        } catch {
            task.cancel()
            throw error
        }
        task.cancel()
        await task.value
    }

    var content: [String] {
        registry.instances(namespace: .default).compactMap(\.instance).map { "\($0.service)/\($0.id)" }.sorted()
    }

    /// Advances time once both of the follower's timers are set: the next comparison, and the next listing or retry.
    func advance(milliseconds: Int64) async throws {
        try await until { time.sleepers == 2 }
        time.advance(milliseconds: milliseconds)
    }

    func has(_ wanted: [String], sourceLocation: SourceLocation = #_sourceLocation) async throws {
        try await until(sourceLocation: sourceLocation) { content == wanted }
    }

    func until(sourceLocation: SourceLocation = #_sourceLocation, _ holds: () -> Bool) async throws {
        let end = ContinuousClock.now + .seconds(30)
        while !holds() {
            guard ContinuousClock.now < end else {
                Issue.record("never happened; there are \(content)", sourceLocation: sourceLocation)
                return
            }
            try await Task.sleep(for: .milliseconds(2))
        }
    }
}
