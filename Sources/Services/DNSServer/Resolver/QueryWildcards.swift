import DNSWire
import RegistryStore

/// A query name with SkyDNS wildcards. Each `*` or `any` label matches exactly one label.
package struct WildcardPattern {
    /// The suffix that contains no wildcard. The search starts here.
    let base: [UInt8]
    /// The labels below `base`, from the top down. Nil matches any label.
    let descent: [[UInt8]?]

    /// Returns nil if the lowercased name has no wildcard below the zone's apex. The apex's own labels never count.
    package init?(_ name: [UInt8], in zone: ServedZone) {
        let labels = TreeName.labels(of: name).map(Array.init)
        let below = labels.dropLast(TreeName.labelCount(zone.authority.apex))
        guard let deepest = below.lastIndex(where: Self.isWildcard) else { return nil }
        guard let base = TreeName.make(labels: Array(labels[(deepest + 1)...])) else { return nil }
        self.base = base
        descent = labels[...deepest].reversed().map { Self.isWildcard($0) ? nil : $0 }
    }

    package static func isWildcard(_ label: [UInt8]) -> Bool {
        label == [UInt8(ascii: "*")] || label == Array("any".utf8)
    }

    /// Whether the pattern matches everything below `base`, as in `any.web.skydns.local`.
    var matchesAll: Bool { descent.count == 1 }

    /// Returns the pseudo-type under which a match-all response is cached at the base node, or nil if it is not cached
    /// there.
    ///
    /// Caching it at the base means that any change below invalidates it. `QueryParser` rejects these types, so a query
    /// for the base itself never finds the response.
    ///
    /// - Parameter length: The length of the wildcard label, which compression pointers depend on.
    static func cacheType(_ type: RRType, length: Int) -> RRType? {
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

    /// Returns the pseudo-type for the query of `lookup`.
    static func cacheType(_ lookup: Lookup) -> RRType? { cacheType(lookup.type, length: Int(lookup.queryName[0])) }
}

/// Resolves the names that have a `WildcardPattern`.
struct QueryWildcards {
    let resolver: Resolver

    /// Finds the registrations that a pattern matches, including deeper keys. The result is NXDOMAIN only if the base
    /// does not exist. Returns nil if the name gets dynamic records instead.
    ///
    /// - Parameter found: The data at the literal query name.
    func find(
        _ pattern: WildcardPattern, found: NameLocation?, zone: Int, _ lookup: inout Lookup
    ) -> LookupResult? {
        let (hasRecords, hasAsterisk) = (found?.dynamic?.isEmpty == false, TreeName.hasWildcardLabel(lookup.queryName))
        // The names in an update are literal (RFC 2136 section 1.1.3).
        if hasAsterisk ? resolver.isForUpdate && lookup.outerChain.isEmpty : hasRecords { return nil }
        guard let base = resolver.node(of: pattern.base) else {
            if hasRecords || found == nil && resolver.coveringWildcard(lookup.queryName)?.dynamic != nil {
                lookup.depend(on: .anyChange)
                if !resolver.belongsToService(pattern.base) { return nil }
            }
            guard resolver.exactLocation(of: pattern.base) != nil else { return .nxdomain(zone: zone) }
            return .sections(Sections(), nil)
        }
        guard resolver.canWalk(below: base, priority: pattern.matchesAll ? .high : .low, &lookup) else {
            return .sections(Sections(), nil)
        }
        lookup.notes?.notePattern()
        var members: [NameMember] = []
        let isLeaf: Bool = resolver.readTree(&lookup) { $0.isLeaf(base) }
        if isLeaf {
            // SkyDNS reads the base first and, if it is a leaf, returns it.
            members = resolver.members(below: base, &lookup)
        } else {
            match(base, pattern.descent[...], &members, &lookup)
            members = Resolver.collapse(members)
            if lookup.isPartial { resolver.noteSample(of: base, &lookup) }
        }
        let labels: [[UInt8]] = pattern.descent.compactMap(\.self)
        if let first = members.first, !labels.isEmpty, !isLeaf, !base.isDerived, !lookup.isPartial {
            // Only names with these labels can match, and the base stays as it is while it has a match.
            for label in labels { lookup.depend(on: ChangeScope(label: label)) }
            // The members may get a policy.
            if let service = TreeName.parent(of: first.name), service != pattern.base { lookup.depend(onName: service) }
        } else {
            lookup.depend(onName: pattern.base)
        }
        if members.isEmpty, hasRecords, !pattern.matchesAll { return nil }
        let isAtBase = pattern.matchesAll && WildcardPattern.cacheType(lookup) != nil
        let location = isAtBase ? NameLocation(node: base, isWildcard: true) : .synthesized
        return .sections(
            resolver.sections(of: members, owner: lookup.queryName, &lookup), found == nil ? location : nil)
    }

    /// Walks down from `node` along `descent`, and adds the registrations at or below each match to `members`.
    private func match(
        _ node: NameNode, _ descent: ArraySlice<[UInt8]?>, _ members: inout [NameMember], _ lookup: inout Lookup
    ) {
        guard members.count < ViewTree.sampleMembers, lookup.hasStepsLeft else {
            // Apply the same limit as for aggregates: return a briefly cached sample.
            return lookup.markSampled()
        }
        guard let label = descent.first else {
            members += resolver.members(below: node, &lookup)
            return
        }
        if let label {
            if let child = resolver.readTree(&lookup, { $0.child(of: node, label) }) {
                match(child, descent.dropFirst(), &members, &lookup)
            }
            return
        }
        // `*.SERVICE` means the instances of the service, even if a tag has the same name. A policy also needs to see
        // them as one set, and so does a sample.
        if descent.count == 1,
            resolver.readTree(&lookup, { $0.isRestricted(node) || $0.memberCount(of: node) > ViewTree.sampleMembers })
                || resolver.isServiceWithPolicy(node)
        {
            let depth = TreeName.labelCount(node.name)
            members += resolver.members(below: node, &lookup) { $0.depth > depth ? $0 : nil }
            return
        }
        let children = resolver.readTree(&lookup) { $0.children(of: node) }
        if !children.isWhole { lookup.markSampled() }
        for child in children.elements { match(child, descent.dropFirst(), &members, &lookup) }
    }
}
