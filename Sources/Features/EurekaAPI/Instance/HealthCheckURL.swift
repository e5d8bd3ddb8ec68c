import APISupport
import JSON
import RegistryStore

/// Derives `healthCheckUrl` from the first HTTP check of an instance. Spring Boot Admin ignores instances without one.
enum HealthCheckURL {
    /// Returns nil if the instance has no HTTP check. A scoped token does not get the query, which may hold
    /// credentials.
    static func of(_ registration: Registration) -> String? {
        url(of: registration).map { ScopedAccess.current == nil ? $0 : String($0.prefix { $0 != "?" }) }
    }

    private static func url(of registration: Registration) -> String? {
        guard let instance = registration.instance else { return nil }
        if instance.origin == "consul" { return instance.extra.flatMap(consulURL) }
        guard let check = instance.health?.checks.first(where: { $0.kind == .http || $0.kind == .https }) else {
            return nil
        }
        let host = check.host ?? registration.host.text
        let port = check.port ?? registration.port
        guard !host.isEmpty else { return nil }
        let authority = (host.contains(":") ? "[\(host)]" : host) + (port == 0 ? "" : ":\(port)")
        return "\(check.kind.rawValue)://\(authority)\(check.path)"
    }

    /// Reads the checks that the Consul API stores in `extra`. Credentials in the URL are removed.
    private static func consulURL(in extra: [UInt8]) -> String? {
        guard extra.contains(UInt8(ascii: "/")) else { return nil }
        for check in JSONSlice(extra)?.fields.member("Checks")?.elements ?? [] {
            guard var url = check.fields.member("Definition")?.fields.member("HTTP")?.stringValue,
                let start = url.firstRange(of: "://")?.upperBound
            else { continue }
            if let end = url[start...].prefix(while: { !"/?#".contains($0) }).lastIndex(of: "@") {
                url.removeSubrange(start...end)
            }
            return url
        }
        return nil
    }
}
