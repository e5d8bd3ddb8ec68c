import Cryptography
import FeatureAPI
import Logging
import Metrics
import RegistryStore
import ServerRuntime
import Settings
import Synchronization
import Testing

@testable import ClusterNode

@Suite("Comparing settings between nodes")
struct SettingComparisonTests {
    /// Nodes that send their requests directly to each other, and share a clock.
    private final class Network: Sendable {
        let now = Mutex<Int64>(0)
        let requests = Atomic<Int>(0)
        let settings = Mutex<[String: [SharedSetting]]>([:])
        private let nodes = Mutex<[String: (part: SettingComparison, own: OwnSettings)]>([:])
        private let exchanges = Mutex<[String: GossipSettingExchange]>([:])

        /// A name without a node stands for an earlier release.
        init(_ settings: [String: [SharedSetting]], earlierReleases: [String] = []) throws {
            self.settings.withLock { $0 = settings }
            let clock = RegistryClock(monotonicMilliseconds: { self.now.withLock { $0 } }, unixMilliseconds: { 0 })
            for name in settings.keys {
                let exchange = GossipSettingExchange(node: name, clock: clock) {
                    (settings.keys + earlierReleases).filter { $0 != name }.map(self.peer)
                }
                let part = SettingComparison(
                    exchange, values: try SettingValues(SettingTable([]), flags: [:], environment: [:]), clock: clock,
                    logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
                    settings: { self.settings.withLock { $0[name] ?? [] } })
                exchanges.withLock { $0[name] = exchange }
                nodes.withLock { $0[name] = (part, OwnSettings()) }
            }
        }

        subscript(name: String) -> SettingComparison? { nodes.withLock { $0[name]?.part } }

        private func peer(_ name: String) -> ClusterPeer {
            ClusterPeer(name: name, origin: "1") { _, request in
                self.requests.add(1, ordering: .relaxed)
                let exchange: GossipSettingExchange? = self.exchanges.withLock { $0[name] }
                return exchange.map { .response($0.respond(to: request)) } ?? .failure("it runs an earlier release")
            }
        }

        /// Runs one step on every node for each second.
        func run(seconds: Int = 5) async {
            for _ in 0..<seconds {
                now.withLock { $0 += 1_000 }
                for (name, var node) in nodes.withLock({ $0 }) {
                    await node.part.step(&node.own)
                    nodes.withLock { [node] in $0[name] = node }
                }
            }
        }
    }

    private static func spec(_ name: String) -> SettingSpec { Setting(name, "X", .text, help: "").spec }

    private static func keys(_ name: String, _ keys: String, _ rotation: SharedSetting.Rotation) -> SharedSetting {
        SharedSetting(spec(name), .keys(Set(keys.utf8.map { SecretBytes([$0]) })), rotation: rotation)
    }

    /// Each letter is a key: secrets before the slash, and public keys after it.
    private static func jwt(_ text: String) -> [SharedSetting] {
        zip(["secret", "public"], text.split(separator: "/", omittingEmptySubsequences: false)).map {
            keys($0, String($1), .overlapping(group: "jwt"))
        }
    }

    private static func domain(_ text: String) -> [SharedSetting] { [SharedSetting(spec("domain"), .texts([text]))] }

    @Test(
        "Keys may differ for an hour if one node has all of the other's",
        arguments: [
            ("a/", "a/", [], []), ("a/", "b/", ["secret"], ["secret"]), ("a/", "ab/", [], ["secret"]),
            ("ab/", "ac/", ["secret"], ["secret"]), ("a/", "a/k", [], ["public"]),
            ("a/", "/k", ["public", "secret"], ["public", "secret"]),
        ] as [(String, String, [String], [String])])
    func overlapping(first: String, second: String, immediately: [String], later: [String]) async throws {
        let network = try Network(["a": Self.jwt(first), "b": Self.jwt(second)])
        await network.run()
        #expect(network["a"]?.differences["b"] ?? [] == immediately)
        #expect(network["b"]?.differences["a"] ?? [] == immediately)
        network.now.withLock { $0 += OwnSettings.rotationMilliseconds }
        await network.run()
        #expect(network["a"]?.differences["b"] ?? [] == later)
    }

    @Test("A token that is replaced node by node is reported after an hour, or if the new ones differ")
    func nodeByNode() async throws {
        func token(_ text: String) -> [SharedSetting] { [Self.keys("token", text, .nodeByNode)] }
        let network = try Network(["a": token("o"), "b": token("o"), "c": token("o")])
        await network.run()
        network.settings.withLock { $0["a"] = token("n") }
        await network.run()
        #expect(network["a"]?.differences == [:])
        #expect(network["c"]?.differences == [:])
        network.settings.withLock { $0["b"] = token("x") }
        await network.run()
        #expect(network["a"]?.differences == ["b": ["token"]])
        network.now.withLock { $0 += OwnSettings.rotationMilliseconds }
        await network.run()
        #expect(network["a"]?.differences == ["b": ["token"], "c": ["token"]])
    }

    @Test("Idle nodes exchange nothing, and an earlier release gets one request a minute")
    func idle() async throws {
        let network = try Network(["a": Self.domain("x"), "b": Self.domain("x")], earlierReleases: ["old"])
        await network.run(seconds: 130)
        network.requests.store(0, ordering: .relaxed)
        await network.run(seconds: 60)
        let requests: Int = network.requests.load(ordering: .relaxed)
        #expect(requests == 2)
        #expect(network["a"]?.differences == [:])
    }

    @Test("A status line and the metric name a limited number of peers")
    func manyPeers() async throws {
        let names: [String] = (10..<22).map { "n\($0)" }
        let network = try Network(Dictionary(uniqueKeysWithValues: names.map { ($0, Self.domain($0)) }))
        await network.run(seconds: 8)
        let part = try #require(network["n10"])
        #expect(part.differences.count == 11)
        #expect(part.degradations.map { $0.why.contains("n20 and 1 more differs") } == [true])
        #expect(part.metrics().first?.samples.count == SettingComparison.maxNamedPeers)
    }

    @Test("A record has two bytes of each key, in a form that all releases share")
    func fingerprints() {
        var own = OwnSettings()
        own.update([Self.keys("secret", "a", .none)], now: 0)
        #expect(own.record.settings["secret"]?.current == ["fb9d"])
        #expect(SettingRecord(own.record.bytes) == own.record)
        let padding = [UInt8](repeating: 0x20, count: SettingRecord.maxBytes)
        for bytes in [[], Array("[]".utf8), own.record.bytes + padding] { #expect(SettingRecord(bytes) == nil) }
    }
}
