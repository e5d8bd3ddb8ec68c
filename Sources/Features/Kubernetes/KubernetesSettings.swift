import Basics
import Discovery
import HTTPClient
import RegistryStore
package import Settings

/// The settings of `--catalog-kubernetes`.
package enum KubernetesSettings {
    package static let server = Setting(
        "catalog-kubernetes", "URL|in-cluster|FILE", .text, canBeOff: true, variables: [DropInVariable("A8_K8S_URL")],
        help: "Register Kubernetes services, from an API server URL, in-cluster, or a kubeconfig.")
    static let token = Setting(
        "catalog-kubernetes-token-file", "FILE", .path, note: "the service account token in a pod",
        variables: [.secret("A8_K8S_TOKEN")],
        help: "File with a bearer token for the API server; re-read for each request.")
    static let caBundle = Setting(
        "catalog-kubernetes-ca", "FILE", .path, note: "system CAs, or the service account CA in a pod",
        help: "CA bundle for verifying the API server (PEM).")
    static let namespaces = Setting(
        "catalog-kubernetes-namespace", "NAME", .text, note: "all", list: true, help: "Kubernetes namespaces to watch.")
    static let tags = Setting(
        "catalog-kubernetes-tags", "merged|version|labels", .oneOf("merged", "version", "labels"),
        note: "merged", help: "Tags: the version from pod labels or the pod name, from the name only, or all labels.")
    static let annotations = Setting(
        "catalog-kubernetes-annotations", "PREFIX", .text, note: "only annotations without a domain prefix", list: true,
        help: "Prefixes of additional pod annotations to copy into metadata.")
    static let dnsTTL = SourceSettings.dnsTTL(
        "catalog-kubernetes-dns-ttl", help: "TTL of DNS records for pods.")

    static let all = [
        server.spec, token.spec, caBundle.spec, namespaces.spec, tags.spec, annotations.spec, dnsTTL.spec,
    ]
    /// The settings that also apply to other features that connect to the API server.
    package static let connection = [token.spec, caBundle.spec, namespaces.spec]

    /// The maximum number of namespaces. Each needs its own watch connections.
    private static let maxNamespaces = 32

    /// Returns the validated Kubernetes namespaces to watch, sorted. An empty list means all.
    package static func watchedNamespaces(_ values: SettingValues) throws(UserError) -> [String] {
        let names = Set(texts(namespaces, values)).sorted()
        let location = values.location(of: namespaces.spec.name)
        for name in names where !KeyLayout.isLabel(name.utf8) || name.contains("_") {
            throw UserError(
                what: location, why: "\(PlainText.quoted(name)) is not a valid Kubernetes namespace",
                remedy: "use a name such as default")
        }
        guard names.count <= maxNamespaces else {
            throw UserError(
                what: location, why: "lists more than \(maxNamespaces) namespaces",
                remedy: "omit it to watch all namespaces")
        }
        return names
    }

    fileprivate static func texts(_ setting: Setting<String>, _ values: SettingValues) -> [String] {
        values.list(setting).filter { !["off", "false", ""].contains($0) }
    }
}

/// The validated settings of the Kubernetes source: which cluster to watch and how to register its services.
struct KubernetesConfiguration: Sendable {
    let access: KubernetesAccess
    /// The Kubernetes namespaces to watch, or empty for all.
    let namespaces: [String]
    let rules: KubernetesRules
    /// A hash of the cluster's identity and the namespaces, by which nodes recognise that they share this source.
    let scope: String

    /// Returns nil if no API server is configured.
    init?(_ values: SettingValues, account: ServiceAccount = .mounted) throws(UserError) {
        guard let text = SourceSettings.text(KubernetesSettings.server, values) else { return nil }
        access = try KubernetesAccess(text, setting: KubernetesSettings.server.spec, values, account: account)
        // Amalgam8's registry watches a single namespace and derives version tags from names, so its variable changes
        // those defaults.
        let isAmalgam8 = values.isFromDropInVariable(KubernetesSettings.server.spec)
        let named = try KubernetesSettings.watchedNamespaces(values)
        namespaces = named.isEmpty && isAmalgam8 ? ["default"] : named
        let tags = values.value(KubernetesSettings.tags).flatMap(KubernetesRules.Tags.init)
        rules = KubernetesRules(
            tags: tags ?? (isAmalgam8 ? .version : .merged),
            annotations: KubernetesSettings.texts(KubernetesSettings.annotations, values),
            dnsTTL: try SourceSettings.dnsTTL(KubernetesSettings.dnsTTL, values))
        scope = SHA256.hex(try access.identity() + Array(namespaces.joined(separator: ",").utf8), digits: 8)
    }
}
