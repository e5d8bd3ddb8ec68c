package import DNSWire

/// An immutable, indexed zone as the view serves it. Reloading a file builds a new one.
package final class ServedZone: Sendable {
    /// The zone's SOA data and its kind.
    package struct Authority: Sendable {
        package let apex: [UInt8]
        package let mname: [UInt8]
        package let rname: [UInt8]
        /// Nil means the current hour in Unix time, as in SkyDNS.
        package var serial: UInt32?
        /// The SOA's REFRESH, RETRY, EXPIRE and MINIMUM, in seconds.
        package var timers: (UInt32, UInt32, UInt32, UInt32)
        /// The SOA's TTL in the answer section. `negativeTTL` applies in the authority section.
        package let ttl: UInt32
        package let negativeTTL: UInt32
        /// Whether this is a registry domain, as opposed to a zone served only from a file.
        package let isDomain: Bool
        /// The rules by which names that the zone does not define are synthesized, if there are any.
        package var scheme: (any NameScheme)?
        /// False if the zone file could not be read, so that only the registrations are known.
        package var isKnown = true

        /// Whether the zone can have names that neither its file nor the tree has.
        var hasOtherNames: Bool { !isKnown || scheme != nil || ReverseName.mayEnclose(apex) }
    }

    /// The records of one name and type.
    package struct RecordSet: Sendable {
        package let type: RRType
        package let ttl: UInt32
        /// The index of the set's first record in the zone.
        fileprivate let first: Int
        package let count: Int
        /// The index of the name's next set. A linked list suffices because names have few types.
        fileprivate var next: Int
    }

    package let authority: Authority
    let template: NegativeTemplate
    package let names: FixedNames
    /// Whether there are delegations or DNAMEs.
    package let hasCuts: Bool
    /// Whether the zone's file was signed offline. A registry domain never is, because its names change.
    package let isPresigned: Bool
    /// What the `ResponseSigner` needs to serve a pre-signed zone. Nil for other zones.
    package let signatures: (any Sendable)?
    /// The index of each name's first set, by name number.
    private let firstSets: [Int]
    private let sets: [RecordSet]
    /// The uncompressed RDATA of all records. `ends` holds the end offset of each.
    private let octets: [UInt8]
    private let ends: [Int]

    private static let none = -1

    /// - Parameters:
    ///   - rrsets: All records except the SOA.
    ///   - others: Names that exist without records of their own.
    ///   - table: The view's table, whose hash function is used.
    init(
        _ authority: Authority, _ rrsets: [Zone.RRset] = [], others: [[UInt8]] = [], signatures: (any Sendable)? = nil,
        table: NameTable
    ) {
        self.authority = authority
        template = NegativeTemplate.make(
            apex: authority.apex, mname: authority.mname, rname: authority.rname, serial: authority.serial,
            timers: authority.timers, ttl: authority.negativeTTL)
        isPresigned = signatures != nil && !authority.isDomain && authority.scheme == nil
        self.signatures = isPresigned ? signatures : nil
        let others = isPresigned ? [] : others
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

    /// Adds a name and the empty non-terminals between it and the apex. Returns the name's number.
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

    /// Sets the flags that readers check before they return NXDOMAIN for a name below.
    private func markNames(_ table: NameTable) {
        let hasOtherNames = authority.hasOtherNames
        names.forEach { node in
            if node.isWildcard {
                names.find(Array(node.name[2...]), table)?.set(flag: NameNode.Flag.hasWildcard)
            }
            let zoneNode = ZoneNode(zone: self, node: node)
            if hasOtherNames || (isPresigned && zoneNode.isHashedOwner) { node.set(flag: NameNode.Flag.unknown) }
            guard hasCuts else { return }
            // Flag a DNAME's owner too, because it is the closest encloser of the names below it.
            if enclosers(of: zoneNode, table).contains(where: { $0.isCut(forLength: .max) }) {
                node.set(flag: NameNode.Flag.delegated)
            }
        }
    }

    /// Returns a name and its ancestors up to the apex.
    private func enclosers(of zoneNode: ZoneNode, _ table: NameTable) -> some Sequence<ZoneNode> {
        sequence(first: zoneNode) {
            $0.isApex ? nil : TreeName.parent(of: $0.node.name).flatMap { self.find($0, table) }
        }
    }

    // MARK: Reading

    /// Finds a lowercased name in this zone. The owners of NSEC3 records are only in `names`.
    package func find(_ name: [UInt8], _ table: NameTable) -> ZoneNode? {
        guard let found = names.find(name, table).map({ ZoneNode(zone: self, node: $0) }) else { return nil }
        return isPresigned && found.isHashedOwner ? nil : found
    }

    /// Returns the longest name in this zone that is at or above `name`.
    package func closestEncloser(_ name: [UInt8], _ table: NameTable) -> ZoneNode? {
        var rest = name
        while rest.count >= authority.apex.count {
            if let found = find(rest, table) { return found }
            guard let up = TreeName.parent(of: rest) else { return nil }
            rest = up
        }
        return nil
    }

    /// Returns the delegation at or above a lowercased name, or the DNAME above it. The highest one wins, because data
    /// below a cut is occluded.
    package func cut(above name: [UInt8], _ table: NameTable) -> ZoneNode? {
        guard hasCuts, let zoneNode = closestEncloser(name, table), zoneNode.node.flags & NameNode.Flag.delegated != 0
        else {
            return nil
        }
        return enclosers(of: zoneNode, table).reduce(nil) { $1.isCut(forLength: name.count) ? $1 : $0 }
    }

    /// The names with a CNAME.
    package var aliases: [[UInt8]] {
        guard sets.contains(where: { $0.type == .cname }) else { return [] }
        var found: [[UInt8]] = []
        names.forEach { if ZoneNode(zone: self, node: $0)[.cname] != nil { found.append($0.name) } }
        return found
    }

    fileprivate func recordSet(_ number: UInt32, where isWanted: (RecordSet) -> Bool) -> RecordSet? {
        var position = firstSets[Int(number)]
        while position != Self.none {
            if isWanted(sets[position]) { return sets[position] }
            position = sets[position].next
        }
        return nil
    }

    /// Returns the RDATA of record `number` of a set.
    package func rdata(_ set: RecordSet, _ number: Int) -> [UInt8] {
        let position = set.first + number
        return Array(octets[(position == 0 ? 0 : ends[position - 1])..<ends[position]])
    }
}

/// An owner name in a zone file.
package struct ZoneNode {
    package let zone: ServedZone
    package let node: NameNode

    package init(zone: ServedZone, node: NameNode) { (self.zone, self.node) = (zone, node) }

    /// The name's RRset of a type.
    package subscript(type: RRType) -> ServedZone.RecordSet? { zone.recordSet(node.number) { $0.type == type } }

    package var isApex: Bool { node.nameLength == zone.authority.apex.count }

    /// Whether the name has NS records and is not the apex.
    package var isDelegation: Bool { !isApex && self[.ns] != nil }

    /// Whether this name delegates or redirects a name of `length` bytes at or below it.
    func isCut(forLength length: Int) -> Bool { isDelegation || (node.nameLength < length && self[.dname] != nil) }

    /// False for an empty non-terminal.
    package var hasRecords: Bool { isApex || zone.recordSet(node.number) { _ in true } != nil }

    /// The types of its RRsets.
    package var types: [RRType] { recordSets.map(\.type) }

    /// All its RRsets. Signatures form one set for each type that they cover.
    package var recordSets: [ServedZone.RecordSet] {
        var sets: [ServedZone.RecordSet] = []
        _ = zone.recordSet(node.number) { set in
            sets.append(set)
            return false
        }
        return sets
    }

    /// Whether the name exists only as the owner of an NSEC3 record. It is then treated as nonexistent (RFC 5155
    /// §7.2.8).
    var isHashedOwner: Bool { self[.nsec3] != nil && types.allSatisfy { $0 == .nsec3 || $0 == .rrsig } }

    /// Returns the name's records of one type under `owner`.
    package func records(_ type: RRType, owner: [UInt8]) -> [PlainRecord] {
        recordSets.filter { $0.type == type }.flatMap { set in
            (0..<set.count).map {
                PlainRecord(owner: owner, type: type, ttl: set.ttl, data: .bytes(zone.rdata(set, $0)))
            }
        }
    }
}
