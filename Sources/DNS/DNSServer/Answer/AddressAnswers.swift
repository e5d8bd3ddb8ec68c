import DNSWire
import RegistryStore

/// A and AAAA responses for registrations, compatible with SkyDNS. A `Member` is a registration at or below the
/// queried name.
extension Resolver {
    static let addressTypes: Set<RRType> = [.a, .aaaa]

    /// Returns the address records of `members` at `owner`. `chain` holds the lowercased names followed so far,
    /// including the owner.
    ///
    /// A CNAME cannot coexist with other data (RFC 1034 section 3.6.2). A host name therefore becomes a CNAME only if
    /// it is the only value and `mayAlias` is true. Otherwise its addresses are flattened to the owner name.
    func addressSections(
        of members: [Member], owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], mayAlias: Bool,
        _ lookup: inout Lookup
    ) -> Sections {
        // Resolvers use only addresses from the additional section, so hosts keep their own names there, as in SkyDNS.
        let isQueriedType = types == [lookup.type]
        let isAlias =
            mayAlias && (members.count == 1 || (!isQueriedType && members.allSatisfy { $0.registration.host.isName }))
        var sections = Sections()
        sections.answers.reserveCapacity(members.count)
        // The first member, in `Member.precedes` order, whose host name could not be resolved conclusively.
        var undetermined: (member: Member, alias: PlainRecord, end: ChainEnd)?
        // Whether any member has an address, or a host name that was resolved conclusively.
        var hasConclusiveMember = false
        var isIncomplete = false
        var followed: Set<[UInt8]> = []
        for member in members {
            // No message can hold more, and a host name may itself resolve to a large set.
            guard sections.answers.count < ViewTree.sampleMembers else {
                lookup.isPartial = true
                break
            }
            if let address = addressRecord(of: member, owner: owner) {
                hasConclusiveMember = true
                if types.contains(address.type) {
                    sections.answers.append(address.weighted(like: member))
                    lookup.notes?.use(member, records: sections.answers.suffix(1))
                }
                continue
            }
            guard let alias = aliasRecord(of: member, owner: owner), let target = alias.target else { continue }
            guard isAlias || followed.insert(TreeName.folded(target)).inserted else { continue }
            let found = follow(target, types: types, chain: chain, &lookup)
            if isAlias {
                guard !found.answers.isEmpty || (isQueriedType && !isHidden(found.end)) else { continue }
                lookup.notes?.use(member)
                sections.answers.append(alias)
                sections.answers += found.answers
                if isQueriedType {
                    (sections.end, sections.policy) = (found.end, found.policy)
                    sections.authorities = found.authorities
                }
                continue
            }
            let addresses = addresses(in: found.answers, for: alias, types: types, &lookup)
            sections.answers += addresses.map { $0.weighted(like: member, sharedBy: addresses.count) }
            if !addresses.isEmpty { lookup.notes?.use(member, records: sections.answers.suffix(addresses.count)) }
            guard found.end.isInconclusive else {
                hasConclusiveMember = true
                continue
            }
            if case .unanswered = found.end { isIncomplete = true }
            if undetermined.map({ Member.precedes(member, $0.member) }) ?? true {
                undetermined = (member, alias, found.end)
            }
        }
        if sections.answers.isEmpty, let undetermined {
            if isIncomplete {
                sections.end = hasConclusiveMember ? .notQueried : .unanswered
            } else if !hasConclusiveMember {
                // Return a CNAME to one host, which the client may be able to resolve, instead of denying them all.
                // Don't if any host is known: A and AAAA may differ, and a CNAME for one type would hide the other.
                sections.end = mayAlias ? undetermined.end : .notQueried
                if mayAlias && isQueriedType {
                    sections.answers = [undetermined.alias]
                    lookup.notes?.use(undetermined.member)
                }
            }
        }
        if isIncomplete {
            // Use a short TTL, because the missing addresses may be available again soon.
            for index in sections.answers.indices {
                sections.answers[index].ttl = min(sections.answers[index].ttl, configuration.minTTL)
            }
        }
        return sections
    }

    /// Returns the addresses at the end of an alias chain, moved to the alias's owner name. Their TTL is the shortest
    /// in the chain.
    private func addresses(
        in found: [PlainRecord], for alias: PlainRecord, types: Set<RRType>, _ lookup: inout Lookup
    ) -> [PlainRecord] {
        var shortest = alias
        for link in found where !types.contains(link.type) { shortest = lookup.shorter(shortest, link) }
        return found.filter { types.contains($0.type) }.map { address in
            var address = lookup.shorter(address, shortest)
            (address.owner, address.isExternal) = (alias.owner, false)
            return address
        }
    }
}

extension ServiceHost {
    fileprivate var isName: Bool {
        if case .name = self { return true }
        return false
    }
}
