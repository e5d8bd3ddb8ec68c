import FeatureAPI
import JSON
import Logging
import Metrics
import RegistryStore
import ServerRuntime
import ServiceLifecycle
import Synchronization

/// Compares the `SharedSetting`s of all parts with those of the peers, and reports the differences. They never affect
/// readiness, because no node can tell which value is the right one.
///
/// The fingerprints travel in requests between nodes. Gossip tags have no room for them, and the APIs show the tags.
final class SettingComparison: Service, ServerPart {
    private struct State {
        /// Nil until the fingerprints have been computed.
        var record: SettingRecord?
        var peers: PeerSettings = PeerSettings()
        var differences: [String: [String]] = [:]
    }

    static let topic: String = "settings"
    /// The most peers that a status line or the metric names for one setting.
    static let maxNamedPeers: Int = 10
    private static let interval: Duration = .seconds(1)

    private let node: String
    private let clock: RegistryClock
    private let logger: Logger
    private let settings: @Sendable () -> [SharedSetting]
    private let peers: @Sendable () async -> [ClusterPeer]
    private let state = Mutex(State())

    init(
        node: String, clock: RegistryClock, logger: Logger, settings: @escaping @Sendable () -> [SharedSetting],
        peers: @escaping @Sendable () async -> [ClusterPeer]
    ) {
        self.node = node
        self.clock = clock
        self.logger = logger
        self.settings = settings
        self.peers = peers
    }

    /// The sorted names of the settings that differ from this node's, for each peer that has any.
    var differences: [String: [String]] { state.withLock { $0.differences } }

    func run() async {
        await cancelWhenGracefulShutdown { [self] in
            var own = OwnSettings()
            repeat { await step(&own) } while (try? await Task.sleep(for: Self.interval)) != nil
        }
    }

    /// Exchanges the records that are due, and compares all of them.
    func step(_ own: inout OwnSettings) async {
        own.update(settings(), now: clock.monotonicMilliseconds())
        let record: SettingRecord = own.record
        state.withLock { $0.record = record }
        await exchange(digest: record.digest, with: await peers())
        let (old, new) = state.withLock { [own] state in
            let new: [String: [String]] = state.peers.compare(with: own, now: clock.monotonicMilliseconds())
            return (Swift.exchange(&state.differences, with: new), new)
        }
        for (peer, names) in new {
            for name in names where old[peer]?.contains(name) != true {
                logger.warning("\(Self.message(setting: name, peers: [peer]))")
            }
        }
    }

    private func exchange(digest: String, with peers: [ClusterPeer]) async {
        let origins = Dictionary(peers.compactMap { peer in peer.origin.map { (peer.name, $0) } }) { first, _ in first }
        let due: [String] = state.withLock { state in
            state.peers.setRunning(origins)
            return state.peers.beginRequests(digest: digest, now: clock.monotonicMilliseconds())
        }
        let request: [UInt8] = JSONValue.object([("node", .string(node)), ("digest", .string(digest))]).serialized()
        await withDiscardingTaskGroup { group in
            for peer in peers where due.contains(peer.name) {
                group.addTask { [self] in
                    let record: SettingRecord? =
                        if case .response(let bytes) = await peer.send(Self.topic, request) { .init(bytes) } else {
                            nil
                        }
                    let now: Int64 = clock.monotonicMilliseconds()
                    state.withLock { $0.peers.finishRequest(to: peer.name, record: record, now: now) }
                }
            }
        }
    }

    /// Returns this node's record to a peer, or nothing if it does not exist yet.
    func respond(to request: [UInt8]) -> [UInt8] {
        guard request.count <= SettingRecord.maxBytes, let sender = try? JSONValue.parse(request) else { return [] }
        return state.withLock { state in
            state.peers.receivedRequest(from: sender.text("node"), digest: sender.text("digest"))
            return state.record?.bytes ?? []
        }
    }

    // MARK: Status and metrics

    private var peersBySetting: [(setting: String, peers: [String])] {
        var peers: [String: [String]] = [:]
        for (peer, names) in differences {
            for name in names { peers[name, default: []].append(peer) }
        }
        return peers.sorted { $0.key < $1.key }.map { ($0.key, $0.value.sorted()) }
    }

    private static func message(setting: String, peers: [String]) -> String {
        let named: String = peers.prefix(maxNamedPeers).joined(separator: ", ")
        let more: String = peers.count > maxNamedPeers ? " and \(peers.count - maxNamedPeers) more" : ""
        return "--\(setting) on \(named)\(more) differs from this node's; make it the same on all nodes"
    }

    var degradations: [Degradation] {
        peersBySetting.map {
            Degradation(what: "cluster", why: Self.message(setting: $0, peers: $1), isForOperators: true)
        }
    }

    func metrics() -> [MetricFamily] {
        let all: [(setting: String, peers: [String])] = peersBySetting
        let samples: [MetricSample] = all.flatMap { setting, peers in
            peers.prefix(Self.maxNamedPeers).map { MetricSample(1, labels: [("peer", $0), ("setting", setting)]) }
        }
        return [
            MetricFamily(
                "regdns_gossip_setting_differs", .gauge,
                help: "1 for a setting that differs between this node and a peer, for up to 10 peers per setting.",
                samples: samples),
            .gauge(
                "regdns_gossip_differing_peers", "Peers that differ from this node in a setting that must match.",
                differences.count),
        ]
    }
}
