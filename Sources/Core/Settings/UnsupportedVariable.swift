/// An environment variable of a replaced program that regdns does not support. Setting it causes a warning at startup,
/// because the user expects it to work.
struct UnsupportedVariable: Sendable {
    let name: String
    /// Why the variable has no effect, and what to use instead.
    let reason: String
    /// Returns whether a value enables anything, and so deserves a warning.
    let isEnabledBy: @Sendable (String) -> Bool

    init(_ name: String, _ reason: String, isEnabledBy: @escaping @Sendable (String) -> Bool = { _ in true }) {
        self.name = name
        self.reason = reason
        self.isEnabledBy = isEnabledBy
    }

    static let all = [
        UnsupportedVariable(
            "SKYDNS_SYSTEMD",
            "systemd passed no sockets; set the listen address with --dns"
        ) {
            ValueParser<Bool>.boolean.read($0) == true
        },
        // If a Kubernetes service is named `prometheus`, every pod gets a `PROMETHEUS_PORT` that holds a URL.
        UnsupportedVariable("PROMETHEUS_PORT", metrics) { Int($0) != nil },
        UnsupportedVariable("PROMETHEUS_PATH", metrics),
        UnsupportedVariable("PROMETHEUS_NAMESPACE", metrics),
        UnsupportedVariable("PROMETHEUS_SUBSYSTEM", metrics),
        UnsupportedVariable("P2P_BOOTSTRAPS", "use --join to list cluster members"),
    ]

    private static let metrics = "metrics have fixed names and are served at /metrics on the --http port"

    /// Returns a warning for each unsupported variable in `environment`.
    static func notes(_ environment: [String: String]) -> [String] {
        all.compactMap { variable in
            guard let text = environment[variable.name], variable.isEnabledBy(text) else { return nil }
            return "\(variable.name) has no effect: \(variable.reason)"
        }
    }
}
