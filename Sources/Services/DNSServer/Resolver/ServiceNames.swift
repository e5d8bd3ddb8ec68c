import DNSWire
import RegistryStore

/// A name that is synthesized for instances and is not in the tree: RFC 2782 service names and DNS-SD browsing.
package enum VirtualName {
    /// `_tcp.<rest>`, `_udp.<rest>`, `_dns-sd._udp.<domain>`: empty non-terminals.
    case branch(under: [UInt8])
    /// `_S._tcp.<rest>`.
    case service(label: [UInt8], isUDP: Bool, under: [UInt8])
    /// `I._S._tcp.<rest>` (RFC 6763 section 4.1).
    case instance(label: [UInt8], service: [UInt8], isUDP: Bool, under: [UInt8])
    /// `_services._dns-sd._udp.<domain>` (RFC 6763 section 9).
    case browsing(domain: [UInt8])

    /// Returns nil for ordinary names, and if the zone is not a registry domain.
    package init?(_ name: [UInt8], in zone: ServedZone) {
        guard zone.authority.isDomain, name.contains(UInt8(ascii: "_")) else { return nil }
        self.init(name, domain: zone.authority.apex)
    }

    /// Returns nil for ordinary names.
    package init?(_ name: [UInt8], domain: [UInt8]) {
        let labels = TreeName.labels(of: name).map(Array.init)
        guard let proto = labels.prefix(3).firstIndex(where: { $0 == Self.tcp || $0 == Self.udp }),
            let under = TreeName.make(labels: Array(labels[(proto + 1)...])),
            TreeName.isSubdomain(under, of: domain)
        else { return nil }
        let isUDP = labels[proto] == Self.udp
        switch proto {
        case 0: self = .branch(under: under)
        case 1:
            if isUDP && labels[0] == Self.dnsSD && under == domain {
                self = .branch(under: under)
                return
            }
            guard labels[0].count > 1, labels[0][0] == UInt8(ascii: "_") else { return nil }
            self = .service(label: Array(labels[0].dropFirst()), isUDP: isUDP, under: under)
        default:
            if isUDP && labels[1] == Self.dnsSD && labels[0] == Self.services && under == domain {
                self = .browsing(domain: domain)
                return
            }
            guard labels[1].count > 1, labels[1][0] == UInt8(ascii: "_") else { return nil }
            self = .instance(label: labels[0], service: Array(labels[1].dropFirst()), isUDP: isUDP, under: under)
        }
    }

    private static let tcp = Array("_tcp".utf8)
    private static let udp = Array("_udp".utf8)
    private static let dnsSD = Array("_dns-sd".utf8)
    private static let services = Array("_services".utf8)
}

/// Resolves each kind of `VirtualName`.
struct ServiceNames {
    let resolver: Resolver

    /// Resolves a virtual name. Other data at the same name (`found`) is included.
    func find(
        _ name: VirtualName, found: NameLocation?, zone: Int, _ lookup: inout Lookup
    ) -> LookupResult {
        var members: [NameMember] = []
        var pointers: [[UInt8]] = []
        var exists = found != nil
        var owner: [UInt8]?
        switch name {
        case .branch(let under):
            lookup.depend(on: resolver.view.sites == nil ? ChangeScope(name: under) : .anyChange)
            exists = exists || resolver.hasMembers(under, &lookup) || resolver.isAboveRemoteNames(under)
        case .service(let label, let isUDP, let under):
            members = serviceMembers(label, isUDP: isUDP, under: under, &lookup)
            pointers = members.compactMap { member in
                instanceLabel(of: member).flatMap {
                    TreeName.make(labels: [$0], under: lookup.queryName)
                }
            }
        case .instance(let label, let service, let isUDP, let under):
            lookup.isOpenEnded = true
            members = serviceMembers(service, isUDP: isUDP, under: under, &lookup) {
                instanceLabel(of: $0) == label
            }
            owner = lookup.queryName
        case .browsing(let domain): pointers = browsedServices(domain: domain, &lookup)
        }
        exists = exists || !members.isEmpty || !pointers.isEmpty
        guard exists else { return .nxdomain(zone: zone) }
        var filter = resolver.memberFilter(at: found ?? NameLocation(), types: [lookup.type])
        filter.isOwnOnly = false
        if filter.omitsTags {
            let count = members.count
            members.removeAll { resolver.view.entryNames.role(of: $0.entry, at: $0.name) == .tag }
            if members.isEmpty, count > 0 { pointers = [] }
        }
        if let node = found?.node {
            members = Resolver.collapse(members + resolver.members(below: node, filter: filter, &lookup))
        }
        var exact = resolver.exactSections(
            at: found ?? NameLocation(), owner: lookup.queryName, types: [lookup.type], chain: [lookup.queryName],
            mayAlias: members.isEmpty && pointers.isEmpty, &lookup)
        let location = found == nil ? NameLocation.synthesized : found?.node == nil ? found : nil
        if exact.answers.first?.isAlias == true { return .sections(exact, location) }
        let outerPriorities = lookup.zoneFilePriorities
        lookup.zoneFilePriorities.formUnion(exact.answers.compactMap(\.srvPriority))
        defer { lookup.zoneFilePriorities = outerPriorities }
        var sections = Sections()
        if lookup.type == .ptr {
            for member in members { lookup.notes?.use(member) }
            let ttl: UInt32 = min(
                resolver.configuration.minTTL, members.first?.isRemote == true ? PeerSites.maxTTL : .max)
            sections.answers = Set(pointers).sorted { $0.lexicographicallyPrecedes($1) }.map {
                .init(owner: lookup.queryName, type: .ptr, ttl: ttl, data: .name($0))
            }
        } else {
            sections = resolver.sections(of: members, owner: lookup.queryName, &lookup)
            if lookup.type == .txt, sections.answers.isEmpty, exact.answers.isEmpty, owner != nil, !members.isEmpty {
                // A DNS-SD instance always has a TXT record, even if it is empty (RFC 6763 section 6.1).
                sections.answers = [
                    .init(owner: lookup.queryName, type: .txt, ttl: resolver.configuration.minTTL, data: .bytes([0]))
                ]
            }
        }
        guard !exact.answers.isEmpty, sections.answers.first?.isAlias != true else {
            return .sections(sections, location)
        }
        exact.unifiesTTL = !sections.answers.isEmpty
        exact.answers += sections.answers
        exact.additionals += sections.additionals
        exact.policy = sections.policy
        return .sections(exact, location)
    }

