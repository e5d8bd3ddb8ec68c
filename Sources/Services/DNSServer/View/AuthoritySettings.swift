import DNSWire
import NIOCore
package import RegistryStore

/// The settings for the SOA and NS records that are not known until the server is running.
package struct AuthoritySettings: Sendable {
    /// The addresses of this server, for the zones that name no name server. Empty until the sockets are bound.
    package var serverAddresses: [ServiceHost] = []
    /// Whether zones can be transferred. A secondary rejects a zone that has no NS records.
    package var allowsTransfers = false
    package var allowsUpdates = false
    /// By apex.
    package var soaOverrides: [[UInt8]: SOAOverride] = [:]
    /// The limit on the negative TTL of every zone, in seconds.
    var maxNegativeTTL: UInt32 = .max
}

extension ServedZone.Authority {
    /// Creates the SOA of a domain that has no zone file. Its negative TTL is the last of `timers`.
    ///
    /// - Parameters:
    ///   - server: The labels of the primary name server below the apex.
    ///   - mailbox: Nil for `hostmaster` below the apex.
    package init(
        apex: [UInt8], server: [String] = ["ns", "dns"], mailbox: [UInt8]? = nil,
        timers: (UInt32, UInt32, UInt32, UInt32),
        ttl: UInt32, isDomain: Bool
    ) {
        func name(_ labels: [String]) -> [UInt8] {
            TreeName.make(labels: labels.map { Array($0.utf8) }, under: apex) ?? apex
        }
        self.init(
            apex: apex, mname: name(server), rname: mailbox ?? name(["hostmaster"]), serial: nil, timers: timers,
            ttl: ttl, negativeTTL: timers.3, isDomain: isDomain)
    }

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
        var soa = self
        soa.serial = override.serial
        soa.timers = (override.refresh ?? timers.0, override.retry ?? timers.1, override.expire ?? timers.2, timers.3)
        return soa
    }
}

extension ViewConfiguration {
    /// Builds the zones that are served unless a file has the same apex: the registry domains and `localhost`.
    ///
    /// SkyDNS returns no NS record for its domain unless one is registered. The first domain therefore has a default
    /// name server only while transfers or updates are on, neither of which SkyDNS has.
    ///
    /// - Parameter others: The names that exist regardless of registrations and zone files.
    func builtInZones(
        _ domains: Domains, others: [[UInt8]], settings: AuthoritySettings, _ table: NameTable
    ) -> [ServedZone] {
        let zones = domains.all.map { name, _ in
            let authority = authority(of: name)
            let needsServer = name != domain.wire || settings.allowsTransfers || settings.allowsUpdates
            let hasServer = needsServer && !settings.serverAddresses.isEmpty
            return ServedZone(authority, others: others + authority.defaultNameServer(if: hasServer), table: table)
        }
        return zones + (domains.isDomain(Localhost.name) ? [] : [Localhost.zone(table)])
    }
}

extension DNSView {
    /// The number of addresses that a default name server has at most.
    private static let maxServerAddresses = 8

    /// Sets the addresses of the default name servers from the addresses that the server listens on. A wildcard address
    /// stands for the addresses of all interfaces. Loopback addresses are used only if there are no others.
    func setServerAddresses(listening: [SocketAddress], interfaces: [SocketAddress]) {
        let local = interfaces.compactMap(ServiceHost.init(socketAddress:))
        var addresses: [ServiceHost] = []
        for address in listening.compactMap(ServiceHost.init(socketAddress:)) {
            switch address {
            case .ipv4(0): addresses += local.filter { if case .ipv4 = $0 { true } else { false } } + [.loopback]
            case .ipv6(0, 0): addresses += local + [.ipv6(0, 1)]
            default: addresses.append(address)
            }
        }
        var seen: Set<ServiceHost> = []
        addresses = addresses.filter { seen.insert($0).inserted }
        let routable = addresses.filter(\.isRoutable)
        let chosen = routable.isEmpty ? addresses.filter { !$0.isLinkLocal } : routable
        changeAuthority(rebuilding: true) { $0.serverAddresses = Array(chosen.prefix(Self.maxServerAddresses)) }
    }
}

extension ServiceHost {
    fileprivate static var loopback: ServiceHost { .ipv4(0x7F00_0001) }

    fileprivate init?(socketAddress: SocketAddress) {
        let address = IPAddress(socketAddress)
        switch socketAddress {
        case .v4: self = address.host
        case .v6: self = .ipv6(address.high, address.low)
        case .unixDomainSocket: return nil
        }
    }

    /// Whether the address is in fe80::/10, which is useless without an interface.
    fileprivate var isLinkLocal: Bool { if case .ipv6(let high, _) = self { high >> 54 == 0x3FA } else { false } }

    fileprivate var isRoutable: Bool {
        if case .ipv4(let address) = self { return address >> 24 != 127 }
        return self != .ipv6(0, 1) && !isLinkLocal
    }
}
