import HTTPServer

/// A feature of Consul that regdns does not implement. Requests that use one are rejected by its name.
struct UnsupportedFeature: Sendable {
    let name: String
    /// What to use instead, if anything.
    var advice: String?

    /// - Parameter user: The field or path that needs the feature.
    func error(_ status: HTTPStatus, usedBy user: String) -> APIError {
        APIError(
            status, "regdns does not support \(name)",
            detail: "requested by \(user)" + (advice.map { "; \($0)" } ?? ""))
    }

    static let connect = Self(name: "Connect (service mesh)")
    static let namespaces = Self(name: "Consul Enterprise namespaces", advice: "with --auth, the token selects one")
    static let partitions = Self(name: "admin partitions")
    static let peering = Self(name: "cluster peering")
    static let unixSockets = Self(name: "services on Unix sockets", advice: "set Address and Port")
    static let multiplePorts = Self(name: "services with several ports", advice: "register one service for each port")

    static let scriptChecks = Self(name: "script checks", advice: useHeartbeats)
    static let dockerChecks = Self(name: "Docker checks", advice: useHeartbeats)
    static let aliasChecks = Self(name: "alias checks", advice: useOtherCheck)
    static let osServiceChecks = Self(name: "OS service checks", advice: useHeartbeats)
    static let h2pingChecks = Self(name: "H2PING checks", advice: useOtherCheck)
    static let udpChecks = Self(name: "UDP checks", advice: useOtherCheck)
    static let tcpChecksWithTLS = Self(name: "TCP checks with TLS", advice: useOtherCheck)

    private static let useHeartbeats = "report the result to a TTL check instead"
    private static let useOtherCheck = "use a TTL, HTTP, TCP or GRPC check instead"
}

/// The errors for routes that regdns does not serve.
extension UnsupportedFeature {
    /// The path prefixes below `/v1/`.
    private static let routes: [(prefixes: [String], feature: UnsupportedFeature)] = [
        (
            [
                "connect", "agent/connect", "catalog/connect", "health/connect", "health/ingress",
                "catalog/gateway-services", "discovery-chain", "exported-services",
            ], connect
        ),
        (["config"], Self(name: "config entries")),
        (["query"], Self(name: "prepared queries")),
        (["event"], Self(name: "user events")),
        (["snapshot"], Self(name: "Consul snapshots", advice: "use `regdns backup` and `regdns restore`")),
        (["operator"], Self(name: "managing Raft, autopilot, the keyring or licenses")),
        (["namespace", "namespaces"], namespaces),
        (["partition", "partitions"], partitions),
        (["peering", "peerings"], peering),
        (["agent/metrics"], Self(name: "Consul's telemetry", advice: "use /metrics")),
        (["agent/monitor"], Self(name: "log streaming")),
        (["agent/host"], Self(name: "host information")),
        (["internal"], Self(name: "Consul's web UI and internal API")),
    ]

    /// Returns the error for a path below `/v1/` that belongs to an unsupported feature, or nil for any other path.
    static func error(forPath path: String) -> APIError? {
        func matches(_ prefix: String) -> Bool { path == prefix || path.hasPrefix(prefix + "/") }
        // Clients recognize this status and text, which Consul sends when its ACLs are off.
        if matches("acl") || matches("agent/token") {
            return APIError(.unauthorized, "ACL support disabled", detail: "")
        }
        for (prefixes, feature) in routes {
            if let prefix = prefixes.first(where: matches) { return feature.error(.notFound, usedBy: "/v1/\(prefix)") }
        }
        return nil
    }
}
