package import Memberlist
import NIOCore

/// Finds the new address of a node that listens on all interfaces, after its advertised address has disappeared.
///
/// It stays with the same interface and address family. While that interface is down, the machine's other addresses
/// are often those of container bridges, which no peer can reach.
package struct AddressFollower: Sendable {
    typealias Interface = (name: String, address: GossipAddress)

    private let bind: GossipAddress
    private let allowsPublic: Bool
    /// The interface on which the advertised address was last seen.
    private var interface: String?

    /// Returns nil unless `bind` is a wildcard address.
    package init?(bind: GossipAddress, allowsPublic: Bool) {
        guard bind.isAny else { return nil }
        self.bind = bind
        self.allowsPublic = allowsPublic
    }

    /// Returns the address to advertise instead of `current`, if that is gone and there is another.
    package mutating func replacement(for current: GossipAddress) -> GossipAddress? {
        // A failed listing is repeated with the next call.
        let devices: [NIONetworkDevice] = (try? System.enumerateDevices()) ?? []
        let interfaces: [Interface] = devices.compactMap { device in
            device.address.flatMap { GossipAddress($0) }.map { (device.name, $0) }
        }
        return replacement(for: current, among: interfaces)
    }

    mutating func replacement(for current: GossipAddress, among interfaces: [Interface]) -> GossipAddress? {
        if let present = interfaces.first(where: { $0.address.ip == current.ip }) {
            interface = present.name
            return nil
        }
        let candidates: [GossipAddress] = interfaces.filter { $0.name == interface }.map(\.address)
            .filter { $0.ip.count == current.ip.count && (allowsPublic || Exposure.isPrivate($0)) }
        let best: GossipAddress = Exposure.advertised(for: bind, among: candidates)
        return Exposure.isLoopback(best) ? nil : best
    }
}
