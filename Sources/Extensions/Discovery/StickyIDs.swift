import RegistryStore

/// Chooses between the short and the suffixed ID of the instances that have a `SourceReading.idSuffix`.
///
/// It has no memory. The entries and drains in the registry are the only evidence, so all nodes decide alike, also
/// after a restart. An ID is free again when its entry and its drain are gone.
struct StickyIDs {
    /// The drained IDs of the default namespace, each with its service if the drain names one.
    typealias Drains = [String: String?]

    /// A listed instance with the ID to write, and the entry that has this ID now.
    struct Assignment {
        let key: SourceKey
        let item: SourceItem
        let entry: Entry?
    }

    private let core: SourceCore
    private let drains: Drains
    private let drainedServices: Set<String?>

    init(_ core: SourceCore, drains: Drains) {
        self.core = core
        self.drains = drains
        drainedServices = Set(drains.values)
    }

    /// Calls `body` for each listed instance, in no particular order.
    ///
    /// - Parameter find: Looks up the entry with an item's ID.
    func assign(_ wanted: [SourceKey: SourceItem], find: (SourceItem) -> Entry?, body: (Assignment) -> Void) {
        var claims: [(short: Assignment, suffixed: Assignment)] = []
        var claimed: Set<SourceKey> = []
        for (key, item) in wanted {
            let short = Assignment(key: key, item: item, entry: find(item))
            if key.suffix.isEmpty || retainsShortID(short) {
                // The instance has no entry of its own while a client overrides it.
                if short.entry?.instance.map({ SourceOrigin.mayBe($0.origin) }) == false { claimed.insert(item.key) }
                body(short)
                continue
            }
            let renamed: SourceItem = item.replacing(id: key.suffixed.id)
            let suffixed = Assignment(key: key, item: renamed, entry: find(renamed))
            if mayClaim(short, insteadOf: suffixed) { claims.append((short, suffixed)) } else { body(suffixed) }
        }
        guard !claims.isEmpty else { return }
        let order = ClaimOrder(core)
        for (short, suffixed) in claims.sorted(by: { order.rank(of: $0.short.key) < order.rank(of: $1.short.key) }) {
            let isReserved: Bool = drains[short.key.id] == nil && order.isReserved(short.key, for: short.item.service)
            body(!isReserved && claimed.insert(short.item.key).inserted ? short : suffixed)
        }
    }

    /// Whether the instance is registered under its short ID, and no drain requires the suffixed one.
    private func retainsShortID(_ short: Assignment) -> Bool {
        guard let holder = short.entry?.instance, short.item.isSameInstance(as: holder) else { return false }
        let service: String = short.item.service
        if drains[short.key.id] != nil { return isDrained(short.key.id, for: service) }
        // This runs for every instance, so avoid building the suffixed ID.
        guard drainedServices.contains(service) || drainedServices.contains(nil) else { return true }
        return !isDrained(short.key.suffixed.id, for: service)
    }

    /// Whether an instance that does not retain the short ID may get it.
    private func mayClaim(_ short: Assignment, insteadOf suffixed: Assignment) -> Bool {
        let service: String = short.item.service
        if isDrained(suffixed.item.id, for: service) { return false }
        if drains[short.key.id] != nil, !isDrained(short.key.id, for: service) { return false }
        // If a client or another source has the short ID, it overrides the new instance.
        guard let holder = short.entry, let origin = holder.sourceOrigin, origin.source == core.rules.source else {
            return suffixed.entry == nil
        }
        // Releases up to 0.4.0 pass a drained ID on to another service. The drain's service takes it back, if this node
        // may overwrite the entry.
        return drains[short.key.id] == .some(service) && holder.instance?.service != service
            && (core.fresh.contains(short.key) || origin.witnesses == [core.rules.witness])
    }

    private func isDrained(_ id: String, for service: String) -> Bool {
        drains[id].map { $0 == nil || $0 == service } ?? false
    }

    static func drains(in registry: Registry) -> Drains {
        let range = KeyRange(prefix: DrainRecord.keyPrefix)
        let records = registry.range(namespace: Namespace.default.with(.health), lower: range.lower, upper: range.upper)
        var drains: Drains = [:]
        // A drain with an empty service applies to no instance.
        for record in records.entries.compactMap(DrainRecord.init) where record.service != "" {
            if case .instance(let id) = record.target { drains.updateValue(record.service ?? record.owner, forKey: id) }
        }
        return drains
    }
}

/// Decides which of several new instances gets a short ID. For one listing, the result is that of release 0.4.0.
private struct ClaimOrder {
    private let core: SourceCore
    /// The object IDs by their `SourceReading.idSuffix`.
    private var objects: [String: String] = [:]
    /// For each short ID, the first object that lists it as not ready. Only min-local needs this.
    private var unready: [String: String] = [:]

    init(_ core: SourceCore) {
        self.core = core
        for (id, object) in core.sourceObjects {
            objects[object.idSuffix] = id
            guard !core.minLocalServices.isEmpty else { continue }
            for item in object.unready { unready[item.id] = min(id, unready[item.id] ?? id) }
        }
    }

    func rank(of key: SourceKey) -> (arrival: Int, object: String) {
        (core.arrivals[key] ?? 0, objects[key.suffix] ?? "")
    }

    /// Whether a service with min-local leaves the short ID to an earlier object, where the instance is not ready.
    func isReserved(_ key: SourceKey, for service: String) -> Bool {
        core.minLocalServices.contains(service) && unready[key.id].map { $0 < objects[key.suffix] ?? "" } == true
    }
}

extension SourceItem {
    /// Whether a registered instance with the same ID is this one, and not that of another service.
    fileprivate func isSameInstance(as other: InstanceAttributes) -> Bool {
        guard let instance = registration.instance, instance.service == other.service else { return false }
        // Services in two Kubernetes namespaces can have the same name. Parse `extra` only if it differs.
        guard instance.extra != other.extra, let namespace = other.kubernetesNamespace else { return true }
        return registration.from(other.origin).instance?.kubernetesNamespace == namespace
    }
}
