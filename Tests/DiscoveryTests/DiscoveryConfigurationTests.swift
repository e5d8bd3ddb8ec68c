import DNSServer
import Discovery
import DockerSource
import FeatureAPI
import FileSource
import Kubernetes
import SSDPSource
import Settings
import Testing

@testable import ConsulSource
@testable import EurekaAPI

@Suite("Discovery configuration")
struct DiscoveryConfigurationTests {
    private func configuration(_ flags: [String: String]) throws(UserError) -> DiscoveryConfiguration {
        try DiscoveryConfiguration(SettingValues(.sources, flags: flags.mapValues { [$0] }, environment: [:]))
    }

    @Test("No source is enabled by default")
    func defaults() throws {
        let discovery = try configuration([:])
        #expect(discovery.enabledCount == 0 && discovery.warnings.isEmpty)
    }

    @Test("A setting of a disabled source causes a warning that names the enabling flag")
    func disabledSources() throws {
        let discovery = try configuration([
            "catalog-docker-ttl": "5", "catalog-eureka-interval": "1s", "catalog-kubernetes-tags": "labels",
        ])
        #expect(
            discovery.warnings == [
                "--catalog-docker-ttl has no effect: --catalog-docker is not set",
                "--catalog-kubernetes-tags has no effect: --catalog-kubernetes is not set",
                "--catalog-eureka-interval has no effect: --catalog-eureka is not set",
            ])
    }

    @Test("Files are read by the check, not by parsing")
    func missingDirectory() throws {
        let discovery = try configuration(["catalog-files": "/nowhere"])
        #expect(discovery.enabledCount == 1)
        #expect(throws: UserError.self) { try discovery.check() }
    }
}

private enum AllSources: SettingSection {
    static let kinds: [any DiscoverySource.Type] = [
        FileDiscovery.self, DockerDiscovery.self, KubernetesDiscovery.self, EurekaDiscovery.self, ConsulDiscovery.self,
        SSDPDiscovery.self,
    ]
    static let title = "Sources"
    static let settings = kinds.flatMap { $0.settings } + [DNSSettings.domain.spec] + DNSSettings.responses
}

extension SettingTable {
    /// The settings of all sources.
    static let sources = SettingTable([AllSources.self])
}

/// The features of all sources.
struct DiscoveryConfiguration {
    private var features: [any Feature] = []
    private let values: SettingValues
    private var plan: ServerPlan
    private(set) var enabledCount = 0

    init(_ values: SettingValues) throws(UserError) {
        self.values = values
        plan = try ServerPlan(values, hostName: "h")
        plan.isOpen = false
        for kind in AllSources.kinds { try add(kind) }
    }

    private mutating func add<Source: DiscoverySource>(_ kind: Source.Type) throws(UserError) {
        let feature = try SourceFeature<Source>(values, plan: &plan)
        features.append(feature)
        if feature.source != nil { enabledCount += 1 }
    }

    var warnings: [String] { features.flatMap { $0.warnings(values, plan: plan) } }

    func check() throws -> [String] { try features.flatMap { try $0.checkFiles(values, plan: plan) } }
}
