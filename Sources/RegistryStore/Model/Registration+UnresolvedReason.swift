extension Registration {
    /// Why the registration does not resolve in DNS, or nil if it does.
    package var unresolvedReason: String? {
        if let drain = overlay?.drain ?? instance?.health?.drain {
            let summary = drain.host.map { "host \($0) is drained" } ?? "the instance is drained"
            return drain.reason.isEmpty ? summary : "\(summary): \(drain.reason)"
        }
        if let instance, !instance.isAnswering {
            if let health = instance.health, CommonAttributes.isUp(instance.ownerStatus) { return health.reason }
            return "status is \(instance.status), and only UP instances resolve"
        }
        guard host == .none, text.isEmpty else { return nil }
        let endpoint = instance?.endpoint ?? ""
        if case .unusable(let reason) = EndpointAddress(
            endpoint.isEmpty ? SkyDNSMessage.defaultEndpoint(host, port) : endpoint)
        {
            return "endpoint value: \(reason)"
        }
        return "the value has no host"
    }
}
