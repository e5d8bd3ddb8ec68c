import Basics
import HTTPServer
import JSON
import RegistryStore

/// The probe of an active check: an HTTP, TCP or gRPC check, which the server runs periodically. In contrast, a TTL
/// check waits for the client's heartbeats.
package struct ActiveCheck: Sendable {
    package enum Kind: Sendable {
        case http(url: String, method: String, headers: [(name: String, value: String)], body: String)
        case tcp(host: String, port: Int)
        /// gRPC's health service. An empty `service` checks the server as a whole.
        case grpc(host: String, port: Int, service: String)
    }

    package let kind: Kind
    package let timeout: Duration
    let interval: Duration

    private static let defaultTimeout: Duration = .seconds(10)
    private static let shortestInterval: Duration = .seconds(1)

    /// Returns nil if the check is not an active check with a valid target.
    init?(_ check: Check) {
        func value(_ name: String) -> JSONValue? { check.definition.first { $0.0 == name }?.1 }
        func text(_ name: String) -> String { value(name)?.stringValue ?? "" }
        guard let interval = DurationText.parse(text("Interval")), interval > .zero else { return nil }
        self.interval = max(interval, Self.shortestInterval)
        timeout = DurationText.parse(text("Timeout")).flatMap { $0 > .zero ? $0 : nil } ?? Self.defaultTimeout
        switch check.type {
        case "http":
            var headers: [(name: String, value: String)] = []
            if case .object(let members)? = value("Header") {
                for (name, values) in members {
                    for value in values.arrayValue ?? [values] { headers.append((name, value.stringValue ?? "")) }
                }
            }
            let method = text("Method")
            kind = .http(
                url: Self.withoutBrackets(text("HTTP")), method: method.isEmpty ? "GET" : method.uppercased(),
                headers: headers,
                body: text("Body"))
        case "tcp":
            guard let (host, port) = Self.hostAndPort(text("TCP")) else { return nil }
            kind = .tcp(host: host.text, port: port)
        case "grpc":
            let target = text("GRPC")
            guard let (host, port) = Self.hostAndPort("grpc://\(target)") else { return nil }
            let service = target.firstIndex(of: "/").map { target[target.index(after: $0)...] } ?? ""
            kind = .grpc(host: host.text, port: port, service: String(service))
        default: return nil
        }
    }

    /// Removes brackets around an IPv4 address in a URL. fabio brackets both IPv4 and IPv6 addresses.
    private static func withoutBrackets(_ url: String) -> String {
        guard let start = url.firstRange(of: "://["), let end = url[start.upperBound...].firstIndex(of: "]"),
            case .ipv4 = ServiceHost(text: String(url[start.upperBound..<end]))
        else { return url }
        return url[..<start.lowerBound] + "://" + url[start.upperBound..<end] + url[url.index(after: end)...]
    }

    private static func hostAndPort(_ target: String) -> (host: ServiceHost, port: Int)? {
        guard case .parsed(let host, let port) = EndpointAddress(target), port > 0 else { return nil }
        return (host, port)
    }

    private var host: ServiceHost? {
        switch kind {
        case .http(let url, _, _, _): url.contains("://") ? Self.hostAndPort(url)?.host : nil
        case .tcp(let host, _), .grpc(let host, _, _): ServiceHost(text: host)
        }
    }

    /// Whether the target is loopback or a host name, which only a client on this machine may register.
    var needsLocalRegistrant: Bool {
        if case .name? = host { return true }
        return host?.isLoopback ?? false
    }

    /// Rejects any target but the service itself, so that a registration cannot make the server probe its network.
    ///
    /// - Parameters:
    ///   - address: the address of the service, or of its node.
    ///   - isLocalRequest: whether the registrant is on this machine, which also allows loopback and host names.
    func check(isAt address: String, isLocalRequest: Bool) throws(APIError) {
        guard let host else {
            throw APIError(
                .badRequest, "Invalid check",
                detail: "expected an http:// or https:// URL in HTTP, or host:port in TCP or GRPC")
        }
        let serviceHost = ServiceHost(text: address.lowercased())
        let isAllowed =
            switch host {
            case _ where host.isLinkLocal: false
            case _ where host.isLoopback: isLocalRequest
            case .name(let name): isLocalRequest && serviceHost == .name(name.lowercased())
            default: host == serviceHost
            }
        guard isAllowed else {
            throw APIError(
                .badRequest, "Invalid check",
                detail: "the target \"\(host.text)\" is not allowed: a check probes the service's own address "
                    + "(\"\(address)\"), and only a client on the server's machine can register one for loopback or a "
                    + "host name")
        }
    }
}

extension ServiceHost {
    /// True for 127.0.0.0/8, `::1` and `localhost`, and for `0.0.0.0` and `::`, which also connect to this machine.
    fileprivate var isLoopback: Bool {
        switch self {
        case .ipv4(let address): address >> 24 == 127 || address == 0
        case .ipv6(let high, let low): high == 0 && low <= 1
        case .name(let name): name.lowercased() == "localhost"
        case .none: false
        }
    }

    /// Whether the address is link-local (169.254.0.0/16 or fe80::/10). Cloud metadata services, which hand out
    /// credentials, use such addresses.
    fileprivate var isLinkLocal: Bool {
        switch self {
        case .ipv4(let address): address >> 16 == 0xa9fe
        case .ipv6(let high, _): high >> 54 == 0x3fa
        case .name, .none: false
        }
    }
}

/// The result of a probe.
package struct CheckOutcome: Sendable {
    let status: Check.Status
    let output: String

    private init(_ status: Check.Status, _ output: String) {
        self.status = status
        self.output = output
    }

    package static func passing(_ output: String) -> CheckOutcome { CheckOutcome(.passing, output) }
    package static func warning(_ output: String) -> CheckOutcome { CheckOutcome(.warning, output) }
    package static func critical(_ output: String) -> CheckOutcome { CheckOutcome(.critical, output) }
}
