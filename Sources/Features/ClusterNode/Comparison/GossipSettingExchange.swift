import FeatureAPI
import JSON
import RegistryStore
import Synchronization

/// Exchanges the records in requests between the nodes of a gossip cluster. Gossip tags have no room for them, and the
/// APIs show the tags.
final class GossipSettingExchange: SettingExchange {
    private struct State {
        /// Nil until the fingerprints have been computed.
        var record: SettingRecord?
        var requests: SettingRequests = SettingRequests()
    }

    static let topic: String = "settings"

    private let node: String
    private let clock: RegistryClock
    private let peers: @Sendable () async -> [ClusterPeer]
    private let state = Mutex(State())

    init(node: String, clock: RegistryClock, peers: @escaping @Sendable () async -> [ClusterPeer]) {
        self.node = node
        self.clock = clock
        self.peers = peers
    }

    func exchange(_ own: SettingRecord, isDefault: Bool) async -> [String: SettingRecord] {
        state.withLock { $0.record = own }
        let (peers, digest): ([ClusterPeer], String) = (await peers(), own.digest)
        let origins = Dictionary(peers.compactMap { peer in peer.origin.map { (peer.name, $0) } }) { first, _ in first }
        let due: [String] = state.withLock { state in
            state.requests.setRunning(origins)
            return state.requests.begin(digest: digest, now: clock.monotonicMilliseconds())
        }
        let request: [UInt8] = JSONValue.object([("node", .string(node)), ("digest", .string(digest))]).serialized()
        await withDiscardingTaskGroup { group in
            for peer in peers where due.contains(peer.name) {
                group.addTask { await self.send(request, to: peer) }
            }
        }
        return state.withLock { $0.requests.records }
    }

    private func send(_ request: [UInt8], to peer: ClusterPeer) async {
        let reply: ClusterPeer.Reply = await peer.send(Self.topic, request)
        let record: SettingRecord? = if case .response(let bytes) = reply { SettingRecord(bytes) } else { nil }
        let now: Int64 = clock.monotonicMilliseconds()
        state.withLock { $0.requests.finish(to: peer.name, record: record, now: now) }
    }

    /// Returns this node's record to a peer, or nothing if it does not exist yet.
    func respond(to request: [UInt8]) -> [UInt8] {
        guard request.count <= SettingRecord.maxBytes, let sender = try? JSONValue.parse(request) else { return [] }
        return state.withLock { state in
            state.requests.received(from: sender.text("node"), digest: sender.text("digest"))
            return state.record?.bytes ?? []
        }
    }
}
