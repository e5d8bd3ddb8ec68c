import Basics
package import DNSWire
package import RegistryStore
package import Settings

/// The values of `DNSSettings`, parsed and validated.
package struct DNSConfiguration: Sendable {
    package let listen: [SocketEndpoint]
    /// The number of UDP threads per address, or nil for the number of cores.
    package let threads: Int?
    /// The interfaces on which DNS is served with AF_XDP.
    package let xdp: [String]

    /// The namespaces served over DNS, with their domains and allowed clients.
    package let tenants: TenantSettings
    package let ttl: UInt32
    let minTTL: UInt32
    let priority: Int
    /// The SOA email address, or nil for `hostmaster` in each domain.
    let hostmaster: OwnerName?
    let local: OwnerName?
    package let ndots: Int
    package let pathPrefix: String
    let roundRobin: Bool
    let subtreeAnswers: Bool
    let flattensAliases: Bool
    let ptrNames: PTRNames
    /// The maximum size of a UDP response in bytes. `udpSizeLocal` applies to loopback and private networks.
    let udpSize: Int
    let udpSizeLocal: Int
    let stubZones: Bool
    package let localities: LocalityMap
    let protection: ProtectionConfiguration

    package init(_ values: SettingValues) throws(UserError) {
        listen = values.endpoints(DNSSettings.listen)
        threads = values.value(DNSSettings.threads)
        xdp = Set(values.list(DNSSettings.xdp)).subtracting(["off", "false"]).sorted()
        tenants = try TenantSettings(values)
        ttl = UInt32(values.value(DNSSettings.ttl) ?? 3_600)
        minTTL = UInt32(values.value(DNSSettings.minTTL) ?? 60)
        priority = values.value(DNSSettings.priority) ?? 10
        hostmaster = try Self.hostmaster(values)
        local = try values.domainName(DNSSettings.local)
        ndots = values.value(DNSSettings.ndots) ?? 2
        pathPrefix = values.value(DNSSettings.pathPrefix) ?? "skydns"
        roundRobin = values.value(DNSSettings.roundRobin) ?? true
        subtreeAnswers = values.value(DNSSettings.subtreeAnswers) ?? true
        flattensAliases = values.value(DNSSettings.flattenAliases) ?? false
        ptrNames = values.value(DNSSettings.ptrNames).flatMap(PTRNames.init) ?? .instance
        udpSize = values.value(DNSSettings.udpSize) ?? 1_232
        udpSizeLocal = max(udpSize, values.value(DNSSettings.udpSizeLocal) ?? 8_192)
        stubZones = values.value(DNSSettings.stubZones) ?? false
        localities = try LocalitySettings.map(values)
        protection = ProtectionConfiguration(values)
        try validate(values)
    }

    /// The first domain of the default namespace.
    package var domain: OwnerName { tenants.defaultTenant.domain }

    /// The registry's key layout: the path prefix, and the domains that belong to each namespace.
    package var layout: KeyLayout {
        KeyLayout(prefix: pathPrefix, domain: domain, tenants: tenants.all.map { ($0.namespace, $0.domains) })
    }

    /// Returns the configuration of the view, without any additional name scheme.
    func viewConfiguration(recursion: RecursionPolicy) -> ViewConfiguration {
        var view = ViewConfiguration(tenants.defaultTenant, others: tenants.additional)
        view.hostmaster = hostmaster
        view.ttl = ttl
        view.minTTL = minTTL
        view.priority = priority
        view.local = local
        view.ndots = ndots
        view.roundRobin = roundRobin
        view.subtreeAnswers = subtreeAnswers
        view.flattensAliases = flattensAliases
        view.ptrNames = ptrNames
        view.localities = localities
        view.use(recursion)
        return view
    }

    /// Converts the SOA email address to a domain name: the first `@` becomes a dot, and dots before it are escaped.
    private static func hostmaster(_ values: SettingValues) throws(UserError) -> OwnerName? {
        let setting = DNSSettings.hostmaster
        guard let address = values.value(setting) else { return nil }
        let parts = address.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        let local = parts.count == 2 ? parts[0].replacing(".", with: "\\.") + "." : ""
        do {
            return try OwnerName(local + (parts.last ?? ""))
        } catch {
            throw UserError(
                what: values.location(of: setting.spec.name),
                why: "\(PlainText.quoted(address)) is not a valid email address for the SOA record: \(error)",
                remedy: "use an address such as hostmaster@skydns.local")
        }
    }

    private func validate(_ values: SettingValues) throws(UserError) {
        guard pathPrefix.contains(where: { $0 != "/" }), pathPrefix.utf8.count <= 255 else {
            throw UserError(
                what: values.location(of: "path-prefix"),
                why: "\(PlainText.quoted(pathPrefix)) is not a valid key prefix",
                remedy: "use 1 to 255 bytes, such as skydns")
        }
    }
}
