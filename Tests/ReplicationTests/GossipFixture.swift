import Memberlist
import NIOCore
import Replication
import Synchronization
import Testing

/// Thrown when a test times out waiting for something.
struct TimeoutError: Error, CustomStringConvertible {
    let description: String
}

/// Runs `body` with a timeout.
func within<Value: Sendable>(
    _ timeLimit: Duration, _ what: String, _ body: @escaping @Sendable () async throws -> Value
) async throws -> Value {
    try await withThrowingTaskGroup(of: Value?.self) { group in
        group.addTask { try await body() }
        group.addTask {
            try await Task.sleep(for: timeLimit)
            return nil
        }
        defer { group.cancelAll() }
        guard let value = try await group.next() ?? nil else {
            throw TimeoutError(description: "\(what): not in \(timeLimit)")
        }
        return value
    }
}

extension GossipTiming {
    /// Timing that detects a failure within a second.
    static let quick: GossipTiming = {
        var timing = GossipTiming.fast
        timing.probeInterval = 200
        timing.probeTimeout = 100
        timing.gossipInterval = 40
        timing.suspicionMaxMultiplier = 1
        timing.streamTimeout = 3_000
        return timing
    }()
}

/// A test application that records what it receives.
final class Inbox: GossipApplication {
    struct Content: Sendable {
        var messages: [[UInt8]] = []
        var states: [[UInt8]] = []
        var riders: [[UInt8]] = []
    }

    let content = Mutex(Content())
    private let (updates, reader) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    /// Records the message and rebroadcasts it if it is new.
    func receive(_ message: [UInt8], from sender: GossipAddress) -> Bool {
        defer { reader.yield() }
        return content.withLock { content in
            let isNew = !content.messages.contains(message)
            content.messages.append(message)
            return isNew
        }
    }

    func receive(state: [UInt8], isJoin: Bool) {
        content.withLock { $0.states.append(state) }
        reader.yield()
    }

    func messages(for member: NodeName?, room: Int) -> [[UInt8]] { content.withLock { $0.riders } }

    /// Responds with the reversed first message, then echoes frames until the peer closes.
    func serve(_ stream: GossipStream) async throws {
        try await stream.answer(stream.first.reversed())
        for try await frame in stream.frames { try await stream.writer.write(frame) }
    }

    func wait(_ what: String, until isThere: @escaping @Sendable (Content) -> Bool) async throws {
        try await within(.seconds(25), what) { [self, updates] in
            if content.withLock({ isThere($0) }) { return }
            for await _ in updates where content.withLock({ isThere($0) }) { return }
        }
    }
}

/// A gossip node on loopback with its `Inbox`.
struct TestNode: Sendable {
    let node: GossipNode
    let inbox: Inbox

    static func start(
        _ name: NodeName, environment: GossipEnvironment = GossipEnvironment(),
        _ configure: (inout GossipSettings) -> Void = { _ in }
    ) async throws -> TestNode {
        var settings = GossipSettings(name: name, bind: GossipAddress(127, 0, 0, 1, port: 0))
        settings.timing = .quick
        configure(&settings)
        let inbox = Inbox()
        let node = try await GossipNode.start(settings, application: inbox, environment: environment)
        return TestNode(node: node, inbox: inbox)
    }

    var name: NodeName { node.name }

    /// Waits until the node's member list satisfies the condition.
    func wait(
        _ what: String, within timeLimit: Duration = .seconds(25),
        until isThere: @escaping @Sendable ([Member]) -> Bool
    ) async throws {
        let node = node
        do {
            try await within(timeLimit, "\(node.name): \(what)") {
                // Poll, because a suspect that refutes becomes alive again without an event.
                while !isThere(try await node.members()) { try await Task.sleep(for: .milliseconds(10)) }
            }
        } catch {
            let members = try await node.members().map { "\($0.name) \($0.state)" }
            throw TimeoutError(description: "\(error); members: \(members)")
        }
    }

    func wait(
        for name: NodeName, toBe state: NodeState, within timeLimit: Duration = .seconds(25)
    ) async throws {
        try await wait("\(name) is \(state)", within: timeLimit) { members in
            members.contains { $0.name == name && $0.state == state }
        }
    }

    func wait(forAlive count: Int, within timeLimit: Duration = .seconds(25)) async throws {
        try await wait("\(count) alive", within: timeLimit) { members in
            members.count { $0.state == .alive } == count
        }
    }
}

/// Starts nodes `n1`, `n2` and so on, joins them through the first, runs `body` and shuts them down.
func withCluster(
    of count: Int, _ configure: (inout GossipSettings) -> Void = { _ in },
    _ body: ([TestNode]) async throws -> Void
) async throws {
    var nodes: [TestNode] = []
    do {
        for number in 1...count { nodes.append(try await .start(NodeName("n\(number)"), configure)) }
        for node in nodes.dropFirst() {
            let merged = try await node.node.join([nodes[0].node.address])
            #expect(merged == [nodes[0].node.address])
        }
        for node in nodes { try await node.wait(forAlive: count) }
        try await body(nodes)
    } catch {
        for node in nodes { await node.node.shutdown() }
        throw error
    }
    for node in nodes { await node.node.shutdown() }
}
