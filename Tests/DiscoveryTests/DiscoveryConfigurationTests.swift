import Catalogs
import DockerSource
import FileSource
import KubernetesSource
import RegistryMirrors
import SSDPSource
import Settings
import Testing

@Suite("Discovery configuration")
struct DiscoveryConfigurationTests {
    private func configuration(_ flags: [String: String]) throws(UserError) -> DiscoveryConfiguration {
        try DiscoveryConfiguration(SettingValues(.sources, flags: flags.mapValues { [$0] }, environment: [:]))
    }

    @Test("No source is enabled by default")
    func defaults() throws {
        let discovery = try configuration([:])
        #expect(discovery.sources.isEmpty && discovery.warnings.isEmpty && discovery.lateWarnings.isEmpty)
    }

    @Test("A setting of a disabled source causes a warning that names the enabling flag")
    func disabledSources() throws {
        let discovery = try configuration([
            "catalog-docker-ttl": "5", "catalog-eureka-interval": "1s", "catalog-kubernetes-tags": "labels",
        ])
        #expect(
            discovery.warnings == [
                "--catalog-docker-ttl has no effect: --catalog-docker is not set",
                "--catalog-eureka-interval has no effect: --catalog-eureka is not set",
            ])
        #expect(discovery.lateWarnings == ["--catalog-kubernetes-tags has no effect: --catalog-kubernetes is not set"])
    }

    @Test("Files are read by the check, not by parsing")
    func missingDirectory() throws {
        let discovery = try configuration(["catalog-files": "/nowhere"])
        #expect(discovery.sources.count == 1)
        #expect(throws: UserError.self) { try discovery.check() }
    }
}

private enum AllSources: SettingSection {
    static let kinds: [any DiscoverySource.Type] = [
        FileDiscovery.self, DockerDiscovery.self, KubernetesDiscovery.self, EurekaDiscovery.self, ConsulDiscovery.self,
        SSDPDiscovery.self,
    ]
    static let title = "Sources"
    static let settings = kinds.flatMap { $0.settings }
}

extension SettingTable {
    /// The settings of all sources.
    static let sources = SettingTable([AllSources.self])
}

extension DiscoveryConfiguration {
    /// Parses the settings of all sources.
    init(_ values: SettingValues) throws(UserError) {
        try self.init(AllSources.kinds, values, environment: SourceEnvironment(hostName: "h", reachableNamespaces: nil))
    }
}
