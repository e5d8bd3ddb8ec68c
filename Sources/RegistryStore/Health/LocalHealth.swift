import Synchronization

/// Check results that this node has observed and cannot store, because its external store is down or no other node
/// confirms them. DNS and the APIs show them in place of the stored results.
package struct LocalResults: Equatable, Sendable {
    /// The results by namespace and instance ID.
    package private(set) var byInstance: [Namespace: [String: [CheckResult]]] = [:]

    package init() {}

    package var isEmpty: Bool { byInstance.isEmpty }

    package mutating func set(_ results: [CheckResult], of id: String, in namespace: Namespace) {
        if !results.isEmpty { byInstance[namespace, default: [:]][id] = results }
    }

    /// Returns the results that replace an entry's, or nil if there are none.
    package func results(of entry: Entry) -> [CheckResult]? {
        guard !isEmpty, entry.instance != nil, let id = entry.indexedID else { return nil }
        return byInstance[entry.namespace]?[id]
    }

    /// Returns an entry as clients see it. The result has the same version and lease, and must not be stored.
    package func shown(_ entry: Entry) -> Entry { results(of: entry).map(entry.overriding) ?? entry }

    package func shown(_ entries: [Entry]) -> [Entry] { isEmpty ? entries : entries.map(shown) }
}

/// Holds a node's `LocalResults`. They change no revision, so caches and blocking queries must observe them.
package final class LocalHealth: Sendable {
    private let current = Mutex(LocalResults())
    private let hasResults = Atomic(false)
    private let observers = Mutex<[@Sendable (LocalResults) -> Void]>([])

    /// Takes no lock while there are no results.
    package var results: LocalResults {
        hasResults.load(ordering: .acquiring) ? current.withLock { $0 } : LocalResults()
    }

    /// Replaces the results. Do not call it while holding the registry's lock.
    package func set(_ results: LocalResults) {
        observers.withLock { observers in
            guard current.withLock({ exchange(&$0, with: results) }) != results else { return }
            hasResults.store(!results.isEmpty, ordering: .releasing)
            for observer in observers { observer(results) }
        }
    }

    /// Calls `observer` after every change. It must not call `set`.
    package func observe(_ observer: @escaping @Sendable (LocalResults) -> Void) {
        observers.withLock { $0.append(observer) }
    }
}

extension Registry {
    /// Calls `body` with the entries that have local results, under the store's lock. They are therefore the entries
    /// that observers received last. Like an observer, `body` must not call the registry.
    package func withEntries(of results: LocalResults, _ body: ([Entry]) -> Void) {
        locked { state in
            body(
                results.byInstance.flatMap { namespace, instances in
                    instances.keys.compactMap { state.core.entry(namespace, id: $0) }
                })
        }
    }
}

extension Entry {
    fileprivate func overriding(_ results: [CheckResult]) -> Entry {
        var health: InstanceHealth = health ?? InstanceHealth()
        for result in results {
            if let index = health.results.firstIndex(where: { $0.id == result.id && $0.type != CheckResult.nodeType }) {
                health.results[index] = result
            } else {
                health.results.append(result)
            }
        }
        return Entry(
            in: namespaceBox, key: key, content: registration.map { .service($0.withHealth(health)) } ?? .opaque,
            storedValue: storedValue, lease: lease, deadlineSlot: deadlineSlot, version: version,
            createRevision: createRevision, modRevision: modRevision, putCount: putCount, registeredAt: registeredAt,
            derivedIdentity: derivedIdentity)
    }
}
