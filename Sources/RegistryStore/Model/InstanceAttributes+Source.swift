import JSON

/// The names of the fields that sources set in `InstanceAttributes.extra`. They are stored and replicated, so they
/// must not change.
private enum ExtraField {
    static let namespace = "kubernetes_namespace"
    static let hostName = "kubernetes_hostname"
    static let portNames = "kubernetes_ports"
}

extension InstanceAttributes {
    /// Returns the `extra` JSON for a Kubernetes endpoint with a host name, which may be empty, and named ports.
    package static func extra(
        kubernetesNamespace name: String, hostName: String = "", portNames: [String] = [], locality: Locality? = nil
    ) -> [UInt8] {
        var fields: [(String, JSONValue)] = [(ExtraField.namespace, .string(name))]
        if let locality { fields.insert((Property.locality.rawValue, .string(locality.description)), at: 0) }
        if !hostName.isEmpty { fields.append((ExtraField.hostName, .string(hostName))) }
        if !portNames.isEmpty { fields.append((ExtraField.portNames, .array(portNames.map { .string($0) }))) }
        return JSONValue.object(fields).serialized()
    }

    /// The host name of a Kubernetes endpoint, such as `db-0` in a StatefulSet. It stays the same when the pod is
    /// replaced.
    package var kubernetesHostName: String? { sourceField(ExtraField.hostName)?.stringValue }

    /// The names that a Kubernetes service gives to the instance's port.
    package var kubernetesPortNames: [String] {
        sourceField(ExtraField.portNames)?.arrayValue?.compactMap(\.stringValue) ?? []
    }

    /// The Kubernetes namespace in which a source discovered the instance, or nil for all other instances.
    package var kubernetesNamespace: String? { sourceField(ExtraField.namespace)?.stringValue }

    private func sourceField(_ name: String) -> JSONValue? {
        extra != nil && SourceOrigin.mayBe(origin) ? field(named: name) : nil
    }

    /// The labels between the service and the domain in the instance's additional DNS names: the tags (as in
    /// `web.v1.skydns.local`) and the Kubernetes namespace (as in `web.shop.skydns.local`).
    package var qualifiers: [String] {
        guard let namespace = kubernetesNamespace, !namespace.isEmpty, !tags.contains(namespace) else { return tags }
        return tags + [namespace]
    }
}

extension Entry {
    /// The endpoint as it was registered, or else the host and port.
    package var endpointText: String {
        if let endpoint = instance?.endpoint, !endpoint.isEmpty { return endpoint }
        guard let registration else { return "" }
        return SkyDNSMessage.defaultEndpoint(registration.host, registration.port)
    }
}
