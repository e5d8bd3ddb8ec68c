package import JSON
import RegistryStore

/// A health check definition in Consul's terms.
package struct ServiceCheck: Hashable, Sendable {
    package enum Probe: Hashable, Sendable {
        /// Passes if this URL returns any 2xx status.
        case http(url: String, method: String = "")
        /// Passes if `HOST:PORT` accepts connections.
        case tcp(String)
        /// gRPC's health service at `HOST:PORT`.
        case grpc(String, usesTLS: Bool = false)
        /// A TTL check: the instance must send a heartbeat within this time.
        case heartbeat(within: String)
    }

    package var probe: Probe
    /// A Go duration such as `10s`, like `timeout`. Empty selects the checker's default.
    package var interval: String
    package var timeout: String
    /// The status until the first result: `passing`, `warning` or `critical`. Empty means critical.
    package var initialStatus: String
    /// How long an instance may be unhealthy before it is deregistered. Empty means never.
    package var deregisterAfter: String
    /// Whether the probe accepts any TLS certificate.
    package var skipsVerification: Bool

    package init(
        _ probe: Probe, interval: String = "", timeout: String = "", initialStatus: String = "",
        deregisterAfter: String = "", skipsVerification: Bool = false
    ) {
        self.probe = probe
        self.interval = interval
        self.timeout = timeout
        self.initialStatus = initialStatus
        self.deregisterAfter = deregisterAfter
        self.skipsVerification = skipsVerification
    }

    /// Reads Registrator's check settings, such as `check_http`. If several kinds are set, the first in Registrator's
    /// order wins. Returns nil if there is no check or it is a script.
    ///
    /// - Parameters:
    ///   - variables: The `SERVICE_*` variables, by lowercased name without that prefix.
    ///   - address: The instance's `HOST:PORT`.
    package init?(words variables: [String: String], at address: String) {
        func variable(_ name: String) -> String { variables["check_" + name] ?? "" }
        guard let kind = Self.kind(variables) else { return nil }
        switch kind {
        case "http", "https":
            self.init(.http(url: "\(kind)://\(address)\(variable(kind))", method: variable(kind + "_method")))
        case "tcp": self.init(.tcp(address))
        case "grpc": self.init(.grpc(address, usesTLS: !variable("grpc_use_tls").isEmpty))
        case "ttl": self.init(.heartbeat(within: variable("ttl")))
        default: return nil
        }
        if kind != "ttl" {
            interval = variable("interval").isEmpty ? "10s" : variable("interval")
            timeout = variable("timeout")
            skipsVerification = !variable("tls_skip_verify").isEmpty
        }
        initialStatus = variable("initial_status")
        deregisterAfter = variable("deregister_after")
    }

    /// Returns the variable that requests a script check; nil if there is none or another kind takes precedence.
    package static func program(_ variables: [String: String]) -> String? {
        kind(variables).flatMap { ["cmd", "script"].contains($0) ? "SERVICE_CHECK_\($0.uppercased())" : nil }
    }

    private static func kind(_ variables: [String: String]) -> String? {
        ["http", "https", "cmd", "script", "ttl", "tcp", "grpc"].first { !(variables["check_" + $0] ?? "").isEmpty }
    }

    /// The check in the format of a Consul service registration.
    package var json: JSONValue {
        var fields: [(String, JSONValue)] = []
        func add(_ name: String, _ text: String) { if !text.isEmpty { fields.append((name, .string(text))) } }
        switch probe {
        case .http(let url, let method):
            add("HTTP", url)
            add("Method", method)
        case .tcp(let address): add("TCP", address)
        case .grpc(let address, let usesTLS):
            add("GRPC", address)
            if usesTLS { fields.append(("GRPCUseTLS", .bool(true))) }
        case .heartbeat(let time): add("TTL", time)
        }
        add("Interval", interval)
        add("Timeout", timeout)
        add("Status", initialStatus)
        add("DeregisterCriticalServiceAfter", deregisterAfter)
        if skipsVerification { fields.append(("TLSSkipVerify", .bool(true))) }
        return .object(fields)
    }
}
