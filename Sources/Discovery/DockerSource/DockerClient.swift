import Basics
package import HTTPClient
package import Settings
package import TLS

/// A client for the Docker Engine API, which Podman serves too. It uses the engine's default API version.
package struct DockerClient: Sendable {
    /// The environment variable that selects the engine.
    static let hostVariable = "DOCKER_HOST"
    private static let maxResponseBytes = 64 << 20

    package let origin: HTTPOrigin
    package let agent: HTTPAgent

    /// Creates a long-lived client, which pools its connections.
    package init(_ origin: HTTPOrigin, tls: ClientTLS?) {
        self.origin = origin
        agent = HTTPAgent(
            origin, tls: tls, settings: HTTPAgent.Settings(maxIdleConnections: 8, maxBodyBytes: Self.maxResponseBytes))
    }

    /// Creates a client for a single command. It connects to the engine in `DOCKER_HOST`, or to the local socket if the
    /// variable is not set.
    package init(environment: [String: String] = ProcessEnvironment.environment) throws(UserError) {
        let host = environment[Self.hostVariable].flatMap { $0.isEmpty ? nil : $0 } ?? "unix:///var/run/docker.sock"
        let usesTLS = environment["DOCKER_TLS_VERIFY"]?.isEmpty == false
        guard !usesTLS, let origin = Self.origin(host), !origin.isSecure else {
            throw UserError(
                what: Self.hostVariable,
                why: "\(PlainText.quoted(host)) is not a Unix socket or a TCP address without TLS",
                remedy: "omit -content-id to use the Docker CLI")
        }
        self.origin = origin
        agent = HTTPAgent(origin, settings: HTTPAgent.Settings(maxIdleConnections: 0))
    }

    /// Parses a `DOCKER_HOST` value such as `unix:///run/docker.sock` or `tcp://10.0.0.1:2375`, or returns nil.
    ///
    /// - Parameter isSecure: Whether `tcp` implies TLS.
    package static func origin(_ host: String, isSecure: Bool = false) -> HTTPOrigin? {
        // Podman also accepts `unix:/path`.
        if host.hasPrefix("unix:/"), !host.hasPrefix("unix://") {
            return HTTPOrigin(socket: String(host.dropFirst("unix:".count)))
        }
        guard let delimiter = host.firstRange(of: "://") else { return nil }
        let rest = host[delimiter.upperBound...]
        switch host[..<delimiter.lowerBound] {
        case "unix": return rest.hasPrefix("/") ? HTTPOrigin(socket: String(rest)) : nil
        case "tcp", "http": return HTTPURL((isSecure ? "https://" : "http://") + rest)?.origin
        case "https": return HTTPURL(host)?.origin
        default: return nil
        }
    }
}
