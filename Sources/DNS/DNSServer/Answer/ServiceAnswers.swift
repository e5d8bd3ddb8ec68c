import DNSWire
import RegistryStore

/// SRV, MX and NS responses, with the targets' addresses in the additional section. A `Member` is a registration at
/// or below the queried name.
extension Resolver {
    /// The record sections of a response.
    struct Sections {
        var answers: [PlainRecord] = []
        var authorities: [PlainRecord] = []
        var additionals: [PlainRecord] = []
        /// Whether all answers share one TTL, capped by the configured TTL, as in SkyDNS. False for zone data and for
        /// alias chains that SkyDNS does not support.
        var unifiesTTL = true
        var isAuthoritative = true
        /// Whether UDP clients without EDNS get only a few of the answers, as in Consul.
        var limitsAnswerCount = false
        /// The status of the last name, if the answers are an alias chain or empty.
        var end = ChainEnd.records
        /// The policy whose weights and max-answers apply to the answers that are not aliases.
        var policy: RoutingPolicy?
    }

    /// Returns an SRV record for each member that has a host. Weights are computed per priority (see `SRVWeights`).
    ///
    /// - Parameter withAddresses: Whether to fill the additional section.
    func serviceRecords(
        _ members: [Member], owner: [UInt8], withAddresses: Bool = true, _ lookup: inout Lookup
    ) -> Sections {
        // A registration with only text has no target and must not count toward the weights.
        let members = members.filter { $0.registration.host != .none && !$0.registration.isPortlessPod }
        var byPriority: [Int: SRVWeights] = [:]
        for member in members {
            let priority = priority(of: member)
            let isScaled = lookup.scalesWeights && !lookup.zoneFilePriorities.contains(priority)
            byPriority[priority, default: SRVWeights(isScaled: isScaled)]
                .add(member.registration.weight, isExplicit: member.registration.hasExplicitWeight)
        }
        var sections = Sections()
        var seen = Set<[UInt8]>()
        for member in members {
            let registration = member.registration
            guard let weights = byPriority[priority(of: member)], let target = target(of: member, &lookup) else {
                continue
            }
            let data = PlainRecord.Data.srv(
                UInt16(truncatingIfNeeded: priority(of: member)), weights.served(registration.weight),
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
    func mailRecords(_ members: [Member], owner: [UInt8], _ lookup: inout Lookup) -> Sections {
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
        of member: Member, target: [UInt8], seen: inout Set<[UInt8]>, to sections: inout Sections,
        _ lookup: inout Lookup
    ) {
        if let address = addressRecord(of: member, owner: target) {
            sections.additionals.append(address)
            return
        }
        guard seen.insert(TreeName.folded(target)).inserted else { return }
        lookup.dependsOnOthers = true
        let notes = lookup.suspendNotes()
        defer { lookup.notes = notes }
        sections.additionals += localAddresses(of: target, &lookup) ?? externalAddresses(of: target, &lookup)
    }

    /// The A or AAAA record of a member with an address host.
    func addressRecord(of member: Member, owner: [UInt8]) -> PlainRecord? {
        let slot = member.entry.deadlineSlot
        switch member.registration.host {
        case .ipv4(let address):
            return .init(owner: owner, type: .a, ttl: ttl(of: member), deadlineSlot: slot, data: .ipv4(address))
        case .ipv6(let high, let low):
            return .init(owner: owner, type: .aaaa, ttl: ttl(of: member), deadlineSlot: slot, data: .ipv6(high, low))
        case .name, .none: return nil
        }
    }

    /// Returns the SRV or MX target, with `targetStrip` applied. This is the member's own name in host name form if its
    /// host is an address, and otherwise the host. A Kubernetes endpoint with a host name uses that name.
    private func target(of member: Member, _ lookup: inout Lookup) -> [UInt8]? {
        switch member.registration.host {
        case .ipv4, .ipv6:
            if let podName = view.entryNames.podName(of: member.entry) { return names.hostName(of: podName) }
            var name = TreeName.stripped(member.name, member.registration.targetStrip)
            // Stripping must not attach the address to another tenant's name.
            if !domains.haveSameTenant(name, member.name) { name = member.name }
            let target = names.hostName(of: name)
            // A derived name above the query name can change owner without any change in the queried subtree.
            if name != member.name, target != name { lookup.dependsOnOthers = true }
            return target
        case .name(let text):
            return TreeName.make(text: text).map { TreeName.stripped($0, member.registration.targetStrip) }
        case .none: return nil
        }
    }

    func priority(of member: Member) -> Int { configuration.defaults.priority(member.registration.priority) }
}
