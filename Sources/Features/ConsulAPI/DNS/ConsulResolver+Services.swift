import DNSServer
import DNSWire
import RegistryStore

/// The service names in the Consul domain.
extension ConsulResolver {
    /// The instances that a service name selects.
    private struct Selection {
        var members: [NameMember] = []
        /// Whether some instance uses its node's address.
        var dependsOnNodes = false
        /// Whether some instance has a tag that ends with a dot and the queried tag.
        var hasLongerTag = false
    }

    /// Returns nil if the name does not exist.
    func findService(
        _ label: [UInt8], tag: [UInt8]?, _ lookup: inout Lookup
    ) -> LookupResult? {
        lookup.isOpenEnded = tag != nil
        lookup.depend(on: ChangeScope(label: label))
        let selection: Selection = selectInAnySite(label, tag: tag, &lookup)
        let includesServers = tag == nil && peerSite == nil && label.elementsEqual("consul".utf8)
        let servers = includesServers ? domain.directory.servers : []
        guard !selection.members.isEmpty || !servers.isEmpty else {
            return selection.hasLongerTag ? .sections(Sections(), nil) : nil
        }
        let owner = lookup.queryName
        var sections = Sections(unifiesTTL: false)
        if lookup.type == .srv {
            sections = resolver.policySections(of: selection.members, &lookup) { serviceRecords($0, &$1) }
        } else if Resolver.addressTypes.contains(lookup.type) {
            sections = resolver.policySections(of: selection.members, &lookup) { members, lookup in
                resolver.addressSections(
                    of: members, owner: owner, types: [lookup.type], chain: [owner], mayAlias: servers.isEmpty, &lookup)
            }
        } else if lookup.type == .cname, servers.isEmpty {
            sections = resolver.sections(of: selection.members, owner: owner, &lookup)
        }
        for server in servers { add(server, to: &sections, &lookup) }
        for index in sections.answers.indices { sections.answers[index].ttl = 0 }
        sections.limitsAnswerCount = true
        let isCacheable: Bool = !selection.dependsOnNodes && !includesServers
        return .sections(sections, isCacheable ? .synthesized : nil)
    }

    // MARK: Instances

    /// A name that has a datacenter in it never fails over.
    private func selectInAnySite(_ label: [UInt8], tag: [UInt8]?, _ lookup: inout Lookup) -> Selection {
        guard peerSite != nil || domain.datacenterLabel(of: lookup.queryName) != domain.datacenter else {
            return select(label, tag: tag, &lookup)
        }
        let remote: [NameMember]? = remoteMembers(label, tag: tag, in: peerSite, &lookup)
        let selection: Selection = remote.map { Selection(members: $0) } ?? select(label, tag: tag, &lookup)
        guard selection.members.isEmpty, domain.isOnlyPassing, peerSite == nil else { return selection }
        // Site failover counts an instance in the warning state as healthy, so it may have chosen the wrong site.
        for site in resolver.failoverSites(ofService: label, &lookup) {
            guard let members = remoteMembers(label, tag: tag, in: site, &lookup), !members.isEmpty else { continue }
            let name = String(decoding: site, as: UTF8.self)
            lookup.notes?.note(.policy, "The site \(name) is the first that has a passing instance (site-failover).")
            return Selection(members: members)
        }
        return remote == nil ? selection : select(label, tag: tag, &lookup)
    }

    /// Without a site, returns the instances that site failover selects, or nil if the local instances apply.
    private func remoteMembers(_ label: [UInt8], tag: [UInt8]?, in site: [UInt8]?, _ lookup: inout Lookup)
        -> [NameMember]?
    {
        let labels: [[UInt8]] = [label] + (tag.map { [KeyLayout.dnsLabel(utf8: $0)] } ?? [])
        let type: RRType = lookup.type
        guard let members = resolver.siteMembers(ofService: labels, in: site, &lookup) else { return nil }
        let eligible: [NameMember] = members.filter { isEligible($0, lookup.notes) }.map { member in
            member.moved(to: domain.directory.details(of: member.entry)?.taggedHosts.first { $0.recordType == type })
        }
        return Resolver.collapse(eligible)
    }

    private func isEligible(_ member: NameMember, _ notes: (any LookupObserver)?) -> Bool {
        guard domain.isOnlyPassing, !domain.directory.isPassing(member.entry) else { return true }
        notes?.omit([member], but: []) { _ in "not all of its checks are passing (--consul-only-passing)" }
        return false
    }

    /// Returns the instances of a service that have the tag, each with the host that suits the query type.
    private func select(_ label: [UInt8], tag: [UInt8]?, _ lookup: inout Lookup) -> Selection {
        var selection = Selection()
        var nodes: [String: ConsulDomain.Node?] = [:]
        let type = lookup.type
        let notes: (any LookupObserver)? = lookup.notes
        let suffix = tag.map { [UInt8(ascii: ".")] + $0 } ?? []
        // The type selects among the tagged addresses.
        let id: [UInt8] = Array("consul \(Resolver.addressTypes.contains(type) ? type.rawValue : 0)".utf8) + suffix
        for (treeNode, treeName) in spellings(ofService: label, &lookup) {
            guard var service = ServiceLabel(treeName) else { continue }
            let members = resolver.members(below: treeNode, id: id, &lookup) { member in
                guard let identity = member.entry.identity, service.isOf(identity.service) else { return nil }
                if let tag, case let tags = identity.tags.map({ Array($0.lowercased().utf8) }), !tags.contains(tag) {
                    if tags.contains(where: { $0.suffix(suffix.count) == suffix[...] }) {
                        selection.hasLongerTag = true
                    }
                    notes?.omit([member], but: []) { _ in "it lacks the tag \(String(decoding: tag, as: UTF8.self))" }
                    return nil
                }
                guard let details = domain.directory.details(of: member.entry) else { return member }
                var node: ConsulDomain.Node?
                if let name = details.addressNode {
                    selection.dependsOnNodes = true
                    node = nodes[name] ?? domain.directory.node(named: name)
                    nodes[name] = .some(node)
                }
                let tagged = (details.taggedHosts + (node?.taggedHosts ?? [])).first { $0.recordType == type }
                return member.moved(to: tagged ?? node?.host)
            } eligible: { member in
                isEligible(member, notes)
            }
            selection.members += members
        }
        return selection
    }

