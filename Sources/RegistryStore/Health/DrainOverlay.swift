/// The drain of a value that an etcd client wrote. regdns must not change such a value, so each node marks its own
/// decoded copy instead. An overlay is neither persisted nor replicated.
final class DrainOverlay: Hashable, Sendable {
    let drain: Drain
    /// The instance attributes as the value specifies them, which apply again when the drain ends.
    fileprivate let original: InstanceAttributes?

    fileprivate init(_ drain: Drain, original: InstanceAttributes?) {
        self.drain = drain
        self.original = original
    }

    static func == (a: DrainOverlay, b: DrainOverlay) -> Bool { a.drain == b.drain }

    func hash(into hasher: inout Hasher) { hasher.combine(drain) }
}

extension Entry {
    /// Whether the entry is an instance that an etcd client wrote.
    var isRawInstance: Bool { isVisibleInstance && storedValue != nil }

    /// The drain that is overlaid on a raw value, if any.
    var overlaidDrain: Drain? { rare?.registration?.registration.overlay?.drain }

    /// Returns a copy with another overlay. Its value, version and revisions are the same.
    func overlaid(with drain: Drain?) -> Entry {
        guard var registration else { return self }
        if let overlay = registration.overlay { registration.instance = overlay.original }
        registration.overlay = drain.map { DrainOverlay($0, original: registration.instance) }
        if let drain {
            var health = registration.instance?.health ?? InstanceHealth()
            health.drain = drain
            registration = registration.withHealth(health)
        }
        return Entry(
            in: namespaceBox, key: key, content: .service(registration), storedValue: storedValue, lease: lease,
            deadlineSlot: deadlineSlot, version: version, createRevision: createRevision, modRevision: modRevision,
            putCount: putCount, registeredAt: registeredAt, derivedIdentity: derivedIdentity)
    }
}

extension StoreCore {
    /// Updates the overlays of the raw values that a batch wrote or whose drain it changed. Cannot be rolled back.
    mutating func updateOverlays(_ batch: inout Batch) {
        guard !drains.isEmpty || drains.hasChanged else { return }
        drains.hasChanged = false
        guard rawInstanceCount > 0 else { return }
        var instances: [(namespace: Namespace, id: String)] = []
        var hosts: [(namespace: Namespace, host: ServiceHost)] = []
        for position in batch.changes.indices {
            let change = batch.changes[position]
            guard let entry = change.current ?? change.previous else { continue }
            if change.current != nil, entry.isRawInstance {
                updateOverlay(ofChangeAt: position, &batch)
            } else if entry.hasDrainKey, let target = DrainRecord.Target(key: entry.key) {
                let tenant = entry.namespace.with(.registrations)
                switch target {
                case .instance(let id): instances.append((tenant, id))
                case .host(let host): hosts.append((tenant, host))
                }
            }
        }
        for (namespace, id) in instances {
            if let entry = entry(namespace, id: id) { appendOverlayChange(of: entry, &batch) }
        }
        for (namespace, host) in hosts {
            let entries = namespaces[namespace]?.byHost.instances(on: host) ?? []
            steps.add(entries.count)
            for entry in entries where entry.isRawInstance { appendOverlayChange(of: entry, &batch) }
        }
    }

    /// Includes the overlay in the change that wrote a value, so that observers never see the value without it.
    private mutating func updateOverlay(ofChangeAt position: Int, _ batch: inout Batch) {
        let change = batch.changes[position]
        guard let written = change.current, drains.drain(for: written) != written.overlaidDrain,
            let stored = entry(written.namespace, key: written.key)
        else { return }
        guard stored === written, change.contentChanged, !change.isRenewal else {
            return appendOverlayChange(of: stored, &batch)
        }
        guard let current = replaceOverlay(of: stored) else { return }
        batch.changes[position] = Change(
            kind: .write, previous: change.previous, current: current, contentChanged: true, version: change.version)
    }

    private mutating func appendOverlayChange(of entry: Entry, _ batch: inout Batch) {
        guard let current = replaceOverlay(of: entry) else { return }
        batch.changes.append(
            Change(kind: .write, previous: entry, current: current, contentChanged: true, version: entry.version))
    }

    /// Replaces a raw value whose overlay is outdated and returns the new entry. Returns nil for any other entry.
    private mutating func replaceOverlay(of entry: Entry) -> Entry? {
        let drain = drains.drain(for: entry)
        guard entry.isRawInstance, drain != entry.overlaidDrain else { return nil }
        let current = entry.overlaid(with: drain)
        swap(entry, for: current, in: ensureIndex(for: entry.namespace))
        return current
    }
}
