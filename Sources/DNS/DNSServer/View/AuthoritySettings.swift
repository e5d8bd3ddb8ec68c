import DNSWire
import RegistryStore

/// The settings for the SOA and NS records that are not known until the server is running.
struct AuthoritySettings: Sendable {
    /// The addresses of this server, for the zones that name no name server. Empty until the sockets are bound.
    var serverAddresses: [ServiceHost] = []
    /// Whether zones can be transferred. A secondary rejects a zone that has no NS records.
    var allowsTransfers = false
    /// By apex.
    var soaOverrides: [[UInt8]: SOAOverride] = [:]
}

extension ServedZone.Authority {
    /// The name that the zone's NS record has if nothing else provides one: `ns.dns.<apex>`, or the MNAME of its name
    /// scheme.
    var defaultNameServer: [UInt8]? {
        scheme?.authority.mname ?? TreeName.make(labels: [Array("ns".utf8), Array("dns".utf8)], under: apex)
    }

    /// Returns the default name server as a list, which is empty unless `isNeeded`.
    func defaultNameServer(if isNeeded: Bool) -> [[UInt8]] { isNeeded ? defaultNameServer.map { [$0] } ?? [] : [] }

    /// Returns the SOA data that responses use.
    func applying(_ override: SOAOverride?) -> ServedZone.Authority {
        guard let override else { return self }
        return ServedZone.Authority(
            apex: apex, mname: mname, rname: rname, serial: override.serial,
            timers: (override.refresh ?? timers.0, override.retry ?? timers.1, override.expire ?? timers.2, timers.3),
            ttl: ttl, negativeTTL: negativeTTL, isDomain: isDomain, scheme: scheme, isKnown: isKnown)
    }
}

extension ViewConfiguration {
    /// Builds the zones that are served unless a file has the same apex: the registry domains and `localhost`.
    ///
    /// SkyDNS returns no NS record for its domain unless one is registered. The first domain therefore has a default
    /// name server only while it can be transferred.
    ///
    /// - Parameter others: The names that exist regardless of registrations and zone files.
    func builtInZones(
        _ domains: Domains, others: [[UInt8]], settings: AuthoritySettings, _ table: NameTable
    ) -> [ServedZone] {
        let zones = domains.all.map { name, _ in
            let authority = authority(of: name)
            let hasServer = !settings.serverAddresses.isEmpty && (name != domain.wire || settings.allowsTransfers)
            return ServedZone(authority, others: others + authority.defaultNameServer(if: hasServer), table: table)
        }
        return zones + (domains.isDomain(Localhost.name) ? [] : [Localhost.zone(table)])
    }
}
