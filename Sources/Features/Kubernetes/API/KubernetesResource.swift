package import JSON

/// A kind of Kubernetes object, in one namespace or in all of them, that can be listed and watched.
package struct KubernetesResource: Hashable, Sendable {
    /// The API group's path prefix, such as `/api/v1` or `/apis/discovery.k8s.io/v1`.
    let group: String
    /// The resource name used in URLs and RBAC roles, such as `endpointslices`.
    package let plural: String
    /// The Kubernetes namespace, or nil for all namespaces.
    package let namespace: String?
    /// Whether to request only the objects' metadata.
    var isMetadataOnly = false
    /// Whether the caller can work without these objects. A response that has no `items` then counts as empty.
    var isOptional = false

    static let slicesGroup = "/apis/discovery.k8s.io"

    var path: String { group + (namespace.map { "/namespaces/\($0)" } ?? "") + "/" + plural }

    /// The metadata of all namespaces.
    package static let namespaces = Self(group: "/api/v1", plural: "namespaces", namespace: nil, isMetadataOnly: true)

    package static func services(in namespace: String? = nil, isOptional: Bool = false) -> Self {
        Self(group: "/api/v1", plural: "services", namespace: namespace, isOptional: isOptional)
    }

    package static func endpointSlices(in namespace: String? = nil, version: String = "v1") -> Self {
        Self(group: "\(slicesGroup)/\(version)", plural: "endpointslices", namespace: namespace)
    }

    static func endpoints(in namespace: String? = nil) -> Self {
        Self(group: "/api/v1", plural: "endpoints", namespace: namespace)
    }

    /// The metadata of pods, which is a small part of their size.
    static func podMetadata(in namespace: String? = nil) -> Self {
        Self(group: "/api/v1", plural: "pods", namespace: namespace, isMetadataOnly: true, isOptional: true)
    }
}

/// Reads one API object and returns the parts that the caller needs.
package typealias KubernetesDecoder<Object> = @Sendable (inout JSONReader) throws(JSONError) -> Object
