import Basics
import Settings

/// The destination of `--dnstap` messages.
enum DnstapDestination: Hashable, Sendable, CustomStringConvertible {
    case off
    /// A collector on a Unix domain socket.
    case socket(path: String)
    /// A collector on a TCP port.
    case network(host: String, port: Int)
    case file(path: String)

    /// Parses `off`, `unix:PATH`, `HOST:PORT` or a file path. A file path must contain a slash or have no colon.
    static func parse(_ text: String) -> DnstapDestination? {
        if text == "off" { return .off }
        if text.hasPrefix("unix:") {
            // Also accept the URL form `unix:///run/…`.
            let path = text.dropFirst(5).drop { $0 == "/" }
            guard !path.isEmpty else { return nil }
            return .socket(path: text.dropFirst(5).first == "/" ? "/" + path : String(path))
        }
        if text.contains("/") || !text.contains(":") { return text.isEmpty ? nil : .file(path: text) }
        guard let colon = text.lastIndex(of: ":"), let port = Int(text[text.index(after: colon)...]),
            1...65_535 ~= port
        else { return nil }
        var host = text[..<colon]
        if host.first == "[", host.last == "]" {
            host = host.dropFirst().dropLast()
        } else if host.contains(":") {
            return nil
        }
        return host.isEmpty ? nil : .network(host: String(host), port: port)
    }

    var description: String {
        switch self {
        case .off: "off"
        case .socket(let path): "unix:\(path)"
        case .network(let host, let port): HostPort.text(host, port)
        case .file(let path): path
        }
    }
}

extension ValueParser where Value == DnstapDestination {
    static let dnstap = ValueParser(
        noun: "a dnstap destination", example: "unix:/run/dnstap.sock, HOST:PORT, the path of a file, or off",
        read: DnstapDestination.parse)
}
