import DNSServer
import DNSWire

/// The domain that serves the default namespace's registrations under Consul-style names.
struct ConsulDomain: Sendable {
    let name: OwnerName
    /// The datacenter name as a lowercased label.
    let datacenter: [UInt8]
    let directory: any ConsulDirectory
    /// Whether service names omit the instances that have a check in the warning state.
    let isOnlyPassing: Bool

    /// The label that follows the datacenter in `web.service.dc1.dc.consul`.
    static let datacenterKey: [UInt8] = Array("dc".utf8)

    init(name: OwnerName, datacenter: String, directory: any ConsulDirectory, isOnlyPassing: Bool = false) {
        self.isOnlyPassing = isOnlyPassing
        self.name = name
        self.datacenter = Array(datacenter.lowercased().utf8)
        self.directory = directory
    }

    /// Returns the label that names the datacenter, if the name has one.
    func datacenterLabel(of queried: [UInt8]) -> [UInt8] {
        let labels: [[UInt8]] = TreeName.labels(of: queried).dropLast(name.labelCount).suffix(2).map(Array.init)
        // A datacenter may itself be called `dc`, as in `web.service.dc.consul`.
        guard labels.count == 2, labels[1] == Self.datacenterKey, ConsulName.Kind(label: labels[0]) == nil,
            !ConsulName.isUnderscored(labels[0])
        else { return labels.last ?? [] }
        return labels[0]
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

    var readsHealth: Bool { isOnlyPassing }

    /// The Consul-compatible SOA, whose TTLs are 0.
    var authority: ServedZone.Authority {
        ServedZone.Authority(apex: name.wire, server: ["ns"], timers: (3_600, 600, 86_400, 0), ttl: 0, isDomain: true)
    }

    func find(_ lookup: inout Lookup, zone: Int, using resolver: Resolver) -> LookupResult {
        let label: [UInt8] = datacenterLabel(of: lookup.queryName)
        guard label != datacenter, ConsulName.Kind(label: label) == nil, let site = resolver.peerSite(named: label)
        else {
            return ConsulResolver(resolver: resolver, domain: self).find(zone: zone, &lookup)
        }
        let remote = ConsulDomain(name: name, datacenter: site, directory: directory, isOnlyPassing: isOnlyPassing)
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
            [[kind.label], [kind.label, datacenter], [kind.label, datacenter, Self.datacenterKey]].compactMap {
                TreeName.make(labels: $0, under: name.wire)
            }
        }
    }
}
