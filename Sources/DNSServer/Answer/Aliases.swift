import DNSWire
import RegistryStore

/// How a chain of aliases ends.
enum ChainEnd {
    /// At records.
    case records
    /// At a name that is not there, or has no such records: the RCODE is that of the last name (RFC 6604 section 3).
    /// The SOA of its zone goes with it (RFC 2308 section 2); nil when others have said so.
    case denied(RCODE, zone: Int?)
    /// At a name that other servers answer for: who asks is referred to them (RFC 1034 section 4.3.2, step 3b).
    case delegated(FileName)
    /// Outside our zones, where nobody is asked, or at a name that is made only for who asks for it.
    case notAsked
    /// Outside our zones, where nobody has answered, or in the registry's domain while its content is not known.
    case unanswered
    /// In a circle, or further than is followed.
    case lost

    /// Whether there may be records that we do not know of: never a reason for a denial, which would be kept.
    var isUnsure: Bool {
        switch self {
        case .delegated, .notAsked, .unanswered: true
        case .records, .denied, .lost: false
        }
    }
}

/// Aliases: CNAMEs and DNAMEs of zone files, and registrations whose host is a name.
extension Resolver {
    /// CNAMEs in a chain at most.
    static let chainMax = 8

    /// What the target of an alias has of some types, further aliases followed. `chain`: the names on the way here,
    /// folded.
    func follow(
        _ target: [UInt8], types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        let folded = TreeName.folded(target)
        guard chain.count <= Self.chainMax, !chain.contains(folded) else { return Sections(end: .lost) }
        guard lookup.chainBudget > 0 else {
            lookup.isPartial = true
            return Sections(end: .lost)
        }
        lookup.chainBudget -= 1
        lookup.dependsOnOthers = true
        if let from = chain.last { lookup.notes?.note(alias: from, to: folded) }
        // Whether the name is there is for those to hear who may ask for it.
        guard domains.mayShow(folded, lookup.tenant) else { return Sections(end: .notAsked) }
        if !lookup.knowsRegistry, isOfRegistry(folded) {
            lookup.validUntil = min(lookup.validUntil, lookup.now + Self.sampleMilliseconds)
            return Sections(end: .unanswered)
        }
        let zone = zone(of: folded)
        if let cut = zone.flatMap({ zones.zones[$0] }).flatMap({ cut(above: folded, types: types, in: $0) }) {
            return sections(beyond: cut, of: target, types: types, chain: chain + [folded], &lookup)
        }
        let exact = zone == nil && lookup.tenant != Domains.defaultTenant ? nil : exactPlace(of: folded)
        if exact?.node == nil, exact?.file?.hasRecords != true, isMadeWhenAsked(folded, &lookup) {
            return Sections(end: .notAsked)
        }
        guard let place = exact ?? coveringWildcard(folded) else {
            guard let zone else { return outside(target, types: types, &lookup) }
            // Nobody knows what is in a file that cannot be read.
            guard zones.zones[zone]?.authority.isKnown ?? true else { return Sections(end: .unanswered) }
            if mayBeInUnreadSource(folded, lookup) {
                lookup.validUntil = min(lookup.validUntil, lookup.now + Self.sampleMilliseconds)
                return Sections(end: .unanswered)
            }
            return Sections(end: .denied(.nxDomain, zone: zone))
        }
        var sections = sections(at: place, owner: target, types: types, chain: chain + [folded], &lookup)
        if sections.answers.isEmpty, case .records = sections.end { sections.end = .denied(.noError, zone: zone) }
        return sections
    }

    /// A zone's alias and what its target has. It stays whatever comes of the target.
    func sections(
        of alias: PlainRecord, types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        var sections = Sections()
        if !types.contains(.cname), let target = alias.target {
            sections = follow(target, types: types, chain: chain, &lookup)
        }
        sections.answers.insert(alias, at: 0)
        sections.unifiesTTL = false
        return sections
    }

    // MARK: delegations and DNAMEs

    /// Where a folded name stops being answered from its zone's records. DS is answered above the cut (RFC 4035 section
    /// 3.1.4.1).
    func cut(above name: [UInt8], types: Set<RRType>, in zone: ServedZone) -> FileName? {
        guard let cut = zone.cut(above: name, table) else { return nil }
        return types == [.ds] && cut.node.nameLength == name.count ? nil : cut
    }

