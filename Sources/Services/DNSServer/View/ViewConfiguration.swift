package import DNSWire
package import RegistryStore

/// The settings that determine the view's responses. Most correspond to SkyDNS settings.
package struct ViewConfiguration: Sendable {
    /// The default namespace, used by the etcd APIs and by unauthenticated requests.
    package var tenant: Tenant
    /// The other namespaces in the DNS. Namespaces and domains must be unique.
    package var otherTenants: [Tenant]
    /// The SOA RNAME of all domains, with `@` replaced by a dot. Nil means `hostmaster.<domain>`.
    package var hostmaster: OwnerName?
    /// The default TTL in seconds.
    package var ttl: UInt32 = 3600
    /// Negative TTL in seconds, the SOA minimum.
    package var minTTL: UInt32 = 60
    /// The default SRV priority and MX preference.
    package var priority: Int = 10
    /// The name that `local.dns.<domain>` is an alias for. If nil, that is an ordinary name.
    package var local: OwnerName?
    /// Targets with fewer labels than this are not forwarded.
    package var ndots: Int = 2
    /// Whether the records of a response are rotated.
    package var roundRobin = true
    /// Whether a name returns the etcd keys of its whole subtree, as in SkyDNS, or only its own.
    package var subtreeAnswers = true
    /// Whether a registration with a host name returns the host's records instead of a CNAME.
    package var flattensAliases = false
    /// The names that the PTR records of instances point to.
    package var ptrNames = PTRNames.instance
    package var localities: LocalityMap = .empty
    /// Nil without `--site`.
    package var sites: PeerSites?
    /// The domains whose names are synthesized by a `NameScheme`.
    private(set) var nameSchemes: [any NameScheme] = []
    /// Those of them whose records come from a `RecordProvider`.
    private(set) var providedDomains: [ProvidedDomain] = []
    /// Whether any external names are forwarded, which sets RA in responses.
    package var forwards = true
    /// Which names are forwarded, and for which clients.
    var forwarding = ForwardingRules()

    package init(_ tenant: Tenant, others: [Tenant] = []) {
        self.tenant = tenant
        otherTenants = others
    }

    /// The first domain of the default namespace.
    package var domain: OwnerName { tenant.domain }
}

/// The name that the PTR record of an instance points to.
package enum PTRNames: String, Sendable {
    /// `ID.SERVICE.DOMAIN`
    case instance
    /// `SERVICE.DOMAIN`, provided that this name returns the address.
    case service
    /// Registrations get no PTR records.
    case off
}

/// The default TTL and priority for registrations that have none.
package struct RecordDefaults {
    let ttl: UInt32
    let priority: Int

    func priority(_ stored: Int) -> Int { stored == 0 ? priority : stored }

    package func priority(of registration: Registration) -> Int { registration.srvPriority ?? priority }
}

extension ViewConfiguration {
    package var defaults: RecordDefaults { RecordDefaults(ttl: ttl, priority: priority) }

    /// Copies the settings that can change at run time. Domains and synthesized names cannot.
    mutating func take(_ other: ViewConfiguration) {
        hostmaster = other.hostmaster
        ttl = other.ttl
        minTTL = other.minTTL
        priority = other.priority
        ndots = other.ndots
        roundRobin = other.roundRobin
        subtreeAnswers = other.subtreeAnswers
        flattensAliases = other.flattensAliases
        ptrNames = other.ptrNames
        localities = LocalityMap(node: localities.node, networks: other.localities.networks)
        forwards = other.forwards
        forwarding = other.forwarding
    }

    /// Sets which names are forwarded, and for which clients.
    mutating func use(_ policy: RecursionPolicy) {
        forwards = policy.isAvailable || !policy.zones.isEmpty
        forwarding = ForwardingRules(
            zones: Set(policy.zones.map(\.wire)), isLimitedToZones: !policy.isAvailable, clients: policy.clients)
    }

    /// Serves a scheme's names, and adds its domain to the default namespace.
    mutating func serve(_ scheme: any NameScheme) {
        if let provided = scheme as? ProvidedDomain { providedDomains.append(provided) }
        nameSchemes.append(scheme)
        if !tenant.domains.contains(scheme.name) { tenant.otherDomains.append(scheme.name) }
    }

    /// Returns the scheme that serves a domain, given in wire format.
    package func nameScheme(of domain: [UInt8]) -> (any NameScheme)? { nameSchemes.first { $0.name.wire == domain } }

    /// The mapping of names to tenants.
    var domains: Domains { Domains(tenants) }

    /// All tenants, starting with the default namespace.
    var tenants: [Tenant] { [tenant] + otherTenants }

    /// Returns the SOA of a registry domain: its name scheme's, or else the SkyDNS-compatible one.
    func authority(of domain: [UInt8]) -> ServedZone.Authority {
        if let scheme = nameScheme(of: domain) {
            var authority = scheme.authority
            authority.scheme = scheme
            return authority
        }
        return ServedZone.Authority(
            apex: domain, mailbox: hostmaster?.wire, timers: (28_800, 7_200, 604_800, minTTL), ttl: ttl, isDomain: true)
    }

    /// `local.dns.<domain>`, the host-local alias, below each domain of the default namespace.
    var localAliases: [[UInt8]] {
        guard local != nil else { return [] }
        return tenant.domains.compactMap {
            TreeName.make(labels: [Array("local".utf8), Array("dns".utf8)], under: $0.wire)
        }
    }
}
