import DNSWire
import NIOCore
import RegistryStore

/// The apex NS records of zones whose file has none, or that have no file.
///
/// A registry domain lists the keys below `ns.dns.<domain>`, as in SkyDNS. Without them, a zone has one NS record for
/// its *default name server*, which resolves to the addresses of this server.
extension Resolver {
    func apexNameServers(of zone: ServedZone, owner: [UInt8], _ lookup: inout Lookup) -> Sections {
        let registered = zone.authority.isDomain ? nameServerRecords(owner: owner, &lookup) : Sections()
        guard registered.answers.isEmpty, let server = defaultNameServer(of: zone) else { return registered }
        let hosts = zone.authority.isDomain ? registeredHosts(at: server, owner: owner, &lookup) : []
        guard hosts.isEmpty else { return Sections(answers: hosts) }
        lookup.notes?.note(.name, "The zone lists no name servers, so its NS record names this server.")
        return Sections(
            answers: [PlainRecord(owner: owner, type: .ns, ttl: zone.authority.ttl, data: .name(server))],
            additionals: localAddresses(of: server, &lookup) ?? [])
    }

    /// Returns NS records for the host names that are registered at or below the default name server. They make it an
    /// alias, which must not be the target of an NS record (RFC 2181 §10.3).
    private func registeredHosts(at server: [UInt8], owner: [UInt8], _ lookup: inout Lookup) -> [PlainRecord] {
        guard domains.mayShow(server, lookup.tenant), let node = names.node(of: server) else { return [] }
        var seen: Set<[UInt8]> = []
        return members(below: node, &lookup).compactMap { member in
            guard let alias = aliasRecord(of: member, owner: server), let host = alias.target,
                seen.insert(TreeName.folded(host)).inserted
            else { return nil }
            return PlainRecord(
                owner: owner, type: .ns, ttl: alias.ttl, deadlineSlot: alias.deadlineSlot, data: .name(host))
        }
    }

    /// Returns the addresses of this server if `location` is a default name server that has no records of its own.
    func defaultNameServerAddresses(at location: NameLocation, owner: [UInt8], types: Set<RRType>) -> [PlainRecord] {
        guard let file = location.file, !file.hasRecords, !types.isDisjoint(with: Self.addressTypes),
            defaultNameServer(of: file.zone) == file.node.name,
            location.dynamic?.records.contains(where: { Self.addressTypes.contains($0.type) }) != true
        else { return [] }
        return zones.authoritySettings.serverAddresses.compactMap { address in
            let type: RRType = if case .ipv4 = address { .a } else { .aaaa }
            guard types.contains(type), let data = address.recordData else { return nil }
            return PlainRecord(owner: owner, type: type, ttl: file.zone.authority.ttl, data: data)
        }
    }

    /// A zone that needs a default name server was built with that name.
    private func defaultNameServer(of zone: ServedZone) -> [UInt8]? {
        guard !zones.authoritySettings.serverAddresses.isEmpty, let name = zone.authority.defaultNameServer,
            zone.find(name, table) != nil, let apex = zone.find(zone.authority.apex, table), apex[.ns] == nil
        else { return nil }
        return name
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
        let bits = ClientAddress(socketAddress).bits
        switch socketAddress {
        case .v4: self = .ipv4(UInt32(truncatingIfNeeded: bits))
        case .v6: self = .ipv6(UInt64(truncatingIfNeeded: bits >> 64), UInt64(truncatingIfNeeded: bits))
        case .unixDomainSocket: return nil
        }
    }

    /// Whether the address is in fe80::/10, which is useless without an interface.
    fileprivate var isLinkLocal: Bool { if case .ipv6(let high, _) = self { high >> 54 == 0x3FA } else { false } }

    fileprivate var isRoutable: Bool {
        if case .ipv4(let address) = self { return address >> 24 != 127 }
        return self != .ipv6(0, 1) && !isLinkLocal
    }

    /// The data of its A or AAAA record, or nil if it is not an address.
    var recordData: PlainRecord.Data? {
        switch self {
        case .ipv4(let address): .ipv4(address)
        case .ipv6(let high, let low): .ipv6(high, low)
        case .name, .none: nil
        }
    }
}
