import Catalogs
import DNSServer
import DockerSource
import FileSource
import KubernetesSource
import RegistryMirrors
import SSDPSource
import Settings

/// The kinds of source that the server supports, and their section in the help.
enum DiscoverySources: SettingSection {
    /// In the order of the help, the status and the metrics.
    static let all: [any DiscoverySource.Type] = [
        FileDiscovery.self,
        DockerDiscovery.self,
        KubernetesDiscovery.self,
        EurekaDiscovery.self,
        ConsulDiscovery.self,
        SSDPDiscovery.self,
    ]

    static let title = "Discovery sources"
    static let settings = all.flatMap { $0.settings }
}

/// Lets sources report to the DNS server which services exist without instances, and whether they have loaded. Only the
/// Kubernetes source does either.
extension DNSView: SourceNameView {
    package func setSourceService(_ name: String, namespace: String, exists: Bool) {
        setKubernetesService(name, namespace: namespace, exists: exists)
    }

    package func setSourceLoaded(_ isLoaded: Bool) { setAwaitsSource(!isLoaded) }
}
