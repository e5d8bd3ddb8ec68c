import Basics
import FoundationEssentials
import Settings

/// Finds the Docker or Podman engine that this user's command-line tools would use.
struct EngineLocator {
    /// An engine's URL and the variable that it came from, if any.
    struct Engine: Hashable {
        let url: String
        let variable: String?
    }

    enum SocketState {
        case missing, denied, accessible
    }

    private static let variables = [DockerClient.hostVariable, "CONTAINER_HOST"]

    private let environment: [String: String]
    /// The sockets to try, in order.
    private let sockets: [String]

    /// - Parameter preferredSockets: Paths to try before the standard ones.
    init(environment: [String: String] = ProcessEnvironment.environment, preferredSockets: [String] = []) {
        self.environment = environment
        // The XDG specification requires an absolute path.
        let runtimeDirectory = environment["XDG_RUNTIME_DIR"].flatMap { $0.hasPrefix("/") ? $0 : nil }
        let rootless = runtimeDirectory.map { [$0 + "/docker.sock", $0 + "/podman/podman.sock"] } ?? []
        sockets = preferredSockets + ["/var/run/docker.sock"] + rootless + ["/run/podman/podman.sock"]
    }

    /// Returns the engine that a variable selects, or else the first accessible socket. If there is none, it returns
    /// the first socket that exists, so that the connection error explains the missing permission.
    func find() -> Engine? { find(state: Self.state) }

    func find(state: (_ socket: String) -> SocketState) -> Engine? {
        for variable in Self.variables {
            if let url = environment[variable], !url.isEmpty { return Engine(url: url, variable: variable) }
        }
        let socket = sockets.first { state($0) == .accessible } ?? sockets.first { state($0) == .denied }
        return socket.map { Engine(url: "unix://" + $0, variable: nil) }
    }

    /// The error for a search without a result. `location` names the setting that requested the search.
    func notFoundError(at location: String) -> UserError {
        UserError(
            what: location,
            why: "found no Docker or Podman engine: \(Self.variables.joined(separator: " and ")) are not set, and "
                + "there is no socket at \(sockets.joined(separator: ", "))",
            remedy: "start the engine (rootless Podman: 'systemctl --user start podman.socket'), or pass its URL")
    }

    private static func state(of socket: String) -> SocketState {
        guard FileManager.default.fileExists(atPath: socket) else { return .missing }
        return EngineSocket(socket).refusal == nil ? .accessible : .denied
    }
}
