import DNSWire

/// One zone as the view serves it: the names of its file and their records, indexed. Made beside what is served, and
/// never changed; a file that was read again makes another one.
package final class ServedZone: Sendable {
    /// What its SOA record says, and for how long.
    struct Authority: Sendable {
        let apex: [UInt8]
        let mname: [UInt8]
        let rname: [UInt8]
        /// nil: the hour, as SkyDNS counts.
        let serial: UInt32?
        let timers: (UInt32, UInt32, UInt32, UInt32)
        /// TTL of the SOA as an answer, and in the authority section.
        let ttl: UInt32
        let negativeTTL: UInt32
        /// The domain of the registrations, as opposed to a zone that only a file has.
        let isDomain: Bool
        /// Whether names that the zone does not have are made by Consul's rules.
        var isConsul = false
        /// False when the zone's file cannot be read: nobody knows what it has besides registrations.
        var isKnown = true

        /// Whether the zone can have names that neither its file nor the tree has.
        var hasOtherNames: Bool { !isKnown || isConsul || ReverseName.mayEnclose(apex) }
    }

    /// The records of one name and type.
    struct RecordSet: Sendable {
        let type: RRType
        let ttl: UInt32
        /// Where its data begins among the zone's.
        fileprivate let first: Int
        let count: Int
        /// The name's next set; names have few.
        fileprivate var next: Int
    }

    let authority: Authority
    let template: NegativeTemplate
    let names: FixedNames
    /// Whether there are delegations or DNAMEs.
    let hasCuts: Bool
    /// By the names' numbers, the first of their sets.
    private let firstSets: [Int]
    private let sets: [RecordSet]
    /// Uncompressed data of all records, and where each ends.
    private let octets: [UInt8]
    private let ends: [Int]

    private static let none = -1

    /// - Parameters:
    ///   - rrsets: what is stored besides the SOA record.
    ///   - others: names that exist without records of their own.
    ///   - table: the view's, for the hashes of names.
    init(_ authority: Authority, _ rrsets: [Zone.RRset] = [], others: [[UInt8]] = [], table: NameTable) {
        self.authority = authority
        template = NegativeTemplate.make(
            apex: authority.apex, mname: authority.mname, rname: authority.rname, serial: authority.serial,
            timers: authority.timers, ttl: authority.negativeTTL)
        var builder = FixedNames.Builder(table: table, expected: rrsets.count + 1)
        var firstSets: [Int] = []
        var sets: [RecordSet] = []
        var octets: [UInt8] = []
        var ends: [Int] = []
        var hasCuts = false
        firstSets.reserveCapacity(rrsets.count + 1)
        sets.reserveCapacity(rrsets.count)
        ends.reserveCapacity(rrsets.count)
        _ = Self.add(authority.apex, apex: authority.apex, &builder, &firstSets)
        for name in others where TreeName.isSubdomain(name, of: authority.apex) {
            _ = Self.add(name, apex: authority.apex, &builder, &firstSets)
        }
        for rrset in rrsets where TreeName.isSubdomain(rrset.owner.wire, of: authority.apex) {
            let number = Self.add(rrset.owner.wire, apex: authority.apex, &builder, &firstSets)
            sets.append(
                RecordSet(
                    type: rrset.type, ttl: rrset.ttl, first: ends.count, count: rrset.rdata.count,
                    next: firstSets[number]))
            firstSets[number] = sets.count - 1
            if rrset.type == .dname || (rrset.type == .ns && number != 0) { hasCuts = true }
            for rdata in rrset.rdata {
                octets.append(contentsOf: rdata)
                ends.append(octets.count)
            }
        }
        names = builder.finish()
        self.firstSets = firstSets
        self.sets = sets
        self.octets = octets
        self.ends = ends
        self.hasCuts = hasCuts
        markNames(table)
    }

    // SAFETY: readers reach the template through a `ZoneTable`, which holds this zone.
    deinit { unsafe template.block.free() }

    /// Adds a name with those between it and the apex, which exist without records. Returns its number.
    private static func add(
        _ name: [UInt8], apex: [UInt8], _ builder: inout FixedNames.Builder, _ firstSets: inout [Int]
    ) -> Int {
        let own = builder.add(name[...])
        var isNew = own.isNew
        var start = 0
        while isNew {
            firstSets.append(none)
            start += 1 + Int(name[start])
            guard name.count - start >= apex.count else { break }
            isNew = builder.add(name[start...]).isNew
        }
        return Int(own.number)
    }

    /// Notes at names what readers must know before they say that another one does not exist.
    private func markNames(_ table: NameTable) {
        let hasOtherNames = authority.hasOtherNames
        names.forEach { node in
            if node.isWildcard {
                names.find(Array(node.name[2...]), table)?.set(flag: NameNode.Flag.hasWildcard)
            }
            if hasOtherNames { node.set(flag: NameNode.Flag.unknown) }
            guard hasCuts else { return }
            let place = FileName(zone: self, node: node)
            // Also a DNAME's own name, since those below it are looked for from here.
            if enclosers(of: place, table).contains(where: { $0.isCut(forLength: .max) }) {
                node.set(flag: NameNode.Flag.delegated)
            }
        }
    }

    /// A name and those above it, up to the apex.
    private func enclosers(of place: FileName, _ table: NameTable) -> some Sequence<FileName> {
        sequence(first: place) { $0.isApex ? nil : TreeName.parent(of: $0.node.name).flatMap { self.find($0, table) } }
    }

    // MARK: reading, under the view's lock

    /// A name of this zone; `name` is folded.
    func find(_ name: [UInt8], _ table: NameTable) -> FileName? {
        names.find(name, table).map { FileName(zone: self, node: $0) }
    }

    /// The longest name of this zone that is `name` or above it: the apex at least.
    func closestEncloser(_ name: [UInt8], _ table: NameTable) -> FileName? {
        var rest = name
        while rest.count >= authority.apex.count {
            if let found = find(rest, table) { return found }
            guard let up = TreeName.parent(of: rest) else { return nil }
            rest = up
        }
        return nil
    }

    /// The name where a folded name stops being answered from this zone's records: a delegation at or above it, or a
    /// DNAME above it. The highest one counts: what is below a cut is not this zone's.
    func cut(above name: [UInt8], _ table: NameTable) -> FileName? {
        guard hasCuts, let place = closestEncloser(name, table), place.node.flags & NameNode.Flag.delegated != 0 else {
            return nil
        }
        return enclosers(of: place, table).reduce(nil) { $1.isCut(forLength: name.count) ? $1 : $0 }
    }

    /// The names with a CNAME.
    var aliases: [[UInt8]] {
        guard sets.contains(where: { $0.type == .cname }) else { return [] }
        var found: [[UInt8]] = []
        names.forEach { if FileName(zone: self, node: $0)[.cname] != nil { found.append($0.name) } }
        return found
    }

    fileprivate func recordSet(_ number: UInt32, where isWanted: (RecordSet) -> Bool) -> RecordSet? {
        var place = firstSets[Int(number)]
        while place != Self.none {
            if isWanted(sets[place]) { return sets[place] }
            place = sets[place].next
        }
        return nil
    }

    /// The data of record `number` of a set.
    func rdata(_ set: RecordSet, _ number: Int) -> [UInt8] {
        let place = set.first + number
        return Array(octets[(place == 0 ? 0 : ends[place - 1])..<ends[place]])
    }
}

/// A name in the file of a zone.
struct FileName {
    let zone: ServedZone
    let node: NameNode

    /// Its records of a type.
    subscript(type: RRType) -> ServedZone.RecordSet? { zone.recordSet(node.number) { $0.type == type } }

    var isApex: Bool { node.nameLength == zone.authority.apex.count }

    /// Whether it has NS records that hand it to other servers.
    var isDelegation: Bool { !isApex && self[.ns] != nil }

    /// Whether a name of so many octets, this one or one below, is answered elsewhere or under another name.
    func isCut(forLength length: Int) -> Bool { isDelegation || (node.nameLength < length && self[.dname] != nil) }

    /// False for a name that only has names below it.
    var hasRecords: Bool { isApex || zone.recordSet(node.number) { _ in true } != nil }

    /// The types of its records.
    var types: [RRType] {
        var types: [RRType] = []
        _ = zone.recordSet(node.number) { set in
            types.append(set.type)
            return false
        }
        return types
    }
}