    /// What is said of a name at or below a cut: a referral, or the DNAME, a CNAME made from it, and what the new name
    /// has (RFC 6672 section 3.2).
    func sections(
        beyond cut: FileName, of name: [UInt8], types: Set<RRType>, chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        guard !cut.isDelegation, let set = cut[.dname], let target = data(set, of: cut.zone, &lookup).first else {
            lookup.notes?.note(cut, .ns, at: name)
            return Sections(end: .delegated(cut))
        }
        lookup.notes?.note(cut, .dname, at: name)
        let redirection = PlainRecord(owner: cut.node.name, type: .dname, ttl: set.ttl, data: .bytes(target))
        let renamed = name.dropLast(cut.node.nameLength) + target
        guard renamed.count <= TreeName.octetsMax else {
            return Sections(answers: [redirection], unifiesTTL: false, end: .denied(.yxDomain, zone: nil))
        }
        let alias = PlainRecord(owner: name, type: .cname, ttl: set.ttl, data: .name(Array(renamed)))
        var sections = sections(of: alias, types: types, chain: chain, &lookup)
        sections.answers.insert(redirection, at: 0)
        return sections
    }

    // MARK: names of others

    /// What the forwarders have of a name outside our zones.
    private func outside(_ name: [UInt8], types: Set<RRType>, _ lookup: inout Lookup) -> Sections {
        var sections = Sections(end: .notAsked)
        for type in types.sorted(by: { $0.rawValue < $1.rawValue }) {
            guard let answer = external(name, type, &lookup) else { continue }
            sections.answers += answer.records.map(Self.plain)
            if !sections.answers.isEmpty {
                sections.end = .records
            } else if answer.rcode == .noError || answer.rcode == .nxDomain {
                sections.end = .denied(answer.rcode, zone: nil)
            } else {
                sections.end = .unanswered
            }
        }
        return sections
    }

    /// The answer of the forwarders, if it is known already; otherwise it is noted as missing.
    func external(_ name: [UInt8], _ type: RRType, _ lookup: inout Lookup) -> ExternalAnswer? {
        guard configuration.forwards, TreeName.labelCount(name) >= configuration.ndots else { return nil }
        let question = ExternalQuestion(name: name, type: type)
        if let answer = lookup.externals[question] { return answer }
        lookup.missing.insert(question)
        return nil
    }

    static func plain(_ record: ExternalAnswer.Record) -> PlainRecord {
        .init(
            owner: record.owner, type: record.type, ttl: record.ttl, data: PlainRecord.data(record.type, record.rdata))
    }

    // MARK: registrations

    /// The CNAME record of a value whose host is a name; nil for addresses, and for hosts that are no names.
    func aliasRecord(of member: Member, owner: [UInt8]) -> PlainRecord? {
        guard case .name(let text) = member.registration.host, let target = TreeName.make(text: text),
            !TreeName.endsInNumber(target)
        else { return nil }
        return .init(
            owner: owner, type: .cname, ttl: ttl(of: member), deadlineSlot: member.entry.deadlineSlot,
            data: .name(target))
    }

    /// The response to a CNAME query: the alias that an A query for the same name returns. As in SkyDNS, a plain etcd
    /// key is an alias only at its own name.
    ///
    /// - Parameter depth: the label count of the name in the tree that was queried; nil for wildcards and other
    ///   synthesized names.
    func cnameSections(of members: [Member], owner: [UInt8], depth: Int?, _ lookup: inout Lookup) -> Sections {
        let grouped = self.grouped(members, &lookup)
        guard grouped.count == 1, let member = grouped.first,
            member.registration.instance != nil || (members.count == 1 && member.depth == depth),
            let alias = aliasRecord(of: member, owner: owner)
        else { return Sections() }
        lookup.notes?.use(member)
        return Sections(answers: [alias])
    }

    /// Whether a registration is no alias that leads to nothing but this: SkyDNS has NODATA for hosts of its domain
    /// that lack what is asked for, and for circles.
    func isHidden(_ end: ChainEnd) -> Bool {
        switch end {
        case .denied(_, let zone): zone.flatMap { zones.zones[$0] }?.authority.isDomain ?? false
        case .lost: true
        case .records, .delegated, .notAsked, .unanswered: false
        }
    }

    /// The single value of a name that has no data of the question's type itself: the CNAME and what its host has.
    func aliasSections(
        of member: Member, owner: [UInt8], chain: [[UInt8]], _ lookup: inout Lookup
    ) -> Sections {
        guard let alias = aliasRecord(of: member, owner: owner), let target = alias.target else { return Sections() }
        let folded = TreeName.folded(target)
        // A value with data of its own is a service, and what it does not say does not exist (SkyDNS); one that is
        // nothing but a foreign name stands for all that name has.
        let registration = member.registration
        let isService = registration.port != 0 || registration.mail || !registration.text.isEmpty
        guard !isService || zone(of: folded) != nil || place(of: folded, for: lookup.tenant) != nil else {
            return Sections()
        }
        var sections = follow(target, types: [lookup.type], chain: chain, &lookup)
        if sections.answers.isEmpty, isHidden(sections.end) {
            // Of these types a host that exists is shown.
            guard case .denied(.noError, _) = sections.end else { return Sections() }
        }
        lookup.notes?.use(member)
        sections.answers.insert(alias, at: 0)
        sections.unifiesTTL = false
        return sections
    }
}
