package import RegistryStore
import Synchronization

extension DNSView {
    /// Treats instances as critical in this node's responses, whatever their stored health is. Use it for failures that
    /// cannot be written to the store. Each call replaces the previous set, so `[:]` withholds nothing.
    ///
    /// Thread-safe, and in effect when it returns. It takes the store's lock, so an observer must not call it.
    ///
    /// - Parameters:
    ///   - ids: The instance IDs by namespace. An ID stays withheld if its instance is updated or registered later.
    ///   - registry: The registry that the view observes.
    package func withhold(_ ids: [Namespace: Set<String>], in registry: Registry) {
        registry.withEntries(ids: ids) { entries in
            let changes: [Change] = withheld.withLock { $0.replace(by: ids, entries: entries) }
            apply(ChangeBatch(revision: 0, changes: changes))
        }
    }
}

/// Replaces the entries of withheld instances by critical copies before the view sees them, so that the rest of the
/// view needs no special case. It changes only under the store's lock.
package struct WithheldInstances: Sendable {
    private static let failure: CheckResult = CheckResult(
        id: "local", type: "local", state: .critical,
        output: "this node sees the instance failing and cannot write to the store", since: 0)

    private var ids: [Namespace: Set<String>] = [:]
    /// The registry's entry and the view's copy for each withheld instance that exists.
    private var copies: [EntryKey: (stored: Entry, copy: Entry)] = [:]

    /// Returns the entry that the view has for an entry of the registry.
    package func viewed(_ entry: Entry) -> Entry {
        copies.isEmpty ? entry : copies[EntryKey(entry.namespace, entry.key)]?.copy ?? entry
    }

    /// Returns the entries that the view has for entries of the registry.
    package func viewed(_ entries: [Entry]) -> [Entry] { copies.isEmpty ? entries : entries.map(viewed) }

    package var isEmpty: Bool { copies.isEmpty }

    package init() {}

    /// Replaces the set, and returns the changes that the view must apply.
    ///
    /// - Parameter entries: The registry's entries for `ids`.
    mutating func replace(by ids: [Namespace: Set<String>], entries: [Entry]) -> [Change] {
        self.ids = ids.filter { !$0.value.isEmpty }
        let released: [Entry] = copies.values.map(\.stored).filter { !includes($0) }
        let added: [Entry] = entries.filter { includes($0) && viewed($0) === $0 }
        return (released + added).map { entry in
            translate(
                Change(kind: .write, previous: entry, current: entry, contentChanged: true, version: entry.version))
        }
    }

    /// Returns a batch of the registry as the view must apply it.
    mutating func translate(_ batch: ChangeBatch) -> ChangeBatch {
        guard !ids.isEmpty else { return batch }
        return ChangeBatch(revision: batch.revision, changes: batch.changes.map { translate($0) })
    }

    private mutating func translate(_ change: Change) -> Change {
        let key: EntryKey = EntryKey(change.namespace, change.key)
        let previous: Entry? = copies.removeValue(forKey: key)?.copy ?? change.previous
        var current: Entry? = change.current
        if let stored: Entry = current, includes(stored) {
            let copy: Entry = stored.adding(Self.failure)
            (copies[key], current) = ((stored, copy), copy)
        }
        return Change(
            kind: change.kind, previous: previous, current: current, contentChanged: change.contentChanged,
            version: change.version, isRenewal: change.isRenewal)
    }

    private func includes(_ entry: Entry) -> Bool {
        guard entry.instance != nil, let id: String = entry.identity?.id else { return false }
        return ids[entry.namespace]?.contains(id) == true
    }
}
