import Basics
import Synchronization

/// The current list of agents, which the catalog, the sessions and the DNS server read. `MemberMonitor` updates it.
///
/// It always contains this node, as alive. Names are case-insensitive.
package final class ConsulMembers: Sendable {
    private struct State {
        var local: ConsulMember
        var sorted: [ConsulMember]
        /// The members that have not left, by lowercase name.
        var byName: [String: ConsulMember]
        var observers: [@Sendable () -> Void] = []
    }

    private struct MetaSources {
        var setting: [String: String] = [:]
        var files: [String: String] = [:]
    }

    private let state: Mutex<State>
    private let metaSources = Mutex(MetaSources())
    private let isUsed = Atomic(false)

    init(local: ConsulMember) {
        state = Mutex(State(local: local, sorted: [local], byName: [local.name.lowercased(): local]))
    }

    /// This node.
    package var local: ConsulMember { state.withLock { $0.local } }

    /// All members sorted by name, including those that have failed or left.
    package var all: [ConsulMember] { state.withLock { $0.sorted } }

    /// The members that are nodes of the catalog: those that have not left. Each runs the `consul` service.
    package var servers: [ConsulMember] { all.filter { $0.status != .left } }

    /// `servers` by lowercase name.
    var serversByName: [String: ConsulMember] { state.withLock { $0.byName } }

    /// The member that is reported as the leader, so that all nodes name the same one. It has no special role.
    var leader: ConsulMember { state.withLock { state in state.sorted.first { $0.status == .alive } ?? state.local } }

    /// Returns a member that is alive or has failed.
    package func server(named name: String) -> ConsulMember? {
        let name = name.foldedCase
        return state.withLock { $0.byName[name] }
    }

    /// Calls `observer` after each change, for the life of this object. It must return quickly.
    package func onChange(_ observer: @escaping @Sendable () -> Void) {
        state.withLock { $0.observers.append(observer) }
    }

    /// Whether this node has Consul clients. Until some node has, nothing about members is written to the store.
    var isInUse: Bool { isUsed.load(ordering: .relaxed) }

    package func markInUse() { isUsed.store(true, ordering: .relaxed) }

    /// Replaces this node's metadata from `--consul-node-meta`, which overrides that of the definition files.
    package func setLocalMeta(_ meta: [String: String]) { changeMeta { $0.setting = meta } }

    /// Replaces this node's metadata from the `node_meta` of service definition files.
    func setFileMeta(_ meta: [String: String]) { changeMeta { $0.files = meta } }

    private func changeMeta(_ body: (inout MetaSources) -> Void) {
        change { local, _ in
            local.meta = metaSources.withLock { sources in
                body(&sources)
                return sources.files.merging(sources.setting) { _, setting in setting }
            }
        }
    }

    /// Replaces the other members, and this node's gossip endpoint.
    func update(others: [ConsulMember], gossip: ConsulMember.GossipEndpoint? = nil) {
        change { local, current in (local.gossip, current) = (gossip, others) }
    }

    private func change(_ body: (_ local: inout ConsulMember, _ others: inout [ConsulMember]) -> Void) {
        let observers = state.withLock { state -> [@Sendable () -> Void] in
            var local = state.local
            var others = state.sorted.filter { $0.name != local.name }
            body(&local, &others)
            let sorted = (others + [local]).sorted { ($0.name.lowercased(), $0.name) < ($1.name.lowercased(), $1.name) }
            guard sorted != state.sorted else { return [] }
            (state.local, state.sorted) = (local, sorted)
            let servers = ([local] + others).filter { $0.status != .left }
            state.byName = Dictionary(servers.map { ($0.name.lowercased(), $0) }) { first, _ in first }
            return state.observers
        }
        for observer in observers { observer() }
    }
}
