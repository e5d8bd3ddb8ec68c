import RegistryStore

/// A draft of changes to a tenant's KV keys. Its reads see its own writes.
///
/// It remembers what it has read from the store. `requirements` makes the commit fail if any of that has changed, and
/// the caller then starts a new draft. Every change of a key's attributes also writes its value, so a requirement on
/// the value covers both.
struct KeyTransaction {
    private struct Slot {
        /// The entries as they were read; nil if they do not exist or the draft has deleted their prefix.
        var valueEntry: Entry?
        var attributesEntry: Entry?
        var current: KeyRecord?
        /// The attributes of a key without a value. They remain when an etcd client deletes the value.
        var leftover = KeyAttributes()
        /// Whether the outcome depends on the stored value. Otherwise concurrent writes of it do not conflict.
        var isObserved = false
        var isWritten = false
        var isDeleted = false
        /// Whether a write was skipped because it changed nothing.
        var isRepeated = false
    }

    let tenant: Namespace
    private let keys: KeyValues
    private let snapshot: RegistrySnapshot?
    private var slots: [[UInt8]: Slot] = [:]
    /// The keys of `slots`, in the order of their first use.
    private var order: [[UInt8]] = []
    private var deletedPrefixes: [[UInt8]] = []
    /// The long keys under `deletedPrefixes` that no range of store keys selects.
    private var deletedLongNames: Set<[UInt8]> = []
    private var reads: Set<ReadKeys> = []
    private var otherWrites: [Intent] = []

    /// - Parameter snapshot: What to read from. Without one, each key is read when it is first used.
    init(_ keys: KeyValues, tenant: Namespace, snapshot: RegistrySnapshot? = nil) {
        self.keys = keys
        self.tenant = tenant
        self.snapshot = snapshot
    }

    private var values: Namespace { keys.namespace(of: tenant) }
    private var records: Namespace { tenant.with(.consul) }

    /// The revision that the draft would probably commit at.
    var nextRevision: Int64 { (snapshot?.revision ?? keys.registry.revision) + 1 }

    // MARK: Reading

    private func entry(_ namespace: Namespace, _ key: [UInt8]) -> Entry? {
        if let snapshot { return snapshot.entry(namespace: namespace, key: key) }
        return keys.registry.entry(namespace: namespace, key: key)
    }

    private func isInDeletedPrefix(_ name: [UInt8]) -> Bool { deletedPrefixes.contains { name.starts(with: $0) } }

    private mutating func slot(_ name: [UInt8]) -> Slot {
        if let slot = slots[name] { return slot }
        var slot = Slot()
        if !isInDeletedPrefix(name) {
            // The value is read first, so that its requirement fails if the attributes are newer.
            slot.valueEntry = entry(values, KeyValues.key(of: name))
            slot.attributesEntry = entry(records, KeyValues.attributesKey(of: name))
            let attributes = slot.attributesEntry.map { KeyAttributes($0) } ?? KeyAttributes()
            slot.current = slot.valueEntry.map { KeyRecord(name: name, $0, attributes, in: keys.registry) }
            if slot.current == nil { slot.leftover = attributes }
        }
        slots[name] = slot
        order.append(name)
        return slot
    }

    /// Returns a key, or nil if it does not exist.
    mutating func get(_ name: [UInt8]) -> KeyRecord? {
        let slot = slot(name)
        if !slot.isWritten { slots[name]?.isObserved = true }
        return slot.current
    }

    /// Returns a key's attributes, without making the draft depend on its value.
    mutating func attributes(of name: [UInt8]) -> KeyAttributes {
        let slot = slot(name)
        return slot.current?.attributes ?? slot.leftover
    }

