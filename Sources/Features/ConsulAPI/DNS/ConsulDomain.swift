import DNSServer
import DNSWire

/// The domain that serves the default namespace's registrations under Consul-style names.
struct ConsulDomain: Sendable {
    let name: OwnerName
    /// The datacenter name as a lowercased label.
    let datacenter: [UInt8]
    let directory: any ConsulDirectory

    init(name: OwnerName, datacenter: String, directory: any ConsulDirectory) {
        self.name = name
        self.datacenter = Array(datacenter.lowercased().utf8)
        self.directory = directory
    }

    /// Returns the label directly below the domain, which may name a datacenter.
    func topLabel(of queried: [UInt8]) -> [UInt8] {
        Array(TreeName.labels(of: queried).dropLast(name.labelCount).last ?? [])
    }

    /// Returns `TEXT.KIND.DATACENTER.DOMAIN`, or nil if that is not a valid name. `text` may contain dots.
    func name(_ text: String, kind: ConsulName.Kind) -> [UInt8]? {
        let labels = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false).map(Array.init)
        guard !labels.contains(where: \.isEmpty) else { return nil }
        return TreeName.make(labels: labels + [kind.label, datacenter], under: name.wire)
    }
}

extension ConsulDomain: NameScheme {
    var summary: String { "Consul-style names" }

    /// The Consul-compatible SOA, whose TTLs are 0.
    var authority: ServedZone.Authority {
        ServedZone.Authority(apex: name.wire, server: ["ns"], timers: (3_600, 600, 86_400, 0), ttl: 0, isDomain: true)
    }

    func find(_ lookup: inout Lookup, zone: Int, using resolver: Resolver) -> LookupResult {
        let label: [UInt8] = topLabel(of: lookup.queryName)
        guard label != datacenter, ConsulName.Kind(label: label) == nil, let site = resolver.peerSite(named: label)
        else {
            return ConsulResolver(resolver: resolver, domain: self).find(zone: zone, &lookup)
        }
        let remote = ConsulDomain(name: name, datacenter: site, directory: directory)
        return ConsulResolver(resolver: resolver, domain: remote, peerSite: label).find(zone: zone, &lookup)
    }

    func pointers(_ lookup: Lookup, using resolver: Resolver) -> [PlainRecord] {
        ConsulResolver(resolver: resolver, domain: self).nodePointers(lookup)
    }

    /// Translates a service name to `SERVICE[.TAG].DOMAIN`. Returns other names unchanged.
    func registryName(for name: [UInt8], in domains: Domains) -> [UInt8]? {
        guard case .service(let label, let tag)? = ConsulName(name, in: self) else { return name }
        let domain = domains.tenants[Domains.defaultTenant].domain.wire
        return TreeName.make(labels: [label] + (tag.map { [$0] } ?? []), under: domain) ?? name
    }

    var permanentNames: [[UInt8]] {
        ConsulName.Kind.allCases.flatMap { kind in
            [[kind.label], [kind.label, datacenter]].compactMap { TreeName.make(labels: $0, under: name.wire) }
        }
    }
}
