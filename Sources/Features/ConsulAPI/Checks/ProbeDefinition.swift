import Basics
import HTTPClient
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

/// An HTTP, TCP or gRPC check, translated from Consul's fields for the server's scheduler.
struct ProbeDefinition: Hashable, Sendable {
    private(set) var check: HealthCheck
    /// The probes from `FailuresBeforeWarning` to `FailuresBeforeCritical`.
    private var warningProbes = 0
    private let outputBytes: Int

    /// The largest number of consecutive results that a check may wait for.
    static let maxThreshold = 1_000_000
    private static let defaultTimeout = Duration.seconds(10)
    private static let minInterval = Duration.seconds(1)

    /// Returns nil unless the check is an active check with a valid target.
    init?(_ source: Check) {
        guard source.isOfAgent, source.ttl == nil else { return nil }
        outputBytes = min(source.outputLimit, Check.maxOutputBytes)
        let fields = JSONValue.object(source.definition)
        func flag(_ name: String) -> Bool { fields.member(name)?.boolValue ?? false }
        func count(_ name: String) -> Int? {
            fields.member(name)?.int64Value.map { min(max(Int(clamping: $0), 1), Self.maxThreshold) }
        }
        guard let interval = DurationText.parse(fields.text("Interval")), interval > .zero else { return nil }
        check = HealthCheck(id: source.id, kind: .tcp)
        switch source.type {
        case "http":
            check.headers = Self.headers(fields.member("Header"))
            guard setURL(fields.text("HTTP")) else { return nil }
            if !fields.text("Method").isEmpty { check.method = fields.text("Method").uppercased() }
            (check.body, check.followsRedirects) = (fields.text("Body"), !flag("DisableRedirects"))
        case "tcp": guard setAddress(Self.withDefaultHost(fields.text("TCP"))) else { return nil }
        case "grpc":
            let target = Self.withDefaultHost(fields.text("GRPC"))
            guard setAddress("grpc://\(target)") else { return nil }
            (check.kind, check.grpcUsesTLS) = (.grpc, flag("GRPCUseTLS"))
            check.grpcService = String(target.drop { $0 != "/" }.dropFirst())
        default: return nil
        }
        check.tlsSkipsVerification = flag("TLSSkipVerify")
        if !fields.text("TLSServerName").isEmpty { check.tlsServerName = fields.text("TLSServerName") }
        check.interval = min(max(interval, Self.minInterval), HealthCheck.maxInterval)
        let timeout =
            DurationText.parse(fields.text("Timeout")).flatMap { $0 > .zero ? $0 : nil } ?? Self.defaultTimeout
        check.timeout = min(timeout, HealthCheck.maxTimeout)
        let beforeCritical = count("FailuresBeforeCritical") ?? 1
        check.rise = count("SuccessBeforePassing") ?? 1
        check.fall = min(count("FailuresBeforeWarning") ?? beforeCritical, beforeCritical)
        warningProbes = beforeCritical - check.fall
    }

    /// - Parameter address: The address of the check's service or node.
    func target(at address: String, hasLocalRegistrant: Bool) -> ProbeTarget {
        let isBracketed = address.hasPrefix("[") && address.hasSuffix("]")
        var target = ProbeTarget(
            check: check,
            instanceHost: ServiceHost(text: isBracketed ? String(address.dropFirst().dropLast()) : address),
            instancePort: 0, hasLocalRegistrant: hasLocalRegistrant, outputBytes: outputBytes)
        target.warningProbes = warningProbes
        return target
    }

    /// Whether the target is loopback, or a name that could resolve to it.
    var needsLocalRegistrant: Bool { target(at: "", hasLocalRegistrant: false).mayNeedLocalRegistrant }

    /// Rejects a target that could never be probed.
    func validate(at address: String, isLocalRequest: Bool, policy: TargetPolicy) throws(APIError) {
        let size = check.headers.reduce(0) { $0 + $1.name.utf8.count + $1.value.utf8.count }
        guard size <= HealthCheck.Header.maxTotalBytes else {
            throw APIError(
                .badRequest, "Invalid check",
                detail: "Header: \(size) bytes with a name for each value, expected at most 256 KiB")
        }
        do throws(RegistryError) {
            try policy.validate(target(at: address, hasLocalRegistrant: isLocalRequest))
        } catch {
            guard case .invalid(let field, let value, let expected) = error else {
                throw APIError(ofConsul: error, failing: "Invalid check")
            }
            throw APIError(
                .badRequest, "Invalid check", detail: "the \(field), \"\(value)\", is not allowed: expected \(expected)"
            )
        }
    }

    /// As in Go, an address without a host, such as `:8080`, refers to this machine.
    private static func withDefaultHost(_ address: String) -> String {
        address.hasPrefix(":") && !address.hasPrefix("::") ? "127.0.0.1" + address : address
    }

    private mutating func setAddress(_ text: String) -> Bool {
        guard case .parsed(let host, let port) = EndpointAddress(text), port > 0 else { return false }
        (check.host, check.port) = (host.text, port)
        return true
    }

    /// Reads a URL. Its credentials become an `Authorization` header, unless the check has one.
    private mutating func setURL(_ text: String) -> Bool {
        guard let mark = text.firstRange(of: "://") else { return false }
        var rest = text[mark.upperBound...].prefix { $0 != "#" }
        if let end = rest.prefix(while: { $0 != "/" && $0 != "?" }).lastIndex(of: "@") {
            let user = rest[..<end].contains(":") ? rest[..<end] : rest[..<end] + ":"
            if !check.headers.contains(where: { $0.name.lowercased() == "authorization" }) {
                let credentials = Base64Text.encode(PercentText.decode(Array(user.utf8)[...]) { _ in })
                check.headers.append(HealthCheck.Header(name: "Authorization", value: "Basic \(credentials)"))
            }
            rest = rest[rest.index(after: end)...]
        }
        let plainURL = String(text[..<mark.upperBound]) + Self.withDefaultHost(String(rest))
        guard let url = HTTPURL(plainURL), setAddress(url.origin.authority) else { return false }
        check.kind = url.origin.isSecure ? .https : .http
        check.path = (url.path.isEmpty ? "/" : url.path) + (url.query.map { "?\($0)" } ?? "")
        return true
    }

    private static func headers(_ value: JSONValue?) -> [HealthCheck.Header] {
        guard case .object(let fields)? = value else { return [] }
        return fields.flatMap { name, values in
            (values.arrayValue ?? [values]).compactMap { $0.stringValue.map { .init(name: name, value: $0) } }
        }
    }
}

extension Check {
    /// Rejects an active check whose target is malformed or could never be probed.
    ///
    /// - Parameter address: The address of the check's service or node.
    func validateTarget(at address: String, isLocalClient: Bool, policy: TargetPolicy) throws(APIError) {
        guard ttl == nil else { return }
        guard let probe = ProbeDefinition(self) else {
            throw APIError(
                .badRequest, "Invalid check",
                detail: "expected an http:// or https:// URL in HTTP, or host:port in TCP or GRPC")
        }
        try probe.validate(at: address, isLocalRequest: isLocalClient, policy: policy)
    }
}
