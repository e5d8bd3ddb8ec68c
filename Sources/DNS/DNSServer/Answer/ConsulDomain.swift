import Basics
package import DNSWire
package import RegistryStore

/// The domain that serves the default namespace's registrations under Consul-style names.
package struct ConsulDomain: Sendable {
    /// The data of a Consul node that the DNS serves.
    package struct Node: Sendable {
        package let host: ServiceHost
        /// The node's metadata as `name=value` strings.
        package let texts: [String]

        package init(host: ServiceHost, texts: [String]) {
            self.host = host
            self.texts = texts
        }
    }

    package let name: OwnerName
    /// The datacenter name as a lowercased label.
    let datacenter: [UInt8]
    /// Looks up a node by its lowercased name. Must be fast.
    let node: @Sendable (_ name: String) -> Node?
    /// Returns the node of an instance that was registered without its own address, or nil for any other instance.
    let addresslessNode: @Sendable (Entry) -> String?

    package init(
        name: OwnerName, datacenter: String, node: @escaping @Sendable (_ name: String) -> Node?,
        addresslessNode: @escaping @Sendable (Entry) -> String?
    ) {
        self.name = name
        self.datacenter = Array(datacenter.lowercased().utf8)
        self.node = node
        self.addresslessNode = addresslessNode
    }
}

extension ViewConfiguration {
    /// Serves Consul-style names, and adds their domain to the default namespace.
    package mutating func serveConsulNames(in domain: ConsulDomain) { add(domain) }
}

extension ConsulDomain: NameScheme {
    var summary: String { "Consul-style names" }

    /// The Consul-compatible SOA, whose TTLs are 0.
    var authority: ServedZone.Authority {
        let apex = name.wire
        let server = TreeName.make(labels: [Array("ns".utf8)], under: apex)
        let mail = TreeName.make(labels: [Array("hostmaster".utf8)], under: apex)
        return ServedZone.Authority(
            apex: apex, mname: server ?? apex, rname: mail ?? apex, serial: nil,
            timers: (3_600, 600, 86_400, 0), ttl: 0, negativeTTL: 0, isDomain: true)
    }

    func find(_ lookup: inout Lookup, zone: Int, using resolver: Resolver) -> LookupResult {
        resolver.findConsul(self, zone: zone, &lookup)
    }

    var permanentNames: [[UInt8]] {
        ["service", "node", "addr"].flatMap { kind in
            [[kind], [kind, String(decoding: datacenter, as: UTF8.self)]].compactMap { labels in
                TreeName.make(labels: labels.map { Array($0.utf8) }, under: name.wire)
            }
        }
    }
}

/// A parsed query name in the Consul domain.
enum ConsulName: Equatable {
    /// `[tag.]web.service[.dc1]`, `_web._tag.service[.dc1]`, `_web._tcp`.
    case service(label: [UInt8], tag: [UInt8]?)
    /// `name.node[.dc1]`. The node name may contain dots.
    case node(String)
    /// `0a000001.addr[.dc1]`
    case address(ServiceHost)

    /// Returns nil if the name matches none of the forms.
    init?(_ name: [UInt8], in domain: ConsulDomain) {
        var labels = TreeName.labels(of: name).dropLast(TreeName.labelCount(domain.name.wire)).map(Array.init)
        let kinds = ["service", "node", "addr"].map { Array($0.utf8) }
        if labels.count > 2, labels.last == domain.datacenter, kinds.contains(labels[labels.count - 2]) {
            labels.removeLast()
        }
        guard let kind = labels.last else { return nil }
        if let service = Self.underscored(kinds.first == kind ? labels.dropLast() : labels[...]) {
            self = service
            return
        }
        labels.removeLast()
        guard let last = labels.last else { return nil }
        let dot = [UInt8(ascii: ".")]
        switch kinds.firstIndex(of: kind) {
        case 0:
            let tag = Array(labels.dropLast().joined(separator: dot))
            self = .service(label: last, tag: tag.isEmpty ? nil : tag)
        case 1: self = .node(String(decoding: Array(labels.joined(separator: dot)), as: UTF8.self))
        case 2:
            guard labels.count == 1, let octets = HexText.decode(last) else { return nil }
            switch octets.count {
            case 4: self = .address(.ipv4(octets.reduce(0) { $0 << 8 | UInt32($1) }))
            case 16:
                let (high, low) = (octets.prefix(8), octets.suffix(8))
                self = .address(.ipv6(high.reduce(0) { $0 << 8 | UInt64($1) }, low.reduce(0) { $0 << 8 | UInt64($1) }))
            default: return nil
            }
        default: return nil
        }
    }

    /// Parses an RFC 2782 name. Consul ignores `_tcp` and `_udp`, and treats any other protocol label as a tag.
    private static func underscored(_ labels: ArraySlice<[UInt8]>) -> ConsulName? {
        let mark = UInt8(ascii: "_")
        guard labels.count == 2, labels.allSatisfy({ $0.count > 1 && $0[0] == mark }), let first = labels.first,
            let second = labels.last.map({ Array($0.dropFirst()) })
        else { return nil }
        let isProtocol = second.elementsEqual("tcp".utf8) || second.elementsEqual("udp".utf8)
        return .service(label: Array(first.dropFirst()), tag: isProtocol ? nil : second)
    }
}

