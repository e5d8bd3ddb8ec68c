package import RegistryStore
import Synchronization

extension DNSView {
    /// Lets this node's own results decide whether instances resolve, whatever their stored health is. Each call
    /// replaces the previous results.
    ///
    /// Thread-safe, and in effect when it returns. It takes the store's lock, so an observer must not call it.
    ///
    /// - Parameter registry: The registry that the view observes.
    package func show(_ results: LocalResults, in registry: Registry) {
        registry.withEntries(of: results) { entries in
            let changes: [Change] = withheld.withLock { $0.replace(by: results, entries: entries) }
            apply(ChangeBatch(revision: 0, changes: changes))
        }
    }

    package func registryDidMark(_ entries: [Entry], preserved isPreserved: Bool) {
        apply(ChangeBatch(revision: 0, changes: withheld.withLock { $0.mark(entries, preserved: isPreserved) }))
    }
}

/// Replaces the entries that have local results or a preserved lease by copies before the view sees them, so that the
/// rest of the view needs no special case. It changes only under the store's lock.
package struct WithheldInstances: Sendable {
    private var results = LocalResults()
    /// The entries whose lease this node preserves.
    package private(set) var preserved: Set<EntryKey> = []
    /// The registry's entry and the view's copy for each entry that has local results or is preserved.
    private var copies: [EntryKey: (stored: Entry, copy: Entry)] = [:]

    /// Returns the entry that the view has for an entry of the registry.
    package func viewed(_ entry: Entry) -> Entry {
        copies.isEmpty ? entry : copies[EntryKey(entry.namespace, entry.key)]?.copy ?? entry
    }

    /// Returns the entries that the view has for entries of the registry.
    package func viewed(_ entries: [Entry]) -> [Entry] { copies.isEmpty ? entries : entries.map(viewed) }

    package var isEmpty: Bool { copies.isEmpty }

    package init() {}

    /// Replaces the results, and returns the changes that the view must apply.
    ///
    /// - Parameter entries: The registry's entries for `results`.
    mutating func replace(by results: LocalResults, entries: [Entry]) -> [Change] {
        let old: LocalResults = exchange(&self.results, with: results)
        let released: [Entry] = copies.values.map(\.stored)
            .filter { old.results(of: $0) != nil && results.results(of: $0) == nil }
        let changed: [Entry] = entries.filter { results.results(of: $0) != old.results(of: $0) }
        return (released + changed).map { refresh($0) }
    }

    /// Sets whether the leases of the registry's entries are preserved, and returns the changes for the view.
    mutating func mark(_ entries: [Entry], preserved isPreserved: Bool) -> [Change] {
        entries.compactMap { entry in
            let key: EntryKey = EntryKey(entry.namespace, entry.key)
            let isChanged: Bool = isPreserved ? preserved.insert(key).inserted : preserved.remove(key) != nil
            return isChanged ? refresh(entry) : nil
        }
    }

    private mutating func refresh(_ entry: Entry) -> Change {
        translate(Change(kind: .write, previous: entry, current: entry, contentChanged: true, version: entry.version))
    }

    /// Returns a batch of the registry as the view must apply it.
    mutating func translate(_ batch: ChangeBatch) -> ChangeBatch {
        guard !results.isEmpty || !preserved.isEmpty else { return batch }
        return ChangeBatch(revision: batch.revision, changes: batch.changes.map { translate($0) })
    }

    private mutating func translate(_ change: Change) -> Change {
        let key: EntryKey = EntryKey(change.namespace, change.key)
        let previous: Entry? = copies.removeValue(forKey: key)?.copy ?? change.previous
        var current: Entry? = change.current
        if current?.deadlineSlot != previous?.deadlineSlot { preserved.remove(key) }
        if let stored: Entry = current, results.results(of: stored) != nil || preserved.contains(key) {
            let copy: Entry = preserved.contains(key) ? results.shown(stored).preserved() : results.shown(stored)
            (copies[key], current) = ((stored, copy), copy)
        }
        return Change(
            kind: change.kind, previous: previous, current: current, contentChanged: change.contentChanged,
            version: change.version, isRenewal: change.isRenewal)
    }
}
