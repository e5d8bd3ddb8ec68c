import APISupport
import ArgumentParser
import Files
import FoundationEssentials
import Settings

/// Locates the HTTP listener of the regdns server that runs as PID 1 of a container.
enum ContainerServer: Equatable {
    /// The process is a regdns server with this base URL.
    case at(url: String)
    /// The process is regdns in a mode without an HTTP API, such as its Registrator replacement.
    case none

    private static let maxBytes = 1 << 20

    /// Inspects the command line of PID 1. Returns nil if that process is not regdns.
    static func find() throws(UserError) -> Self? {
        guard let text = try? TextFile.read("/proc/1/cmdline", maxBytes: maxBytes) else { return nil }
        let commandLine = text.split(separator: 0, omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
        return try read(Array(commandLine.dropLast()))
    }

    /// Interprets the command line of a process that has the same environment as this one.
    static func read(_ line: [String]) throws(UserError) -> Self? {
        var line = line
        // `docker run --init` prepends an init program that forwards signals.
        if let end = line.firstIndex(of: "--"), line.first?.hasSuffix("init") == true { line.removeFirst(end + 1) }
        guard let program = line.first?.split(separator: "/").last else { return nil }
        var arguments = Array(line.dropFirst())
        if let (replaced, programArguments) = ReplacedProgram.called(by: line) {
            guard let settings = try replaced.settings(programArguments) else { return ContainerServer.none }
            arguments = settings
        } else if program != "regdns" {
            return nil
        }
        guard arguments.first == "serve", let command = try? ServeCommand.parse(Array(arguments.dropFirst())) else {
            return ContainerServer.none
        }
        return .at(url: try url(command.options.resolve(environment: ProcessEnvironment.environment)))
    }

    static func url(_ values: SettingValues) throws(UserError) -> String {
        let listeners = values.list(HTTPSettings.http).compactMap { listener -> SocketEndpoint? in
            if case .endpoint(let endpoint) = listener, endpoint.port != 0 { endpoint } else { nil }
        }
        guard let listener = listeners.first(where: \.isLoopback) ?? listeners.first else {
            throw UserError(
                what: values.location(of: HTTPSettings.http.spec.name), why: "has no fixed port to check",
                remedy: "select the server with --server, or set a port in --http")
        }
        let host =
            switch listener.host {
            case "0.0.0.0": "127.0.0.1"
            case "::": "[::1]"
            default: listener.isIPv6 ? "[\(listener.host)]" : listener.host
            }
        let isSecure = [HTTPSettings.tlsCertificate, HTTPSettings.tlsCAKey].contains { values.value($0) != nil }
        return "\(isSecure ? "https" : "http")://\(host):\(listener.port)"
    }
}
