import DNSWire
import Discovery
package import Settings

/// The values of `KubernetesDNSSettings`, and the connection settings that it shares with `--catalog-kubernetes`.
package struct KubernetesDNSConfiguration: Sendable {
    let domain: OwnerName
    /// The TTL of records and negative responses, in seconds.
    let ttl: UInt32
    let access: KubernetesAccess
    /// The Kubernetes namespaces to serve, or empty for all.
    let namespaces: [String]
    /// Warnings about the connection, unless `--catalog-kubernetes` already reports them.
    private let connectionWarnings: [String]

    /// Returns nil unless `--kubernetes-dns` is set.
    package init?(_ values: SettingValues) throws(UserError) {
        guard let domain = try KubernetesDNSSettings.domain(values) else { return nil }
        self.domain = domain
        ttl = UInt32(values.value(KubernetesDNSSettings.ttl) ?? 5)
        namespaces = try KubernetesSettings.watchedNamespaces(values)
        if let text = SourceSettings.text(KubernetesDNSSettings.server, values) {
            access = try KubernetesAccess(text, setting: KubernetesDNSSettings.server.spec, values)
            connectionWarnings = access.warnings
        } else if let text = SourceSettings.text(KubernetesSettings.server, values) {
            access = try KubernetesAccess(text, setting: KubernetesSettings.server.spec, values)
            connectionWarnings = []
        } else {
            access = try Self.inClusterAccess(values)
            connectionWarnings = []
        }
    }

    private static func inClusterAccess(_ values: SettingValues) throws(UserError) -> KubernetesAccess {
        let setting = KubernetesDNSSettings.domain.spec
        do {
            return try KubernetesAccess("in-cluster", setting: setting, values)
        } catch {
            let location = values.location(of: setting.name)
            // Errors in a token file or CA bundle that the user has named already point to their own setting.
            guard error.what.hasPrefix(location) else { throw error }
            throw UserError(
                what: location, why: "cannot use the pod's service account: \(error.why)",
                remedy: "set --kubernetes-dns-server to the URL of the API server or the path of a kubeconfig")
        }
    }

    /// The settings of `--catalog-kubernetes` that also apply to cluster DNS.
    package var sharedSettings: [SettingSpec] { KubernetesSettings.connection }

    /// Returns warnings about unsafe settings, and about those that have no effect if `configuration` is nil.
    package static func warnings(_ configuration: Self?, _ values: SettingValues) -> [String] {
        configuration?.connectionWarnings
            ?? values.noEffectWarnings(
                [KubernetesDNSSettings.server.spec, KubernetesDNSSettings.ttl.spec],
                because: "--kubernetes-dns is not set")
    }
}