    /// Returns the tree nodes of a service. Consul ignores letter case, while the tree has one node for each spelling.
    private func spellings(ofService label: [UInt8], _ lookup: inout Lookup) -> [(node: NameNode, name: [UInt8])] {
        guard
            let name = TreeName.make(
                labels: [label], under: resolver.domains.tenants[Domains.defaultTenant].domain.wire),
            let node = resolver.names.node(of: name)
        else { return [] }
        let (own, claimants) = resolver.readTree(&lookup) { tree in
            (tree.ownName(of: node), tree.claimants(of: name).map { tree.name(of: $0) })
        }
        let otherCases = claimants.filter { claimant in
            TreeName.labels(of: claimant).first.map { TreeName.folded(Array(TreeLabel.original($0))) } == label
        }
        var found = otherCases.compactMap { name in resolver.names.exactNode(of: name).map { (node: $0, name: name) } }
        if let own, !otherCases.contains(own) { found.append((node, own)) }
        return found
    }

    // MARK: Records

    /// Returns an SRV record for each instance, with the target's addresses in the additional section.
    private func serviceRecords(_ members: [NameMember], _ lookup: inout Lookup) -> Sections {
        var sections = Sections(unifiesTTL: false)
        var nodes: [String: ConsulDomain.Node?] = [:]
        var targets: Set<[UInt8]> = []
        for member in members {
            let (registration, details) = (member.registration, domain.directory.details(of: member.entry))
            var node: (name: String, data: ConsulDomain.Node)?
            if let name = details?.addressNode {
                let data = nodes[name] ?? domain.directory.node(named: name)
                nodes[name] = .some(data)
                node = data.map { (name, $0) }
            }
            guard let (target, addresses) = target(of: registration.host, on: node) else { continue }
            let current = domain.directory.healthDependentWeight(of: member.entry)
            // A change of health alone does not invalidate cached responses.
            if current != nil {
                lookup.validUntil = min(lookup.validUntil, lookup.inputs.now + Resolver.sampleMilliseconds)
            }
            let weight: UInt16 =
                registration.srvWeight == 0 ? 0 : UInt16(clamping: current ?? max(1, registration.weight))
            let data = PlainRecord.Data.srv(1, weight, UInt16(truncatingIfNeeded: registration.port), target)
            let record = PlainRecord(owner: lookup.queryName, type: .srv, ttl: 0, data: data)
            sections.answers.append(record.weighted(like: member))
            lookup.notes?.use(member, records: sections.answers.suffix(1))
            guard targets.insert(TreeName.folded(target)).inserted else { continue }
            let found: [PlainRecord] = addresses ?? resolvedAddresses(of: target, &lookup)
            lookup.notes?.note(addresses: found, ofHost: target)
            sections.additionals += found
        }
        return sections
    }

    /// Adds the records of one instance of the `consul` service.
    private func add(
        _ server: (node: String, port: Int), to sections: inout Sections,
        _ lookup: inout Lookup
    ) {
        guard let node = domain.directory.node(named: server.node) else { return }
        sections.answers += node.addressRecords(owner: lookup.queryName).filter { $0.type == lookup.type }
        guard lookup.type == .srv, let (target, addresses) = target(of: node.host, on: (server.node, node))
        else { return }
        let data = PlainRecord.Data.srv(1, 1, UInt16(truncatingIfNeeded: server.port), target)
        sections.answers.append(PlainRecord(owner: lookup.queryName, type: .srv, ttl: 0, data: data))
        sections.additionals += addresses ?? []
    }

    /// Returns the SRV target for a host, and its address records. Those of a host name must be resolved, and are nil.
    ///
    /// - Parameter node: The node that the host belongs to, if it is not the instance's own.
    private func target(
        of host: ServiceHost, on node: (name: String, data: ConsulDomain.Node)?
    ) -> (name: [UInt8], addresses: [PlainRecord]?)? {
        if case .name(let text) = host { return TreeName.make(text: text).map { ($0, nil) } }
        if let node, let target = domain.name(node.name, kind: .node) {
            return (target, node.data.addressRecords(owner: target))
        }
        guard let label = ConsulName.hexLabel(of: host), let target = domain.name(label, kind: .addr) else {
            return nil
        }
        return (target, [host].addressRecords(owner: target))
    }

    /// Returns the additional records for an SRV target that is a host name, which may be another Consul name.
    private func resolvedAddresses(of target: [UInt8], _ lookup: inout Lookup) -> [PlainRecord] {
        let notes = lookup.suspendNotes()
        defer { lookup.notes = notes }
        guard resolver.isSynthesized(TreeName.folded(target), &lookup) else {
            return resolver.localAddresses(of: target, &lookup) ?? resolver.externalAddresses(of: target, &lookup)
        }
        return resolver.follow(target, types: Resolver.addressTypes, chain: [lookup.queryName], &lookup).answers
    }
}
