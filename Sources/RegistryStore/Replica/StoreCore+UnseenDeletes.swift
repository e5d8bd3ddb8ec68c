/// Deletes of keys that this node does not have. In a cluster an earlier write of such a key may still be on its way,
/// so the delete leaves a tombstone. It takes no revision and causes no watch event.
///
/// A delete by key range or by instance ID cannot name such keys. Its tombstone is a *selector* (`DeleteSelector`) that
/// describes them, and it deletes each older matching write when that arrives.
///
/// These tombstones are not in the change feed, so they are queued in `silentOperations` for the replicator to send.
extension StoreCore {
    /// Adds the tombstone of a missing key to a batch.
    mutating func deleteUnseen(
        _ namespace: Namespace, _ key: [UInt8], _ batch: inout Batch, now: Moment
    ) throws(RegistryError) {
        // No node can have a key that peers would refuse.
        guard replica != nil, limits.accept(key: key, in: namespace) else { return }
        // A health update is not a client's delete, so it can do without a tombstone that could not be persisted.
        if batch.ignoresPersistenceFailure { return }
        try checkFence()
        if let persistenceFailure { throw persistenceFailure }
        let version = clock.next(.delete, over: tombstones.find(namespace, key)?.version.hlc, now: now)
        batch.unseenDeletes.append((EntryKey(namespace, key), version))
        batch.hasRemovals = true
    }

    /// Stores those tombstones, except where the batch went on to write or delete the key.
    mutating func commitUnseenDeletes(_ batch: Batch, now: Moment) {
        for (key, version) in batch.unseenDeletes where entry(key.namespace, key: key.key) == nil {
            guard MergeRule.wins(version, over: tombstones.find(key.namespace, key.key)?.version) else { continue }
            tombstones.insertUnseen(key.namespace, key.key, version, at: now.monotonic)
            silentOperations.add(key, version)
        }
    }

    /// The time of the latest `DeleteSelector` that matches a peer's write and is later than it; nil if there is none.
    func selectorDeleteTime(of operation: RemoteOperation, now: Moment) -> UInt64? {
        guard tombstones.hasSelectors, let value = operation.value else { return nil }
        let namespace = DeleteSelector.namespace(for: operation.namespace)
        var instance: InstanceAttributes?
        if case .registration(let registration) = value { instance = registration.instance }
        let id = instance.map { DeleteSelector.qualified($0.id, origin: $0.origin) }
        var latest = operation.version.hlc
        func consider(_ selector: Tombstone) {
            let time = selector.version.hlc
            // A selector from a clock that is far ahead must not swallow every write until that time.
            guard time > latest, HybridClock.milliseconds(of: time) <= now.unix &+ HybridClock.maxLead,
                DeleteSelector.matches(selector.key, key: operation.key, id: id)
            else { return }
            latest = time
        }
        if let instance,
            let selector = tombstones.find(namespace, DeleteSelector.id(instance.id, origin: instance.origin).key)
        {
            consider(selector)
        }
        for selector in tombstones.rangeSelectors[namespace] ?? [] { consider(selector) }
        return latest > operation.version.hlc ? latest : nil
    }

    /// Deletes the key of a write that a selector matches, at the selector's time. The delete is replicated.
    mutating func delete(
        selected operation: RemoteOperation, over current: Entry?, at time: UInt64, _ batch: inout Batch, now: Moment
    ) {
        let version = clock.stamp(.delete, hlc: time)
        if let current {
            remove(current, version: version, in: ensureIndex(for: current.namespace), &batch)
            updateTombstones(batch.changes.suffix(1), now: now)
        } else {
            removeOnArrival(operation, as: version, now: now)
        }
    }
}
