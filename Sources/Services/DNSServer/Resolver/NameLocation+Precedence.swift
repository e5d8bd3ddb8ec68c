package import DNSWire
package import RegistryStore

/// Records that someone wrote for exactly one name override the names that regdns derives from tags. Queries,
/// transfers, updates and explanations all decide that here, from the current data and not from the order of writes.
extension NameLocation {
    /// Whether a zone file or a dynamic update has a record that takes the name from a tag for these types. A and AAAA
    /// count as one type, because clients query both, and a CNAME counts for all.
    package func overridesTags(for types: Set<RRType>) -> Bool {
        guard file != nil || dynamic != nil else { return false }
        let wanted = types.isDisjoint(with: Resolver.addressTypes) ? types : types.union(Resolver.addressTypes)
        return wanted.union([.cname]).contains { type in
            file?[type] != nil || dynamic?.records.contains { $0.type == type } == true
        }
    }
}

extension Resolver {
    /// Returns which registrations at and below a name contribute to its records of `types`.
    ///
    /// An update does not see a tag at `TAG.DOMAIN`, so that it can claim that name whichever came first. It must not
    /// divert the clients of `SERVICE.TAG`, which is a name of that service, unless a record has done so already.
    package func memberFilter(
        at location: NameLocation, types: Set<RRType>
    ) -> ViewTree.MemberFilter {
        let isClaimable: Bool =
            isNameClaimed
            || isForUpdate && location.node.flatMap { TreeName.parent(of: $0.name) }.map(domains.isDomain) == true
        return ViewTree.MemberFilter(
            isOwnOnly: !configuration.subtreeAnswers, omitsTags: isClaimable || location.overridesTags(for: types))
    }

    /// Whether this site has data that takes a `GeneratedName`. The keys of scoped tokens do not count.
    func overridesGeneratedName(_ location: NameLocation) -> Bool {
        location.file != nil || location.dynamic != nil
            || location.node.map { node in view.read { $0.tree.memberCount(of: node) } > 0 } == true
    }

    /// Whether a location has the form of a `ZoneName`, and exists only because of the keys of scoped tokens.
    func yieldsToZoneName(_ location: NameLocation) -> Bool {
        guard let name = location.node?.name, name.contains(UInt8(ascii: "_")) else { return false }
        return ZoneName(name) != nil && !overridesGeneratedName(location)
    }

    /// Returns the dynamic CNAME that is served at a location. It overrides tags, but no other data.
    package func dynamicAlias(at location: NameLocation, _ lookup: inout Lookup) -> DynamicRecord? {
        guard let alias = location.dynamic?.alias else { return nil }
        var isHidden = location.file?.hasRecords == true
        if !isHidden, let node = location.node {
            let (hasMembers, dependsOnOthers) = readTree(&lookup) { tree in
                let scope = tree.scope(of: node, filter: ViewTree.MemberFilter(omitsTags: true))
                return (scope.map(tree.hasMembers(in:)) ?? false, scope?.dependsOnOthers ?? false)
            }
            isHidden = hasMembers
            if dependsOnOthers { lookup.depend(on: .anyChange) }
        }
        if isHidden { lookup.notes?.note(hidden: [alias], because: "the name has other data") }
        return isHidden ? nil : alias
    }

    /// Explains why an alias at a name hides the instances with that tag.
    func noteTagsHidden(byAliasAt location: NameLocation, _ lookup: inout Lookup) {
        guard lookup.notes != nil, let node = location.node else { return }
        _ = members(below: node, filter: ViewTree.MemberFilter(omitsTags: true), &lookup)
    }
}
