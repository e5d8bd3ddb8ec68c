extension StoreCore {
    /// Applies changes from an external store as one batch with revision `wanted`.
    ///
    /// - Parameter restarts: Whether the changes come from a full relist, so that the history before it is unknown. The
    ///   change feed restarts here, and the revision may go backwards.
    mutating func mirror(
        _ spaces: [MirroredSpace], revision wanted: Int64, restarts: Bool, now: Moment
    ) -> (outcome: Outcome, newLeases: [LeaseID], refused: Int) {
        // A misbehaving external store could report a negative revision.
        let wanted = max(0, wanted)
        // Two batches never share a revision, even if one repairs something that an earlier one missed.
        var batch = beginBatch(revision: restarts ? wanted : max(wanted, nextRevision))
        var mirror = MirrorBatch(expired: endedLeases(by: spaces, now: now))
        for space in spaces {
            let index = self.ensureIndex(for: space.namespace)
            for change in space.changes {
                switch change {
                case .put(let value): put(value, in: index, &mirror, &batch, now: now)
                case .delete(let key, let cause):
                    if let entry = index.byKey.find(key) { removeMirrored(entry, cause, &mirror, &batch, now: now) }
                }
            }
        }
        for slot in mirror.touched where leases.attached(slot).isEmpty { batch.slotsToRelease.append(slot) }
        for space in spaces { dropEmpty(space.namespace) }
        var outcome = commit(batch, now: now)
        if restarts || outcome.batch == nil {
            if restarts || wanted > revision { setRevision(wanted) }
            outcome.receipt = Receipt(revision: revision, changes: outcome.receipt.changes)
        }
        if restarts {
            feed.restart(through: revision)
            outcome.batch = ChangeBatch(revision: revision, changes: outcome.batch?.changes ?? [], restarts: true)
        }
        outcome.batch?.requests = mirror.requests
        return (outcome, mirror.newLeases.filter { leases.slot(of: $0) != nil }, mirror.refused)
    }

    /// The state accumulated while applying one batch from an external store.
    struct MirrorBatch {
        var newLeases: [LeaseID] = []
        var refused = 0
        /// The slots of leases that lost a key.
        var touched: Set<UInt32> = []
        var requests: [Dot: OwnRequest] = [:]
        /// The slots of leases that expired in this batch.
        let expired: Set<UInt32>
    }

    /// Stores a value from the external store, with that store's revisions, unless it exceeds a limit.
    private mutating func put(
        _ value: MirroredValue, in index: NamespaceIndex, _ mirror: inout MirrorBatch, _ batch: inout Batch,
        now: Moment
    ) {
        let previous = index.byKey.find(value.key)
        guard !value.key.isEmpty, value.key.count <= limits.maxKeyBytes, value.value.count <= limits.maxValueBytes
        else { return refuse(previous, &mirror, &batch, now: now) }
        var draft = mirroredDraft(value, over: previous, in: index.namespace)
        if !draft.isSame { draft.shareStrings(in: index) }
        // Another client can choose any lease ID, so that only its store knows the length.
        let isOwn: Bool = draft.storedValue == nil || limits.apis.isHeartbeat(value.key, in: index.namespace)
        let length: Int64? = isOwn ? value.ownLeaseMilliseconds : nil
        guard let lease = acquireMirroredLease(value.lease, length: length, in: index, &mirror, of: previous, now: now)
        else {
            counters.remoteBeyondLimit += 1
            return refuse(previous, &mirror, &batch, now: now)
        }
        let isEqual = draft.isSame && previous?.lease == lease.id && previous != nil
        let isRenewal: Bool =
            draft.isSame && !isEqual && draft.storedValue == nil && previous?.lease != nil && lease.id != nil
            && previous.map { leases.length($0.deadlineSlot) } == length
        let version: Version
        if let previous, isEqual {
            version = previous.version
        } else {
            version = clock.next(.write, over: previous?.version.hlc ?? clock.last, now: now)
        }
        var keepsTime = draft.isSame
        if !keepsTime, let previous, case .service(let registration) = draft.content {
            keepsTime = registration.differsOnlyInHealth(from: previous.registration)
        }
        let current = Entry(
            in: index.namespaceBox, key: previous?.key ?? value.key, content: draft.content,
            storedValue: draft.storedValue, lease: lease.id, deadlineSlot: lease.slot, version: version,
            createRevision: value.createRevision, modRevision: value.modRevision, putCount: value.putCount,
            registeredAt: keepsTime ? previous?.registeredAt ?? now.unix : now.unix,
            derivedIdentity: identity(
                of: draft.content, key: value.key, version: version, modRevision: value.modRevision, over: previous,
                in: index))
        guard hasRoom(for: current, over: previous) else {
            if lease.slot != LeaseDeadlines.none { mirror.touched.insert(lease.slot) }
            counters.remoteBeyondLimit += 1
            return refuse(previous, &mirror, &batch, now: now)
        }
        replace(previous, by: current, in: index, &batch)
        if !isEqual {
            mirror.requests[version.dot] = expectedWrites.take(for: current, isRemoval: false, now: now.monotonic)
        }
        if let reason = draft.skipReason {
            batch.skipped[batch.changes.count] = SkippedValue(
                namespace: index.namespace, key: value.key, reason: reason)
        }
        batch.changes.append(
            Change(
                kind: .write, previous: previous, current: current, contentChanged: !isEqual, version: version,
                isRenewal: isRenewal))
    }

    private func mirroredDraft(
        _ value: MirroredValue, over previous: Entry?, in namespace: Namespace
    ) -> Draft {
        if let previous, Self.value(of: previous) == value.value { return Self.same(previous) }
        var draft = draft(value.value, key: value.key, in: namespace)
        guard case .service(let registration) = draft.content, let instance = registration.instance,
            !instance.id.isEmpty
        else { return draft }
        // A registration made through an HTTP API, on any node, is stored without raw bytes, just as in the built-in
        // store.
        if !ByteOrder.same(instance.origin, SkyDNSMessage.etcdOrigin),
            value.key == layout.primaryKey(service: instance.service, id: instance.id)
                || value.key == layout.hiddenKey(service: instance.service, id: instance.id),
            SkyDNSMessage.encode(registration) == value.value
        {
            draft.storedValue = nil
        }
        return draft
    }

    /// Returns the slot of an external lease, allocating it if the lease is new. Returns nil if the lease table is
    /// full.
    private mutating func acquireMirroredLease(
        _ lease: LeaseID?, length: Int64?, in index: NamespaceIndex, _ mirror: inout MirrorBatch, of previous: Entry?,
        now: Moment
    ) -> (id: LeaseID?, slot: UInt32)? {
        if let previous, previous.lease != nil, previous.lease != lease { mirror.touched.insert(previous.deadlineSlot) }
        guard let lease else { return (nil, LeaseDeadlines.none) }
        if let slot = leases.slot(of: lease) {
            // A list can have an alias before its registration.
            if let length, !leases.hasLength(slot) {
                leases.setMirrored(slot, length: length, remaining: length, now: now)
                leases.markRemote(slot)
            }
            return (lease, slot)
        }
        guard let slot = leases.allocateMirrored(lease, length: length, of: index.namespace, now: now) else {
            return nil
        }
        mirror.newLeases.append(lease)
        return (lease, slot)
    }

    private func hasRoom(for current: Entry, over previous: Entry?) -> Bool {
        let growth = entryGrowth(from: previous, to: current)
        let fits = entryBytes + growth <= limits.maxMemoryBytes && (previous != nil || entryCount < limits.maxEntries)
        guard fits || current.namespace.memoryRule == .urgent else { return false }
        return limits.ceilings == nil
            || fitsCeiling(
                replicated: self.growth(from: previous, to: current), in: current.namespace, isNew: previous == nil)
    }

    /// Counts a put that cannot be stored, and removes the previous entry, which no longer matches the external store.
    private mutating func refuse(
        _ previous: Entry?, _ mirror: inout MirrorBatch, _ batch: inout Batch, now: Moment
    ) {
        mirror.refused += 1
        if let previous { removeMirrored(previous, .deleted, &mirror, &batch, now: now) }
    }

    /// Records a lease's duration and remaining time as reported by the external store. Returns false if no local key
    /// uses the lease.
    mutating func setMirroredLease(_ id: LeaseID, length: Int64, remaining: Int64, now: Moment) -> Bool {
        guard let slot = leases.slot(of: id), leases.isMirrored(slot), length >= 0,
            length <= limits.maxLeaseMilliseconds
        else { return false }
        leases.setMirrored(slot, length: length, remaining: min(max(0, remaining), length), now: now)
        return true
    }

    /// Like `setMirroredLease`, for a suspended lease.
    mutating func suspendMirroredLease(_ id: LeaseID, length: Int64, renewedAt: Int64) -> Bool {
        guard let slot = leases.slot(of: id), leases.isMirrored(slot), length >= 0 else { return false }
        leases.suspendMirrored(slot, length: min(length, limits.maxLeaseMilliseconds), renewedAt: renewedAt)
        return true
    }

    // MARK: Planning writes

    mutating func expect(_ writes: [ExpectedWrite], now: Int64) {
        let author: WriteAuthor? = .current
        for write in writes { expectedWrites.add(write, by: author, now: now) }
    }

    /// Plans intents by applying them and rolling them back, so they are rejected for the same reasons as in the
    /// built-in store.
    mutating func dryRun(
        _ intents: [Intent], isOperatorRestore: Bool = false, now: Moment,
        beforeRollback inspect: (borrowing StoreCore) -> Void = { _ in }
    ) throws(RegistryError) -> [PlannedWrite] {
        let countersBefore = counters
        var batch = beginBatch()
        batch.isDryRun = true
        batch.isOperatorRestore = isOperatorRestore
        batch.usesReserve = usesReserve(intents)
        var plan: [PlannedWrite] = []
        var failure: RegistryError?
        do throws(RegistryError) {
            try Validation.checkLimit("intents", intents.count, limits.maxIntentsPerBatch)
            for (intentIndex, intent) in intents.enumerated() {
                plan += try dryRun(intent, at: intentIndex, &batch, now: now)
            }
        } catch {
            failure = error
        }
        inspect(self)
        rollBack(batch, now: now)
        for intent in intents { dropEmpty(intent.namespace) }
        counters = countersBefore
        if let failure {
            counters.refusals += 1
            throw failure
        }
        return plan
    }

    private mutating func dryRun(
        _ intent: Intent, at intentIndex: Int, _ batch: inout Batch, now: Moment
    ) throws(RegistryError) -> [PlannedWrite] {
        switch intent {
        case .renew(let namespace, let key):
            guard let entry = namespaces[namespace]?.byKey.find(key) else { throw .notFound(key: key) }
            return [.renew(entry)]
        case .reassert: return []
        case .require(let read):
            try perform(intent, at: intentIndex, &batch, now: now)
            return [.require(read)]
        case .amend(let namespace, let key, _, _, let lease):
            let previous = entry(namespace, key: key)
            try perform(intent, at: intentIndex, &batch, now: now)
            guard let planned = entry(namespace, key: key), planned !== previous else { return [] }
            return [
                .put(
                    key: key, value: Self.value(of: planned), lease: lease, previous: previous, planned: planned,
                    isGuarded: true)
            ]
        case .expire(let namespace, let key, _):
            let entry = self.entry(namespace, key: key)
            try perform(intent, at: intentIndex, &batch, now: now)
            return entry.map { [.delete($0, isGuarded: true)] } ?? []
        case .deleteRange(let namespace, let lower, let upper, _):
            let entries = range(namespace, lower: lower, upper: upper, limit: .max).entries
            try perform(intent, at: intentIndex, &batch, now: now)
            return [.deleteRange(namespace, lower: lower, upper: upper, entries)]
        case .delete(let namespace, let key, let preconditions):
            let entry = namespaces[namespace]?.byKey.find(key)
            try perform(intent, at: intentIndex, &batch, now: now)
            return entry.map { [.delete($0, isGuarded: !preconditions.isEmpty)] } ?? []
        case .put(_, let key, let value, let lease, let preconditions):
            let before = batch.changes.count
            try perform(intent, at: intentIndex, &batch, now: now)
            return Self.requestedChanges(Array(batch.changes[before...])).compactMap { change in
                guard let current = change.current else {
                    // This deletes the ID's previous holder. Guard it, because another writer may have replaced that
                    // entry.
                    return change.previous.map { .delete($0, isGuarded: true) }
                }
                return .put(
                    key: key, value: value.map { _ in Self.value(of: current) }, lease: lease,
                    previous: change.previous, planned: current, isGuarded: !preconditions.isEmpty || value == nil)
            }
        }
    }

    /// Allocates a temporary lease for a dry run. The external store may know the lease even though no local key uses
    /// it.
    mutating func allocateTemporaryLease(
        _ id: LeaseID, of namespace: Namespace, _ batch: inout Batch, now: Moment
    ) throws(RegistryError) {
        guard let slot = leases.allocateMirrored(id, of: namespace, now: now) else {
            throw .limitExceeded(limit: "leases", value: leases.count + 1, bound: limits.maxLeases)
        }
        batch.allocated.append(slot)
    }
}
