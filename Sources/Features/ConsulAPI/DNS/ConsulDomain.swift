package import DNSWire

/// The domain that serves the default namespace's registrations under Consul-style names.
package struct ConsulDomain: Sendable {
    package let name: OwnerName
    /// The datacenter name as a lowercased label.
    let datacenter: [UInt8]
    let directory: any ConsulDirectory

    package init(name: OwnerName, datacenter: String, directory: any ConsulDirectory) {
        self.name = name
        self.datacenter = Array(datacenter.lowercased().utf8)
        self.directory = directory
    }

    /// Returns `TEXT.KIND.DATACENTER.DOMAIN`, or nil if that is not a valid name. `text` may contain dots.
    func name(_ text: String, kind: ConsulName.Kind) -> [UInt8]? {
        let labels = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false).map(Array.init)
        guard !labels.contains(where: \.isEmpty) else { return nil }
        return TreeName.make(labels: labels + [kind.label, datacenter], under: name.wire)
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
        ConsulName.Kind.allCases.flatMap { kind in
            [[kind.label], [kind.label, datacenter]].compactMap { TreeName.make(labels: $0, under: name.wire) }
        }
    }
}
