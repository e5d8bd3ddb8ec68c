import HTTPServer
import History
import JSON
import RegistryStore

/// A whole routing policy before and after a history entry, which itself has only the parts that it changed.
struct PolicyUndo: Sendable {
    /// The parts that have an entry in the store.
    typealias Parts = [RoutingPolicy.Part: RoutingPolicy]

    let service: String
    private(set) var before: Parts
    private(set) var after: Parts

    /// Returns the policies that the steps of an entry change, by service.
    ///
    /// A part that the entry did not change was what its next change replaced, or else what it is now.
    static func all(
        in steps: [UndoStep], of id: HistoryID, _ history: ChangeHistory, _ registry: Registry, tenant: Namespace
    ) async throws(APIError) -> [String: PolicyUndo] {
        var policies: [String: PolicyUndo] = [:]
        for service in steps.compactMap(\.policyService) where policies[service] == nil {
            let current: Parts = parts(of: registry.policyEntries(of: service, in: tenant))
            var policy = PolicyUndo(service: service, before: current, after: current)
            var next: HistoryID?
            repeat {
                let page: EntryPage = try await history.page(
                    HistoryQuery(after: id, before: next, name: service, in: tenant))
                for change in page.entries.flatMap({ $0.changes.reversed() }) { policy.rewind(change) }
                next = page.next
            } while next != nil
            policies[service] = policy
        }
        for step in steps {
            guard let service = step.policyService else { continue }
            let part = RoutingPolicy.Part(key: step.state.key)
            policies[service]?.before[part] = step.before?.policy
            policies[service]?.after[part] = step.after?.policy
        }
        return policies
    }

    static func parts(of entries: [Entry]) -> Parts {
        entries.reduce(into: [:]) { $0[RoutingPolicy.Part(key: $1.key)] = RoutingPolicy($1) }
    }

    /// Returns the writes that restore every part, provided that the entries are still current.
    func intents(over entries: [Entry], in tenant: Namespace) -> [Intent] {
        let namespace: Namespace = tenant.with(.policies)
        return RoutingPolicy.Part.allCases.map { part in
            let key: [UInt8] = RoutingPolicy.key(of: service, part: part)
            let unchanged: [Precondition] = entries.filter { $0.key == key }.map { .modRevision($0.modRevision) }
            // Only an unconditional delete also removes a part that has not reached this node.
            guard let options = before[part] else {
                return .delete(namespace: namespace, key: key, preconditions: unchanged)
            }
            return .put(
                namespace: namespace, key: key, value: .bytes(options.storedJSON.serialized()), lease: .permanent,
                preconditions: unchanged.isEmpty ? [.absent] : unchanged)
        }
    }

    /// Takes back a later change from `HistoryEntry.changes`.
    private mutating func rewind(_ change: JSONValue) {
        func options(_ field: String) -> RoutingPolicy? { change.member(field).flatMap { RoutingPolicy(stored: $0) } }
        guard change.text("kind") == "policy", let changed = options("before") ?? options("after"),
            let part = RoutingPolicy.Part.allCases.last(where: { changed.storedValue(of: $0) != nil })
        else { return }
        before[part] = options("before")
        after[part] = before[part]
    }
}
