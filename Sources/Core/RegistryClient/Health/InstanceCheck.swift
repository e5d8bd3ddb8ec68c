import Basics

/// A health check of an instance. The server validates it when the instance is registered.
///
/// ```swift
/// var instance = NewInstance("web", at: "10.0.0.7:8000")
/// var check = InstanceCheck.http("/healthz")
/// check.interval = .seconds(2)
/// instance.checks = [check]
/// ```
///
/// Properties that are nil or empty use the server's default.
public struct InstanceCheck: Hashable, Sendable {
    /// How an instance is checked. Servers may report values other than the predefined ones.
    public struct Kind: RawRepresentable, Hashable, Sendable {
        /// The type as it appears in JSON.
        public let rawValue: String

        /// Creates a kind from any string.
        public init(rawValue: String) { self.rawValue = rawValue }

        /// The server opens a TCP connection.
        public static let tcp = Kind(rawValue: "tcp")
        /// The server sends an HTTP request.
        public static let http = Kind(rawValue: "http")
        /// The server sends an HTTP request over TLS.
        public static let https = Kind(rawValue: "https")
        /// The server calls the standard gRPC health service.
        public static let grpc = Kind(rawValue: "grpc")
        /// The instance reports its own state with ``RegdnsClient/reportCheck(_:of:state:output:)``.
        public static let ttl = Kind(rawValue: "ttl")
    }

    /// How the instance is checked.
    public var kind: Kind
    /// Unique among the instance's checks. By default it is the kind: `http`, then `http-2`.
    public var id: String?
    /// The host to probe. By default it is the instance's own, and the server must allow any other.
    public var host: String?
    /// The port to probe. By default it is the instance's own.
    public var port: Int?
    /// The percent-encoded path and query of an HTTP request.
    public var path: String?
    /// The method of an HTTP request.
    public var method: String?
    /// The headers of an HTTP request, with the values of each name.
    public var headers: [String: [String]] = [:]
    /// The body of an HTTP request.
    public var body: String?
    /// The HTTP statuses that pass. By default 2xx passes and 429 is a warning.
    public var expectedStatuses: [ClosedRange<Int>] = []
    /// Whether an HTTP probe follows redirects to the same host.
    public var followsRedirects = true
    /// The service name in a gRPC health request. By default the server as a whole is checked.
    public var grpcService: String?
    /// Whether a gRPC probe uses TLS.
    public var grpcUsesTLS = false
    /// The name to send and verify in TLS.
    public var tlsServerName: String?
    /// Whether a probe accepts any certificate.
    public var tlsSkipsVerification = false
    /// The time between probes.
    public var interval: Duration?
    /// How long a probe may take.
    public var timeout: Duration?
    /// The number of consecutive successes that make a critical instance healthy.
    public var rise: Int?
    /// The number of consecutive failures that make a healthy instance critical.
    public var fall: Int?
    /// How long the report of a TTL check is valid.
    public var ttl: Duration?
    /// Fields that this version of the library does not know, preserved for the server.
    private var others: [(String, JSONValue)] = []

    /// Creates a check with default options.
    public init(_ kind: Kind) { self.kind = kind }

    /// A check that passes if the instance accepts a TCP connection.
    public static var tcp: Self { Self(.tcp) }

    /// Returns a check that requests `path` over HTTP.
    public static func http(_ path: String = "/") -> Self {
        var check = Self(.http)
        check.path = path
        return check
    }

    /// Returns a check that requests `path` over HTTPS.
    public static func https(_ path: String = "/") -> Self {
        var check = Self(.https)
        check.path = path
        return check
    }

    /// Returns a check that queries the gRPC health service about `service`, or about the server as a whole.
    public static func grpc(service: String? = nil, usesTLS: Bool = false) -> Self {
        var check = Self(.grpc)
        (check.grpcService, check.grpcUsesTLS) = (service, usesTLS)
        return check
    }

    /// Returns a check that turns critical if the instance does not report its state for `ttl`.
    public static func ttl(_ ttl: Duration) -> Self {
        var check = Self(.ttl)
        check.ttl = ttl
        return check
    }

    /// Whether the server sends probes, as opposed to waiting for reports.
    package var isActive: Bool { kind != .ttl }

