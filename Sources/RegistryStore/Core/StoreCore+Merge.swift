extension StoreCore {
    /// Merges operations from other nodes as one batch, retaining the greatest version of each key. Duplicate, outdated
    /// and malformed operations (a write without a value, or one over a limit) change nothing.
    mutating func merge(_ operations: [RemoteOperation], now: Moment) -> Outcome {
        merge(operations, now: now) { core, operation in
            !core.isKnown(operation.version.dot)
        } onSuperseded: { _, _, _, _ in
        }
    }

    /// - Parameters:
    ///   - shouldMerge: Returns whether an operation should be considered.
    ///   - onSuperseded: Handles an operation that loses to its key's current version.
    mutating func merge(
        _ operations: [RemoteOperation], now: Moment, where shouldMerge: (borrowing StoreCore, RemoteOperation) -> Bool,
        onSuperseded: (inout StoreCore, RemoteOperation, _ current: Entry?, inout Batch) -> Void
    ) -> Outcome {
        var batch = beginBatch()
        batch.hasTombstones = true
        var fresh: [RemoteOperation] = []
        var refused = 0
        var outdated: [Dot] = []
        var new = NewEntries(hasRoom: hasRoom(for: operations))
        steps.add(operations.count)
        for operation in operations where shouldMerge(self, operation) {
            guard isAcceptable(operation) else {
                refused += 1
                continue
            }
            let index = ensureIndex(for: operation.namespace)
            if new.mustFlush(before: operation, in: index) { flush(&new, &batch) }
            let current = index.byKey.find(operation.key)
            let known = current?.version ?? tombstones.find(operation.namespace, operation.key)?.version
            if known == nil, removeOrphanedAmendment(operation, now: now) {
                remember(operation.version)
                continue
            }
            let wins = MergeRule.wins(operation.version, over: known)
            guard !wins || hasRoom(for: operation, over: current) else {
                refused += 1
                counters.remoteBeyondLimit += 1
                let dot = operation.version.dot
                refusedThrough[dot.origin] = max(refusedThrough[dot.origin] ?? 0, dot.sequence)
                if let current { outdated.append(current.version.dot) }
                continue
            }
            clock.observe(operation.version.hlc, unix: now.unix)
            remember(operation.version)
            guard wins else {
                onSuperseded(&self, operation, current, &batch)
                continue
            }
            if overrule(operation, over: current, &batch, now: now) { continue }
            if let current, heal(operation, over: current, in: index, &batch, now: now) { continue }
            if current == nil, let known, expireLateAmendment(operation, after: known, now: now) { continue }
            fresh.append(operation)
            if let base = operation.base { batch.bases[operation.version.dot] = base }
            if known == nil, new.hasRoom, bufferNewEntry(operation, in: index, &new, &batch, now: now) { continue }
            if let value = operation.value {
                write(operation, value, over: current, in: index, &batch, now: now)
            } else if let current {
                end(current, by: operation, in: index, &batch, now: now)
            } else if operation.version.kind == .delete, operation.wasLeased {
                // A peer's delete of an unseen key arrives in this form, and the same limit applies to it here.
                tombstones.insertUnseen(index.namespace, operation.key, operation.version, at: now.monotonic)
            } else {
                tombstones.insert(
                    index.namespace, operation.key, operation.version, at: now.monotonic,
                    wasLeased: operation.wasLeased || operation.version.kind == .expiry)
            }
        }
        flush(&new, &batch)
        for operation in operations { dropEmpty(operation.namespace) }
        var outcome = commit(batch, now: now)
        outcome.fresh = fresh
        outcome.refused = refused
        outcome.outdated = outdated
        counters.remoteRefused += refused
        return outcome
    }

    /// Handles an operation that beats the key's version but is older than a repeated write or range delete that has no
    /// version for this key yet. Returns false if there is no such write or delete.
    private mutating func overrule(
        _ operation: RemoteOperation, over current: Entry?, _ batch: inout Batch, now: Moment
    ) -> Bool {
        let written = current.flatMap { repeatedWrites.isEmpty ? nil : repeatedWrites.times[EntryKey($0)] }
        if let time = selectorDeleteTime(of: operation, now: now), time > written ?? 0 {
            delete(selected: operation, over: current, at: time, &batch, now: now)
            return true
        }
        guard let current, let written, beats(operation, repeatedWriteAt: written, of: current, now: now) else {
            return false
        }
        restamp(current, as: clock.stamp(.write, hlc: written), &batch)
        return true
    }

    /// Returns whether the operation has been applied. One with this process's origin was either made here or is bogus.
    func isKnown(_ dot: Dot) -> Bool {
        dot.origin == clock.origin || context.contains(origin: dot.origin, sequence: dot.sequence)
    }

    /// Adds an operation to the causal context. This process's own operations are tracked by the clock's sequence
    /// number instead.
    private mutating func remember(_ version: Version) {
        guard version.origin != clock.origin else { return }
        context.insert(origin: version.origin, sequence: version.sequence)
    }

    private func isAcceptable(_ operation: RemoteOperation) -> Bool { limits.accept(operation) }

    /// Returns whether a remote write fits: its entry is within the limits for remote writes, and its lease exists or a
    /// slot is free.
    private func hasRoom(for operation: RemoteOperation, over current: Entry?) -> Bool {
        if let lease = operation.lease, leases.isFull, leases.slot(of: lease.id) == nil { return false }
        guard let value = operation.value else { return true }
        if current == nil, entryCount >= limits.remoteEntries { return false }
        let growth = Entry.cost(of: value, key: operation.key) - (current?.cost ?? 0)
        guard growth <= 0 || growth <= limits.remoteMemoryBytes - entryBytes else { return false }
        // That bound counts a raw value twice, which would reject a large one long before the ceiling.
        let likelyGrowth = growth - (value.bytes?.count ?? 0)
        return fitsCeiling(replicated: likelyGrowth, in: operation.namespace, isNew: current == nil)
    }

    /// Applies a remote delete or expiry to an entry.
    ///
    /// If a client is still renewing the expired lease at this node, the entry is rewritten instead, so that only the
    /// owner's clock can expire it. A node that recently received a heartbeat takes ownership, because the heartbeat
    /// may never have reached the node that expired the lease.
    ///
    /// The expiry of a later write that this node never saw always removes the entry. A rewrite would let the older
    /// content beat that later write.
    private mutating func end(
        _ entry: Entry, by operation: RemoteOperation, in index: NamespaceIndex, _ batch: inout Batch, now: Moment
    ) {
        if operation.version.kind == .expiry, operation.version.isSameClientWrite(as: entry.version),
            clock.plantedFault != .noReassert
        {
            if isRenewedLocally(entry, now: now) { return rewrite(entry, over: operation.version.hlc, &batch) }
            if entry.lease != nil, let age = leases.heartbeatAge(entry.deadlineSlot, now: now) {
                return adopt(entry.deadlineSlot, age: age, over: operation.version.hlc, &batch, now: now)
            }
        }
        remove(entry, version: operation.version, in: index, &batch)
        updateTombstones(batch.changes.suffix(1), now: now)
        if operation.version.kind == .expiry { endGrantedLeaseIfEmpty(of: entry, &batch) }
    }

    /// Ends a granted lease whose last key was removed without the client's knowledge. The next keep-alive then fails,
    /// and the client writes its keys again.
    func endGrantedLeaseIfEmpty(of removed: Entry, _ batch: inout Batch) {
        let slot = removed.deadlineSlot
        if removed.lease != nil, leases.isShared(slot), leases.attached(slot).isEmpty {
            batch.slotsToRelease.append(slot)
        }
    }

    /// Applies a remote write that has won against its key's current version.
    mutating func write(
        _ operation: RemoteOperation, _ value: PutValue, over previous: Entry?, in index: NamespaceIndex,
        _ batch: inout Batch, now: Moment
    ) {
        let keepsLease = previous.map { self.keepsLease(operation, of: $0) } ?? false
        if let previous, isRestamp(operation, of: previous) {
            // Two amendments that cancel out look like a restamp. They must not extend a deadline that is tracked here.
            let keepsDeadline = keepsLease && leases.isOwnedLocally(previous.deadlineSlot)
            _ = acquireRemoteLease(operation, of: previous, restarts: !keepsDeadline, &batch, now: now)
            return restamp(previous, as: operation.version, &batch)
        }
        let reclaimsLease = previous.map { !keepsLease && revertsTakeover(operation, of: $0, now: now) } ?? false
        var draft = draft(of: value, key: operation.key, in: index)
        draft.shareStrings(in: index)
        let restarts: Bool = !keepsLease && previous.map { isPatch(operation, of: $0) } != true
        let lease = acquireRemoteLease(operation, of: previous, restarts: restarts, &batch, now: now)
        let amended = previous.flatMap { operation.version.isSameClientWrite(as: $0.version) ? $0 : nil }
        let current = Entry(
            in: index.namespaceBox, key: previous?.key ?? operation.key, content: draft.content,
            storedValue: draft.storedValue, lease: lease.id, deadlineSlot: lease.slot, version: operation.version,
            createRevision: previous?.createRevision ?? batch.revision, modRevision: batch.revision,
            putCount: (previous?.putCount ?? 0) &+ 1, registeredAt: amended?.registeredAt ?? now.unix,
            derivedIdentity: identity(
                of: draft.content, key: operation.key, version: operation.version, modRevision: batch.revision,
                over: previous, in: index))
        replace(previous, by: current, in: index, &batch)
        if let previous, previous.lease != nil, current.lease != nil, leases.isShared(previous.deadlineSlot),
            leases.attached(previous.deadlineSlot).isEmpty
        {
            displacedKeys[previous.deadlineSlot] = EntryKey(current)
        }
        if let reason = draft.skipReason {
            batch.skipped[batch.changes.count] = SkippedValue(
                namespace: index.namespace, key: operation.key, reason: reason)
        }
        batch.changes.append(
            Change(
                kind: .write, previous: previous, current: current, contentChanged: true, version: operation.version,
                revertsExpiry: previous == nil && predatesOwnExpiry(operation, now: now)))
        updateTombstones(batch.changes.suffix(1), now: now)
        if reclaimsLease { adopt(lease.slot, &batch, now: now) }
    }

    private func predatesOwnExpiry(_ operation: RemoteOperation, now: Moment) -> Bool {
        guard let removal = tombstones.find(operation.namespace, operation.key), removal.version.kind == .expiry,
            removal.version.origin == clock.origin
        else { return false }
        return operation.version.milliseconds < now.unix &- (now.monotonic &- removal.removedAt)
    }

    private func draft(of value: PutValue, key: [UInt8], in index: NamespaceIndex) -> Draft {
        switch value {
        case .bytes(let bytes): draft(bytes, key: key, in: index.namespace)
        case .registration(let registration): Draft(content: .service(registration), storedValue: nil)
        }
    }

    // MARK: Bulk insertion

    /// Entries with new keys that are buffered for bulk insertion into one namespace, for example during an empty
    /// node's first sync.
    private struct NewEntries {
        /// Whether buffering is on: the batch is large enough, and all of it is certain to fit.
        let hasRoom: Bool
        var index: NamespaceIndex?
        var entries: [Entry] = []
        private var keys: Set<[UInt8]> = []

        init(hasRoom: Bool) { self.hasRoom = hasRoom }

        mutating func append(_ entry: Entry, _ index: NamespaceIndex) {
            self.index = index
            entries.append(entry)
            keys.insert(entry.key)
        }

        /// Returns whether the buffer must be flushed before `operation`, because it has a buffered key or is in
        /// another namespace.
        func mustFlush(before operation: RemoteOperation, in index: NamespaceIndex) -> Bool {
            !entries.isEmpty && (self.index !== index || keys.contains(operation.key))
        }
    }

    /// Returns whether the batch is large enough for bulk insertion to pay off, and fits within the limits even in the
    /// worst case.
    private func hasRoom(for operations: [RemoteOperation]) -> Bool {
        let maxValueCost = max(limits.maxRegistrationBytes + limits.maxHealthBytes, 2 * Self.maxBufferedValueBytes)
        let maxCost = limits.maxKeyBytes + maxValueCost + 1_024
        return operations.count >= limits.minBulkInsertCount && operations.count <= limits.remoteEntries - entryCount
            && operations.count <= (limits.remoteMemoryBytes - entryBytes) / maxCost
            && limits.ceilings.map { operations.count <= ($0.replicatedBytes - usedBytes) / maxCost } ?? true
    }

    /// The largest raw (etcd) value that is buffered for bulk insertion.
    private static let maxBufferedValueBytes = 65_536

    /// Creates the entry for a new key and buffers it. Returns false if it must be inserted individually.
    private mutating func bufferNewEntry(
        _ operation: RemoteOperation, in index: NamespaceIndex, _ new: inout NewEntries, _ batch: inout Batch,
        now: Moment
    ) -> Bool {
        guard let value = operation.value, value.bytes.map({ $0.count <= Self.maxBufferedValueBytes }) ?? true else {
            return false
        }
        var draft = draft(of: value, key: operation.key, in: index)
        guard draft.skipReason == nil else { return false }
        if let last = new.entries.last {
            draft.shareStrings(with: last.instance)
        } else {
            draft.shareStrings(in: index)
        }
        let lease = acquireRemoteLease(operation, of: nil, &batch, now: now)
        let entry = Entry(
            in: index.namespaceBox, key: operation.key, content: draft.content, storedValue: draft.storedValue,
            lease: lease.id, deadlineSlot: lease.slot, version: operation.version, createRevision: batch.revision,
            modRevision: batch.revision, putCount: 1, registeredAt: now.unix,
            derivedIdentity: reader.identity(of: draft.content, key: operation.key, in: index.namespace))
        // Attach immediately, because other buffered operations may name the same lease.
        leases.attach(entry)
        new.append(entry, index)
        return true
    }

    /// Inserts the buffered entries and empties the buffer.
    private mutating func flush(_ new: inout NewEntries, _ batch: inout Batch) {
        guard let index = new.index else { return }
        add(all: KeyOrder.sorted(new.entries), to: index, &batch)
        new = NewEntries(hasRoom: new.hasRoom)
    }

    /// Creates or updates the lease that a remote operation names, and returns its ID and slot.
    ///
    /// - Parameter restarts: Whether an existing lease starts again with its full duration.
    private mutating func acquireRemoteLease(
        _ operation: RemoteOperation, of previous: Entry?, restarts: Bool = true, _ batch: inout Batch, now: Moment
    ) -> (id: LeaseID?, slot: UInt32) {
        let (lease, version) = (operation.lease, operation.version)
        if let previous, let old = previous.lease, old != lease?.id, !leases.isShared(previous.deadlineSlot) {
            batch.slotsToRelease.append(previous.deadlineSlot)
        }
        guard let lease else { return (nil, LeaseDeadlines.none) }
        let ownerNode = leases.ownerNodeNumber(lease.ownerNode)
        if let slot = leases.slot(of: lease.id), leases.isShared(slot) == lease.isShared {
            // A single-entry lease can never be shared with a second key, whatever a peer sends. Its entry may have
            // been removed earlier in this batch, as when an expiry and the owner's rewrite arrive together. Two
            // tenants may have been granted the same ID on different nodes; their keys never share the lease.
            let isFree =
                lease.isShared
                ? leases.namespace(slot).hasSameTenant(as: operation.namespace)
                : previous?.lease == lease.id || leases.attached(slot).isEmpty
            guard isFree else { return (nil, LeaseDeadlines.none) }
            batch.slotsToRelease.removeAll { $0 == slot }
            if leases.length(slot) != lease.milliseconds { batch.changed.append(leases.record(slot)) }
            guard leases.claimOwnership(slot, of: version), restarts else { return (lease.id, slot) }
            // The new owner does not know of the last renewal here, which may be later than its takeover.
            if ownerNode != 0, let previous, previous.deadlineSlot == slot, isRenewedLocally(previous, now: now) {
                leases.recordHeartbeat(slot, at: leases.deadlines.deadline(slot) &- leases.length(slot))
            }
            leases.setOwnerNode(slot, ownerNode)
            leases.start(slot, length: lease.milliseconds, suspended: lease.isSuspended, now: now)
            return (lease.id, slot)
        }
        guard leases.slot(of: lease.id) == nil,
            let slot = leases.allocate(
                id: lease.id, shared: lease.isShared, length: lease.milliseconds, ownerNode: ownerNode,
                of: operation.namespace)
        else { return (nil, LeaseDeadlines.none) }
        _ = leases.claimOwnership(slot, of: version)
        leases.start(slot, length: lease.milliseconds, suspended: lease.isSuspended, now: now)
        return (lease.id, slot)
    }
}

extension RegistryLimits {
    /// Returns whether the key and namespace are valid for a remote operation.
    func accept(key: [UInt8], in namespace: Namespace) -> Bool {
        !key.isEmpty && key.count <= maxKeyBytes && !namespace.text.utf8.contains(0)
            && namespace.text.utf8.count <= maxNamespaceBytes
    }

    /// Returns whether a remote operation is well formed and within the limits.
    func accept(_ operation: RemoteOperation) -> Bool {
        guard (operation.value != nil) == (operation.version.kind == .write), operation.version.sequence > 0,
            accept(key: operation.key, in: operation.namespace)
        else { return false }
        if let lease = operation.lease {
            guard lease.id.rawValue != 0, (0...maxLeaseMilliseconds).contains(lease.milliseconds),
                (1...maxNodeNameBytes).contains(lease.ownerNode.utf8.count)
            else { return false }
        }
        switch operation.value {
        case .bytes(let bytes): return bytes.count <= maxValueBytes
        case .registration(let registration):
            guard let instance = registration.instance, !instance.service.utf8.contains(0) else { return false }
            return registration.textBytes - maxRegistrationBytes <= (instance.hasHealth ? maxHealthBytes : 0)
        case nil: return true
        }
    }
}
