import RegistryStore

/// Keeps the store's confirmation records equal to this node's requests and replies, and reads those of other nodes.
extension HealthMonitor {
    /// Reads a record that may have changed, and returns the instances to examine again.
    mutating func read(_ key: ConfirmationKey) -> Set<EntryKey> {
        let (node, entryKey) = (service.membership.localNode, key.entryKey)
        let value = registry.entry(namespace: key.namespace, key: entryKey.key)?.storedValue
        if value == nil { confirmationRecords.remove(entryKey) } else { confirmationRecords.insert(entryKey) }
        guard key.writer != node else { return [] }
        guard key.isRequest else {
            guard key.runner == node, let reply = value.flatMap({ ConfirmationReply($0) }) else { return [] }
            return placement.inquiries.receive(reply, at: key)
        }
        let request = value.flatMap { ConfirmationRequest($0) }.flatMap { $0.witnesses.contains(node) ? $0 : nil }
        let namespace = key.namespace.with(.registrations)
        let ids = placement.requests.set(request, repliedAt: key.written(by: node))
        return Set(ids.compactMap { registry.entry(namespace: namespace, id: $0) }.map { EntryKey(namespace, $0.key) })
    }

    /// Returns the write that corrects a record of this node, or removes one whose writer is gone.
    mutating func examine(_ key: ConfirmationKey, _ planner: HealthPlanner) -> Intent? {
        let entry = registry.entry(namespace: key.namespace, key: key.entryKey.key)
        guard key.writer == planner.view.localNode else {
            guard let entry else { return nil }
            let status = service.membership.state(of: key.writer)
            guard status == .formerSelf || status.isGone && planner.isSuccessor(for: entry) else { return nil }
            return .expire(entry)
        }
        let value = key.isRequest ? placement.inquiries.seal(key) : placement.requests.value(of: key)
        guard value != entry?.storedValue else { return nil }
        // Unlike a delete, an expiry is accepted while this node's clock is wrong.
        guard let value else { return entry.map(Intent.expire) }
        if key.isRequest { service.store?.expectWrites(to: placement.inquiries.replyKeys(of: key)) }
        return .put(namespace: key.namespace, key: key.entryKey.key, value: .bytes(value), lease: .permanent)
    }

    /// Stops waiting for replies to requests that the store has rejected, as opposed to those that have not reached it.
    mutating func giveUp(onRequests keys: [EntryKey], after error: RegistryError, now: Int64) {
        if registry.isMirror, case .unavailable = error { return }
        for request in keys.compactMap({ ConfirmationKey($0) }) {
            for key in placement.inquiries.reject(request) { retry(key, at: now) }
        }
    }

    /// Schedules the records that have changed. The schedule rounds the time up, which collects many instances in each.
    mutating func scheduleConfirmations() {
        let now = service.clock.monotonicMilliseconds()
        for key in placement.inquiries.changed.union(placement.requests.changed) { retry(key.entryKey, at: now + 1) }
        (placement.inquiries.changed, placement.requests.changed) = ([], [])
    }
}
