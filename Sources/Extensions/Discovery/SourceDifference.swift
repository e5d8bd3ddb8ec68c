import RegistryStore

/// Computes the writes that make the registry match a source's listing. It does no I/O. Each intent is conditional on
/// the revision of the entry that it was computed from.
///
/// An entry records its *witnesses*: the nodes that see the instance or, for a shared source, that source's name. The
/// entry is deleted when its last witness no longer lists it.
struct SourceDifference {
    /// The intents for one registration, which are applied together.
    struct Change {
        /// A first listing creates every instance and a renewal touches every entry, so the intents of these are built
        /// only when they are written.
        fileprivate enum Plan {
            case create(SourceItem, SourceIntents)
            case renew(Entry, SourceIntents)
            case apply([Intent])
        }

        /// The key in the listing, or that of the entry if the listing has no instance for it.
        let key: SourceKey
        fileprivate let plan: Plan
        /// Whether the change only renews the lease.
        var isRenewal = false
        /// Whether the change only stores check results. The store accepts that even while its disk is full.
        var isAmendment = false

        var intents: [Intent] {
            switch plan {
            case .create(let item, let builder):
                builder.put(item.registration, key, witnesses: [builder.rules.witness], over: nil)
            case .renew(let entry, let builder): [builder.renew(entry)]
            case .apply(let intents): intents
            }
        }
    }

    let rules: SourceRules
    private let builder: SourceIntents

    /// Namespaces that the source cannot currently read. Nothing is deleted from them.
    var unknown: Set<Namespace> = []
    /// Registrations that are retained although the source does not list them.
    var retainedIDs: Set<SourceKey> = []

    private(set) var changes: [Change] = []
    /// Registrations that are skipped because a client or another source uses their IDs.
    private(set) var taken: [SourceKey] = []

    /// The maximum number of witnesses (nodes that see the instance) recorded in an entry. Further nodes only renew it.
    static let maxWitnesses = 3

    init(rules: SourceRules, layout: KeyLayout, writesFullEntries: Bool = false) {
        self.rules = rules
        builder = SourceIntents(rules: rules, layout: layout, writesFullEntries: writesFullEntries)
    }

    private var witness: String { rules.witness }

    /// Compares the listing with the registry's entries and fills `changes` and `taken`.
    ///
    /// - Parameters:
    ///   - wanted: The source's listing; nil before the first one, when only renewals are produced.
    ///   - ids: Chooses the ID of each listed instance.
    ///   - fresh: The instances that changed in the listing. If nodes disagree about an ID, the last change wins.
    ///   - refused: The instances that the store rejected. Their existing entries are not changed.
    ///   - owned: The stored entries that have this witness, plus other entries that the source replaces.
    ///   - renews: Whether to renew leases.
    ///   - find: Looks up the entry with an item's ID or key when it is not in `owned`.
    mutating func compare(
        _ wanted: [SourceKey: SourceItem]?, ids: StickyIDs, fresh: Set<SourceKey>, refused: Set<SourceKey>,
        owned: [Entry], renews: Bool, find: (SourceItem) -> Entry?
    ) {
        let (indexed, duplicates) = index(owned, find: find)
        var known: [SourceKey: Entry] = indexed
        guard let wanted else {
            if renews { for (key, entry) in known.sorted(by: { $0.key < $1.key }) { renew(entry, key) } }
            return
        }
        ids.assign(wanted, find: { indexed[$0.key] ?? find($0) }) { assignment in
            let (key, item, entry) = (assignment.key, assignment.item, assignment.entry)
            known[item.key] = nil
            if !refused.contains(key) {
                compare(item, key, with: entry, isFresh: fresh.contains(key), renews: renews)
            } else if renews, let entry, entry.sourceOrigin?.source == rules.source {
                renew(entry, key)
            }
        }
        // Amendments come first, because a failed put ends the round. Puts come before deletes, so a service that moves
        // always has an instance.
        changes.sort { $0.isAmendment == $1.isAmendment ? $0.key < $1.key : $0.isAmendment }
        taken.sort()
        for (key, entry) in known.sorted(by: { $0.key < $1.key }) {
            if !unknown.contains(key.namespace), !retainedIDs.contains(key) {
                leave(entry, key)
            } else if renews, entry.sourceOrigin != nil {
                renew(entry, key)
            }
        }
        for entry in duplicates { if let key = entry.sourceKey { leave(entry, key) } }
    }

    /// Returns the entries by their keys, and separately those that have lost their ID to another entry.
    ///
    /// Two writers that do not see each other's writes in time can give the same short ID to different services. The
    /// registry chooses the same holder on every node.
    private func index(
        _ owned: [Entry], find: (SourceItem) -> Entry?
    ) -> (indexed: [SourceKey: Entry], duplicates: [Entry]) {
        var indexed = [SourceKey: Entry](minimumCapacity: owned.count)
        var duplicates: [Entry] = []
        for entry in owned {
            guard let key = entry.sourceKey else { continue }
            let previous: Entry? = indexed.updateValue(entry, forKey: key)
            guard rules.hasIDSuffixes, previous != nil || rules.sharesStore, let registration = entry.registration
            else { continue }
            let holder: Entry? = find(SourceItem(namespace: entry.namespace, registration: registration))
            if let holder, holder !== entry, holder.key != entry.key {
                indexed[key] = previous
                duplicates.append(entry)
            } else if let previous {
                duplicates.append(previous)
            }
        }
        return (indexed, duplicates)
    }