    /// Returns the readable keys with a prefix, in byte order.
    mutating func list(prefix: [UInt8]) -> [KeyRecord] {
        let source = snapshot ?? keys.registry.snapshot()
        let range = KeyValues.ranges(prefix: prefix).values
        let entries = source.entries(in: values, range: range)
        reads.insert(ReadKeys(namespace: values, range: range, entries: entries))
        var found = slots.values.compactMap(\.current).filter { $0.name.starts(with: prefix) }
        for entry in KeyValues.readable(entries) {
            let name = Array(KeyValues.name(of: entry))
            guard name.starts(with: prefix), slots[name] == nil, !isInDeletedPrefix(name) else { continue }
            let attributes = source.entry(namespace: records, key: KeyValues.attributesKey(of: name))
            found.append(
                KeyRecord(name: name, entry, attributes.map { KeyAttributes($0) } ?? KeyAttributes(), in: keys.registry)
            )
        }
        return found.sorted { $0.name.lexicographicallyPrecedes($1.name) }
    }

    /// Reads one of the tenant's Consul records.
    private mutating func record(_ key: [UInt8]) -> Entry? {
        let entry = entry(records, key)
        reads.insert(ReadKeys(namespace: records, key: key, entry: entry))
        return entry
    }

    /// Returns a session. Generated IDs are lowercase, and clients may send them in any case.
    mutating func session(_ id: String) -> Session? {
        if let entry = record(Session.key(of: id)) { return Session(entry) }
        return id == id.lowercased() ? nil : session(id.lowercased())
    }

    mutating func isInLockDelay(_ name: [UInt8]) -> Bool {
        // A delay starts with a write of the key, so the requirement on an existing key covers it.
        let key = LockDelay.key(of: name)
        let delay = get(name) == nil ? record(key) : entry(records, key)
        return delay.map { LockDelay.isRunning($0, in: keys.registry, clock: keys.clock) } ?? false
    }

    /// Makes the draft depend on an entry that the caller has read.
    mutating func require(_ entry: Entry) {
        reads.insert(ReadKeys(namespace: entry.namespace, key: entry.key, entry: entry))
    }

    // MARK: Writing

    /// Writes a key and returns it. A write that changes nothing keeps the key's `ModifyIndex`.
    @discardableResult
    mutating func set(_ name: [UInt8], value: [UInt8], attributes: KeyAttributes) -> KeyRecord {
        var slot = slot(name)
        defer { slots[name] = slot }
        // An etcd client may have given the value a lease, which this write removes.
        if let current = slot.current, current.value == value, current.attributes.isShownAs(attributes),
            slot.valueEntry?.lease == nil
        {
            if !slot.isWritten { (slot.isObserved, slot.isRepeated) = (true, true) }
            return current
        }
        var record = slot.current ?? KeyRecord(name: name)
        (record.value, record.attributes, record.modRevision) = (value, attributes, nil)
        (slot.current, slot.isWritten) = (record, true)
        return record
    }

    mutating func delete(_ name: [UInt8]) {
        var slot = slot(name)
        if slot.current == nil, !slot.isWritten { slot.isObserved = true }
        (slot.current, slot.leftover, slot.isWritten, slot.isDeleted) = (nil, KeyAttributes(), true, true)
        slots[name] = slot
    }

    mutating func delete(prefix: [UInt8]) {
        for (name, slot) in slots where name.starts(with: prefix) {
            reads.formUnion(requirements(of: name, slot))
            slots[name] = Slot()
        }
        deletedPrefixes.append(prefix)
        guard prefix.count > LongKey.headBytes else { return }
        let range = KeyRange(prefix: KeyValues.key(of: LongKey.storedPrefix(of: prefix)))
        let entries = (snapshot ?? keys.registry.snapshot()).entries(in: values, range: range)
        reads.insert(ReadKeys(namespace: values, range: range, entries: entries))
        deletedLongNames.formUnion(entries.compactMap { LongKey.expand($0)?.name }.filter { $0.starts(with: prefix) })
    }

    /// Adds a write of something other than a KV key.
    mutating func add(_ intent: Intent) { otherWrites.append(intent) }

