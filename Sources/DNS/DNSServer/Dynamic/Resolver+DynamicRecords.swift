import Basics
import DNSWire
import RegistryStore

/// Combines dynamic records with the other data at their name.
///
/// They are added to the RRsets of the zone file and of the registrations, and never hide those: a CNAME in the file
/// hides all dynamic records, and any other data hides a dynamic CNAME.
extension Resolver {
    /// Returns the dynamic records at a lowercased name, or nil if there are none at or below it.
    func dynamicRRsets(at name: [UInt8]) -> DynamicRRsets? {
        // Every dynamic name is in the table, which can be read without the lock.
        guard !isForUpdate, view.hasDynamicRecords, table.find(name) != nil else { return nil }
        return view.read { $0.tree.dynamic[name] }
    }

    /// Returns the dynamic CNAME that is served at a location.
    func dynamicAlias(at location: NameLocation, _ lookup: inout Lookup) -> DynamicRecord? {
        guard let alias = location.dynamic?.alias else { return nil }
        var isHidden = location.node != nil || location.file?.hasRecords == true
        if !isHidden, let address = ReverseName.address(alias.owner.wire) {
            lookup.dependsOnOthers = true
            isHidden = !view.entries(at: address).entries.isEmpty
        }
        if isHidden { lookup.notes?.note(hidden: [alias], because: "the name has other data") }
        return isHidden ? nil : alias
    }

    /// Adds the dynamic records of `types` to the zone file's records at a location.
    ///
    /// - Parameter mayAlias: False if the name has data that `location` does not show.
    func addDynamicRecords(
        at location: NameLocation, owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], mayAlias: Bool,
        to sections: inout Sections, _ lookup: inout Lookup
    ) {
        guard let dynamic = location.dynamic, !dynamic.isEmpty else { return }
        guard location.file?[.cname] == nil else {
            lookup.notes?.note(hidden: dynamic.records, because: "the zone file has a CNAME at the name")
            return
        }
        if mayAlias, let alias = dynamicAlias(at: location, &lookup) {
            lookup.notes?.note(served: [alias], ttl: alias.ttl)
            let record = PlainRecord(owner: owner, type: .cname, ttl: alias.ttl, data: .name(alias.rdata))
            sections = self.sections(of: record, types: types, chain: chain, &lookup)
            return
        }
        for type in DynamicRecord.types where type != .cname && types.contains(type) {
            guard let set = dynamic[type], lookup.canAfford(steps: set.records.count) else { continue }
            let records = set.records.filter { isVisible($0, lookup) }
            guard !records.isEmpty else { continue }
            var ttl = set.ttl
            for index in sections.answers.indices where sections.answers[index].type == type {
                ttl = min(ttl, sections.answers[index].ttl)
                sections.answers[index].ttl = ttl
            }
            lookup.notes?.note(served: records, ttl: ttl)
            for record in records {
                add(
                    .init(owner: owner, type: type, ttl: ttl, data: PlainRecord.data(type, record.rdata)),
                    to: &sections, &lookup)
            }
        }
    }

    /// Whether the client may see a record. Like an instance's, a reverse name's PTR record is hidden from clients that
    /// may not query its target.
    private func isVisible(_ record: DynamicRecord, _ lookup: Lookup) -> Bool {
        guard !domains.isOpenToAll, record.type == .ptr, ReverseName.isReverse(record.owner.wire),
            let tenant = domains.owner(of: TreeName.folded(record.rdata))
        else { return true }
        return mayQuery(tenant, lookup)
    }

    /// Returns the dynamic records of the query type at a reverse name outside all zones. Nil if there are none.
    func dynamicReverseSections(_ lookup: inout Lookup) -> (sections: Sections, location: NameLocation)? {
        let name = lookup.question
        guard let dynamic = dynamicRRsets(at: name) else { return nil }
        let location = NameLocation(node: names.node(of: name), dynamic: dynamic)
        var sections = Sections(unifiesTTL: false)
        addDynamicRecords(
            at: location, owner: name, types: [lookup.type], chain: [name], mayAlias: true, to: &sections, &lookup)
        // A new instance with this address, or a new zone above the name, changes the response.
        lookup.dependsOnOthers = true
        return sections.answers.isEmpty ? nil : (sections, location)
    }
}

extension AnswerNotes {
    /// The most records of one RRset that get their own sentence.
    private static let maxDynamicRecords = 20

    /// Records the use of a dynamic RRset.
    func note(served records: [DynamicRecord], ttl: UInt32) {
        setSource(.registry)
        note(records) { $0.ttl > ttl ? "; its TTL is lowered to \(ttl) s, the lowest in its record set." : "." }
    }

    func note(hidden records: [DynamicRecord], because reason: String) {
        note(records) { _ in "; it is omitted because \(reason)." }
    }

    private func note(_ records: [DynamicRecord], ending: (DynamicRecord) -> String) {
        // A PTR record or a zone file can lead here from any tenant's query.
        guard let first = records.first, domains.owner(of: first.owner.wire) ?? Domains.defaultTenant == tenant else {
            return
        }
        for record in records.prefix(Self.maxDynamicRecords) {
            let data = record.dataText
            let shown = data.count > 80 ? data.prefix(80) + "…" : data
            note(
                .record,
                "A dynamic update with the key \(record.keyName) added \(text(record.owner.wire)) \(record.type) "
                    + "\(shown) at \(CivilTime(unixMilliseconds: record.updatedAt).rfc3339)\(ending(record))")
        }
        guard records.count > Self.maxDynamicRecords else { return }
        note(.record, "\(text(first.owner.wire)) has \(records.count - Self.maxDynamicRecords) more dynamic records.")
    }
}
