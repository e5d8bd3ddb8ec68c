import JSON
import RegistryStore

/// Derives `healthCheckUrl` from the first HTTP check of an instance. Spring Boot Admin ignores instances without one.
enum HealthCheckURL {
    /// Returns nil if the instance has no HTTP check.
    static func of(_ registration: Registration) -> String? {
        guard let instance = registration.instance else { return nil }
        if instance.origin == "consul" { return consulURL(in: instance.extra ?? []) }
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
        for check in (try? JSONValue.parse(extra))?.member("Checks")?.arrayValue ?? [] {
            guard var url = check.member("Definition")?.member("HTTP")?.stringValue,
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
