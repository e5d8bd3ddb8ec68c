import DNSWire
package import Memberlist
package import NIOCore
import NIOPosix

/// The DNS lookups used to resolve seeds.
package struct NameLookup: Sendable {
    /// Returns a name's SRV targets in order of preference, or an empty list.
    package var services: @Sendable (_ name: String) async throws -> [(host: String, port: UInt16)]
    /// The IP addresses of a host.
    package var addresses: @Sendable (_ host: String) async throws -> [[UInt8]]

    package init(
        services: @escaping @Sendable (_ name: String) async throws -> [(host: String, port: UInt16)],
        addresses: @escaping @Sendable (_ host: String) async throws -> [[UInt8]]
    ) {
        self.services = services
        self.addresses = addresses
    }

    /// Returns a lookup that queries DNS servers, and also the system resolver for host addresses.
    ///
    /// - Parameter servers: The servers to try in order. If empty, no SRV records are found. Evaluated for each lookup,
    ///   because the servers change with the network.
    package static func system(servers: @autoclosure @escaping @Sendable () -> [SocketAddress]) -> NameLookup {
        NameLookup(
            services: { try await SeedResolver(servers: servers()).services($0) },
            addresses: { host in
                let system: [[UInt8]] = await resolved(host)
                do {
                    let found = try await SeedResolver(servers: servers()).addresses(host)
                    return found + system.filter { !found.contains($0) }
                } catch _ where !system.isEmpty {
                    // The hosts file or a search domain has the name.
                    return system
                }
            })
    }

    /// Returns all results of `getaddrinfo`. The first one is often IPv6, although the seed listens only on IPv4.
    private static func resolved(_ host: String) async -> [[UInt8]] {
        let resolver = NIORandomizedDNSResolver(loop: MultiThreadedEventLoopGroup.singleton.any())
        let both = resolver.initiateAQuery(host: host, port: 1).and(resolver.initiateAAAAQuery(host: host, port: 1))
        // A seed's name need not exist yet, and the joiner looks it up again.
        guard let (ipv4, ipv6) = try? await both.get() else { return [] }
        return (ipv4 + ipv6).compactMap { GossipAddress($0)?.ip }
    }

    // MARK: Seeds

    /// Resolves a `--join-dns` name to the addresses of its SRV targets, or to its own addresses if it has no SRV
    /// records.
    package func members(named name: Seed) async throws -> [GossipAddress] {
        switch name {
        case .address(let address): return [address]
        case .host(let host, let port):
            let services = try await services(host)
            guard services.isEmpty else {
                var found: [GossipAddress] = []
                for service in services.prefix(GossipJoiner.maxAddresses) {
                    found += try await addresses(of: service.host, port: service.port)
                }
                return found
            }
            return try await addresses(of: host, port: port)
        }
    }

    /// Resolves a `--join` seed.
    package func addresses(of seed: Seed) async throws -> [GossipAddress] {
        switch seed {
        case .address(let address): [address]
        case .host(let host, let port): try await addresses(of: host, port: port)
        }
    }

    private func addresses(of host: String, port: UInt16) async throws -> [GossipAddress] {
        if let address = GossipAddress(ipText: host, port: port) { return [address] }
        return try await addresses(host).compactMap { GossipAddress(ip: $0, port: port) }
    }
}
