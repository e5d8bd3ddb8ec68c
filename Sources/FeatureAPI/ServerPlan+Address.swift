import APISupport
import DNSClient
import DNSServer
package import DNSWire
import HealthChecks
import NIOCore
import RegistryService
import ServerRuntime
import Settings

extension ServerPlan {
    /// The address of this node in the Consul catalog, and of its services that have none.
    package var agentAddress: String {
        // Nodes that share a store have no gossip address, and their APIs may be on loopback.
        reachableAddress(among: http.endpoints + (store.externalName == nil ? [] : dns.listen))
    }

    /// The address that sources give to the instances on this machine. It prefers IPv4, and an address that other
    /// machines reach to one that only containers do.
    package var sourceAddress: String {
        let all: [SocketEndpoint] = dns.listen + http.endpoints
        let preferred = all.filter { ($0.host == "::" || !$0.host.contains(":")) && !ContainerBridges.contain($0.host) }
        let address: String = reachableAddress(among: preferred)
        return address.hasPrefix("127.") ? reachableAddress(among: all) : address
    }

    /// The addresses by which an instance is known to be on this machine, in ascending order.
    ///
    /// The machine's other interfaces do not count, because they can have addresses that it shares with other machines.
    /// Loopback counts only if the node has no better address.
    package var ownAddresses: [IPAddress] {
        let others: [String] =
            [sourceAddress] + [gossipAddress].compactMap(\.self) + hostAddresses
            + (http.endpoints + dns.listen).map(\.host).filter { !ContainerBridges.contain($0) }
        let reachable: [String] = others.filter { !$0.hasPrefix("127.") && !["::1", "0.0.0.0", "::"].contains($0) }
        return Set(([agentAddress] + reachable).compactMap { IPAddress(text: $0) }).sorted { $0.bits < $1.bits }
    }

    /// Returns the IP address at which other machines reach this one. Loopback is the last resort.
    ///
    /// - Parameter endpoints: The listen addresses to choose from without `--advertise`, in order of preference.
    private func reachableAddress(among endpoints: [SocketEndpoint]) -> String {
        if let advertisedAddress { return advertisedAddress }
        let listeners: [String] = endpoints.map(\.host)
        let specific = listeners.filter { !["0.0.0.0", "::"].contains($0) }
        var candidates = specific + [gossipAddress].compactMap(\.self)
        if specific.isEmpty || specific.count < listeners.count {
            let addresses = (try? System.interfaceAddresses()) ?? []
            candidates += addresses.filter { $0.protocol == .inet }.compactMap(\.ipAddress)
        }
        let reachable = candidates.first { !$0.hasPrefix("127.") && $0 != "::1" }
        // Several nodes on one machine differ by their loopback addresses.
        return reachable ?? candidates.first { $0 != "127.0.0.1" && $0 != "::1" } ?? specific.first ?? "127.0.0.1"
    }
}
