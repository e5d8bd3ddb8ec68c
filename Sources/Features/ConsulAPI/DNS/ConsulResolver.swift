import DNSWire
import RegistryStore

/// Resolves the names in the Consul domain by Consul's rules. Responses that depend on a node are not cached, because
/// the view is not notified when nodes change.
///
/// Unlike in Consul, a name that has names below it exists (RFC 8020). Resolvers that minimize query names would
/// otherwise deny those as well.
extension Resolver {
    func findConsul(_ domain: ConsulDomain, zone: Int, _ lookup: inout Lookup) -> LookupResult {
        lookup.dependsOnOthers = true
        let name = ConsulName(lookup.question, in: domain)
        if let name { lookup.notes?.note(name) }
        switch name {
        case .address(let host)?:
            lookup.isOpenEnded = true
            let records = Self.addressRecords([host], owner: lookup.question).filter { $0.type == lookup.type }
            return .sections(Sections(answers: records, unifiesTTL: false), nil)
        case .node(let name)?:
            if let node = domain.directory.node(named: name) { return .sections(nodeSections(node, &lookup), nil) }
            if domain.directory.hasNodes(below: name) { return .sections(Sections(), nil) }
        case .service(let label, let tag)?:
            if let result = findConsulService(label, tag: tag, in: domain, &lookup) { return result }
        case nil: break
        }
        guard ConsulName.isProtocolName(lookup.question, in: domain) else { return .nxdomain(zone: zone) }
        lookup.isOpenEnded = true
        return .sections(Sections(), nil)
    }

    private func nodeSections(_ node: ConsulDomain.Node, _ lookup: inout Lookup) -> Sections {
        let owner = lookup.question
        var records = node.addressRecords(owner: owner).filter { $0.type == lookup.type }
        if lookup.type == .txt {
            records = node.texts.map {
                PlainRecord(owner: owner, type: .txt, ttl: 0, data: .bytes(Self.characterStrings(Array($0.utf8))))
            }
        }
        guard records.isEmpty, node.taggedHosts.isEmpty, case .name(let text) = node.host,
            let target = TreeName.make(text: text), !TreeName.endsInNumber(target)
        else { return Sections(answers: records, unifiesTTL: false) }
        let alias = PlainRecord(owner: owner, type: .cname, ttl: 0, data: .name(target))
        return sections(of: alias, types: [lookup.type], chain: [owner], &lookup)
    }

    /// Returns the PTR record of the Consul node that has the queried address, if there is one.
    func consulNodePointers(_ lookup: Lookup) -> [PlainRecord] {
        guard let domain = configuration.nameSchemes.lazy.compactMap({ $0 as? ConsulDomain }).first,
            !Localhost.reverseNames.contains(lookup.question), let address = ReverseName.address(lookup.question),
            domains.isOpenToAll || mayQuery(Domains.defaultTenant, lookup),
            let node = domain.directory.nodeName(at: address), let target = domain.name(node, kind: .node)
        else { return [] }
        lookup.notes?.note(.name, "The Consul node \(node) has this address.")
        return [PlainRecord(owner: lookup.question, type: .ptr, ttl: 0, data: .name(target))]
    }

    /// Returns the A and AAAA records of the hosts that are addresses.
    static func addressRecords(_ hosts: [ServiceHost], owner: [UInt8]) -> [PlainRecord] {
        hosts.compactMap { host in
            guard let type = host.recordType, let data = host.recordData else { return nil }
            return PlainRecord(owner: owner, type: type, ttl: 0, data: data)
        }
    }
}

extension ConsulDomain.Node {
    /// Returns at most one A and one AAAA record.
    func addressRecords(owner: [UInt8]) -> [PlainRecord] {
        let hosts = [RRType.a, .aaaa].compactMap { type in (taggedHosts + [host]).first { $0.recordType == type } }
        return Resolver.addressRecords(hosts, owner: owner)
    }
}

extension ServiceHost {
    /// A or AAAA; nil if the host is not an address.
    var recordType: RRType? {
        switch self {
        case .ipv4: .a
        case .ipv6: .aaaa
        case .name, .none: nil
        }
    }
}

extension AnswerNotes {
    fileprivate func note(_ name: ConsulName) {
        switch name {
        case .service(let label, let tag):
            let tag = tag.map { " with the tag \(String(decoding: $0, as: UTF8.self))" } ?? ""
            note(.name, "This Consul name selects the service \(String(decoding: label, as: UTF8.self))\(tag).")
        case .node(let name): note(.name, "This Consul name selects the node \(name).")
        case .address(let host): note(.name, "This Consul name selects the address \(host.text).")
        }
    }
}
