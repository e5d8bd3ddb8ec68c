import DNSWire
import RegistryStore

/// Reverse names of instances and SkyDNS's reverse keys, inside and outside zone files. A reverse key is an etcd key
/// whose name is a reverse name and whose host is the PTR target.
///
/// An *explicit* record, from a zone file, a dynamic update, a reverse key or a forward zone, overrides the records
/// that regdns derives from registrations. Many programs use only the first record, so those are never rotated.
///
/// A client that may not query a tenant's domains gets the response that it would get without that tenant's
/// registrations, so these responses are never cached.
package struct ReverseNames {
    let resolver: Resolver

    /// The TTL of derived records while the servers of a forward zone, which may override them, do not respond.
    private static let unconfirmedTTL: UInt32 = 5

    /// Resolves a reverse name outside all zones, which is forwarded unless it is known.
    func findOutsideZones(_ lookup: inout Lookup) -> LookupResult {
        if let provided = providedPointers(&lookup) { return provided }
        let keys = lookup.type == .ptr ? keyPointers(&lookup) : []
        if let (dynamic, location) = resolver.dynamicReverseSections(&lookup) {
            noteOverriddenInstances(lookup)
            guard keys.isEmpty else { return .sections(Sections(answers: dynamic.answers + keys), nil) }
            return .sections(dynamic, resolver.domains.isOpenToAll ? location : nil)
        }
        guard lookup.type == .ptr else { return .forward }
        guard keys.isEmpty else {
            noteOverriddenInstances(lookup)
            return .sections(Sections(answers: keys, isAuthoritative: false), nil)
        }
        if let derived = derivedSections(&lookup) { return .sections(derived, nil) }
        guard Localhost.reverseNames.contains(lookup.queryName) else { return .forward }
        lookup.notes?.noteLocalAddress()
        let record = PlainRecord(owner: lookup.queryName, type: .ptr, ttl: Localhost.ttl, data: .name(Localhost.name))
        return .sections(Sections(answers: [record]), nil)
    }

    /// Returns the response for a registered address outside all zones: that of its forward zone if it has a PTR
    /// record, and otherwise the derived records. Nil if there are none of those.
    private func derivedSections(_ lookup: inout Lookup) -> Sections? {
        guard hasDerivedPointers(lookup) else { return nil }
        let name = lookup.queryName
        let route = resolver.router.forwardRoute(of: name)
        var isConfirmed = true
        if case .forwardZone = route, resolver.resolvesDelegation(through: route, &lookup) {
            var external = resolver.externalSections(of: name, through: route, types: [.ptr], chain: [name], &lookup)
            if external.answers.contains(where: { $0.type == .ptr }) {
                lookup.notes?.setSource(.forward)
                noteOverriddenInstances(lookup)
                external.isAuthoritative = false
                external.unifiesTTL = false
                return external
            }
            isConfirmed = !external.end.isInconclusive
        }
        var sections = Sections(answers: schemePointers(lookup) + instancePointers(&lookup))
        sections.rotates = false
        for index in sections.answers.indices where !isConfirmed {
            sections.answers[index].ttl = min(sections.answers[index].ttl, Self.unconfirmedTTL)
        }
        return sections.answers.isEmpty ? nil : sections
    }

    /// Whether the query is for a name outside all zones, and a negative response from another server is not final.
    func hasDerivedPointers(_ lookup: Lookup) -> Bool {
        guard lookup.type == .ptr, resolver.zone(of: lookup.queryName) == nil else { return false }
        var quiet = lookup
        quiet.notes = nil
        return hasInstances(at: lookup.queryName, lookup) || !schemePointers(quiet).isEmpty
    }

    /// Whether registrations get PTR records. An update does not see them, because its own records override them.
    private var derivesPointers: Bool { resolver.configuration.ptrNames != .off && !resolver.isForUpdate }

    private func schemePointers(_ lookup: Lookup) -> [PlainRecord] {
        derivesPointers ? resolver.configuration.nameSchemes.flatMap { $0.pointers(lookup, using: resolver) } : []
    }

    private func noteOverriddenInstances(_ lookup: Lookup) {
        guard let notes = lookup.notes, lookup.type == .ptr, hasInstances(at: lookup.queryName, lookup) else { return }
        notes.note(.name, "The address has an explicit record, which overrides the PTR records of its instances.")
    }

    /// Returns the PTR records of the first provided domain that has any. They hide those of instances with the same
    /// address, but not the records that a zone file, a dynamic update or a reverse key has at that name.
    func providedPointers(_ lookup: inout Lookup) -> LookupResult? {
        guard lookup.type == .ptr else { return nil }
        for domain in providedDomains(lookup) {
            if let result = domain.findPointers(&lookup, using: resolver) { return result }
        }
        return nil
    }

    private func providedDomains(_ lookup: Lookup) -> [ProvidedDomain] {
        let all = resolver.configuration.providedDomains
        return all.isEmpty || resolver.isForUpdate || !resolver.mayQuery(Domains.defaultTenant, lookup) ? [] : all
    }

    /// Resolves a reverse name inside a zone. Nil if registrations add nothing to what `found` has.
    package func sections(inZoneAt found: NameLocation?, _ lookup: inout Lookup) -> Sections? {
        let name = lookup.queryName
        // A CNAME excludes other data (RFC 2317 delegations).
        guard found?.file?[.cname] == nil else { return nil }
        if lookup.type == .ptr {
            // A new instance with this address changes the response without changing the tree at this name.
            lookup.depend(on: .anyChange)
            let keys = keyPointers(&lookup)
            guard keys.isEmpty else {
                noteOverriddenInstances(lookup)
                let exact = resolver.exactSections(
                    at: found ?? NameLocation(), owner: name, types: [.ptr], chain: [name], mayAlias: false, &lookup)
                return Sections(answers: exact.answers + keys)
            }
            if let found, hasExactPointer(at: found, lookup) {
                noteOverriddenInstances(lookup)
                return nil
            }
            var sections = Sections(answers: instancePointers(&lookup))
            sections.rotates = false
            if !sections.answers.isEmpty { return sections }
        }
        guard found == nil else { return nil }
        return hasInstances(atOrBelow: name, lookup)
            || providedDomains(lookup).contains { $0.mayHavePointers(atOrBelow: name) }
            ? Sections() : nil
    }

    /// Whether the zone file or a dynamic update has a PTR record that the client may see, or an alias.
    private func hasExactPointer(at location: NameLocation, _ lookup: Lookup) -> Bool {
        var quiet = lookup
        quiet.notes = nil
        return location.file?[.ptr] != nil || resolver.dynamicAlias(at: location, &quiet) != nil
            || location.dynamic?[.ptr]?.records.contains { resolver.isVisible($0, lookup) } == true
    }

    /// Whether an instance that the client may see gets a PTR record at a name.
    private func hasInstances(at name: [UInt8], _ lookup: Lookup) -> Bool {
        guard derivesPointers, let address = ReverseName.address(name) else { return false }
        return resolver.view.entries(at: address).entries.contains { isVisible($0, lookup) }
    }

    /// Whether a reverse name exists because of an instance's address. NXDOMAIN for a name above an address would hide
    /// the address from resolvers that minimize queries (RFC 8020).
    private func hasInstances(atOrBelow name: [UInt8], _ lookup: Lookup) -> Bool {
        guard derivesPointers, ReverseName.address(name) == nil else { return hasInstances(at: name, lookup) }
        guard let network = ReverseName.exactNetwork(name) else { return false }
        // With client restrictions, the response must not reveal which networks are in use.
        return !resolver.domains.isOpenToAll || resolver.view.read { $0.reverse.mayHaveAddress(in: network) }
    }

    /// The PTR records of the instances that have the queried address, in the order of their keys.
    private func instancePointers(_ lookup: inout Lookup) -> [PlainRecord] {
        guard derivesPointers, let address = ReverseName.address(lookup.queryName) else { return [] }
        let (entries, isWhole) = resolver.view.entries(at: address)
        guard lookup.canAfford(steps: entries.count, priority: .low) else { return [] }
        if !isWhole { lookup.markSampled() }
        var serviceTargets: [[UInt8]: [UInt8]?] = [:]
        return entries.compactMap { entry in
            guard let own = resolver.view.entryNames.possibleNames(of: entry).first else { return nil }
            var target: [UInt8]?
            if resolver.configuration.ptrNames == .service, isVisible(entry, lookup),
                let service = TreeName.parent(of: own)
            {
                target = serviceTargets[service] ?? serviceTarget(service, resolvingTo: address, &lookup)
                serviceTargets[service] = .some(target)
                lookup.notes?.notePointer(toService: service, isUsed: target != nil)
            }
            return (target ?? resolver.names.hostName(of: resolver.view.entryNames.podName(of: entry) ?? own)).flatMap {
                pointer(of: entry, at: lookup.queryName, to: $0, lookup)
            }
        }
    }

    /// The size of the largest service whose name is used in PTR records. Its addresses fit into one UDP response, and
    /// resolving them for every PTR query is cheap.
    package static let maxPointerServiceSize = 16

    /// Returns the host name of a service if every address query for it returns `address`. Clients that confirm a PTR
    /// record with a forward lookup depend on that. A routing policy, a group or a hosts file can prevent it.
    private func serviceTarget(_ service: [UInt8], resolvingTo address: ServiceHost, _ lookup: inout Lookup) -> [UInt8]?
    {
        guard let target = resolver.names.hostName(of: service), case let name = TreeName.folded(target),
            TreeName.labels(of: name).first.map({ WildcardPattern.isWildcard(Array($0)) }) == false,
            let node = resolver.node(of: name),
            resolver.readTree(&lookup, { $0.memberCount(of: node) }) <= Self.maxPointerServiceSize
        else { return nil }
        guard let wanted = PlainRecord(address: address, owner: name, ttl: 0) else { return nil }
        if let listed = resolver.zones.hosts?.answer(for: name, types: [wanted.type]) {
            return listed.records.contains { $0.data == wanted.data } ? target : nil
        }
        var forward = Lookup(
            queryName: name, type: wanted.type, tenant: resolver.domains.tenant(ofName: name),
            inputs: LookupInputs(
                client: lookup.inputs.client, deadlines: lookup.inputs.deadlines, now: lookup.inputs.now,
                unixSeconds: lookup.inputs.unixSeconds))
        (forward.node, forward.steps, forward.stepBudget) = (node, lookup.steps, lookup.stepBudget)
        let result = resolver.find(&forward)
        lookup.steps = forward.steps
        if forward.slowPriority != nil { lookup.slowPriority = .low }
        guard case .sections(let sections, _) = result,
            sections.policy.map({ $0.maxAnswers == nil && !$0.prefersLocal }) != false || sections.answers.count == 1,
            sections.answers.allSatisfy({ !$0.isAlias }), sections.answers.contains(where: { $0.data == wanted.data })
        else { return nil }
        return target
    }

    private func keyPointers(_ lookup: inout Lookup) -> [PlainRecord] {
        guard let node = resolver.names.node(of: lookup.queryName) else { return [] }
        return keyPointers(at: node, owner: lookup.queryName, &lookup)
    }

    /// The PTR records of the reverse keys at a node.
    func keyPointers(at node: NameNode, owner: [UInt8], _ lookup: inout Lookup) -> [PlainRecord] {
        let entries = resolver.readTree(&lookup) { $0.entries(atLeaf: node) }
        return entries.compactMap { entry in
            entry.host.flatMap(Self.hostName).flatMap { pointer(of: entry, at: owner, to: $0, lookup) }
        }
    }

    /// Nil if the client may not see the entry.
    private func pointer(of entry: Entry, at owner: [UInt8], to target: [UInt8], _ lookup: Lookup) -> PlainRecord? {
        guard isVisible(entry, lookup), let registration = entry.registration else { return nil }
        let member = NameMember(entry: entry, registration: registration, name: owner)
        lookup.notes?.use(member)
        return PlainRecord(
            owner: owner, type: .ptr, ttl: resolver.ttl(of: member), deadlineSlot: entry.deadlineSlot,
            data: .name(target))
    }

    /// Whether the client may query the domains of the entry's tenant.
    private func isVisible(_ entry: Entry, _ lookup: Lookup) -> Bool {
        if resolver.domains.isOpenToAll { return true }
        guard let tenant = resolver.domains.number(of: entry.namespace) else { return false }
        return resolver.mayQuery(tenant, lookup)
    }

    /// Returns the host of a reverse key as a name. As in SkyDNS, this applies even to an IPv4 address.
    private static func hostName(_ host: ServiceHost) -> [UInt8]? {
        switch host {
        case .name(let text): TreeName.make(text: text)
        case .ipv4: TreeName.make(text: host.text)
        case .ipv6, .none: nil
        }
    }
}
