import RegistryStore

/// Maintains `AbsentInstances`, and invalidates the responses that count them.
extension ViewState {
    /// Returns whether any response may change.
    mutating func updateAbsentInstances(_ named: NamedChange, now: () -> Int64) -> Bool {
        let change: Change = named.change
        // A replica serves no client.
        guard unavailable != nil else { return false }
        var affected: [Entry] = []
        if let previous = change.previous, previous.isUnresolvedInstance, let service = names.ownService(of: previous) {
            absent.remove(unhealthy: previous, of: service)
            affected.append(previous)
        }
        if let current = change.current, current.isUnresolvedInstance, let service = names.ownService(of: current) {
            absent.insert(unhealthy: current, of: service)
            affected.append(current)
        }
        if change.current == nil, change.kind == .expiry, let previous = change.previous {
            noteExpiry(of: previous, at: now())
        } else if absent.hasExpired, let entry = change.current ?? change.previous,
            let service = names.ownService(of: entry), let expired = absent.removeExpired(key: entry.key, of: service)
        {
            affected.append(expired)
        }
        return !named.hasSameRecords && invalidateServices(of: affected)
    }

    /// Replays a removal from before the view was created. An instance may have returned after an earlier one.
    mutating func restoreRemoval(of entry: Entry, kind: OperationKind, at time: Int64) {
        if let service = names.ownService(of: entry) { absent.removeExpired(key: entry.key, of: service) }
        if kind == .expiry { noteExpiry(of: entry, at: time) }
    }

    private mutating func noteExpiry(of entry: Entry, at time: Int64) {
        guard hasLocality(entry), let service = names.ownService(of: entry) else { return }
        absent.insert(expired: entry, of: service, at: time)
    }

    /// Stops counting some of the instances that expired long enough ago.
    ///
    /// - Returns: Whether any response may change; nil if nothing was due.
    mutating func forgetSomeExpiries(now: Int64) -> Bool? {
        let entries: [Entry] = absent.forget(now: now, count: Self.removalsPerLock)
        return entries.isEmpty ? nil : invalidateServices(of: entries)
    }

    private mutating func invalidateServices(of entries: [Entry]) -> Bool {
        var isVisible: Bool = false
        for entry in entries where hasLocality(entry) { isVisible = invalidateService(of: entry) || isVisible }
        return isVisible
    }

    /// Drops the responses of the names directly above an entry's own. Returns whether any of them exists.
    private mutating func invalidateService(of entry: Entry) -> Bool {
        let nodes: [ViewTree.Index] = names.possibleNames(of: entry).compactMap(TreeName.parent(of:))
            .compactMap { tree.exactNode(of: $0) }
        for node in nodes { tree.dropAnswers(from: node) }
        return !nodes.isEmpty
    }

    private func hasLocality(_ entry: Entry) -> Bool {
        guard localities.locatesInstances else { return entry.instance?.locality != nil }
        return entry.registration.flatMap(localities.locality(of:)) != nil
    }
}

extension Entry {
    /// Whether the entry has a host, but does not resolve because of its status, its checks or a drain.
    var isUnresolvedInstance: Bool { !isAnswered && host.map { $0 != .none } == true }
}