    private mutating func compare(
        _ item: SourceItem, _ key: SourceKey, with entry: Entry?, isFresh: Bool, renews: Bool
    ) {
        guard let entry else {
            if item.registration.instance != nil { changes.append(Change(key: key, plan: .create(item, builder))) }
            return
        }
        guard let origin = entry.sourceOrigin, origin.source == rules.source, let registration = entry.registration
        else { return taken.append(key) }
        let others = origin.witnesses.filter { $0 != witness }
        let isKnown = others.count < origin.witnesses.count
        let isSame = registration.hasSameContent(item.registration)
        let prevails = isFresh || others.isEmpty
        if !isSame && prevails {
            put(item.registration, key, witnesses: joined(others), over: entry)
        } else if !isKnown && (isFresh || others.count < Self.maxWitnesses) {
            put(registration, key, witnesses: joined(others), over: entry)
        } else {
            if prevails { storeResults(of: item, key, in: entry) }
            if renews { renew(entry, key) }
        }
    }

    /// Stores the results of checks that the source runs itself. The results of an instance that has check definitions
    /// belong to the node that runs those checks.
    private mutating func storeResults(of item: SourceItem, _ key: SourceKey, in entry: Entry) {
        let results = item.registration.instance?.health?.results ?? []
        var health = entry.health ?? InstanceHealth()
        guard health.checks.isEmpty, health.results != results, let registration = entry.registration else { return }
        (health.results, health.node) = (results, results.isEmpty ? "" : rules.node)
        let intent = Intent.amend(entry, to: .registration(registration.withHealth(health)))
        changes.append(Change(key: key, plan: .apply([intent]), isAmendment: true))
    }

    /// Adds this witness. A full list drops its oldest witness, which may be gone permanently.
    private func joined(_ others: [String]) -> [String] { [witness] + others.prefix(Self.maxWitnesses - 1) }

    /// Removes this witness from the entry, and deletes the entry if it was the last one.
    private mutating func leave(_ entry: Entry, _ key: SourceKey) {
        let others = entry.sourceOrigin?.witnesses.filter { $0 != witness } ?? []
        if let registration = entry.registration, !others.isEmpty {
            return put(registration, key, witnesses: others, over: entry)
        }
        changes.append(Change(key: key, plan: .apply([.delete(entry)])))
    }

    private mutating func put(_ registration: Registration, _ key: SourceKey, witnesses: [String], over entry: Entry) {
        let intents = builder.put(registration, key, witnesses: witnesses, over: entry)
        if !intents.isEmpty { changes.append(Change(key: key, plan: .apply(intents))) }
    }

    private mutating func renew(_ entry: Entry, _ key: SourceKey) {
        changes.append(Change(key: key, plan: .renew(entry, builder), isRenewal: true))
    }
}

/// Builds the intents that write and renew the entries of a source. All changes of a difference share one.
private final class SourceIntents: Sendable {
    let rules: SourceRules
    private let layout: KeyLayout
    /// Whether the store accepts only one registration per batch and needs its value. Renewals then include the value
    /// too.
    private let writesFullEntries: Bool

    init(rules: SourceRules, layout: KeyLayout, writesFullEntries: Bool) {
        self.rules = rules
        self.layout = layout
        self.writesFullEntries = writesFullEntries
    }

    func put(_ registration: Registration, _ key: SourceKey, witnesses: [String], over entry: Entry?) -> [Intent] {
        guard let instance = registration.instance else { return [] }
        let storeKey = layout.primaryKey(service: instance.service, id: instance.id)
        var guarded: [Precondition] = [entry.map { .modRevision($0.modRevision) } ?? .absent]
        var intents: [Intent] = []
        if let entry, entry.key != storeKey {
            // The service name changed, so the key changes too.
            intents.append(.delete(namespace: entry.namespace, key: entry.key, preconditions: guarded))
            guarded = writesFullEntries ? [] : [.absent]
        }
        let origin = SourceOrigin(source: rules.source, witnesses: witnesses).text
        intents.append(
            .put(
                namespace: key.namespace, key: storeKey, value: .registration(registration.from(origin)),
                lease: .own(milliseconds: rules.lease), preconditions: guarded))
        return intents
    }

    func renew(_ entry: Entry) -> Intent {
        let value = writesFullEntries ? entry.registration.map { PutValue.registration($0) } : nil
        return .put(
            namespace: entry.namespace, key: entry.key, value: value, lease: .own(milliseconds: rules.lease),
            preconditions: [.modRevision(entry.modRevision)])
    }
}

extension Entry {
    fileprivate var sourceKey: SourceKey? { instance.map { SourceKey(namespace: namespace, id: $0.id) } }
}

extension InstanceAttributes {
    fileprivate func hasSameContent(_ other: InstanceAttributes) -> Bool {
        service == other.service && id == other.id && tags == other.tags && ownerStatus == other.ownerStatus
            && endpointType == other.endpointType && endpoint == other.endpoint && metadata == other.metadata
            && extra == other.extra
    }
}

extension Registration {
    /// Whether both registrations have the same content and checks, ignoring their origin, check results, drain and the
    /// node that runs the checks. An external store may return different values for fields that are not serialized.
    fileprivate func hasSameContent(_ other: Registration) -> Bool {
        let (health, otherHealth) = (instance?.health, other.instance?.health)
        guard health?.checks ?? [] == otherHealth?.checks ?? [], health?.localRegistrant == otherHealth?.localRegistrant
        else { return false }
        if let a = instance, let b = other.instance, a.hasSameContent(b) {
            var (plain, otherPlain) = (self, other)
            (plain.instance, otherPlain.instance) = (nil, nil)
            if plain == otherPlain { return true }
        }
        return SkyDNSMessage.encode(withHealth(nil).from("")) == SkyDNSMessage.encode(other.withHealth(nil).from(""))
    }

    /// Returns a copy whose instance has the given origin (`SourceOrigin.text`).
    func from(_ origin: String) -> Registration {
        var copy = self
        copy.instance = instance?.replacing(origin: origin)
        return copy
    }
}
