/// Writes that regdns makes on its own initiative: `Intent.amend` and `Intent.expire`.
///
/// Their versions derive from the entry's version and not from the clock. They therefore lose to any later write or
/// delete by a client, and they are safe while the clock is wrong.
extension StoreCore {
    /// Replaces the value of an entry. Does nothing if the value and the lease are unchanged.
    mutating func amend(
        _ previous: Entry, to value: PutValue, lease request: LeaseRequest, _ batch: inout Batch, now: Moment
    ) throws(RegistryError) {
        try Validation.check(lease: request, limits: limits)
        let (index, key) = (ensureIndex(for: previous.namespace), previous.key)
        var draft = try draft(amending: previous, to: value, in: index)
        let lease = try acquireLease(request, in: index.namespace, of: previous, isSameValue: false, &batch, now: now)
        guard !draft.isSame || !lease.isSame else { return }
        if !draft.isSame { draft.shareStrings(in: index, beside: previous) }
        let version = clock.successor(.write, over: previous.version.hlc)
        let current = Entry(
            in: index.namespaceBox, key: key, content: draft.content, storedValue: draft.storedValue, lease: lease.id,
            deadlineSlot: lease.slot, version: version, createRevision: previous.createRevision,
            modRevision: batch.revision, putCount: previous.putCount &+ 1, registeredAt: previous.registeredAt,
            derivedIdentity: identity(
                of: draft.content, key: key, version: version, modRevision: batch.revision, over: previous, in: index))
        // Health may exceed the limits on puts, up to the one beyond which peers, or a mirror, would reject the result.
        let growth = current.cost - previous.cost
        let maxBytes = isMirror ? limits.maxMemoryBytes : limits.remoteMemoryBytes
        if growth > 0 { try Validation.checkLimit("memory_bytes", entryBytes + growth, maxBytes) }
        if batch.isOperatorRestore {
            try checkCeiling(forRestored: current, over: previous)
        } else {
            try checkAmendQuota(of: index.namespace, growth: growth)
            try checkCeiling(for: current, over: previous, usesReserve: true)
        }
        let before = batch.changes.count
        if replica != nil {
            let dot: Dot = previous.version.dot
            batch.bases[version.dot] = batch.bases[dot] ?? bases.dots[dot] ?? dot
        }
        replace(previous, by: current, in: index, &batch)
        if let reason = draft.skipReason {
            batch.skipped[batch.changes.count] = SkippedValue(namespace: index.namespace, key: key, reason: reason)
        }
        batch.changes.append(
            Change(kind: .write, previous: previous, current: current, contentChanged: true, version: version))
        batch.clocklessChanges += batch.changes.count - before
    }

    /// Removes an entry as the expiry of its lease would.
    mutating func expire(_ entry: Entry, _ batch: inout Batch, now: Moment) {
        let version = clock.expiry(of: entry.version, now: now)
        remove(entry, version: version, in: ensureIndex(for: entry.namespace), &batch)
        batch.clocklessChanges += 1
        batch.latestExpiry = max(batch.latestExpiry, version.hlc)
    }

    /// Unlike a put's draft, this one stores the health as given and never displaces another holder of the ID.
    private func draft(
        amending previous: Entry, to value: PutValue, in index: NamespaceIndex
    ) throws(RegistryError) -> Draft {
        guard case .registration(var registration) = value else {
            return try draft(value, key: previous.key, over: previous, in: index)
        }
        guard previous.storedValue == nil else {
            throw .invalid(
                field: "key", value: String(decoding: previous.key.prefix(64), as: UTF8.self),
                expected: "the key of a registration, not of a value that an etcd client wrote")
        }
        try Validation.check(registration, limits: limits)
        registration.host = registration.host.canonical
        registration.overlay = nil
        if registration.hasSameBytes(as: previous.registration) { return Self.same(previous) }
        return Draft(content: .service(registration), storedValue: nil)
    }

    // MARK: Amendments by other nodes

    /// Returns whether a peer's write amends the entry and leaves its lease as it is. That is not a sign of life from
    /// the client, so it must not restart the lease.
    func keepsLease(_ operation: RemoteOperation, of entry: Entry) -> Bool {
        guard operation.version.isSameClientWrite(as: entry.version), let lease = operation.lease,
            lease.id == entry.lease
        else { return false }
        return hasSameLeaseTerms(operation, as: entry)
            && ByteOrder.same(lease.ownerNode, leases.ownerNodeName(entry.deadlineSlot))
    }

    /// Returns whether a peer has changed how an instance is served, and left its lease with this node. That is not a
    /// sign of life either: a changed registration would have taken the lease over.
    func isPatch(_ operation: RemoteOperation, of entry: Entry) -> Bool {
        guard let lease = operation.lease, lease.id == entry.lease, leases.isOwnedLocally(entry.deadlineSlot),
            ByteOrder.same(lease.ownerNode, leases.node), hasSameLeaseTerms(operation, as: entry),
            case .registration(let new)? = operation.value, let old = entry.registration
        else { return false }
        return new.differsInRouting(from: old) || new.instance?.tags != old.instance?.tags
    }

