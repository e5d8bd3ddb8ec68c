import HTTPClient
import TLS

/// A client for the Docker Engine API, which Podman serves too. It uses the engine's default API version.
struct DockerClient: Sendable {
    /// The environment variable that selects the engine.
    static let hostVariable = "DOCKER_HOST"
    private static let maxResponseBytes = 64 << 20

    let origin: HTTPOrigin
    let agent: HTTPAgent

    /// Creates a long-lived client, which pools its connections.
    init(_ origin: HTTPOrigin, tls: ClientTLS?) {
        self.origin = origin
        agent = HTTPAgent(
            origin, tls: tls, settings: HTTPAgent.Settings(maxIdleConnections: 8, maxBodyBytes: Self.maxResponseBytes))
    }
}
