import Basics
import HTTPServer

/// The server that a route imitates. The instances are the same, but clients expect different formats and status codes.
enum Dialect: Sendable {
    /// Amalgam8's registry, at `/api/eureka/{token}/v2`.
    case amalgam8
    /// Netflix's server, at `/eureka` and `/eureka/v2`.
    case netflix

    /// Whether to respond with XML for this `Accept` header.
    func writesXML(accept: String?) -> Bool {
        let accept: [UInt8] = Array((accept?.lowercased() ?? "").utf8)
        if accept.contains(text: "json") { return false }
        return self == .netflix || accept.contains(text: "xml")
    }

    /// Returns an application's name as responses show it.
    func displayName(app: String) -> String { self == .netflix ? app.uppercased() : app }
}
