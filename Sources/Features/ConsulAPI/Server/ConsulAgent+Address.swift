import DNSClient
import NIOCore

extension ConsulAgent {
    /// Chooses the node's address if it has no `--advertise`. Services that register without an address get it too.
    ///
    /// Other machines use this address, so loopback is the last resort.
    ///
    /// - Parameters:
    ///   - listeners: The listen addresses in order of preference, without ports.
    ///   - gossip: The address at which other members reach this node, if it has joined a cluster.
    package static func defaultAddress(listeners: [String], gossip: String?) -> String {
        let specific = listeners.filter { !["0.0.0.0", "::"].contains($0) }
        var candidates = specific + [gossip].compactMap(\.self)
        if specific.isEmpty || specific.count < listeners.count {
            let addresses = (try? System.interfaceAddresses()) ?? []
            candidates += addresses.filter { $0.protocol == .inet }.compactMap(\.ipAddress)
        }
        let reachable = candidates.first { !$0.hasPrefix("127.") && $0 != "::1" }
        // Several nodes on one machine differ by their loopback addresses.
        return reachable ?? candidates.first { $0 != "127.0.0.1" && $0 != "::1" } ?? specific.first ?? "127.0.0.1"
    }
}
