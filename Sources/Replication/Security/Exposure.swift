import DNSClient
import DNSWire
package import Memberlist
import NIOCore

/// Checks whether a node is reachable from public networks, and chooses its advertised address.
package enum Exposure {
    package static func isPrivate(_ address: GossipAddress) -> Bool { address.isInside(IPNetwork.privateUse) }

    /// Returns the addresses of this machine's interfaces, IPv4 first. Throws if they cannot be listed, because the
    /// node's exposure is then unknown.
    static func interfaces() throws -> [GossipAddress] {
        let addresses = try System.interfaceAddresses().compactMap { GossipAddress($0) }
        return addresses.filter { $0.ip.count == 4 } + addresses.filter { $0.ip.count == 16 }
    }

    /// Returns the address to advertise. For a wildcard bind, prefers a private address, then a public one, then
    /// loopback.
    static func advertised(for bind: GossipAddress, among interfaces: [GossipAddress]) -> GossipAddress {
        guard bind.isAny else { return bind }
        // An IPv4 socket cannot be reached over IPv6.
        let reachable = interfaces.filter { bind.ip.count == 16 || $0.ip.count == 4 }
        let others = reachable.filter { !isLoopback($0) && !isLinkLocal($0) }
        let best = others.first(where: isPrivate) ?? others.first ?? GossipAddress(127, 0, 0, 1, port: 0)
        return best.with(port: bind.port)
    }

    /// Returns the address that a node without `--advertise` advertises on this machine.
    package static func advertised(for bind: GossipAddress) -> GossipAddress {
        advertised(for: bind, among: (try? interfaces(if: bind)) ?? [])
    }

    /// Checks that a node without a key uses only private addresses.
    ///
    /// - Throws: `publicWithoutKey` with the first public address.
    package static func check(bind: GossipAddress, advertise: GossipAddress?) throws(GossipNodeError) {
        try check(bind: bind, advertise: advertise, among: try interfaces(if: bind))
    }

    /// Returns all interface addresses for a wildcard bind, and otherwise an empty list.
    static func interfaces(if bind: GossipAddress) throws(GossipNodeError) -> [GossipAddress] {
        guard bind.isAny else { return [] }
        do {
            return try interfaces()
        } catch {
            throw .cannotBind(bind, reason: "failed to list network interfaces: \(error)")
        }
    }

    static func check(bind: GossipAddress, advertise: GossipAddress?, among interfaces: [GossipAddress])
        throws(GossipNodeError)
    {
        let served = bind.isAny ? interfaces.filter { bind.ip.count == 16 || $0.ip.count == 4 } : [bind]
        if let open = (served + [advertise].compactMap { $0 }).first(where: { !isPrivate($0) }) {
            throw .publicWithoutKey(open.with(port: bind.port))
        }
    }

    package static func isLoopback(_ address: GossipAddress) -> Bool { address.isInside(IPNetwork.loopback) }

    private static func isLinkLocal(_ address: GossipAddress) -> Bool {
        address.ip.starts(with: [169, 254]) || address.ip.count == 16 && address.ip.starts(with: [0xfe, 0x80])
    }
}