    /// Returns whether a peer's write amends only the entry's health, which a repeated registration would inherit.
    func amendsOnlyHealth(_ operation: RemoteOperation, of entry: Entry) -> Bool {
        guard operation.version.isSameClientWrite(as: entry.version), entry.storedValue == nil,
            case .registration(let registration)? = operation.value
        else { return false }
        return hasSameLeaseTerms(operation, as: entry) && registration.differsOnlyInHealth(from: entry.registration)
    }

    /// Returns whether a peer's amendment names another owner for a lease that the client is renewing here. The peer
    /// has not seen the takeover, and the former owner would let the lease expire.
    func revertsTakeover(_ operation: RemoteOperation, of entry: Entry, now: Moment) -> Bool {
        operation.lease?.id == entry.lease && isRenewedLocally(entry, now: now)
            && amendsOnlyHealth(operation, of: entry)
            && !isEquivalent(operation, to: entry)
    }

    /// Expires a peer's amendment of an instance whose lease had already expired on this node, its owner. A client that
    /// dies stops its heartbeats and fails its checks together, so the two operations often cross.
    ///
    /// - Parameter known: The version of the key's tombstone.
    /// - Returns: False if the operation is not such an amendment.
    mutating func expireLateAmendment(_ operation: RemoteOperation, after known: Version, now: Moment) -> Bool {
        guard known.kind == .expiry, operation.version.isSameClientWrite(as: known), let lease = operation.lease,
            !lease.isShared, !lease.isSuspended, ByteOrder.same(lease.ownerNode, leases.node), replica != nil
        else { return false }
        removeOnArrival(operation, as: clock.stamp(.expiry, hlc: operation.version.hlc), now: now)
        return true
    }

    /// Removes a peer's amendment of a write that this node has seen, but of whose key it has neither an entry nor a
    /// tombstone. That write was removed long ago, and the peer has missed it.
    ///
    /// - Returns: False if the operation is not such an amendment.
    mutating func removeOrphanedAmendment(_ operation: RemoteOperation, now: Moment) -> Bool {
        // A repair sends known operations, to restore entries that this node has lost.
        guard let base = operation.base, isKnown(base), !isKnown(operation.version.dot) else { return false }
        // The write may only have expired, so a client that still renews it on the other side must keep it. A delete
        // also covers the peer's further amendments, which have the same millisecond.
        let version: Version =
            operation.lease?.isSuspended == false
            ? clock.stamp(.expiry, hlc: operation.version.hlc)
            : clock.stamp(.delete, hlc: operation.version.hlc | 0xffff)
        removeOnArrival(operation, as: version, now: now)
        return true
    }

    /// Stores and replicates the removal of a peer's write that observers have not seen.
    mutating func removeOnArrival(_ operation: RemoteOperation, as version: Version, now: Moment) {
        tombstones.insert(
            operation.namespace, operation.key, version, at: now.monotonic, wasLeased: operation.lease != nil)
        silentOperations.add(EntryKey(operation.namespace, operation.key), version)
    }
}

extension [Intent] {
    /// Whether the batch only records health, which regdns can determine again after a crash. Such a batch is accepted
    /// while persistence is failing, and its writer need not wait for the disk.
    ///
    /// It may have amendments, expiries, and writes in `Namespace.Kind.health` other than drains and scope records.
    /// Along with an amendment or expiry, it may also write an API's records.
    package var isHealthUpdate: Bool {
        var (amends, reports, writesAPIRecords) = (false, false, false)
        for intent in self {
            switch intent {
            case .amend, .expire: amends = true
            case .renew, .reassert, .require: break
            // Only a client deletes such a record.
            case .delete(let namespace, let key, _)
            where key.starts(with: DownService.keyPrefix) && namespace.kind == .health: return false
            case .put, .delete, .deleteRange:
                switch intent.namespace.kind {
                case let kind? where kind.holdsAPIRecords: writesAPIRecords = true
                case .health where ![DrainRecord.keyPrefix, ScopeRecord.keyPrefix].contains(where: intent.mayWrite):
                    reports = true
                default: return false
                }
            }
        }
        return amends || reports && !writesAPIRecords
    }
}

extension Intent {
    fileprivate func mayWrite(below prefix: [UInt8]) -> Bool {
        switch self {
        case .put(_, let key, _, _, _), .delete(_, let key, _), .amend(_, let key, _, _, _), .expire(_, let key, _):
            key.starts(with: prefix)
        case .deleteRange(_, let lower, let upper, _):
            KeyRange(lower: lower, upper: upper).common(with: KeyRange(prefix: prefix)) != nil
        case .renew, .reassert, .require: false
        }
    }
}
