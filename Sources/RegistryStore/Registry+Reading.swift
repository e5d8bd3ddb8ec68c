import Synchronization

extension Registry {
    /// Returns the entry with exactly this key.
    package func entry(namespace: Namespace, key: [UInt8]) -> Entry? {
        locked { $0.core.entry(namespace, key: key) }
    }

    /// Returns the entry with this instance ID.
    package func entry(namespace: Namespace, id: String) -> Entry? {
        locked { $0.core.entry(namespace, id: id) }
    }

    /// Returns the first entry whose key starts with `prefix`. O(log n).
    package func firstEntry(namespace: Namespace, keyPrefix prefix: [UInt8]) -> Entry? {
        let next: Entry? = locked { $0.core.namespaces[namespace]?.byKey.first(atOrAfter: prefix) }
        return next?.key.starts(with: prefix) == true ? next : nil
    }

    /// A non-blocking `entry(namespace:id:)`. Also returns nil if the lock is busy.
    package func entryIfUnlocked(namespace: Namespace, id: String) -> Entry? {
        state.withLockIfFree { $0.core.entry(namespace, id: id) } ?? nil
    }

    /// Returns the identity under which the HTTP APIs list an entry, including one written through an etcd API, or nil
    /// if they do not list it.
    package func identity(of entry: Entry) -> InstanceIdentity? { entry.identity }

    /// Returns the instances of one service in key order, or all instances sorted by service. O(log n + result).
    package func instances(namespace: Namespace, service: String? = nil) -> [Entry] {
        read(namespace, count: { list in service.map { list.instanceCount(of: $0) } ?? list.count }) { list in
            list.instances(of: service)
        }
    }

    /// Returns whether a service of exactly this name has an instance. O(log n).
    package func hasInstance(namespace: Namespace, service: String) -> Bool {
        locked { $0.core.namespaces[namespace]?.byService.hasInstance(of: service) ?? false }
    }

    /// Returns the instances of all services whose name matches `service` ignoring case, sorted by name and key.
    package func instances(namespace: Namespace, ofServiceInAnyCase service: String) -> [Entry] {
        serviceNames(namespace: namespace, inAnyCaseOf: service).flatMap {
            instances(namespace: namespace, service: $0)
        }
    }

    /// Returns the number of those instances. O(log n).
    package func instanceCount(namespace: Namespace, ofServiceInAnyCase service: String) -> Int {
        locked { state in
            guard let index = state.core.namespaces[namespace] else { return 0 }
            return index.spellings.all(of: service).reduce(0) { $0 + index.instanceCount(of: $1) }
        }
    }

    /// Visits the instances whose ID starts with `prefix`, in ID order, until `body` returns false. The lock is held
    /// only to take a snapshot.
    package func forEachInstance(in namespace: Namespace, idPrefix prefix: String, _ body: (Entry) -> Bool) {
        locked { $0.core.namespaces[namespace]?.byID }?.forEach(from: IDOrder.probe(prefix)) { entry in
            entry.indexedID?.utf8.starts(with: prefix.utf8) == true && body(entry)
        }
    }

    /// The same for the instances of a host, in key order.
    package func forEachInstance(in namespace: Namespace, on host: ServiceHost, _ body: (Entry) -> Bool) {
        locked { $0.core.namespaces[namespace]?.byHost }?.forEachInstance(on: host, body)
    }

    /// Returns the names of the existing services that match `service` ignoring case, in byte order. The cost depends
    /// on the number of matches, not of services.
    package func serviceNames(namespace: Namespace, inAnyCaseOf service: String) -> [String] {
        locked { state in
            guard let index = state.core.namespaces[namespace] else { return [] }
            return index.spellings.all(of: service).filter { index.instanceCount(of: $0) > 0 }
        }
    }

    /// Returns the names of the existing services that have a DNS label, in byte order. The cost depends on the number
    /// of matches.
    package func serviceNames(namespace: Namespace, withLabel label: [UInt8]) -> [String] {
        locked { state in
            guard let index = state.core.namespaces[namespace] else { return [] }
            return index.spellings.all(withLabel: label).filter { index.instanceCount(of: $0) > 0 }
        }
    }

    /// The names of the services that have an instance, in byte order.
    package func serviceNames(namespace: Namespace) -> [String] {
        read(namespace, count: { $0.count }) { $0.serviceNames() }
    }

    /// The first `limit` services in byte order, with the number of their instances.
    package func serviceSizes(namespace: Namespace, limit: Int) -> [(name: String, instances: Int)] {
        read(namespace, count: { min($0.count, limit) }) { list in
            list.serviceNames(limit: limit).map { ($0, list.instanceCount(of: $0)) }
        }
    }

    /// Reads from the service index: under the lock if the result is small, and otherwise from a snapshot.
    private func read<Value: Sendable>(
        _ namespace: Namespace, count: (OrderedTree<ServiceOrder>) -> Int,
        _ body: (OrderedTree<ServiceOrder>) -> [Value]
    ) -> [Value] {
        let (values, copy) = locked { state -> ([Value], OrderedTree<ServiceOrder>?) in
            guard let list = state.core.namespaces[namespace]?.byService else { return ([], nil) }
            let steps = count(list)
            guard steps <= StoreCore.shortRead else { return ([], list) }
            state.core.steps.add(steps)
            return (body(list), nil)
        }
        return copy.map(body) ?? values
    }

    /// All namespaces of all tenants that have entries, in byte order.
    package func namespaces() -> [Namespace] { locked { Array($0.core.namespaces.keys) }.sorted() }

    /// Returns an entry's value: the raw bytes as written, or else its registration encoded as SkyDNS JSON.
    package func value(of entry: Entry) -> [UInt8] { StoreCore.value(of: entry) }

    /// Returns the entries with keys in `lower ..< upper` (nil for no upper bound), in key order. The total count is
    /// exact and cheap regardless of `limit`.
    package func range(
        namespace: Namespace, lower: [UInt8], upper: [UInt8]?, limit: Int = .max
    ) -> RangeResult {
        locked { $0.core.read(namespace, lower: lower, upper: upper, limit: limit) }.result
    }

    /// Returns the values in the service key space that the DNS server cannot use, in key order and up to
    /// `limits.maxSkippedValuesPerTenant` per tenant.
    ///
    /// - Parameter namespace: The namespace to filter by, or nil for all.
    package func skippedValues(in namespace: Namespace? = nil) -> [SkippedValue] {
        locked { $0.core.skipped.all(of: namespace) }
    }

    /// Returns the number of skipped values for the first `limit` namespaces that have any.
    package func skippedCounts(limit: Int) -> [(namespace: Namespace, count: Int)] {
        locked { $0.core.skipped.counts(limit: limit) }
    }
}
