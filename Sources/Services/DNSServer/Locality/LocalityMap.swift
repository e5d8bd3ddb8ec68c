package import DNSWire
package import RegistryStore

/// Locates clients and instances by the node's settings, and instances also by the addresses of the cluster's nodes.
package final class LocalityMap: Sendable {
    /// One value of `--locality-network`, or the address of a node.
    package struct Network: Sendable {
        package let network: IPNetwork
        package let locality: Locality
        /// A node's address locates no client, and only an instance that no other network contains.
        var isNodeAddress: Bool = false
    }

    package static let empty: LocalityMap = LocalityMap(node: nil, networks: [])

    package let node: Locality?
    /// The localities that clients can have, by their number in `table`. The first is that of the node.
    let clientLocalities: [Locality?]
    let table: NetworkTable
    /// Differs between maps that number their localities differently.
    let numbering: Int
    let networks: [Network]
    private let byZoneLabel: [String: [Locality]]
    private let byNodeAddress: [UInt128: Locality]

    init(node: Locality?, networks: [Network]) {
        var localities: [Locality?] = [node]
        var numbers: [Locality: Int] = [:]
        var rows: [NetworkTable.Row] = []
        var nodeAddresses: [UInt128: Locality] = [:]
        for row in networks {
            guard !row.isNodeAddress else {
                nodeAddresses[row.network.addressRange.lowerBound] = row.locality
                continue
            }
            let number: Int = numbers[row.locality] ?? localities.count
            if numbers.updateValue(number, forKey: row.locality) == nil { localities.append(row.locality) }
            rows.append((row.network.addressRange, number))
        }
        self.node = node
        self.networks = networks
        clientLocalities = localities
        table = NetworkTable(rows)
        numbering = localities.hashValue
        byZoneLabel = Dictionary(grouping: localities.compactMap(\.self), by: \.zoneLabel)
        byNodeAddress = nodeAddresses
    }

    /// Returns a map with the same settings, and these addresses of nodes.
    func replacing(nodeAddresses: [IPAddress: Locality]) -> LocalityMap {
        let rows: [Network] = nodeAddresses.compactMap { address, locality in
            IPNetwork.parse("\(address)").map { Network(network: $0, locality: locality, isNodeAddress: true) }
        }
        return LocalityMap(node: node, networks: networks.filter { !$0.isNodeAddress } + rows)
    }

    /// Whether an address can give an instance a locality.
    var locatesInstances: Bool { !networks.isEmpty }
    /// Whether a client can have another locality than the node.
    var locatesClients: Bool { clientLocalities.count > 1 }

    /// The localities that clients can have here or at another node.
    var knownLocalities: Set<Locality> { Set(networks.map(\.locality) + [node].compactMap(\.self)) }

    /// Whether the node or a network is in a zone with this label.
    func has(zone: String) -> Bool { byZoneLabel[zone] != nil }

    package func locality(ofClient address: IPAddress) -> Locality? { clientLocalities[table.number(of: address)] }

    /// Returns the network that locates an address, for an explanation. O(networks).
    package func network(containing address: IPAddress) -> Network? {
        networks.filter { !$0.isNodeAddress && $0.network.contains(address) }
            .max { $0.network.prefixLength < $1.network.prefixLength }
    }

    /// Returns the locality that an instance states, or else that of its address. Its zone is still bare if an etcd
    /// client or a node without a region has registered it.
    package func locality(of registration: Registration) -> Locality? {
        guard let stated = registration.instance?.locality else { return locality(ofHost: registration.host) }
        // A pod's region is that of the node that happens to write it, which may be elsewhere.
        if let network = locality(ofHost: registration.host), network.zone == stated.zone,
            network.region == stated.region || registration.instance?.kubernetesNamespace != nil
        {
            return network
        }
        return stated.withDefault(
            region: (locality(ofHost: registration.host) ?? node)?.region
                ?? byZoneLabel[stated.zoneLabel]?.map(\.region).min())
    }

    /// Gives a zone that a client has named the only region that has such a zone, or else the node's region.
    func completing(_ named: Locality, for selection: InstanceSelection) -> Locality {
        guard named.region.isEmpty else { return named }
        let label: String = named.zoneLabel
        let similar: [Locality] = selection.zones.filter { $0.zoneLabel == label } + (byZoneLabel[label] ?? [])
        let exact: [Locality] = similar.filter { $0.zone == named.zone }
        let known: Set<Locality> = Set(exact.isEmpty ? similar : exact)
        guard known.count != 1, let node else { return known.min { $0.description < $1.description } ?? named }
        return known.first { $0.region == node.region } ?? named.withDefault(region: node.region)
    }

    private func locality(ofHost host: ServiceHost) -> Locality? {
        guard locatesInstances else { return nil }
        let address: IPAddress
        switch host {
        case .ipv4(let number): address = IPAddress(ipv4: number)
        case .ipv6(let high, let low): address = IPAddress(high: high, low: low)
        case .name, .none: return nil
        }
        let number: Int = table.number(of: address)
        return number == 0 ? byNodeAddress[address.bits] : clientLocalities[number]
    }
}

extension Locality {
    /// The zone as it is written in a `ZoneName`.
    var zoneLabel: String { zone.utf8.contains(UInt8(ascii: ".")) ? String(zone.map { $0 == "." ? "-" : $0 }) : zone }
}
