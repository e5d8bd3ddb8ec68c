extension StoreCore {
    /// Applies a batch of intents atomically. O(log n) per intent and per deleted key.
    mutating func apply(
        _ intents: [Intent], isOperatorRestore: Bool = false, now: Moment
    ) throws(RegistryError) -> Outcome {
        var batch = beginBatch(of: intents)
        batch.isOperatorRestore = isOperatorRestore
        do throws(RegistryError) {
            try Validation.checkLimit("intents", intents.count, limits.maxIntentsPerBatch)
            // Use a span, because copying an intent would retain every reference in it.
            let intents = intents.span
            for index in intents.indices { try perform(intents[index], at: index, &batch, now: now) }
            try checkFence(batch)
            try checkPersistence(batch)
        } catch {
            rollBack(batch, now: now)
            for intent in intents { dropEmpty(intent.namespace) }
            throw error
        }
        if batch.hasRemovals || batch.changes.isEmpty {
            for intent in intents { dropEmpty(intent.namespace) }
        }
        return commit(batch, now: now)
    }

    /// Applies one intent within a batch. `intentIndex` identifies the intent in a `preconditionFailed` error.
    mutating func perform(
        _ intent: Intent, at intentIndex: Int, _ batch: inout Batch, now: Moment
    ) throws(RegistryError) {
        switch intent {
        case .put(let namespace, let key, let value, let lease, let preconditions):
            try put(namespace, key, value, lease, preconditions, at: intentIndex, &batch, now: now)
        case .amend(let namespace, let key, let value, let modRevision, let lease):
            let entry = namespaces[namespace]?.byKey.find(key)
            try check([.modRevision(modRevision)], entry, at: intentIndex)
            if let entry { try amend(entry, to: value, lease: lease, &batch, now: now) }
        case .expire(let namespace, let key, let modRevision):
            let entry = namespaces[namespace]?.byKey.find(key)
            try check([.modRevision(modRevision)], entry, at: intentIndex)
            if let entry { expire(entry, &batch, now: now) }
        case .renew(let namespace, let key):
            guard let entry = namespaces[namespace]?.byKey.find(key) else { throw .notFound(key: key) }
            try renew(entry, &batch, now: now)
        case .reassert(let namespace, let key): batch.reasserted.append(EntryKey(namespace, key))
        case .delete(let namespace, let key, let preconditions):
            let entry = namespaces[namespace]?.byKey.find(key)
            try check(preconditions, entry, at: intentIndex)
            if let entry {
                delete(entry, &batch, now: now)
            } else if preconditions.isEmpty {
                try deleteUnseen(namespace, key, &batch, now: now)
            }
        case .deleteRange(let namespace, let lower, let upper, let includesUnseen):
            let range = KeyRange(lower: lower, upper: upper)
            if includesUnseen, replica != nil, !range.isEmpty {
                let selector = DeleteSelector.keys(range)
                try deleteUnseen(DeleteSelector.namespace(for: namespace), selector.key, &batch, now: now)
            }
            guard let index = namespaces[namespace] else { return }
            let found = index.byKey.range(lower, upper, limit: .max, revision: revision)
            remove(all: found.entries, in: index, &batch) { $0.next(.delete, over: $1.version.hlc, now: now) }
        case .require(let read):
            let current = range(read.namespace, lower: read.range.lower, upper: read.range.upper, limit: read.count + 1)
            guard ReadKeys(namespace: read.namespace, range: read.range, entries: current.entries) == read else {
                throw .preconditionFailed(
                    index: intentIndex, precondition: .modRevision(read.modRevision), current: current.entries.first)
            }
        }
    }

    private func check(
        _ preconditions: [Precondition], _ current: Entry?, at intentIndex: Int
    ) throws(RegistryError) {
        for precondition in preconditions {
            let holds: Bool
            switch precondition {
            case .exists: holds = current != nil
            case .absent: holds = current == nil
            case .value(let bytes): holds = current.map { Self.value(of: $0) == bytes } ?? false
            case .modRevision(let revision): holds = current?.modRevision == revision
            }
            if !holds { throw .preconditionFailed(index: intentIndex, precondition: precondition, current: current) }
        }
    }

    mutating func delete(_ entry: Entry, _ batch: inout Batch, now: Moment) {
        let version = clock.next(.delete, over: entry.version.hlc, now: now)
        remove(entry, version: version, in: ensureIndex(for: entry.namespace), &batch)
    }

    /// Renews an entry's lease. If another node owns it and the heartbeat cannot be forwarded, this node takes
    /// ownership, which is a write.
    private mutating func renew(_ entry: Entry, _ batch: inout Batch, now: Moment) throws(RegistryError) {
        guard entry.lease != nil else { return }
        let slot = entry.deadlineSlot
        try checkCurrent(entry, now: now)
        batch.changed.append(leases.record(slot))
        batch.renewals += 1
        if leases.isOwnedLocally(slot) {
            leases.renew(slot, now: now)
        } else if canForward(slot) {
            batch.forwarded.append(slot)
        } else {
            try checkFence()
            adopt(slot, &batch, now: now)
        }
    }

    /// Takes ownership of a lease. Restarts it as of `age` milliseconds ago and rewrites each of its entries with a
    /// version later than `hlc`.
    mutating func adopt(_ slot: UInt32, age: Int64 = 0, over hlc: UInt64 = 0, _ batch: inout Batch, now: Moment) {
        leases.setOwnerNode(slot, 0)
        leases.start(slot, length: leases.length(slot), suspended: false, age: age, now: now)
        for entry in leases.attached(slot).entries {
            rewrite(entry, over: hlc, &batch)
            if let version = batch.changes.last?.version { _ = leases.claimOwnership(slot, of: version) }
        }
    }

    /// Rewrites an entry unchanged with the smallest version that wins. No client requested this write, so it must not
    /// beat a client's write on another node.
    mutating func rewrite(_ entry: Entry, over hlc: UInt64, _ batch: inout Batch) {
        rewrite(entry, as: clock.successor(.write, over: max(hlc, entry.version.hlc)), &batch)
    }

    /// Writes an entry again with the given version.
    mutating func rewrite(_ entry: Entry, as version: Version, _ batch: inout Batch) {
        let index = ensureIndex(for: entry.namespace)
        let current = Entry(
            in: entry.namespaceBox, key: entry.key, content: entry.content, storedValue: entry.storedValue,
            lease: entry.lease, deadlineSlot: entry.deadlineSlot, version: version,
            createRevision: entry.createRevision, modRevision: batch.revision, putCount: entry.putCount &+ 1,
            registeredAt: entry.registeredAt,
            derivedIdentity: identity(
                of: entry.content, key: entry.key, version: version, modRevision: batch.revision, over: entry,
                in: index))
        replace(entry, by: current, in: index, &batch)
        batch.changes.append(
            Change(
                kind: .write, previous: entry, current: current, contentChanged: true, version: version,
                isRenewal: true))
    }

    // MARK: Put

    private mutating func put(
        _ namespace: Namespace, _ key: [UInt8], _ value: PutValue?, _ request: LeaseRequest,
        _ preconditions: [Precondition], at intentIndex: Int, _ batch: inout Batch, now: Moment
    ) throws(RegistryError) {
        try Validation.check(namespace: namespace, key: key, limits: limits)
        try Validation.check(lease: request, limits: limits)
        let index = ensureIndex(for: namespace)
        var neighbor = index.byKey.nearest(to: key)
        let previous = neighbor?.key == key ? neighbor : nil
        try check(preconditions, previous, at: intentIndex)
        var draft: Draft
        if case .registration(let given)? = value, !drains.isEmpty || given.instance?.hasHealth == true {
            let resolved = resolvingHealth(of: given, over: previous, in: namespace, after: batch.changes, now: now)
            draft = try self.draft(.registration(resolved), key: key, over: previous, in: index)
        } else if let value {
            draft = try self.draft(value, key: key, over: previous, in: index)
        } else if let previous {
            draft = Self.same(previous)
        } else {
            throw .notFound(key: key)
        }
        if let loser = draft.displaced {
            delete(loser, &batch, now: now)
            if loser === neighbor { neighbor = nil }
        }
        let lease = try acquireLease(request, in: namespace, of: previous, isSameValue: draft.isSame, &batch, now: now)
        // A same-value put repeats the entry's current value and lease.
        let isEqual = draft.isSame && lease.isSame && previous != nil
        let version: Version
        if let previous, isEqual, keepsVersion(previous, isRenewal: value == nil, &batch, now: now) {
            version = previous.version
        } else {
            var known = timestampToExceed(previous, namespace, key, batch)
            // A registration must win its ID even against claimants whose timestamps are ahead of this clock.
            if case .registration(let registration)? = value, let id = registration.claimedID,
                let other = index.firstWaiting(for: id)
            {
                known = max(known ?? 0, other.version.hlc)
            }
            version = clock.next(.write, over: known, now: now)
            if isEqual, lease.id != nil { batch.repeats.append((EntryKey(namespace, key), version.hlc)) }
        }
        if !draft.isSame { draft.shareStrings(in: index, beside: neighbor) }
        let resolution =
            draft.isIDFree
            ? ResolvedIdentity(isFree: true)
            : resolveIdentity(
                of: draft.content, key: key, version: version, modRevision: batch.revision, over: previous,
                beside: neighbor, in: index)
        let current = Entry(
            in: index.namespaceBox, key: previous?.key ?? key, content: draft.content,
            storedValue: draft.storedValue, lease: lease.id, deadlineSlot: lease.slot, version: version,
            createRevision: previous?.createRevision ?? batch.revision, modRevision: batch.revision,
            putCount: (previous?.putCount ?? 0) &+ 1,
            registeredAt: draft.isSame ? previous?.registeredAt ?? now.unix : now.unix,
            derivedIdentity: resolution.identity)
        if batch.isOperatorRestore {
            try checkCeiling(forRestored: current, over: previous)
        } else {
            try checkCeiling(for: current, over: previous, usesReserve: batch.usesReserve)
        }
        try checkRoom(for: current, over: previous, in: index, hasShare: !batch.isOperatorRestore)
        replace(previous, by: current, beside: neighbor, isFree: resolution.isFree, in: index, &batch)
        if let reason = draft.skipReason {
            batch.skipped[batch.changes.count] = SkippedValue(namespace: namespace, key: key, reason: reason)
        }
        // A same-value put with a new version can take over a contested instance ID.
        let isChanged = !isEqual || version != previous?.version && resolution.identity != previous?.derivedIdentity
        batch.changes.append(
            Change(
                kind: .write, previous: previous, current: current, contentChanged: isChanged, version: version,
                isRenewal: value == nil && request.isSingleEntry && previous?.lease == lease.id))
    }

    /// Returns whether a same-value put leaves the entry's version unchanged. A put without a value only renews the
    /// lease.
    private mutating func keepsVersion(_ entry: Entry, isRenewal: Bool, _ batch: inout Batch, now: Moment) -> Bool {
        guard !isRenewal else { return true }
        let order = order(ofSameValuePutOver: entry, now: now)
        if order == .recordedTime {
            batch.repeats.append((EntryKey(entry), clock.advance(over: entry.version.hlc, now: now)))
        }
        return order != .newVersion
    }

    /// Returns the hybrid timestamp that a write to this key must exceed.
    private func timestampToExceed(_ previous: Entry?, _ namespace: Namespace, _ key: [UInt8], _ batch: Batch)
        -> UInt64?
    {
        if let previous { return previous.version.hlc }
        let deletedAt = tombstones.find(namespace, key)?.version.hlc
        return batch.hasRemovals ? max(clock.last, batch.latestExpiry, deletedAt ?? 0) : deletedAt
    }

    private func checkRoom(
        for current: Entry, over previous: Entry?, in index: NamespaceIndex, hasShare: Bool
    ) throws(RegistryError) {
        guard !limits.apis.releasesLock(current), index.namespace.memoryRule != .urgent else { return }
        let growth = entryGrowth(from: previous, to: current)
        if growth > 0 { try Validation.checkLimit("memory_bytes", entryBytes + growth, limits.maxMemoryBytes) }
        if previous == nil { try Validation.checkLimit("entries", entryCount + 1, limits.maxEntries) }
        try checkQuotas(for: current, over: previous, in: index, hasShare: hasShare)
    }

    // MARK: Leases of puts

    /// Resolves a put's lease request. Returns the lease, its slot, and whether the entry's lease is unchanged.
    mutating func acquireLease(
        _ request: LeaseRequest, in namespace: Namespace, of previous: Entry?, isSameValue: Bool,
        _ batch: inout Batch, now: Moment
    ) throws(RegistryError) -> (id: LeaseID?, slot: UInt32, isSame: Bool) {
        switch request {
        case .keep:
            return (previous?.lease, previous?.deadlineSlot ?? LeaseDeadlines.none, true)
        case .permanent:
            releaseLease(previous, &batch)
            return (nil, LeaseDeadlines.none, previous?.lease == nil)
        case .shared(let id):
            if let previous, previous.lease == id { return (id, previous.deadlineSlot, true) }
            if batch.isDryRun, leases.slot(of: id) == nil {
                try allocateTemporaryLease(id, of: namespace, &batch, now: now)
            }
            guard let slot = leases.slot(of: id, in: namespace), leases.isShared(slot) else { throw .unknownLease(id) }
            releaseLease(previous, &batch)
            return (id, slot, false)
        case .own(let milliseconds):
            if isSameValue, let previous { try checkCurrent(previous, now: now) }
            if isSameValue, let same = forwardedOwnLease(milliseconds, of: previous, &batch) { return same }
            return try takeOwnLease(milliseconds, suspended: false, of: previous, &batch, now: now)
        case .suspended(let milliseconds):
            return try takeOwnLease(milliseconds, suspended: true, of: previous, &batch, now: now)
        }
    }

    /// Treats a put that repeats the existing entry as a heartbeat and forwards it to the lease's owner. Returns nil if
    /// that is not possible.
    private func forwardedOwnLease(
        _ length: Int64, of previous: Entry?, _ batch: inout Batch
    ) -> (id: LeaseID?, slot: UInt32, isSame: Bool)? {
        guard let previous, let lease = previous.lease else { return nil }
        let slot = previous.deadlineSlot
        guard canForward(slot), !leases.isShared(slot), leases.length(slot) == length, !leases.isSuspended(slot)
        else { return nil }
        batch.forwarded.append(slot)
        return (lease, slot, true)
    }

    /// Restarts the entry's single-entry lease, or allocates one, with this node as its owner.
    private mutating func takeOwnLease(
        _ length: Int64, suspended: Bool, of previous: Entry?, _ batch: inout Batch, now: Moment
    ) throws(RegistryError) -> (id: LeaseID?, slot: UInt32, isSame: Bool) {
        if let previous, previous.lease != nil, !leases.isShared(previous.deadlineSlot) {
            let slot = previous.deadlineSlot
            let isSame =
                leases.isOwnedLocally(slot) && leases.length(slot) == length && leases.isSuspended(slot) == suspended
            batch.changed.append(leases.record(slot))
            leases.setOwnerNode(slot, 0)
            leases.start(slot, length: length, suspended: suspended, now: now)
            return (previous.lease, slot, isSame)
        }
        guard let slot = leases.allocate(id: nil, shared: false, length: length) else {
            throw .limitExceeded(limit: "leases", value: leases.count + 1, bound: limits.maxLeases)
        }
        batch.allocated.append(slot)
        leases.start(slot, length: length, suspended: suspended, now: now)
        return (leases.id(slot), slot, false)
    }

    /// Schedules the entry's single-entry lease to be released when the batch commits.
    private mutating func releaseLease(_ previous: Entry?, _ batch: inout Batch) {
        guard let previous, previous.lease != nil, !leases.isShared(previous.deadlineSlot) else { return }
        batch.slotsToRelease.append(previous.deadlineSlot)
    }
}
