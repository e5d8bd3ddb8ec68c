import DNSWire
import RegistryStore

/// Reverse names of instances and SkyDNS's reverse keys, inside and outside zone files. A reverse key is an etcd key
/// whose name is a reverse name and whose host is the PTR target.
///
/// A client that may not query a tenant's domains gets the response that it would get without that tenant's
/// registrations, so these responses are never cached.
extension Resolver {
    /// Resolves a name outside all zones; everything but a known reverse name is forwarded.
    func findReverse(_ lookup: inout Lookup) -> LookupResult {
        guard ReverseName.isReverse(lookup.question) else { return .forward }
        var records = lookup.type == .ptr ? instancePointers(&lookup) : []
        var authoritative = !records.isEmpty
        if lookup.type == .ptr { records += keyPointers(&lookup) }
        if let (dynamic, location) = dynamicReverseSections(&lookup) {
            guard records.isEmpty else { return .sections(Sections(answers: dynamic.answers + records), nil) }
            return .sections(dynamic, domains.isOpenToAll ? location : nil)
        }
        guard lookup.type == .ptr else { return .forward }
        let nodePointers = consulNodePointers(lookup)
        if !nodePointers.isEmpty { (records, authoritative) = (nodePointers + records, true) }
        if records.isEmpty, Localhost.reverseNames.contains(lookup.question) {
            lookup.notes?.noteLocalAddress()
            authoritative = true
            records = [
                .init(owner: lookup.question, type: .ptr, ttl: Localhost.ttl, data: .name(Localhost.name))
            ]
        }
        guard !records.isEmpty else { return .forward }
        return .sections(Sections(answers: records, isAuthoritative: authoritative), nil)
    }

    /// Resolves a reverse name inside a zone, where registrations are served beside the records of the file. Nil if
    /// they add nothing to what `found` has.
    func reverseSections(inZoneAt found: NameLocation?, _ lookup: inout Lookup) -> Sections? {
        let name = lookup.question
        // A CNAME excludes other data (RFC 2317 delegations).
        guard found?.file?[.cname] == nil else { return nil }
        if lookup.type == .ptr {
            // A new instance with this address changes the response without changing the tree at this name.
            lookup.dependsOnOthers = true
            let records = instancePointers(&lookup) + keyPointers(&lookup)
            if !records.isEmpty {
                let exact = exactSections(
                    at: found ?? NameLocation(), owner: name, types: [.ptr], chain: [name], mayAlias: false, &lookup)
                return Sections(answers: exact.answers + records)
            }
        }
        guard found == nil else { return nil }
        return hasInstances(atOrBelow: name, lookup) || mayHaveProvidedPointers(atOrBelow: name, lookup)
            ? Sections() : nil
    }

    /// Whether a reverse name exists because of an instance's address. NXDOMAIN for a name above an address would hide
    /// the address from resolvers that minimize queries (RFC 8020).
    private func hasInstances(atOrBelow name: [UInt8], _ lookup: Lookup) -> Bool {
        if let address = ReverseName.address(name) {
            return view.entries(at: address).entries.contains { isVisible($0, lookup) }
        }
        guard let network = ReverseName.exactNetwork(name) else { return false }
        // With client restrictions, the response must not reveal which networks are in use.
        return !domains.isOpenToAll || view.read { $0.reverse.mayHaveAddress(in: network) }
    }

    /// The PTR records of the instances that have the queried address.
    private func instancePointers(_ lookup: inout Lookup) -> [PlainRecord] {
        guard let address = ReverseName.address(lookup.question) else { return [] }
        let (entries, isWhole) = view.entries(at: address)
        guard lookup.canAfford(steps: entries.count, priority: .low) else { return [] }
        if !isWhole { lookup.markSampled() }
        var serviceTargets: [[UInt8]: [UInt8]?] = [:]
        return entries.compactMap { entry in
            guard let own = view.entryNames.possibleNames(of: entry).first else { return nil }
            var target: [UInt8]?
            if configuration.ptrNames == .service, isVisible(entry, lookup), let service = TreeName.parent(of: own) {
                target = serviceTargets[service] ?? serviceTarget(service, resolvingTo: address, &lookup)
                serviceTargets[service] = .some(target)
                lookup.notes?.notePointer(toService: service, isUsed: target != nil)
            }
            return (target ?? names.hostName(of: view.entryNames.podName(of: entry) ?? own)).flatMap {
                pointer(of: entry, at: lookup.question, to: $0, lookup)
            }
        }
    }

