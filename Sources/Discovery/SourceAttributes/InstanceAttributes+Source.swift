import JSON

/// Qualifiers are the labels between the service and the domain in an instance's additional DNS names.
extension InstanceAttributes {
    private static let namespaceMember = "kubernetes_namespace"

    /// Returns the `extra` JSON for an instance discovered in a Kubernetes namespace.
    package static func extra(kubernetesNamespace name: String) -> [UInt8] {
        JSONValue.object([(namespaceMember, .string(name))]).serialized()
    }

    /// The Kubernetes namespace in which a source discovered the instance, or nil for all other instances.
    package var kubernetesNamespace: String? {
        // Fast path: this runs for every change, and most instances have no such data.
        guard let extra, CatalogOrigin.mayBe(origin) else { return nil }
        return (try? JSONValue.parse(extra))?.member(Self.namespaceMember)?.stringValue
    }

    /// The tags (as in `web.v1.skydns.local`) and the Kubernetes namespace (as in `web.shop.skydns.local`).
    package var qualifiers: [String] {
        guard let namespace = kubernetesNamespace, !namespace.isEmpty, !tags.contains(namespace) else { return tags }
        return tags + [namespace]
    }
}
