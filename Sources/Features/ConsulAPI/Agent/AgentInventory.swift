import RegistryStore
import Synchronization

/// Indexes the Consul services and nodes in the store by their node, and this agent's checks by their ID.
///
/// A change rereads only the service or node that changed. Every table has at most one element for each of the store's
/// Consul entries or checks, so the store's limits apply.
final class AgentInventory: Sendable {
    /// A record of this agent that another node has removed.
    struct Removal: Sendable {
        let entry: Entry
        /// When this node noticed, in monotonic milliseconds.
        let noticedAt: Int64
    }

    /// What service definition files have contributed to a record of this agent.
    struct FileContent: Sendable {
        let isService: Bool
        let checkIDs: [String]
    }

    private struct CheckName: Hashable {
        let namespace: Namespace
        let id: String
    }

    private struct State {
        /// The store's content at startup, until it has been read.
        var initial: RegistrySnapshot?
        var local: [RecordKey: (entry: Entry, checkIDs: [String])] = [:]
        /// Consul requires a check's ID to be unique on its node, but earlier versions did not enforce that.
        var holders: [CheckName: [CheckHolder]] = [:]
        var fileContent: [RecordKey: FileContent] = [:]
        var overwrittenSince: [RecordKey: Int64] = [:]
        var misplacedSince: [RecordKey: Int64] = [:]
        var hasLoaded: Bool = false
        var catalog = CatalogIndex()
        /// The records of all other nodes, by node name.
        var remote: [String: RecordKeySet] = [:]
        /// The names in the node records of `remote`, whose keys are lowercase.
        var nodeNames: [RecordKey: String] = [:]
        var changedLocal: Set<RecordKey> = []
        var changedRemote: [String: Set<RecordKey>] = [:]
        var removals: [RecordKey: Removal] = [:]
        var formerNode: String?
        /// The last known entries of this node's former name, until they are adopted.
        var former: [RecordKey: Entry] = [:]
    }

    /// Yields when `takeChangedLocal` has something to return.
    let localChanges: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation
    private let registry: Registry
    private let index: ChangeIndex
    private let node: String
    private let address: String
    private let clock: RegistryClock
    private let state: Mutex<State>

