package import DNSServer
package import DNSWire
package import FeatureAPI
import ServerRuntime
package import Settings

/// Serves the cluster DNS names of Kubernetes.
package struct KubernetesDNSFeature: Feature {
    package static let settings: [SettingHeading: [SettingSpec]] = [.dns: KubernetesDNSSettings.all]
    package static let domainSetting: Setting<String>? = KubernetesDNSSettings.domain

    /// Nil if cluster DNS is off.
    private let configuration: KubernetesDNSConfiguration?
    private var part: KubernetesDNSPart?

    package static func domain(_ values: SettingValues) throws(UserError) -> OwnerName? {
        try KubernetesDNSSettings.domain(values)
    }

    package init(_ values: SettingValues, plan: inout ServerPlan) throws(UserError) {
        try KubernetesDNSSettings.checkDomain(values, among: plan.servedDomains)
        configuration = try KubernetesDNSConfiguration(values)
        guard let configuration else { return }
        plan.borrowedSettings += configuration.sharedSettings
        plan.unusedMemory.remove(.kubernetesDNS)
    }

    package func warnings(_ values: SettingValues, plan: ServerPlan) -> [String] {
        KubernetesDNSConfiguration.warnings(configuration, values)
    }

    package mutating func prepare(_ server: Server) {
        let part = KubernetesDNSPart(configuration, context: server.context, clock: server.clock)
        self.part = part
        if let domain = part.domain { server.nameSchemes.append(domain) }
    }

    package func connect(_ server: Server, dns: DNSPart) {
        part?.attach(to: dns.view)
        server.add(part)
    }
}
