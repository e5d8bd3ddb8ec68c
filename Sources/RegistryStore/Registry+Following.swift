// Support for the indexes and caches that follow the registry from outside.

extension Registry {
    /// Returns `revision`. Unless the caller `mayWait`, returns nil if the lock is busy.
    package func revision(mayWait: Bool) -> Int64? { mayWait ? revision : state.withLockIfFree { $0.core.revision } }

    /// Returns the instances of a service with their leases, for a response that is built on an event loop.
    ///
    /// - Parameter inAnyCase: Whether to include the services whose names differ only in case, in byte order.
    /// - Returns: Nil if the lock is busy, if the instances are too many or too large to encode in a fraction of a
    ///   millisecond, or if the duration of a mirrored lease is unknown.
    package func fewInstancesIfUnlocked(
        namespace: Namespace, service: String, inAnyCase: Bool
    ) -> [(entry: Entry, lease: LeaseInfo?)]? {
        let (maxCount, maxBytes): (Int, Int) = (64, 64 << 10)
        return state.withLockIfFree { state -> [(entry: Entry, lease: LeaseInfo?)]? in
            guard let index: NamespaceIndex = state.core.namespaces[namespace] else { return [] }
            let now: Int64 = clock.monotonicMilliseconds()
            var (found, bytes): ([(entry: Entry, lease: LeaseInfo?)], Int) = ([], 0)
            for name in inAnyCase ? index.spellings.all(of: service) : [service] {
                let count: Int = found.count + index.instanceCount(of: name)
                guard count <= maxCount else { return nil }
                found.reserveCapacity(count)
                for entry in index.byService.instances(of: name) {
                    let slot: UInt32? = entry.lease.flatMap { state.core.leases.slot(of: $0) }
                    bytes += entry.cost
                    guard bytes <= maxBytes, entry.lease == nil || slot.map(state.core.leases.hasLength) == true else {
                        return nil
                    }
                    found.append((entry, slot.map { state.core.leases.info($0, now: now) }))
                }
            }
            return found
        } ?? nil
    }

    /// The number of instances in a namespace. O(1).
    package func instanceCount(namespace: Namespace) -> Int {
        locked { $0.core.namespaces[namespace]?.byService.count ?? 0 }
    }

    /// Returns all instances sorted by service, and calls `body` under the store's lock. The instances include exactly
    /// the batches that observers received before that call. Like an observer, `body` must not call the registry.
    package func instances(namespace: Namespace, whileLocked body: () -> Void) -> [Entry] {
        let snapshot: OrderedTree<ServiceOrder>? = locked { state in
            body()
            return state.core.namespaces[namespace]?.byService
        }
        return snapshot?.elements ?? []
    }
}

extension Entry {
    /// Sorts instances by service and then by key, as `Registry.instances` does.
    package static func sortedByService(_ entries: [Entry]) -> [Entry] { ServiceOrder.sorted(entries) }
}