    /// Drops the writes. The requirements remain, because the reported failure depends on them.
    mutating func rollBack() {
        for (name, slot) in slots { reads.formUnion(requirements(of: name, slot)) }
        (slots, order, deletedPrefixes, deletedLongNames, otherWrites) = ([:], [], [], [], [])
    }

    // MARK: Committing

    private func requirements(of name: [UInt8], _ slot: Slot) -> [ReadKeys] {
        guard !isInDeletedPrefix(name) else { return [] }
        let attributes = ReadKeys(
            namespace: records, key: KeyValues.attributesKey(of: name), entry: slot.attributesEntry)
        guard slot.isObserved else { return [attributes] }
        let value = ReadKeys(namespace: values, key: KeyValues.key(of: name), entry: slot.valueEntry)
        // Earlier versions release a lock without writing the value.
        return slot.attributesEntry.map { KeyAttributes($0) }?.session == nil ? [value] : [value, attributes]
    }

    /// The intents that verify what the draft has read.
    var requirements: [Intent] {
        var all = reads
        for (name, slot) in slots { all.formUnion(requirements(of: name, slot)) }
        // etcd cannot write inside a range that it deletes, so the keys that the mirror has there are deleted instead.
        for prefix in deletedPrefixes where keys.registry.isMirror {
            guard slots.contains(where: { $0.value.current != nil && $0.key.starts(with: prefix) }) else { continue }
            let range = KeyValues.ranges(prefix: prefix).values
            let entries = (snapshot ?? keys.registry.snapshot()).entries(in: values, range: range)
            all.insert(ReadKeys(namespace: values, range: range, entries: entries))
        }
        return all.map(Intent.require)
    }

    var writes: [Intent] {
        var intents: [Intent] = []
        for prefix in deletedPrefixes where prefix.count <= LongKey.maxPlainBytes {
            for (namespace, key) in [
                (values, KeyValues.key(of: prefix)), (records, KeyValues.attributesKey(of: prefix)),
            ] {
                let range = KeyRange(prefix: key)
                intents.append(.deleteRange(namespace: namespace, lower: range.lower, upper: range.upper))
            }
        }
        for name in deletedLongNames {
            KeyValues.authorizeStoredKey(of: name)
            intents.append(.delete(namespace: values, key: KeyValues.key(of: name)))
            let attributesKey = KeyValues.attributesKey(of: name)
            if entry(records, attributesKey) != nil { intents.append(.delete(namespace: records, key: attributesKey)) }
        }
        for name in order { if let slot = slots[name] { intents += writes(of: name, slot) } }
        return intents + otherWrites
    }

    private func writes(of name: [UInt8], _ slot: Slot) -> [Intent] {
        let (valueKey, attributesKey) = (KeyValues.key(of: name), KeyValues.attributesKey(of: name))
        KeyValues.authorizeStoredKey(of: name)
        // In a gossip cluster, a request must also beat the writes of other nodes that have not arrived yet.
        let isReplicating = keys.registry.isReplicating
        guard slot.isWritten else {
            guard slot.isRepeated, isReplicating else { return [] }
            return [.reassert(namespace: values, key: valueKey), .reassert(namespace: records, key: attributesKey)]
        }
        var intents: [Intent] = []
        let deletesUnseen = isReplicating && slot.current == nil && slot.valueEntry == nil
        if slot.isDeleted && slot.valueEntry != nil || deletesUnseen {
            intents.append(.delete(namespace: values, key: valueKey))
        }
        if let record = slot.current {
            let value = LongKey.storedValue(record.value, of: name)
            intents.append(.put(namespace: values, key: valueKey, value: .bytes(value), lease: .permanent))
        }
        if let attributes = slot.current?.attributes.value {
            if attributes != slot.attributesEntry?.storedValue || isReplicating {
                intents.append(
                    .put(namespace: records, key: attributesKey, value: .bytes(attributes), lease: .permanent))
            }
        } else if slot.attributesEntry != nil || deletesUnseen {
            intents.append(.delete(namespace: records, key: attributesKey))
        }
        return intents
    }
}
