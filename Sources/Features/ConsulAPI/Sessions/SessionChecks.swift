import HTTPServer
import RegistryStore

/// Finds the checks that sessions depend on. They are checks of the session's node or of the services on it.
struct SessionChecks: Sendable {
    let registry: Registry
    let members: ConsulMembers

    /// Returns the lowercase name of the node that a service or node entry belongs to; nil for other entries.
    static func node(of entry: Entry) -> String? {
        if entry.namespace.kind == .consul { return NodeRecord.name(ofKey: entry.key) }
        guard entry.namespace.kind == .registrations, entry.identity != nil else { return nil }
        return ServiceRecord.node(of: entry).lowercased()
    }

    /// Returns the checks in a service or node entry.
    static func checks(in entry: Entry) -> [Check] {
        entry.namespace.kind == .consul ? NodeRecord(entry)?.checks ?? [] : ServiceRecord(entry)?.shownChecks ?? []
    }

    /// Checks a new session against the catalog, and makes the transaction depend on the entries that it relies on.
    func admit(_ session: inout Session, in transaction: inout KeyTransaction) throws(APIError) {
        let name = session.node.lowercased()
        let node = NodeLookup(registry: registry, members: members).node(named: name, in: transaction.tenant)
        var found: [String: Check.Status] = [:]
        for check in node?.shownChecks ?? [] { found[check.id.lowercased()] = check.status }
        let wanted = Set(session.checkIDs.map { $0.lowercased() })
        session.watchesAgent = node?.agentStatus != nil && wanted.contains(Check.agentFailure.id.lowercased())
        if let entry = node?.entry, node?.agentStatus == nil || !session.storedCheckIDs.isEmpty {
            transaction.require(entry)
        }
        if node == nil || !wanted.isSubset(of: found.keys) {
            let services = registry.instances(namespace: transaction.tenant).filter { Self.node(of: $0) == name }
            guard node != nil || !services.isEmpty else { throw Session.invalid("Missing node registration") }
            for entry in services {
                for check in Self.checks(in: entry) where wanted.contains(check.id.lowercased()) {
                    found[check.id.lowercased()] = check.status
                    transaction.require(entry)
                }
            }
        }
        for id in session.checkIDs {
            guard let status = found[id.lowercased()] else {
                throw Session.invalid("Missing check '\(id)' registration")
            }
            guard status != .critical else { throw Session.invalid("Check '\(id)' is in critical state") }
        }
    }

    /// Returns the lowercase IDs of the checks that are not critical, for each of some nodes.
    static func healthyChecks(of nodes: Set<String>, in snapshot: RegistrySnapshot, _ tenant: Namespace)
        -> [String: Set<String>]
    {
        var healthy: [String: Set<String>] = [:]
        guard !nodes.isEmpty else { return healthy }
        for entry in snapshot.entries(in: tenant.with(.consul), range: NodeRecord.keys) + snapshot.entries(in: tenant) {
            guard let node = node(of: entry), nodes.contains(node) else { continue }
            healthy[node, default: []].formUnion(
                checks(in: entry).filter { $0.status != .critical }.map { $0.id.lowercased() })
        }
        return healthy
    }
}
