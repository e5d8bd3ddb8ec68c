import Synchronization

extension Registry {
    /// Grants a lease that can be attached to many keys of one tenant (etcd v3). If `id` is nil, the store chooses one.
    ///
    /// Throws `leaseExists` if the ID is in use, even by another tenant, because lease IDs are replicated without their
    /// tenant.
    package func grantLease(
        id: LeaseID?, milliseconds: Int64, in namespace: Namespace = .default
    ) throws(RegistryError) -> LeaseInfo {
        try checkWritable()
        return try locked { (state) throws(RegistryError) in
            let lease = try state.core.grant(id, milliseconds: milliseconds, in: namespace, now: clock.now)
            state.journal?.advancePosition()
            return lease
        }
    }

    /// Revokes a lease and deletes its keys, in key order and in one revision. Throws `unknownLease` if the lease does
    /// not exist or belongs to another tenant.
    @discardableResult
    package func revokeLease(_ id: LeaseID, in namespace: Namespace = .default) throws(RegistryError) -> Receipt {
        let receipt = try write { (core, now) throws(RegistryError) in try core.revoke(id, in: namespace, now: now) }
        // Revoking a lease without keys produces no batch, but must still be persisted.
        position.count.add(1, ordering: .relaxed)
        return receipt
    }

    /// Renews a granted or single-entry lease. Throws `unknownLease` if the lease does not exist or belongs to another
    /// tenant.
    package func keepAlive(_ id: LeaseID, in namespace: Namespace = .default) throws(RegistryError) -> LeaseInfo {
        try perform { (core, now) throws(RegistryError) -> (LeaseInfo, StoreCore.Outcome?) in
            let result = try core.keepAlive(id, in: namespace, now: now)
            return (result.info, result.outcome)
        }
    }

    /// Returns the state of any tenant's lease. Returns nil if it does not exist, or if it is mirrored and its duration
    /// is not known yet.
    package func lease(_ id: LeaseID) -> LeaseInfo? {
        locked { state in
            guard let slot = state.core.leases.slot(of: id), state.core.leases.hasLength(slot) else { return nil }
            return state.core.leases.info(slot, now: clock.monotonicMilliseconds())
        }
    }

    /// Like `lease(_:)`, but returns nil for another tenant's lease.
    package func lease(_ id: LeaseID, in namespace: Namespace) -> LeaseInfo? {
        lease(id).flatMap { $0.namespace.hasSameTenant(as: namespace) ? $0 : nil }
    }

    /// Returns the IDs of granted leases in ascending order. Single-entry leases are included only if `includingOwn`.
    /// O(n log n).
    ///
    /// - Parameter namespace: The tenant to filter by, or nil for all tenants.
    package func leases(includingOwn: Bool = false, in namespace: Namespace? = nil) -> [LeaseID] {
        lockedLeases { state, slots in
            state.core.leases.ids(in: slots, sharedOnly: !includingOwn, of: namespace)
        }.sorted()
    }

    /// Returns the number of entries attached to a lease, or 0 if it does not exist. O(1).
    package func keyCount(of id: LeaseID) -> Int {
        locked { state in state.core.leases.slot(of: id).map { state.core.leases.attached($0).count } ?? 0 }
    }

    /// Returns the entries attached to a lease, sorted by namespace and key.
    package func keys(of id: LeaseID) -> [Entry] {
        let attached = locked { state in state.core.leases.slot(of: id).map { state.core.leases.attached($0) } }
        return attached?.entries ?? []
    }

    /// Returns the current state of an entry's lease, or nil if it has none or the lease has ended.
    package func leaseInfo(of entry: Entry) -> LeaseInfo? { entry.lease.flatMap { lease($0) } }

    /// Returns the last renewal and the duration of each lease, to detect heartbeats. Unless the caller `mayWait`,
    /// returns nil if the lock is busy.
    package func renewalsAndDurations(of leases: [LeaseID], mayWait: Bool) -> [Int64]? {
        func read(_ state: borrowing State) -> [Int64] {
            var times: [Int64] = Array(repeating: -1, count: 2 * leases.count)
            for (index, id) in leases.enumerated() {
                guard let slot = state.core.leases.slot(of: id), state.core.leases.hasLength(slot) else { continue }
                let lease: LeaseInfo = state.core.leases.info(slot, now: 0)
                (times[2 * index], times[2 * index + 1]) = (lease.renewedAt, lease.lengthMilliseconds)
            }
            return times
        }
        return mayWait ? state.withLock { read($0) } : state.withLockIfFree { read($0) }
    }

    /// Returns the earliest deadline in monotonic milliseconds, or nil if no lease is running. O(leases). For the
    /// simulator.
    package func nextDeadline() -> Int64? { state.withLock { $0.core.leases.nextDeadline() } }
}
