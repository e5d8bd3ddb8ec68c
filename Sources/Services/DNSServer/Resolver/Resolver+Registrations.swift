package import DNSWire
import RegistryStore

/// The records of registrations, compatible with SkyDNS. A `NameMember` is a registration at or below the
/// queried name.
extension Resolver {
    package static let addressTypes: Set<RRType> = [.a, .aaaa]

    /// Returns the address records of `members` at `owner`. `chain` holds the lowercased names followed so far,
    /// including the owner.
    ///
    /// A CNAME cannot coexist with other data (RFC 1034 section 3.6.2). A host name therefore becomes a CNAME only if
    /// it is the only value, `mayAlias` is true and `--flatten-aliases` is off. Otherwise its addresses are flattened
    /// to the owner name.
    package func addressSections(
        of members: [NameMember], owner: [UInt8], types: Set<RRType>, chain: [[UInt8]], mayAlias: Bool,
        _ lookup: inout Lookup
    ) -> Sections {
        // Resolvers use only addresses from the additional section, so hosts keep their own names there, as in SkyDNS.
        let isQueriedType = types == [lookup.type]
        let isAlias =
            mayAlias && !configuration.flattensAliases && !lookup.locality.isNarrowed
            && (members.count == 1 || (!isQueriedType && members.allSatisfy { $0.registration.host.isName }))
        var sections = Sections()
        sections.answers.reserveCapacity(members.count)
        // The first member, in `NameMember.precedes` order, whose host name could not be resolved conclusively.
        var undetermined: (member: NameMember, alias: PlainRecord, end: ChainEnd)?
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
                (hasConclusiveMember, lookup.hasFoundAddress) = (true, true)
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
            let addresses = flattened(found.answers, to: alias, types: types, &lookup)
            if mayAlias, members.count == 1, isQueriedType {
                // The addresses replace a CNAME, so the policy of the target still applies.
                (sections.answers, sections.policy) = (addresses, addresses.isEmpty ? nil : found.policy)
            } else {
                sections.answers += addresses.map { $0.weighted(like: member, sharedBy: addresses.count) }
            }
            if !addresses.isEmpty { lookup.notes?.use(member, records: sections.answers.suffix(addresses.count)) }
            guard found.end.isInconclusive else {
                hasConclusiveMember = true
                continue
            }
            if case .unanswered = found.end { isIncomplete = true }
            if undetermined.map({ NameMember.precedes(member, $0.member) }) ?? true {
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

    /// Returns the records at the end of an alias chain, moved to the alias's owner name. Their TTL is the shortest
    /// in the chain.
    func flattened(
        _ found: [PlainRecord], to alias: PlainRecord, types: Set<RRType>, _ lookup: inout Lookup
    ) -> [PlainRecord] {
        var shortest = alias
        for link in found where !types.contains(link.type) { shortest = lookup.shorter(shortest, link) }
        return found.filter { types.contains($0.type) }.map { address in
            var address = lookup.shorter(address, shortest)
            (address.owner, address.isExternal) = (alias.owner, false)
            return address
        }
    }

    /// The A or AAAA record of a member with an address host.
    package func addressRecord(of member: NameMember, owner: [UInt8]) -> PlainRecord? {
        PlainRecord(
            address: member.registration.host, owner: owner, ttl: ttl(of: member),
            deadlineSlot: member.entry.deadlineSlot)
    }

    // MARK: SRV, MX and NS records, with their targets' addresses

    /// Returns an SRV record for each member that has a host. Weights are computed per priority (see `SRVWeights`).
    ///
    /// - Parameter withAddresses: Whether to fill the additional section.
    package func serviceRecords(
        _ members: [NameMember], owner: [UInt8], withAddresses: Bool = true, _ lookup: inout Lookup
    ) -> Sections {
        // A registration with only text has no target and must not count toward the weights.
        let members = members.filter { $0.registration.host != .none && !$0.registration.isPortlessPod }
        var byPriority: [Int: SRVWeights] = [:]
        for member in members {
            let priority = priority(of: member)
            let isScaled = lookup.scalesWeights && !lookup.zoneFilePriorities.contains(priority)
            byPriority[priority, default: SRVWeights(isScaled: isScaled)]
                .add(member.registration.unscaledWeight, isExplicit: member.registration.hasExplicitWeight)
        }
        var sections = Sections()
        var seen = Set<[UInt8]>()
        for member in members {
            let registration = member.registration
            guard let weights = byPriority[priority(of: member)], let target = target(of: member, &lookup) else {
                continue
            }
            let data = PlainRecord.Data.srv(
                UInt16(truncatingIfNeeded: priority(of: member)), weights.served(registration.unscaledWeight),
                UInt16(truncatingIfNeeded: registration.port), target)
            let record = PlainRecord(
                owner: owner, type: .srv, ttl: ttl(of: member), deadlineSlot: member.entry.deadlineSlot, data: data)
            sections.answers.append(record.weighted(like: member))
            lookup.notes?.use(
                member, priority: priority(of: member), weights: weights, records: sections.answers.suffix(1))
            if withAddresses { addAddresses(of: member, target: target, seen: &seen, to: &sections, &lookup) }
        }
        return sections
    }

    /// Returns an MX record for each member that is registered as a mail server.
    package func mailRecords(_ members: [NameMember], owner: [UInt8], _ lookup: inout Lookup) -> Sections {
        var sections = Sections()
        var seen = Set<[UInt8]>()
        for member in members where member.registration.mail {
            guard let target = target(of: member, &lookup) else { continue }
            lookup.notes?.use(member, priority: priority(of: member))
            sections.answers.append(
                .init(
                    owner: owner, type: .mx, ttl: ttl(of: member), deadlineSlot: member.entry.deadlineSlot,
                    data: .mx(UInt16(truncatingIfNeeded: priority(of: member)), target)))
            addAddresses(of: member, target: target, seen: &seen, to: &sections, &lookup)
        }
        return sections
    }

    /// Returns the domain's NS records, from the entries below `ns.dns.<domain>`. Entries whose host is not an address
    /// are skipped.
    func nameServerRecords(owner: [UInt8], _ lookup: inout Lookup) -> Sections {
        guard let name = TreeName.make(labels: [Array("ns".utf8), Array("dns".utf8)], under: owner),
            domains.mayShow(name, lookup.tenant), let node = names.node(of: name)
        else { return Sections() }
        var sections = Sections()
        for member in grouped(members(below: node, &lookup), &lookup) {
            guard let target = names.hostName(of: member.name),
                let address = addressRecord(of: member, owner: target)
            else { continue }
            lookup.notes?.use(member)
            sections.answers.append(
                .init(
                    owner: owner, type: .ns, ttl: ttl(of: member), deadlineSlot: member.entry.deadlineSlot,
                    data: .name(target)))
            sections.additionals.append(address)
        }
        return sections
    }

    /// Adds a target's addresses to the additional section: the member's own address, or the resolved addresses of its
    /// host name (once per name).
    private func addAddresses(
        of member: NameMember, target: [UInt8], seen: inout Set<[UInt8]>, to sections: inout Sections,
        _ lookup: inout Lookup
    ) {
        if let address = addressRecord(of: member, owner: target) {
            sections.additionals.append(address)
            return
        }
        guard seen.insert(TreeName.folded(target)).inserted else { return }
        depend(onTarget: TreeName.folded(target), &lookup)
        let notes = lookup.suspendNotes()
        defer { lookup.notes = notes }
        let addresses: [PlainRecord] = localAddresses(of: target, &lookup) ?? externalAddresses(of: target, &lookup)
        notes?.note(addresses: addresses, ofHost: target)
        sections.additionals += addresses
    }

    /// Returns the SRV or MX target, with `targetStrip` applied. This is the member's own name in host name form if its
    /// host is an address, and otherwise the host. A Kubernetes endpoint with a host name uses that name.
    private func target(of member: NameMember, _ lookup: inout Lookup) -> [UInt8]? {
        switch member.registration.host {
        case .ipv4, .ipv6:
            if let parent = member.remoteTargets { return TreeName.make(labels: [member.firstLabel], under: parent) }
            if let podName = view.entryNames.podName(of: member.entry) { return names.hostName(of: podName) }
            var name = TreeName.stripped(member.name, member.registration.targetStrip)
            // Stripping must not attach the address to another tenant's name.
            if !domains.haveSameTenant(name, member.name) { name = member.name }
            let target = names.hostName(of: name)
            // A derived name above the query name can change owner without any change in the queried subtree.
            if name != member.name, target != name { lookup.depend(on: .anyChange) }
            return target
        case .name(let text):
            return TreeName.make(text: text).map { TreeName.stripped($0, member.registration.targetStrip) }
        case .none: return nil
        }
    }

    package func priority(of member: NameMember) -> Int {
        configuration.defaults.priority(of: member.registration)
    }

    // MARK: TXT records

    package func textRecords(_ members: [NameMember], owner: [UInt8], _ lookup: inout Lookup) -> [PlainRecord] {
        let notes = lookup.notes
        return members.compactMap { member in
            guard !member.registration.text.isEmpty else { return nil }
            notes?.use(member)
            return PlainRecord(
                owner: owner, type: .txt, ttl: ttl(of: member), deadlineSlot: member.entry.deadlineSlot,
                data: .bytes(Self.characterStrings(Array(member.registration.text.utf8))))
        }
    }

    /// Encodes text as TXT RDATA in 255-byte strings. Unlike SkyDNS, it adds no trailing empty string for multiples of
    /// 255.
    package static func characterStrings(_ text: [UInt8]) -> [UInt8] {
        var rdata: [UInt8] = []
        rdata.reserveCapacity(text.count + text.count / 255 + 1)
        var position = 0
        repeat {
            let end = min(position + 255, text.count)
            let string = unescaped(text[position..<end])
            rdata.append(UInt8(string.count))
            rdata.append(contentsOf: string)
            position = end
        } while position < text.count
        return rdata
    }

    /// Decodes master file escapes, as SkyDNS does: `\DDD` is a byte and `\x` is `x`.
    private static func unescaped(_ text: ArraySlice<UInt8>) -> [UInt8] {
        guard text.contains(UInt8(ascii: "\\")) else { return Array(text) }
        var result: [UInt8] = []
        var rest = text
        while let octet = rest.popFirst() {
            guard octet == UInt8(ascii: "\\") else {
                result.append(octet)
                continue
            }
            let digits = rest.prefix(3)
            if digits.count == 3, let number = UInt8(String(decoding: digits, as: UTF8.self)) {
                result.append(number)
                rest = rest.dropFirst(3)
            } else if let next = rest.popFirst() {
                result.append(next)
            }
        }
        return result
    }
}

extension ServiceHost {
    var isName: Bool {
        if case .name = self { return true }
        return false
    }
}

extension Registration {
    /// Whether this is an address of a Kubernetes service without ports, which has no SRV record.
    var isPortlessPod: Bool { port == 0 && instance?.kubernetesNamespace != nil }
}
