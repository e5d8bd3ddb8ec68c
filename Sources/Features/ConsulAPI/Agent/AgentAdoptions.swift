import HTTPServer
import HealthChecks
import RegistryStore
import Synchronization

/// Withdraws the records that a gossip node has copied from its former name.
///
/// The node may not have been renamed, but run on a copy of the data directory of a node that was stopped or out of
/// reach. The `AdoptionLedger` lists the sources. A copy is marked `isAdopted` until a client writes it, and only
/// marked copies are withdrawn.
final class AgentAdoptions: Sendable {
    private struct State {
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

    private var ledger: AdoptionLedger { membership.adoptions }

    /// Reviews all adoptions, unless the membership has been unchanged for long.
    func reviewAll() async throws(APIError) {
        guard ledger.formerNode != nil else { return }
        let (generation, now) = (membership.generation, changes.clock.monotonicMilliseconds())
        let changedAt: Int64 = state.withLock { state in
            if state.generation != generation { state = State(generation: generation, changedAt: now) }
            return state.changedAt
        }
        guard membership.view.isSettled, now - changedAt < Self.reviewMilliseconds else { return }
        for source in ledger.rows.keys { try await review(source) }
    }

    /// Withdraws a copy if a client has changed or deregistered its source, or if the original has the source again.
    func review(_ source: EntryKey) async throws(APIError) {
        guard let row = ledger.row(.copy, at: source) else { return }
        let registry: Registry = changes.registry
        let isBack: Bool =
            membership.view.original != nil && registry.entry(namespace: source.namespace, key: source.key) != nil
        let isWithdrawn: Bool
        if let id = row.instanceID {
            let selector: DeleteSelector = .id(id, origin: ServiceRecord.origin)
            guard isBack || registry.isSuperseded(row.version, at: source, orDeletedBy: [selector]) else { return }
            isWithdrawn = try await withdrawService(NodeServiceID(id).id, in: source.namespace)
        } else {
            // A deleted node record means nothing, because an operator may deregister the former node to tidy up.
            guard isBack else { return }
            isWithdrawn = try await withdrawNodeChecks(in: source.namespace.with(.registrations))
        }
        // A missing copy may be about to be restored, as after a restart.
        if isWithdrawn { ledger.remove(source) }
    }

    private func withdrawNodeChecks(in namespace: Namespace) async throws(APIError) -> Bool {
        try await changes.change(node: changes.agent.node, in: namespace, cause: .request) { current in
            guard var node = current, node.checks.contains(where: \.isAdopted) else { return nil }
            node.checks.removeAll(where: \.isAdopted)
            return node
        }
    }

    private func withdrawService(_ id: String, in namespace: Namespace) async throws(APIError) -> Bool {
        let storeID: String = ServiceRecord.storeID(node: changes.agent.node, id: id)
        let receipt: Receipt? = try await changes.applyWithRetry {
            guard let entry = changes.registry.entry(namespace: namespace, id: storeID),
                let record = ServiceRecord(consul: entry), record.isAdopted
            else { return [] }
            let deletes: [Intent] = [
                .delete(entry),
                .delete(namespace: namespace.with(.health), key: DrainRecord.Target.instance(id: storeID).key),
            ]
            return deletes
                + changes.heartbeatIntents(
                    [], node: record.node, service: storeID, from: record.checks, to: [], in: namespace)
        }
        return receipt != nil
    }
}
