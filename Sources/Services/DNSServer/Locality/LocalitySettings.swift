import DNSWire
import RegistryStore
package import Settings

/// The settings that locate the node, its clients and instances.
package enum LocalitySettings {
    static let node = Setting(
        "locality", "REGION/ZONE", .locality,
        help: "Region and zone of this node, and of the DNS clients that no --locality-network includes.")
    static let network = Setting(
        "locality-network", "CIDR=REGION/ZONE", .localityNetwork, list: true, reloadable: true,
        help: "Locality of the DNS clients in a network, and of its instances that state none. The longest prefix wins."
    )

    /// All of them, in help order.
    package static let all: [SettingSpec] = [node.spec, network.spec]

    static func map(_ values: SettingValues) throws(UserError) -> LocalityMap {
        let networks: [LocalityMap.Network] = values.list(network)
        var seen: [ClosedRange<UInt128>: Locality] = [:]
        for row in networks {
            guard let other = seen.updateValue(row.locality, forKey: row.network.addressRange), other != row.locality
            else { continue }
            throw UserError(
                what: values.location(of: network.spec.name),
                why: "\(row.network) is assigned to both \(other) and \(row.locality)", remedy: "remove one of them")
        }
        return LocalityMap(node: values.value(node), networks: networks)
    }
}

extension ValueParser where Value == Locality {
    fileprivate static let locality = ValueParser(
        noun: "a region and a zone", example: "REGION/ZONE such as eu-west-1/eu-west-1a"
    ) { text in
        Locality(text).flatMap { $0.region.isEmpty || $0.zone.isEmpty ? nil : $0 }
    }
}

extension ValueParser where Value == LocalityMap.Network {
    fileprivate static let localityNetwork = ValueParser(
        noun: "a network and a locality", example: "CIDR=REGION/ZONE such as 10.1.0.0/16=eu-west-1/eu-west-1a"
    ) { text in
        let parts: [String] = text.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, let network = IPNetwork.parse(parts[0]),
            let locality = ValueParser<Locality>.locality.read(parts[1])
        else { return nil }
        return LocalityMap.Network(network: network, locality: locality)
    }
}
