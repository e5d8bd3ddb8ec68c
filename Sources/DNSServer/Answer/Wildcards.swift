import DNSWire
import RegistryStore

/// A question name with SkyDNS's wildcards: labels `*` and `any` match exactly one level each.
struct WildcardPattern {
    /// The labels before the first wildcard, seen from the root: the name the search starts at.
    let base: [UInt8]
    /// The labels below the base, in the order of descent; nil matches any label.
    let descent: [[UInt8]?]

    /// nil when the folded name has no wildcard below the apex of its zone, whose own labels are none.
    init?(_ name: [UInt8], in zone: ServedZone) {
        let labels = TreeName.labels(of: name).map(Array.init)
        let below = labels.dropLast(TreeName.labelCount(zone.authority.apex))
        guard let deepest = below.lastIndex(where: Self.isWildcard) else { return nil }
        guard let base = TreeName.make(labels: Array(labels[(deepest + 1)...])) else { return nil }
        self.base = base
        descent = labels[...deepest].reversed().map { Self.isWildcard($0) ? nil : $0 }
    }

    static func isWildcard(_ label: [UInt8]) -> Bool { label == [UInt8(ascii: "*")] || label == Array("any".utf8) }

    /// Whether it is for all that is below its base: `any.web.skydns.local`.
    var isOfAll: Bool { descent.count == 1 }

    /// Under which type the answer to such a question is published at the base, and goes with whatever changes below:
    /// one that `QueryParser` lets no question have, so that nobody finds it by asking for the base. nil: it is not
    /// published there.
    ///
    /// - Parameter length: octets of the wildcard, since records point to places behind it.
    static func keptType(_ type: RRType, length: Int) -> RRType? {
        switch (type, length) {
        case (.a, 1): .tkey
        case (.a, 3): .tsig
        case (.aaaa, 1): .ixfr
        case (.aaaa, 3): .axfr
        case (.srv, 1): .mailb
        case (.srv, 3): .maila
        default: nil
        }
    }

    /// The same for the question that is looked up.
    static func keptType(_ lookup: Lookup) -> RRType? { keptType(lookup.type, length: Int(lookup.question[0])) }
}

extension Resolver {
    /// Registrations a pattern matches, deeper keys included. NXDOMAIN only when its base does not exist. `isNew`: the
    /// question's name is nowhere else.
    func findWildcard(_ pattern: WildcardPattern, isNew: Bool, zone: Int, _ lookup: inout Lookup) -> Finding {
        guard let base = node(of: pattern.base) else {
            guard exactPlace(of: pattern.base) != nil else { return .nxdomain(zone: zone) }
            return .sections(Sections(), nil)
        }
        guard canWalk(below: base, priority: pattern.isOfAll ? .high : .low, &lookup) else {
            return .sections(Sections(), nil)
        }
        lookup.dependsOnOthers = true
        lookup.notes?.notePattern()
        var members: [Member] = []
        if look(&lookup, { $0.isLeaf(base) }) {
            // SkyDNS reads the base first; a leaf is the answer itself.
            members = self.members(below: base, &lookup)
        } else {
            match(base, pattern.descent[...], &members, &lookup)
            members = Self.collapse(members)
            if lookup.isPartial { noteSample(of: base, &lookup) }
        }
        let isAtBase = pattern.isOfAll && WildcardPattern.keptType(lookup) != nil
        let place = isAtBase ? Place(node: base, isWildcard: true) : .asked
        return .sections(sections(of: members, owner: lookup.question, &lookup), isNew ? place : nil)
    }

    private func match(
        _ node: NameNode, _ descent: ArraySlice<[UInt8]?>, _ members: inout [Member], _ lookup: inout Lookup
    ) {
        guard members.count < ViewTree.sampleMembers, lookup.hasStepsLeft else {
            // The walk is bounded as aggregates are: part of a very large set, for a moment.
            return lookup.showsPart()
        }
        guard let label = descent.first else {
            members += self.members(below: node, &lookup)
            return
        }
        if let label {
            if let child = look(&lookup, { $0.child(of: node, label) }) {
                match(child, descent.dropFirst(), &members, &lookup)
            }
            return
        }
        // `*.SERVICE` means the instances of the service, even if a tag has the same name.
        if descent.count == 1, look(&lookup, { $0.isRestricted(node) }) {
            let depth = TreeName.labelCount(node.name)
            members += self.members(below: node, &lookup) { $0.depth > depth ? $0 : nil }
            return
        }
        let children = look(&lookup) { $0.children(of: node) }
        if !children.isWhole { lookup.showsPart() }
        for child in children.elements { match(child, descent.dropFirst(), &members, &lookup) }
    }
}
