import NIOCore
package import RegistryStore
import Settings
import Synchronization

/// The addresses of the machine that the server runs on.
package enum MachineAddresses: Hashable, Sendable {
    case listed(Set<ServiceHost>)
    /// Those of the network interfaces, which can change while the server runs.
    case interfaces

    /// Listing the interfaces is too slow to repeat for each probe.
    private static let cacheDuration = Duration.seconds(1)
    private static let cache = Mutex<(hosts: Set<ServiceHost>, expiry: ContinuousClock.Instant)?>(nil)

    /// Returns the hosts that are on this machine: its addresses and name, loopback, and its container bridges.
    package static func localOnes(among hosts: Set<String>) -> Set<String> {
        func firstLabel(_ name: String) -> String { name.prefix { $0 != "." }.lowercased() }
        let (bridges, name) = (ContainerBridges.ofThisMachine(), firstLabel(ProcessEnvironment.hostName))
        return hosts.filter { text in
            let host = ServiceHost(text: text)
            if host.isLoopback { return true }
            return host.isName
                ? firstLabel(text) == name : interfaces.contains(host) || bridges.contains { $0.contains(host) }
        }
    }

    func contains(_ address: ServiceHost) -> Bool {
        if case .listed(let hosts) = self { return hosts.contains(address.canonical) }
        return Self.cache.withLock { cache in
            if let cache, ContinuousClock.now < cache.expiry { return cache.hosts.contains(address.canonical) }
            let texts = ((try? System.enumerateDevices()) ?? []).compactMap { $0.address?.ipAddress }
            let hosts = Set(texts.map { ServiceHost(text: $0).canonical })
            cache = (hosts, ContinuousClock.now + Self.cacheDuration)
            return hosts.contains(address.canonical)
        }
    }
}
