import DNSServer
import DNSWire
import RegistryStore

/// Resolves the names in the Consul domain by Consul's rules. Responses that depend on a node are not cached, because
/// the view is not notified when nodes change.
///
/// Unlike in Consul, a name that has names below it exists (RFC 8020). Resolvers that minimize query names would
/// otherwise deny those as well.
struct ConsulResolver {
    let resolver: Resolver
    let domain: ConsulDomain
    /// Set if the name has a peer site in place of the datacenter. `domain` then has that name too.
    var peerSite: [UInt8]?

    func find(zone: Int, _ lookup: inout Lookup) -> LookupResult {
        let name = ConsulName(lookup.queryName, in: domain)
        if let name { lookup.notes?.note(name) }
        switch name {
        case .address(let host)?:
            lookup.isOpenEnded = true
            let records = [host].addressRecords(owner: lookup.queryName).filter { $0.type == lookup.type }
            return .sections(Sections(answers: records, unifiesTTL: false), nil)
        case .node? where peerSite != nil: break
        case .node(let name)?:
            if let node = domain.directory.node(named: name) { return .sections(nodeSections(node, &lookup), nil) }
            if domain.directory.hasNodes(below: name) { return .sections(Sections(), nil) }
        case .service(let label, let tag)?:
            if let result = findService(label, tag: tag, &lookup) { return result }
        case nil: break
        }
        let isParent: Bool =
            ConsulName.isProtocolName(lookup.queryName, in: domain)
            || peerSite != nil && domain.permanentNames.contains { TreeName.isSubdomain($0, of: lookup.queryName) }
        guard isParent else { return .nxdomain(zone: zone) }
        lookup.isOpenEnded = true
        return .sections(Sections(), nil)
    }

    private func nodeSections(_ node: ConsulDomain.Node, _ lookup: inout Lookup) -> Sections {
        let owner = lookup.queryName
        var records = node.addressRecords(owner: owner).filter { $0.type == lookup.type }
        if lookup.type == .txt {
            records = node.texts.map {
                PlainRecord(owner: owner, type: .txt, ttl: 0, data: .bytes(Resolver.characterStrings(Array($0.utf8))))
            }
        }
        guard records.isEmpty, node.taggedHosts.isEmpty, case .name(let text) = node.host,
            let target = TreeName.make(text: text), !TreeName.endsInNumber(target)
        else { return Sections(answers: records, unifiesTTL: false) }
        let alias = PlainRecord(owner: owner, type: .cname, ttl: 0, data: .name(target))
        return resolver.sections(of: alias, types: [lookup.type], chain: [owner], &lookup)
    }

    /// Returns the PTR record of the Consul node that has the queried address, if there is one.
    func nodePointers(_ lookup: Lookup) -> [PlainRecord] {
        guard !Localhost.reverseNames.contains(lookup.queryName), let address = ReverseName.address(lookup.queryName),
            resolver.domains.isOpenToAll || resolver.mayQuery(Domains.defaultTenant, lookup),
            let node = domain.directory.nodeName(at: address), let target = domain.name(node, kind: .node)
        else { return [] }
        lookup.notes?.note(.name, "The Consul node \(node) has this address.")
        return [PlainRecord(owner: lookup.queryName, type: .ptr, ttl: 0, data: .name(target))]
    }
}

extension ConsulDomain.Node {
    /// Returns at most one A and one AAAA record.
    func addressRecords(owner: [UInt8]) -> [PlainRecord] {
        [RRType.a, .aaaa].compactMap { type in (taggedHosts + [host]).first { $0.recordType == type } }
            .addressRecords(owner: owner)
    }
}

extension LookupObserver {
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

extension [ServiceHost] {
    /// Returns the A and AAAA records of the hosts that are addresses.
    func addressRecords(owner: [UInt8]) -> [PlainRecord] {
        compactMap { PlainRecord(address: $0, owner: owner, ttl: 0) }
    }
}
