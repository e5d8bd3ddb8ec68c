import Basics

/// Bulk insertion of new entries loaded from disk or received from other nodes.
extension StoreCore {
    /// The number of entries from which building the indexes on a second thread is faster.
    private static let longCount = 10_000

    /// Inserts new entries of one namespace, sorted by key, at a fraction of the per-entry cost of `replace`. Each
    /// entry must have the identity that it would get if its ID were uncontested.
    mutating func add(all entries: [Entry], to index: NamespaceIndex, _ batch: inout Batch) {
        guard !entries.isEmpty else { return }
        let pendingAddition = BackgroundResult(isLong: entries.count >= Self.longCount) { [addition = index.addition] in
            var addition = addition
            addition.add(entries)
            return addition
        }
        let start = batch.changes.count
        batch.changes.reserveCapacity(start + entries.count)
        // Assume that no ID is contested, which is the common case. Conflicts are fixed up below.
        let new = entries.span
        for position in new.indices {
            leases.attach(new[position])
            count(nil, for: new[position])
            batch.changes.append(Change(added: new[position]))
        }
        let addition = pendingAddition.take()
        serviceCount -= index.serviceCount
        index.take(addition)
        serviceCount += index.serviceCount
        guard !addition.contested.isEmpty else { return }
        let others = Set(addition.contested.map { ObjectIdentifier($0) })
        let added = batch.changes[start...].filter { change in
            change.current.map { !others.contains(ObjectIdentifier($0)) } ?? true
        }
        batch.changes.replaceSubrange(start..., with: added)
        for entry in addition.contested {
            leases.detach(entry)
            count(entry, for: nil)
        }
        for entry in addition.contested { add(entry, to: index, &batch) }
    }

    /// Inserts one entry, resolving its ID against the existing entries.
    mutating func add(_ entry: Entry, to index: NamespaceIndex, _ batch: inout Batch) {
        let identity = identity(
            of: entry.content, key: entry.key, version: entry.version, modRevision: entry.modRevision, over: nil,
            in: index)
        let current = entry.withDerivedIdentity(identity)
        replace(nil, by: current, in: index, &batch)
        batch.changes.append(Change(added: current))
    }
}

extension Change {
    /// Creates the change for a newly created key.
    init(added entry: Entry) {
        self.init(kind: .write, previous: nil, current: entry, contentChanged: true, version: entry.version)
    }
}