    /// Call this before the node joins its cluster, so that it sees what the data directory contained.
    init(registry: Registry, index: ChangeIndex, node: String, address: String, clock: RegistryClock) {
        self.registry = registry
        self.index = index
        self.node = node
        self.address = address
        let formerNode = registry.formerNode.flatMap { $0 == node ? nil : $0 }
        self.clock = clock
        state = Mutex(State(initial: registry.snapshot(), formerNode: formerNode))
        (localChanges, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Whether another thread is using the index. After a bulk change, its `refresh` takes long.
    var isBusy: Bool { state.withLockIfAvailable { _ in true } == nil }

    /// Processes the changes in the store since the last call. This also wakes blocking queries.
    func refresh() {
        let hasLocalChanges = state.withLock { state in
            if let snapshot = state.initial.take() {
                for (key, entry) in Self.records(in: snapshot) { update(key, to: entry, &state) }
                state.changedRemote = [:]
            }
            let changed = index.takeChangedRecords() ?? allKeys(state)
            for key in changed { update(key, to: key.entry(in: registry), &state) }
            return !state.changedLocal.isEmpty
        }
        if hasLocalChanges { continuation.yield() }
    }

    /// Returns the service or node of this agent that has the check.
    func holder(ofCheck id: String, in namespace: Namespace) -> CheckHolder? {
        let key = CheckHeartbeat.key(node: node, check: id)
        if let heartbeat = registry.entry(namespace: namespace.with(.consul), key: key).flatMap(CheckHeartbeat.init) {
            return heartbeat.holder
        }
        return holders(ofChecks: [id], onNode: node, in: namespace).first?.holder
    }

    /// Returns the node and those of its services that have a check with one of the IDs.
    func holders(
        ofChecks ids: [String], onNode name: String, in namespace: Namespace
    ) -> [(id: String, holder: CheckHolder)] {
        guard !ids.isEmpty else { return [] }
        refresh()
        return state.withLock { state in
            var found: [(id: String, holder: CheckHolder)] = []
            for id in ids {
                let holders =
                    name == node
                    ? state.holders[CheckName(namespace: namespace, id: id)] ?? []
                    : state.catalog.holders(
                        ofCheck: id, onNode: name, among: state.remote[name], in: namespace, registry: registry)
                found += holders.map { (id, $0) }
            }
            return found
        }
    }

    // MARK: This agent

    /// The services that a catalog write has overwritten, and when this node noticed, in monotonic milliseconds.
    var overwrittenSince: [RecordKey: Int64] { state.withLock { $0.overwrittenSince } }

    /// The same for the services that still use the address that this agent had before it restarted. The first call
    /// ends the search for them, so the registry must be loaded.
    func misplacedSince() -> [RecordKey: Int64] {
        if state.withLock({ !$0.hasLoaded }) { refresh() }
        return state.withLock { state in
            state.hasLoaded = true
            return state.misplacedSince
        }
    }

    var fileContent: [RecordKey: FileContent] { state.withLock { $0.fileContent } }

    var hasLocalRecords: Bool { state.withLock { !$0.local.isEmpty } }

    var localRecords: [RecordKey] { state.withLock { Array($0.local.keys) } }

    func takeChangedLocal() -> Set<RecordKey> {
        state.withLock { state in
            defer { state.changedLocal = [] }
            return state.changedLocal
        }
    }

    /// Makes the next `takeChangedLocal` return these records.
    func markChanged(_ keys: some Collection<RecordKey>) {
        guard !keys.isEmpty else { return }
        state.withLock { $0.changedLocal.formUnion(keys) }
        continuation.yield()
    }

    func localServices(in namespace: Namespace) -> [RecordKey] {
        state.withLock { $0.local.keys.filter { $0.namespace == namespace && !$0.isNode } }
    }

    var removals: [RecordKey: Removal] { state.withLock { $0.removals } }
    var formerRecords: [RecordKey: Entry] { state.withLock { $0.former } }

    /// The name that this node had before it restarted, if it differs.
    var formerNode: String? { state.withLock { $0.formerNode } }

    /// Treats the former name like any other node from now on.
    func forgetFormerNode() { state.withLock { ($0.formerNode, $0.former) = (nil, [:]) } }

    /// Drops a record from `removals` and `formerRecords`.
    func forget(_ key: RecordKey) {
        state.withLock { state in
            state.removals[key] = nil
            state.former[key] = nil
        }
    }

    // MARK: Other nodes

    var remoteNodes: [String] { state.withLock { Array($0.remote.keys) } }

    var remoteNodeCount: Int { state.withLock { $0.remote.count } }

    func records(ofNode name: String) -> Set<RecordKey> { state.withLock { $0.remote[name] }?.all ?? [] }

    /// Returns the names of the other nodes that were registered with this ID.
    func nodeNames(withID id: String, in namespace: Namespace) -> [String] {
        refresh()
        return state.withLock { state in
            let names = state.nodeNames
            return state.catalog.nodes(withID: id, in: namespace).compactMap { names[$0] }
        }
    }

    /// Returns the records of other nodes that have changed since the last call, by node name.
    func takeChangedRemote() -> [String: Set<RecordKey>] {
        state.withLock { state in
            defer { state.changedRemote = [:] }
            return state.changedRemote
        }
    }

    // MARK: Updating

    private static func records(in snapshot: RegistrySnapshot) -> [(RecordKey, Entry)] {
        var records: [(RecordKey, Entry)] = []
        for namespace in snapshot.namespaces where namespace.kind == .registrations || namespace.kind == .consul {
            for entry in snapshot.entries(in: namespace) {
                if let key = RecordKey(entry) { records.append((key, entry)) }
            }
        }
        return records
    }

    private func allKeys(_ state: State) -> Set<RecordKey> {
        Set(Self.records(in: registry.snapshot()).map(\.0)).union(state.local.keys)
            .union(state.remote.values.flatMap(\.all))
    }

    private func update(_ key: RecordKey, to entry: Entry?, _ state: inout State) {
        let name: String
        var nodeID = ""
        switch key.holder {
        case .service(let id): name = NodeServiceID.node(of: id)
        case .node(let lowercase) where lowercase == node.lowercased(): name = node
        case .node:
            if let old = state.nodeNames.removeValue(forKey: key) { removeRemote(key, ofNode: old, &state) }
            guard let record = entry.flatMap({ NodeRecord($0) }) else { return }
            (name, state.nodeNames[key], nodeID) = (record.name, record.name, record.id)
        }
        guard name != node else { return updateLocal(key, to: entry, &state) }
        guard let entry else { return removeRemote(key, ofNode: name, &state) }
        state.remote[name, default: RecordKeySet()].insert(key)
        state.catalog.insert(key, ofNode: name, nodeID: nodeID)
        state.changedRemote[name, default: []].insert(key)
        if name == state.formerNode, entry.storedValue == nil || key.isNode { state.former[key] = entry }
    }

    private func removeRemote(_ key: RecordKey, ofNode name: String, _ state: inout State) {
        state.remote[name]?.remove(key)
        state.catalog.remove(key, ofNode: name)
        state.changedRemote[name]?.remove(key)
        guard state.remote[name]?.isEmpty == true else { return }
        (state.remote[name], state.changedRemote[name]) = (nil, nil)
        state.catalog.forget(node: name)
    }

    private func updateLocal(_ key: RecordKey, to entry: Entry?, _ state: inout State) {
        let old = state.local[key]
        guard old?.entry !== entry else { return }
        state.changedLocal.insert(key)
        let service = key.isNode ? nil : entry.flatMap { ServiceRecord($0) }
        let checks = (key.isNode ? entry.flatMap { NodeRecord($0) }?.checks : service?.checks) ?? []
        let content = FileContent(
            isService: service?.isFromFile ?? false, checkIDs: checks.filter(\.isFromFile).map(\.id))
        state.fileContent[key] = content.isService || !content.checkIDs.isEmpty ? content : nil
        if service?.agentDefinition == nil || entry?.storedValue != nil {
            state.overwrittenSince[key] = nil
        } else if state.overwrittenSince[key] == nil {
            state.overwrittenSince[key] = clock.monotonicMilliseconds()
        }
        if let service, let entry, service.isOfAgent, service.address.isEmpty, service.nodeAddress != address,
            entry.storedValue == nil
        {
            // A later write is from another node with this name, which would move the service back.
            if !state.hasLoaded { state.misplacedSince[key] = clock.monotonicMilliseconds() }
        } else {
            state.misplacedSince[key] = nil
        }
        let ids = checks.map(\.id)
        state.local[key] = entry.map { ($0, ids) }
        if entry != nil {
            state.removals[key] = nil
        } else if let old, registry.wasExpiredByPeer(old.entry) {
            state.removals[key] = Removal(entry: old.entry, noticedAt: clock.monotonicMilliseconds())
        }
        guard old?.checkIDs != ids else { return }
        let holder = key.isNode ? .node(node) : key.holder
        for id in old?.checkIDs ?? [] {
            let name = CheckName(namespace: key.namespace, id: id)
            state.holders[name]?.removeAll { $0 == holder }
            if state.holders[name]?.isEmpty == true { state.holders[name] = nil }
        }
        for id in ids { state.holders[CheckName(namespace: key.namespace, id: id), default: []].append(holder) }
    }
}
