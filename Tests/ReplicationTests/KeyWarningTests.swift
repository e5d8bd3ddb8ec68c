import Logging
import Memberlist
import Synchronization
import Testing

@testable import Replication

/// Captures a node's log lines.
private final class Notes: LogHandler, Sendable {
    let lines = Mutex<[String]>([])
    var metadata: Logger.Metadata {
        get { [:] }
        set {}
    }
    var logLevel: Logger.Level {
        get { .trace }
        set {}
    }

    subscript(metadataKey _: String) -> Logger.Metadata.Value? {
        get { nil }
        set {}
    }

    func log(event: LogEvent) {
        lines.withLock { $0.append("\(event.level): \(event.message) \(event.metadata ?? [:])") }
    }

    var aboutKeys: [String] { lines.withLock { $0.filter { $0.contains("use the same gossip key on all nodes") } } }
}

@Suite("Key mismatch warnings")
struct KeyWarningTests {
    private static let keys = [[UInt8](repeating: 1, count: 32), [UInt8](repeating: 2, count: 32)]

    private func start(_ name: NodeName, _ key: [UInt8]?, _ notes: Notes) async throws -> TestNode {
        var environment = GossipEnvironment()
        environment.logger = Logger(label: "test") { _ in notes }
        return try await TestNode.start(name, environment: environment) { settings in
            settings.keys = KeyChain(keys: [key.flatMap { GossipKey(bytes: $0) }].compactMap { $0 })
        }
    }

    @Test(
        "Both sides log a key mismatch once, however often it occurs",
        arguments: [
            (keys[0], keys[1], "the peer has a different gossip key", "the peer has a different gossip key"),
            (keys[0], nil, "the peer has no gossip key", "the peer has a gossip key, but this node has none"),
            (nil, keys[1], "the peer has a gossip key, but this node has none", "the peer has no gossip key"),
        ] as [([UInt8]?, [UInt8]?, String, String)])
    func bothSides(inside: [UInt8]?, outside: [UInt8]?, refused: String, notJoined: String) async throws {
        let (insideNotes, outsideNotes) = (Notes(), Notes())
        let first = try await start("inside", inside, insideNotes)
        let second = try await start("outside", outside, outsideNotes)
        for _ in 1...3 { #expect(try await second.node.join([first.node.address]).isEmpty) }
        let (called, caller) = (insideNotes.aboutKeys, outsideNotes.aboutKeys)
        #expect(
            called.count == 1 && called.allSatisfy { $0.hasPrefix("warning: gossip rejected from a peer: \(refused)") })
        let start = "warning: gossip rejected by a peer: \(notJoined)"
        #expect(caller.count == 1 && caller.allSatisfy { $0.hasPrefix(start) }, "\(caller)")
        #expect(caller.allSatisfy { $0.contains("\(first.node.address)") }, "\(caller)")
        for node in [first, second] {
            #expect(try await node.node.counters().transport.undecryptableStreams >= 3)
            await node.node.shutdown()
        }
    }

    @Test("A warning repeats after the interval, for a limited number of addresses")
    func bound() {
        var warnings = PeerWarnings()
        let addresses = (0..<100).map { GossipAddress(10, 0, 0, UInt8($0), port: 0) }
        let logged = [0, PeerWarnings.interval - 1, PeerWarnings.interval, PeerWarnings.interval + 1].map { now in
            addresses.count { warnings.isDue($0, now: now) }
        }
        #expect(logged == [PeerWarnings.maxAddresses, 0, PeerWarnings.maxAddresses, 0])
    }
}
