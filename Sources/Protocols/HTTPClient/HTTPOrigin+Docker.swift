extension HTTPOrigin {
    /// Parses a `DOCKER_HOST` value such as `unix:///run/docker.sock` or `tcp://10.0.0.1:2375`, or returns nil.
    ///
    /// - Parameter isSecure: Whether `tcp` implies TLS.
    package static func dockerHost(_ host: String, isSecure: Bool = false) -> HTTPOrigin? {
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
