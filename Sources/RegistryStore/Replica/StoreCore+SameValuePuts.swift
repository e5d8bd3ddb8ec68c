/// Writes that equal the local value. In a cluster such a write must still beat an earlier delete or change that has
/// not arrived yet, so it gets a new version. Peers adopt that version silently: no revision, no watch event.
///
/// Clients that use re-registration as their heartbeat would flood the cluster that way. For an entry with a running
/// lease, only the first same-value put gets a version. Repeats record their time locally (`RepeatedWrites`), which
/// becomes a version only if a conflicting older operation arrives.
extension StoreCore {
    /// How a same-value put is ordered against operations of other nodes.
    enum SameValuePutOrder {
        /// No ordering is needed or possible: there are no other nodes, a source owns the entry, or this node's clock
        /// is wrong.
        case unordered
        /// The entry gets a new version, which is replicated.
        case newVersion
        /// The time of the write is only recorded locally, in `RepeatedWrites`.
        case recordedTime
    }

    func order(ofSameValuePutOver entry: Entry, now: Moment) -> SameValuePutOrder {
        guard replica != nil, fence == nil, !entry.isFromSource else { return .unordered }
        // Same-value puts are accepted while the disk fails, but a new version could not be persisted.
        guard persistenceFailure == nil else { return .recordedTime }
        guard entry.lease != nil, !leases.isSuspended(entry.deadlineSlot),
            let last = repeatedWrites.times[EntryKey(entry)],
            now.unix &- HybridClock.milliseconds(of: last) < limits.repeatedWriteMilliseconds
        else { return .newVersion }
        return .recordedTime
    }

    /// Carries out `Intent.reassert` for a batch that can no longer be rolled back.
    mutating func reassert(_ key: EntryKey, _ batch: inout Batch, now: Moment) {
        guard let entry = self.entry(key.namespace, key: key.key) else { return }
        switch order(ofSameValuePutOver: entry, now: now) {
        case .unordered: break
        case .recordedTime: batch.repeats.append((key, clock.advance(over: entry.version.hlc, now: now)))
        case .newVersion: restamp(entry, as: clock.next(.write, over: entry.version.hlc, now: now), &batch)
        }
    }

    /// Gives an entry a new version and leaves its value, lease and revisions alone. Cannot be rolled back.
    mutating func restamp(_ entry: Entry, as version: Version, _ batch: inout Batch) {
        let index = ensureIndex(for: entry.namespace)
        // The latest write owns a contested instance ID. If that moves the ID, clients do see a change.
        let identity = identity(
            of: entry.content, key: entry.key, version: version, modRevision: entry.modRevision, over: entry, in: index)
        guard identity == entry.derivedIdentity else { return rewrite(entry, as: version, &batch) }
        let current = entry.moved(to: entry.deadlineSlot, version: version, EntryRevisions(entry))
        swap(entry, for: current, in: index)
        batch.restamps.append(
            Change(kind: .write, previous: entry, current: current, contentChanged: false, version: version))
    }

    /// Whether a peer's write has the entry's value and the same kind of lease, whichever node owns that lease.
    func isEquivalent(_ operation: RemoteOperation, to entry: Entry) -> Bool {
        switch operation.value {
        case nil: return false
        case .bytes(let bytes): guard entry.storedValue == bytes else { return false }
        case .registration(let registration):
            guard entry.storedValue == nil, registration.hasSameBytes(as: entry.registration) else { return false }
        }
        return hasSameLeaseTerms(operation, as: entry)
    }

    /// Whether a peer's write has the same kind of lease as the entry, whichever node owns that lease.
    func hasSameLeaseTerms(_ operation: RemoteOperation, as entry: Entry) -> Bool {
        guard let lease = operation.lease, let id = entry.lease else {
            return operation.lease == nil && entry.lease == nil
        }
        let slot = entry.deadlineSlot
        return lease.isShared == leases.isShared(slot) && (!lease.isShared || lease.id == id)
            && lease.milliseconds == leases.length(slot) && lease.isSuspended == leases.isSuspended(slot)
    }

    /// Whether a peer's write differs from the entry only in its version.
    func isRestamp(_ operation: RemoteOperation, of entry: Entry) -> Bool {
        guard replica != nil, operation.lease?.id == entry.lease, isEquivalent(operation, to: entry) else {
            return false
        }
        return operation.lease.map { ByteOrder.same($0.ownerNode, leases.ownerNodeName(entry.deadlineSlot)) } ?? true
    }

    /// Whether an entry's repeated write conflicts with a peer's operation and is later than it.
    func beats(_ operation: RemoteOperation, repeatedWriteAt time: UInt64, of entry: Entry, now: Moment) -> Bool {
        guard time > operation.version.hlc, !isEquivalent(operation, to: entry), !amendsOnlyHealth(operation, of: entry)
        else { return false }
        guard operation.version.kind == .expiry, entry.lease != nil else { return true }
        // The expiry of this very write is decided by the lease (`end`). The expiry of another write loses only while
        // this entry's client is still there.
        guard !operation.version.isSameClientWrite(as: entry.version) else { return false }
        let isRecent = now.unix &- HybridClock.milliseconds(of: time) < leases.length(entry.deadlineSlot)
        return isRecent || isRenewedLocally(entry, now: now)
    }

    /// Records the same-value puts of a finished batch.
    ///
    /// - Returns: the restamps that no later step of the batch has replaced.
    mutating func commitSameValuePuts(_ batch: Batch) -> [Change] {
        if !repeatedWrites.isEmpty {
            let changes = batch.changes.span
            for index in changes.indices where changes[index].contentChanged && !changes[index].isRenewal {
                let change = changes[index]
                let key = EntryKey(change.namespace, change.key)
                guard let time = repeatedWrites.times[key] else { continue }
                if change.current == nil || time <= change.version.hlc { repeatedWrites.remove(key) }
            }
        }
        for (key, time) in batch.repeats where entry(key.namespace, key: key.key) != nil {
            repeatedWrites.record(key, at: time)
        }
        return batch.restamps.compactMap { change in
            guard let current = entry(change.namespace, key: change.key), current.version == change.version else {
                return nil
            }
            if current.lease != nil { repeatedWrites.observe(EntryKey(current), at: change.version.hlc) }
            if change.version.origin == clock.origin { silentOperations.add(EntryKey(current), change.version) }
            return Change(
                kind: .write, previous: change.previous, current: current, contentChanged: false,
                version: change.version)
        }
    }
}