    /// Compares the request bodies.
    public static func == (one: Self, other: Self) -> Bool { one.json == other.json }

    /// Hashes the kind and the ID.
    public func hash(into hasher: inout Hasher) {
        hasher.combine(kind)
        hasher.combine(id)
    }
}

// MARK: JSON

extension InstanceCheck {
    /// Reads an element of an instance's `checks`. Returns nil if it has no type.
    init?(_ json: JSONValue) {
        guard case .object(let members) = json, let type = json.member("type")?.stringValue else { return nil }
        func string(_ name: String) -> String? { json.member(name)?.stringValue }
        func integer(_ name: String) -> Int? { json.member(name)?.int64Value.map { Int($0) } }
        func duration(_ name: String) -> Duration? { string(name).flatMap(DurationText.parse) }
        self.init(Kind(rawValue: type))
        (id, host, port) = (string("id"), string("host"), integer("port"))
        (path, method, body) = (string("path"), string("method"), string("body"))
        if case .object(let fields)? = json.member("headers") {
            for (name, values) in fields {
                headers[name, default: []] += (values.arrayValue ?? [values]).compactMap(\.stringValue)
            }
        }
        expectedStatuses = json.elements("expected_status").compactMap { status in
            Self.statusRange(status.stringValue ?? status.int64Value.map { String($0) } ?? "")
        }
        followsRedirects = json.member("follow_redirects")?.boolValue ?? true
        (grpcService, grpcUsesTLS) = (string("service"), json.member("tls")?.boolValue ?? false)
        tlsServerName = string("tls_server_name")
        tlsSkipsVerification = json.member("tls_skip_verify")?.boolValue ?? false
        (interval, timeout, ttl) = (duration("interval"), duration("timeout"), duration("ttl"))
        (rise, fall) = (integer("rise"), integer("fall"))
        let known = Set(fields.map(\.name))
        others = members.filter { !known.contains($0.0) }
    }

    /// The check as an element of `checks` in a request body.
    package var json: JSONValue {
        .object(fields.compactMap { field in field.value.map { (field.name, $0) } } + others)
    }

    /// Parses `200` or `200-399`.
    package static func statusRange(_ text: some StringProtocol) -> ClosedRange<Int>? {
        let bounds = text.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) }
        guard bounds.count <= 2, case let lower?? = bounds.first, case let upper?? = bounds.last, lower <= upper
        else { return nil }
        return lower...upper
    }

    /// Every known field, with a nil value if it has its default.
    private var fields: [(name: String, value: JSONValue?)] {
        func string(_ text: String?) -> JSONValue? { text.map(JSONValue.string) }
        func integer(_ number: Int?) -> JSONValue? { number.map(JSONValue.integer) }
        func duration(_ time: Duration?) -> JSONValue? { string(time.map(DurationText.format)) }
        func flag(_ value: Bool, default usual: Bool) -> JSONValue? { value == usual ? nil : .bool(value) }
        let headerFields: [(String, JSONValue)] = headers.sorted { $0.key < $1.key }.map { ($0.key, .texts($0.value)) }
        let statuses: [JSONValue] = expectedStatuses.map { range in
            let (lower, upper) = (range.lowerBound, range.upperBound)
            return lower == upper ? .integer(lower) : .string("\(lower)-\(upper)")
        }
        return [
            ("id", string(id)), ("type", string(kind.rawValue)), ("host", string(host)), ("port", integer(port)),
            ("path", string(path)), ("method", string(method)),
            ("headers", headers.isEmpty ? nil : JSONValue.object(headerFields)), ("body", string(body)),
            ("expected_status", statuses.isEmpty ? nil : JSONValue.array(statuses)),
            ("follow_redirects", flag(followsRedirects, default: true)), ("service", string(grpcService)),
            ("tls", flag(grpcUsesTLS, default: false)), ("tls_server_name", string(tlsServerName)),
            ("tls_skip_verify", flag(tlsSkipsVerification, default: false)), ("interval", duration(interval)),
            ("timeout", duration(timeout)), ("rise", integer(rise)), ("fall", integer(fall)), ("ttl", duration(ttl)),
        ]
    }
}
