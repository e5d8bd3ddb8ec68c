import DNSWire
package import RegistryStore

/// The names that exist because of dynamic records: their owners, and the ancestors of those. Requires the view's lock.
///
/// They are not part of the tree, so no subtree walk or query wildcard can reach their records. Each has a node in the
/// view's table, where its responses are cached: the tree's node or derived name if there is one, and otherwise a
/// *placeholder* (`NameNode.Flag.placeholder`). The hot path therefore needs to know only about wildcards.
package struct DynamicNames {
    package struct Name {
        /// The records at the name, in no particular order. Empty for an empty non-terminal.
        var records: [DynamicRecord] = []
        /// The number of names directly below this one.
        var children = 0
        /// The index of the name's node in `placeholders`.
        var placeholder: Int?
    }

    package var names: [[UInt8]: Name] = [:]
    var placeholders: [NameNode] = []
    /// The names that have lost their last record in the current batch.
    var emptied: [[UInt8]] = []
    var recordCount = 0
    /// The number of names whose first label is `*`.
    var wildcardCount = 0
    /// The view's change count after the last change of a record.
    var lastChange: UInt64 = 0

    var isEmpty: Bool { names.isEmpty }

    /// Returns the records at a lowercased name, or nil if there are none at or below it.
    subscript(name: [UInt8]) -> DynamicRRsets? {
        isEmpty ? nil : names[name].map { DynamicRRsets($0.records) }
    }
}

/// The dynamic records that a registry change removes from the view and adds to it.
struct DynamicChange {
    let previous, current: DynamicRecord?

    init(_ change: Change, _ domains: Domains) {
        previous = change.previous.flatMap { domains.servedRecord(of: $0) }
        current = change.current.flatMap { domains.servedRecord(of: $0) }
    }
}

extension Change {
    /// Whether the change is about a dynamic record.
    package var isDynamic: Bool {
        guard let entry = current ?? previous else { return false }
        return !entry.isAnswered && entry.namespace.kind == .records
    }

    /// Whether the view identifies the entry by its key, so that its changes must be applied in order.
    var isIndexedByKey: Bool { affectsPolicies || isDynamic || isConfinement }
}

extension Domains {
    /// Returns the tenant that the dynamic records at a name belong to. Names outside all domains belong to the default
    /// namespace.
    package func tenant(ofRecordsAt name: [UInt8]) -> Namespace {
        tenants[owner(of: name) ?? Self.defaultTenant].namespace
    }

    /// Returns the record of an entry, unless it is invalid or its name belongs to another tenant.
    func servedRecord(of entry: Entry) -> DynamicRecord? {
        guard let record = DynamicRecord(entry),
            entry.namespace.hasSameTenant(as: tenant(ofRecordsAt: record.owner.wire))
        else { return nil }
        return record
    }
}