    /// The size of the largest service whose name is used in PTR records. Its addresses fit into one UDP response, and
    /// resolving them for every PTR query is cheap.
    static let maxPointerServiceSize = 16

    /// Returns the host name of a service if every address query for it returns `address`. Clients that confirm a PTR
    /// record with a forward lookup depend on that. A routing policy, a group or a hosts file can prevent it.
    private func serviceTarget(_ service: [UInt8], resolvingTo address: ServiceHost, _ lookup: inout Lookup) -> [UInt8]?
    {
        guard let target = names.hostName(of: service), case let name = TreeName.folded(target),
            TreeName.labels(of: name).first.map({ WildcardPattern.isWildcard(Array($0)) }) == false,
            let node = node(of: name), readTree(&lookup, { $0.memberCount(of: node) }) <= Self.maxPointerServiceSize
        else { return nil }
        let wanted: (type: RRType, data: PlainRecord.Data)
        switch address {
        case .ipv4(let number): wanted = (.a, .ipv4(number))
        case .ipv6(let high, let low): wanted = (.aaaa, .ipv6(high, low))
        case .name, .none: return nil
        }
        if let listed = zones.hosts?.answer(for: name, types: [wanted.type]) {
            return listed.records.contains { $0.data == wanted.data } ? target : nil
        }
        var forward = Lookup(
            question: name, type: wanted.type, client: lookup.client, tenant: domains.tenant(ofQuestion: name),
            deadlines: lookup.deadlines, now: lookup.now, unixSeconds: lookup.unixSeconds)
        (forward.node, forward.steps, forward.stepBudget) = (node, lookup.steps, lookup.stepBudget)
        let result = find(&forward)
        lookup.steps = forward.steps
        if forward.slowPriority != nil { lookup.slowPriority = .low }
        guard case .sections(let sections, _) = result,
            sections.policy?.maxAnswers == nil || sections.answers.count == 1,
            sections.answers.allSatisfy({ !$0.isAlias }), sections.answers.contains(where: { $0.data == wanted.data })
        else { return nil }
        return target
    }

    private func keyPointers(_ lookup: inout Lookup) -> [PlainRecord] {
        guard let node = names.node(of: lookup.question) else { return [] }
        return keyPointers(at: node, owner: lookup.question, &lookup)
    }

    /// The PTR records of the reverse keys at a node.
    func keyPointers(at node: NameNode, owner: [UInt8], _ lookup: inout Lookup) -> [PlainRecord] {
        let entries = readTree(&lookup) { $0.entries(atLeaf: node) }
        return entries.compactMap { entry in
            entry.host.flatMap(Self.hostName).flatMap { pointer(of: entry, at: owner, to: $0, lookup) }
        }
    }

    /// Nil if the client may not see the entry.
    private func pointer(of entry: Entry, at owner: [UInt8], to target: [UInt8], _ lookup: Lookup) -> PlainRecord? {
        guard isVisible(entry, lookup), let registration = entry.registration else { return nil }
        let member = Member(entry: entry, registration: registration, name: owner)
        lookup.notes?.use(member)
        return PlainRecord(
            owner: owner, type: .ptr, ttl: ttl(of: member), deadlineSlot: entry.deadlineSlot, data: .name(target))
    }

    /// Whether the client may query the domains of the entry's tenant.
    private func isVisible(_ entry: Entry, _ lookup: Lookup) -> Bool {
        if domains.isOpenToAll { return true }
        guard let tenant = domains.number(of: entry.namespace) else { return false }
        return mayQuery(tenant, lookup)
    }

    /// Returns the host of a reverse key as a name. As in SkyDNS, this applies even to an IPv4 address.
    private static func hostName(_ host: ServiceHost) -> [UInt8]? {
        switch host {
        case .name(let text): TreeName.make(text: text)
        case .ipv4(let address):
            TreeName.make(
                text: [24, 16, 8, 0].map { String(UInt8(truncatingIfNeeded: address >> $0)) }.joined(separator: "."))
        case .ipv6, .none: nil
        }
    }
}