    private func instanceLabel(of member: NameMember) -> [UInt8]? {
        member.isRemote ? member.firstLabel : resolver.names.plainLabel(of: member.name)
    }

    /// Returns the instances at `<label>.<under>` whose endpoint uses the queried protocol. If there are none, `label`
    /// may be the name of a port of the Kubernetes service `under`.
    private func serviceMembers(
        _ label: [UInt8], isUDP: Bool, under: [UInt8], _ lookup: inout Lookup,
        where isWanted: (NameMember) -> Bool = { _ in true }
    ) -> [NameMember] {
        lookup.depend(on: ChangeScope(label: label))
        let wanted: EndpointProtocol = isUDP ? .udp : .tcp
        func isListed(_ member: NameMember) -> Bool {
            // A pod is also in the tree under its host name, but DNS-SD must list it only once.
            EndpointProtocol(of: member.registration.instance) == wanted
                && resolver.view.entryNames.podName(of: member.entry) != member.name && isWanted(member)
        }
        guard let name = TreeName.make(labels: [label], under: under), resolver.domains.mayShow(name, lookup.tenant)
        else { return [] }
        if let remote = resolver.siteMembers(at: name, using: wanted, &lookup) { return remote.filter(isListed) }
        if let node = resolver.names.node(of: name),
            var own = resolver.readTree(&lookup, { $0.ownName(of: node) }).flatMap(ServiceLabel.init)
        {
            // A tag may have the same name as the service.
            let found = resolver.members(below: node, &lookup) { member in
                guard let instance = member.registration.instance else { return nil }
                return own.isOf(instance.service) && isListed(member) ? member : nil
            }
            if !found.isEmpty { return found }
        }
        return kubernetesMembers(withPortName: label, ofService: under, &lookup, where: isListed)
    }

    /// Returns `_S._tcp.<domain>` and `_S._udp.<domain>` for the services directly below the domain, up to the sample
    /// limit.
    private func browsedServices(domain: [UInt8], _ lookup: inout Lookup) -> [[UInt8]] {
        lookup.depend(onName: domain)
        guard let top = resolver.node(of: domain), resolver.canWalk(below: top, &lookup) else { return [] }
        let instances = resolver.readTree(&lookup) { $0.instances(below: top) }
        if !instances.isWhole { lookup.markSampled() }
        var found = Set<[UInt8]>()
        // The instances of one service are adjacent.
        var service: (node: NameNode, own: ServiceLabel?, label: [UInt8]?)?
        for instance in instances.elements {
            if service?.node != instance.name {
                let name = instance.name.name
                service = (instance.name, ServiceLabel(name), resolver.names.plainLabel(of: name))
            }
            guard let attributes = instance.entry.registration?.instance, let used = EndpointProtocol(of: attributes),
                service?.own?.isOf(attributes.service) == true, let label = service?.label,
                let name = TreeName.make(
                    labels: [[UInt8(ascii: "_")] + label, Array((used == .udp ? "_udp" : "_tcp").utf8)],
                    under: domain)
            else { continue }
            found.insert(name)
        }
        return Array(found)
    }

    /// Returns the instances of a Kubernetes service that have a port name. Empty unless `service` is a name of the
    /// form `SERVICE.NAMESPACE.DOMAIN` that a Kubernetes service has reserved, so other names never cause a walk.
    private func kubernetesMembers(
        withPortName label: [UInt8], ofService service: [UInt8], _ lookup: inout Lookup,
        where isWanted: (NameMember) -> Bool
    ) -> [NameMember] {
        guard let namespace = TreeName.parent(of: service),
            TreeName.parent(of: namespace).map(resolver.domains.isDomain) == true,
            resolver.domains.mayShow(service, lookup.tenant)
        else { return [] }
        lookup.depend(onName: service)
        guard let node = resolver.names.node(of: service),
            resolver.readTree(&lookup, { $0.reserved.contains(Reservation(.namespace, service)) })
        else { return [] }
        let portName = String(decoding: label, as: UTF8.self)
        let members = resolver.members(below: node, &lookup) { member in
            member.registration.instance?.kubernetesPortNames.contains(portName) == true && isWanted(member)
                ? member : nil
        }
        if !members.isEmpty { lookup.notes?.note(.name, "\(portName) is the name of a port of a Kubernetes service.") }
        return members
    }
}