extension Resolver {
    /// Resolves a name in the Consul domain by Consul's rules. Responses that depend on a node are not cached, because
    /// the view is not notified when nodes change.
    fileprivate func findConsul(_ domain: ConsulDomain, zone: Int, _ lookup: inout Lookup) -> LookupResult {
        lookup.dependsOnOthers = true
        let owner = lookup.question
        guard let name = ConsulName(owner, in: domain) else { return .nxdomain(zone: zone) }
        lookup.notes?.note(name)
        var sections = Sections(unifiesTTL: false)
        var location: NameLocation?
        switch name {
        case .address(let host):
            lookup.isOpenEnded = true
            sections.answers = [Self.address(host, at: owner)].compactMap { $0 }.filter { $0.type == lookup.type }
        case .node(let name):
            guard let node = domain.node(name) else { return .nxdomain(zone: zone) }
            if lookup.type == .txt {
                sections.answers = node.texts.map { text in
                    .init(owner: owner, type: .txt, ttl: 0, data: .bytes(Self.characterStrings(Array(text.utf8))))
                }
            } else {
                sections.answers = [Self.address(node.host, at: owner)].compactMap { $0 }
                    .filter { $0.type == lookup.type }
            }
        case .service(let label, let tag):
            lookup.isOpenEnded = tag != nil
            let (members, dependsOnNodes) = members(ofService: label, tag: tag, domain, &lookup)
            guard !members.isEmpty else { return .nxdomain(zone: zone) }
            if lookup.type == .srv {
                sections = routedSections(of: members, &lookup) { serviceRecords($0, in: domain, &$1) }
            } else if Self.addressTypes.contains(lookup.type) {
                sections = routedSections(of: members, &lookup) { members, lookup in
                    addressSections(
                        of: members, owner: owner, types: [lookup.type], chain: [owner], mayAlias: true, &lookup)
                }
                for index in sections.answers.indices { sections.answers[index].ttl = 0 }
            } else if lookup.type == .cname {
                sections = self.sections(of: members, owner: owner, &lookup)
                for index in sections.answers.indices { sections.answers[index].ttl = 0 }
            }
            sections.limitsAnswerCount = true
            if !dependsOnNodes { location = .synthesized }
        }
        return .sections(sections, location)
    }

    /// Returns the instances of a service, optionally filtered by tag. An instance without an address uses its node's
    /// address, which sets `dependsOnNodes`.
    private func members(
        ofService label: [UInt8], tag: [UInt8]?, _ domain: ConsulDomain, _ lookup: inout Lookup
    ) -> (members: [Member], dependsOnNodes: Bool) {
        guard let name = TreeName.make(labels: [label], under: domains.tenants[Domains.defaultTenant].domain.wire),
            let node = names.node(of: name),
            var own = readTree(&lookup, { $0.ownName(of: node) }).flatMap(ServiceLabel.init)
        else { return ([], false) }
        var dependsOnNodes = false
        let members = members(below: node, &lookup) { member in
            guard let identity = member.entry.identity, own.isOf(identity.service),
                tag.map({ tag in identity.tags.contains { $0.lowercased().utf8.elementsEqual(tag) } }) ?? true
            else { return nil }
            guard let node = domain.addresslessNode(member.entry) else { return member }
            dependsOnNodes = true
            return member.moved(to: domain.node(node)?.host)
        }
        return (members, dependsOnNodes)
    }

    /// Returns an SRV record for each instance, with the target's address in the additional section.
    private func serviceRecords(
        _ members: [Member], in domain: ConsulDomain, _ lookup: inout Lookup
    ) -> Sections {
        var sections = Sections(unifiesTTL: false)
        for member in members {
            let registration = member.registration
            guard let target = target(of: member, in: domain) else { continue }
            let data = PlainRecord.Data.srv(
                1, UInt16(clamping: max(1, registration.weight)), UInt16(truncatingIfNeeded: registration.port), target)
            let record = PlainRecord(owner: lookup.question, type: .srv, ttl: 0, data: data)
            sections.answers.append(record.weighted(like: member))
            lookup.notes?.use(member, records: sections.answers.suffix(1))
            if let address = Self.address(registration.host, at: target), !sections.additionals.contains(address) {
                sections.additionals.append(address)
            }
        }
        return sections
    }

    private func target(of member: Member, in domain: ConsulDomain) -> [UInt8]? {
        func makeName(_ labels: [[UInt8]], _ kind: String) -> [UInt8]? {
            TreeName.make(labels: labels + [Array(kind.utf8), domain.datacenter], under: domain.name.wire)
        }
        if let node = domain.addresslessNode(member.entry), domain.node(node) != nil {
            return makeName(node.utf8.split(separator: UInt8(ascii: ".")).map(Array.init), "node")
        }
        switch member.registration.host {
        case .none: return nil
        case .name(let text): return TreeName.make(text: text)
        case .ipv4(let address):
            let octets = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: address >> $0) }
            return makeName([Array(HexText.lower(octets).utf8)], "addr")
        case .ipv6(let high, let low):
            let octets = [high, low].flatMap { half in
                stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: half >> UInt64($0)) }
            }
            return makeName([Array(HexText.lower(octets).utf8)], "addr")
        }
    }

    private static func address(_ host: ServiceHost, at owner: [UInt8]) -> PlainRecord? {
        switch host {
        case .ipv4(let address): PlainRecord(owner: owner, type: .a, ttl: 0, data: .ipv4(address))
        case .ipv6(let high, let low): PlainRecord(owner: owner, type: .aaaa, ttl: 0, data: .ipv6(high, low))
        case .none, .name: nil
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
