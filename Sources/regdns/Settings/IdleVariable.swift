/// A variable of a replaced program that asks for something that this server does not do. Its user hears so at the
/// start: there it worked.
struct IdleVariable: Sendable {
    let name: String
    /// Why it has no effect, and what does instead.
    let reason: String
    /// Whether a text asks for anything.
    let asks: @Sendable (String) -> Bool

    init(_ name: String, _ reason: String, asks: @escaping @Sendable (String) -> Bool = { _ in true }) {
        self.name = name
        self.reason = reason
        self.asks = asks
    }

    static let all = [
        IdleVariable(
            "SKYDNS_SYSTEMD",
            "systemd passed no sockets; set the listen address with --dns"
        ) {
            ValueForm<Bool>.boolean.read($0) == true
        },
        // Kubernetes gives every program a PROMETHEUS_PORT that is a URL, where a service has that name.
        IdleVariable("PROMETHEUS_PORT", metrics) { Int($0) != nil },
        IdleVariable("PROMETHEUS_PATH", metrics),
        IdleVariable("PROMETHEUS_NAMESPACE", metrics),
        IdleVariable("PROMETHEUS_SUBSYSTEM", metrics),
        IdleVariable("P2P_BOOTSTRAPS", "use --join to list cluster members"),
    ]

    private static let metrics = "metrics have fixed names and are served at /metrics on the --http port"

    /// What is to be told of an environment.
    static func notes(_ environment: [String: String]) -> [String] {
        all.compactMap { variable in
            guard let text = environment[variable.name], variable.asks(text) else { return nil }
            return "\(variable.name) has no effect: \(variable.reason)"
        }
    }
}
