import HTTPServer
import HealthChecks
import RegistryStore
import Synchronization

/// The records that a gossip node has copied from its former name, at most one row for each.
///
/// The node may not have been renamed, but run on a copy of the data directory of a node that was stopped or out of
/// reach. It withdraws its copies when it finds that out, except those that a client has written since.
final class AgentAdoptions: Sendable {
    struct Adoption: Sendable {
        /// The record of the former name.
        let source: Entry
        /// The record that this node wrote.
        let copy: Entry
        /// For a node record, the checks that came from `source`.
        var checkIDs: [String] = []
    }

    private struct State {
        /// By the key of the source.
        var adoptions: [RecordKey: Adoption] = [:]
        var generation: UInt64?
        /// When the membership last changed, in monotonic milliseconds.
        var changedAt: Int64 = 0
    }

    /// How long after a change of the membership its consequences can arrive, in milliseconds.
    private static let reviewMilliseconds: Int64 = 300_000

    private let changes: ConsulChanges
    private let membership: NodeMembership
    private let state = Mutex(State())

    init(changes: ConsulChanges, membership: NodeMembership) {
        self.changes = changes
        self.membership = membership
    }

    func contains(_ key: RecordKey) -> Bool { state.withLock { $0.adoptions[key] != nil } }

    func insert(_ adoption: Adoption, for key: RecordKey) {
        if changes.registry.isReplicating { state.withLock { $0.adoptions[key] = adoption } }
    }

    /// Reviews all adoptions, unless the membership has been unchanged for long.
    func reviewAll() async throws(APIError) {
        guard let former = changes.registry.formerNode else { return }
        let (view, generation, now) = (membership.view, membership.generation, changes.clock.monotonicMilliseconds())
        let keys: [RecordKey] = state.withLock { state in
            if state.generation != generation { (state.generation, state.changedAt) = (generation, now) }
            // Another machine has taken the name, so its records say nothing about these.
            if view.state(of: former) == .alive, view.original == nil { state.adoptions = [:] }
            return view.isSettled && now - state.changedAt < Self.reviewMilliseconds ? Array(state.adoptions.keys) : []
        }
        for key in keys { try await review(key) }
    }

    /// Withdraws a copy if a client has changed or deregistered its source, or if the original has the source again.
    func review(_ key: RecordKey) async throws(APIError) {
        guard let adoption = state.withLock({ $0.adoptions[key] }) else { return }
        let registry: Registry = changes.registry
        let selectors: [DeleteSelector] = adoption.source.instance.map { [.id($0.id, origin: $0.origin)] } ?? []
        // An operator may deregister the former node to tidy up, which deletes even a node record that is gone.
        let isSuperseded: Bool = !key.isNode && registry.isSuperseded(adoption.source, orDeletedBy: selectors)
        guard isSuperseded || membership.view.original != nil && key.entry(in: registry) != nil,
            unchangedCopy(of: adoption) != nil
        else { return }
        if key.isNode {
            try await changes.change(node: changes.agent.node, in: key.namespace, cause: .request) { current in
                var node: NodeRecord? = current
                node?.checks.removeAll { adoption.checkIDs.contains($0.id) && !$0.isFromFile }
                return node
            }
        } else {
            try await changes.applyWithRetry { unchangedCopy(of: adoption).map(withdrawal) ?? [] }
        }
        state.withLock { $0.adoptions[key] = nil }
    }

    /// Returns the copy's current entry, unless a client has written or deleted it.
    private func unchangedCopy(of adoption: Adoption) -> Entry? {
        let (namespace, key) = (adoption.copy.namespace, adoption.copy.key)
        guard let entry = changes.registry.entry(namespace: namespace, key: key),
            let latest = changes.registry.operation(namespace: namespace, key: key)
        else { return nil }
        return latest.base ?? latest.version.dot == adoption.copy.version.dot ? entry : nil
    }

    private func withdrawal(ofService entry: Entry) -> [Intent] {
        // This machine's own definition files decide about the services that come from files.
        guard let record = ServiceRecord(consul: entry), !record.isFromFile else { return [] }
        let namespace: Namespace = entry.namespace
        return [
            .delete(namespace: namespace, key: entry.key, preconditions: [.modRevision(entry.modRevision)]),
            .delete(namespace: namespace.with(.health), key: DrainRecord.Target.instance(id: record.storeID).key),
        ]
            + changes.heartbeatIntents(
                [], node: record.node, service: record.storeID, from: record.checks, to: [], in: namespace)
    }
}
