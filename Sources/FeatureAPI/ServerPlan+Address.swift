import DNSClient
import NIOCore
import ServerRuntime
package import Settings

extension ServerPlan {
    /// Returns the IP address at which other machines reach this one. Loopback is the last resort.
    ///
    /// - Parameter endpoints: The listen addresses to choose from without `--advertise`, in order of preference.
    package func reachableAddress(among endpoints: [SocketEndpoint]) -> String {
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
