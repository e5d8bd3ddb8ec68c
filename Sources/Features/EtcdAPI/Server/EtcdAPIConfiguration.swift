import FoundationEssentials
package import Settings

/// The validated settings of the etcd API.
package struct EtcdAPIConfiguration: Sendable {
    /// The listen addresses of the etcd port. Empty if the port is off.
    package let endpoints: [SocketEndpoint]
    /// The client URLs in the etcd member list. If empty, the address that the client connected to is used.
    package let advertisedURLs: [String]
    /// Whether `--etcd-compare` is `local`.
    package let comparesLocally: Bool

    package init(_ values: SettingValues) {
        endpoints = values.endpoints(EtcdSettings.etcd)
        advertisedURLs = values.list(EtcdSettings.advertise)
        comparesLocally = values.value(EtcdSettings.compare) == "local"
    }

    /// The host names and addresses in `advertisedURLs`.
    package var advertisedHosts: [String] { advertisedURLs.compactMap { URLComponents(string: $0)?.bareHost } }
}
