package import DNSWire
import RegistryStore

/// What shapes the answers of the view (SkyDNS's settings).
package struct ViewConfiguration: Sendable {
    /// The default namespace, that of the etcd doors and of requests without authentication.
    package var tenant: Tenant
    /// The other namespaces in the DNS. No two tenants have the same namespace or domain.
    package var otherTenants: [Tenant]
    /// SOA rname of all domains; `@` was turned into a dot. Nil: `hostmaster` in each.
    package var hostmaster: OwnerName?
    /// Answer TTL in seconds when nothing shorter is known.
    package var ttl: UInt32 = 3600
    /// Negative TTL in seconds, the SOA minimum.
    package var minTTL: UInt32 = 60
    /// SRV priority and MX preference of values without one.
    package var priority: Int = 10
    /// The name `local.dns.<domain>` stands for; nil: an ordinary name.
    package var local: OwnerName?
    /// Targets with fewer labels are not asked for at the forwarders.
    package var ndots: Int = 2
    /// Answers begin with another of their records each time.
    package var roundRobin = true
    /// Where there are Consul's names as well; one of the default namespace's domains.
    package var consul: ConsulDomain? {
        didSet { if let consul, !tenant.domains.contains(consul.name) { tenant.otherDomains.append(consul.name) } }
    }
    /// Whether names of others are forwarded: RA in answers.
    package var forwards = true

    package init(_ tenant: Tenant, others: [Tenant] = []) {
        self.tenant = tenant
        otherTenants = others
    }

    /// The first domain of the default namespace.
    package var domain: OwnerName { tenant.domain }
}

/// What records have where their registrations do not say it.
struct RecordDefaults {
    let ttl: UInt32
    let priority: Int

    /// TTL of a registration's record without its lease: the value's, else the configured one; with a lease and no TTL
    /// of its own the lease alone bounds it.
    func ttl(_ stored: UInt32, _ deadlineSlot: UInt32) -> UInt32 {
        if stored > 0 { return min(stored, UInt32(Int32.max)) }
        return deadlineSlot == LeaseDeadlines.none ? ttl : UInt32(Int32.max)
    }

    func priority(_ stored: Int) -> Int { stored == 0 ? priority : stored }
}

extension ViewConfiguration {
    var defaults: RecordDefaults { RecordDefaults(ttl: ttl, priority: priority) }

    /// Takes over what can change while a view is read: not the domains, nor the names that it makes up.
    mutating func take(_ other: ViewConfiguration) {
        hostmaster = other.hostmaster
        ttl = other.ttl
        minTTL = other.minTTL
        priority = other.priority
        ndots = other.ndots
        roundRobin = other.roundRobin
        forwards = other.forwards
    }

    /// Whose names are whose.
    var domains: Domains { Domains(tenants) }

    /// The default namespace first.
    var tenants: [Tenant] { [tenant] + otherTenants }

    /// SkyDNS's SOA, for a domain of registrations.
    func authority(of domain: [UInt8]) -> ServedZone.Authority {
        if domain == consul?.name.wire { return consulAuthority(of: domain) }
        let server = TreeName.make(labels: [Array("ns".utf8), Array("dns".utf8)], under: domain)
        let mail = hostmaster?.wire ?? TreeName.make(labels: [Array("hostmaster".utf8)], under: domain)
        return ServedZone.Authority(
            apex: domain, mname: server ?? domain, rname: mail ?? domain, serial: nil,
            timers: (28_800, 7_200, 604_800, minTTL), ttl: ttl, negativeTTL: minTTL, isDomain: true)
    }

    /// Consul's own SOA: nothing there may be cached.
    private func consulAuthority(of domain: [UInt8]) -> ServedZone.Authority {
        let server = TreeName.make(labels: [Array("ns".utf8)], under: domain)
        let mail = TreeName.make(labels: [Array("hostmaster".utf8)], under: domain)
        return ServedZone.Authority(
            apex: domain, mname: server ?? domain, rname: mail ?? domain, serial: nil,
            timers: (3_600, 600, 86_400, 0), ttl: 0, negativeTTL: 0, isDomain: true, isConsul: true)
    }

    /// `local.dns.<domain>`, the host-local alias, below each domain of the default namespace.
    var localAliases: [[UInt8]] {
        guard local != nil else { return [] }
        return tenant.domains.compactMap {
            TreeName.make(labels: [Array("local".utf8), Array("dns".utf8)], under: $0.wire)
        }
    }
}
