import Logging
import Metrics
import RegistryStore
import ServerRuntime
import ServiceLifecycle
import Settings
import Synchronization

/// Compares the `SharedSetting`s of all parts with those of the other nodes, and reports the differences. They never
/// affect readiness, because no node can tell which value is the right one.
final class SettingComparison: Service, ServerPart {
    private struct State {
        var values: SettingValues
        var differences: [String: [String]] = [:]
        /// Since when each setting of each peer has differed as it does in a rotation.
        var rotatingSince: [String: [String: Int64]] = [:]
    }

    /// The most peers that a status line or the metric names for one setting.
    static let maxNamedPeers: Int = 10
    private static let interval: Duration = .seconds(1)

    private let exchange: any SettingExchange
    private let clock: RegistryClock
    private let logger: Logger
    private let settings: @Sendable () -> [SharedSetting]
    private let state: Mutex<State>

    init(
        _ exchange: any SettingExchange, values: SettingValues, clock: RegistryClock, logger: Logger,
        settings: @escaping @Sendable () -> [SharedSetting]
    ) {
        self.exchange = exchange
        self.clock = clock
        self.logger = logger
        self.settings = settings
        state = Mutex(State(values: values))
    }

    /// The sorted names of the settings that differ from this node's, for each peer that has any.
    var differences: [String: [String]] { state.withLock { $0.differences } }

    func run() async {
        await cancelWhenGracefulShutdown { [self] in
            var own = OwnSettings()
            repeat { await step(&own) } while (try? await Task.sleep(for: Self.interval)) != nil
        }
    }

    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        { self.state.withLock { $0.values = change.values } }
    }

    /// Exchanges the records that are due, and compares all of them.
    func step(_ own: inout OwnSettings) async {
        own.update(settings(), now: clock.monotonicMilliseconds())
        let values: SettingValues = state.withLock { $0.values }
        let isDefault: Bool = own.record.settings.keys.allSatisfy {
            (values.entry($0)?.origin ?? .byDefault) == .byDefault
        }
        let records: [String: SettingRecord] = await exchange.exchange(own.record, isDefault: isDefault)
        let new: [String: [String]] = compare(own, with: records)
        let old: [String: [String]] = state.withLock { Swift.exchange(&$0.differences, with: new) }
        for (peer, names) in new {
            for name in names where old[peer]?.contains(name) != true {
                logger.warning("\(Self.message(setting: name, peers: [peer]))")
            }
        }
        if new.isEmpty, !old.isEmpty { logger.notice("the settings that must match no longer differ") }
    }

    /// Returns the sorted names of the settings to report, for each peer that has any.
    private func compare(_ own: OwnSettings, with records: [String: SettingRecord]) -> [String: [String]] {
        let now: Int64 = clock.monotonicMilliseconds()
        let earlier: [String: [String: Int64]] = state.withLock { $0.rotatingSince }
        var rotatingSince: [String: [String: Int64]] = [:]
        var reported: [String: [String]] = [:]
        for (peer, record) in records {
            for (setting, difference) in own.record.differences(from: record, rotations: own.rotations) {
                let since: Int64 = earlier[peer]?[setting] ?? now
                if difference == .rotating { rotatingSince[peer, default: [:]][setting] = since }
                guard difference == .conflicting || now - since >= OwnSettings.rotationMilliseconds else { continue }
                reported[peer, default: []].append(setting)
            }
        }
        state.withLock { [rotatingSince] in $0.rotatingSince = rotatingSince }
        return reported.mapValues { $0.sorted() }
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
                "regdns_setting_differs", .gauge,
                help: "1 for a setting that differs between this node and a peer, for up to 10 peers per setting.",
                samples: samples),
            .gauge(
                "regdns_setting_differing_peers", "Peers that differ from this node in a setting that must match.",
                differences.count),
        ]
    }
}
