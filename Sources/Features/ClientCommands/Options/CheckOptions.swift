import ArgumentParser
import Basics
import RegistryClient
import RegistryStore
import Settings

/// The health check options of `regdns add` and `regdns run`. Each option applies to every check that supports it.
struct CheckOptions: ParsableArguments {
    @Option(
        name: .customLong("check"),
        help: ArgumentHelp("Health check: \(Self.forms). Can be repeated.", valueName: "CHECK"),
        completion: .list(["tcp", "http", "https", "grpc"]))
    var specs: [String] = []

    @Option(help: ArgumentHelp("Time between probes, at least 100ms (default: 10s).", valueName: "DURATION"))
    var checkInterval: String?

    @Option(
        help: ArgumentHelp(
            "How long a probe may take, up to 30s (default: half the interval, usually 500ms to 5s).",
            valueName: "DURATION"))
    var checkTimeout: String?

    @Option(help: ArgumentHelp("Consecutive successes that make the instance healthy (default: 1).", valueName: "N"))
    var checkRise: Int?

    @Option(help: ArgumentHelp("Consecutive failures that make the instance critical (default: 2).", valueName: "N"))
    var checkFall: Int?

    @Option(
        help: ArgumentHelp(
            "Host to probe, which the server's --check-targets must allow (default: the instance's).",
            valueName: "HOST"))
    var checkHost: String?

    @Option(help: ArgumentHelp("Port to probe (default: the instance's).", valueName: "PORT"))
    var checkPort: Int?

    @Option(
        help: ArgumentHelp(
            "HTTP statuses that pass, such as 200,301-308 (default: 2xx, and 429 is a warning).", valueName: "STATUS"))
    var checkStatus: [String] = []

    @Option(help: ArgumentHelp("HTTP request header, as 'NAME: VALUE'. Can be repeated.", valueName: "HEADER"))
    var checkHeader: [String] = []

    @Flag(name: .customLong("check-tls"), help: "Use TLS for gRPC checks.")
    var usesTLS = false

    @Option(
        name: .customLong("check-tls-server-name"),
        help: ArgumentHelp("Name to send and verify in TLS (default: the Host header or the host).", valueName: "NAME"))
    var tlsServerName: String?

    @Flag(name: .customLong("check-tls-skip-verify"), help: "Accept any certificate.")
    var tlsSkipsVerification = false

    private static let forms = "tcp, http[:/PATH], https[:/PATH], grpc[:SERVICE] or ttl:DURATION"

    /// The checks that an option applies to.
    private enum Scope: String {
        case probe = "tcp, http, https and grpc checks"
        case http = "http and https checks"
        case grpc = "grpc checks"
        case tls = "https checks, and grpc checks with --check-tls"

        func contains(_ check: InstanceCheck) -> Bool {
            switch self {
            case .probe: check.isActive
            case .http: check.kind == .http || check.kind == .https
            case .grpc: check.kind == .grpc
            case .tls: check.kind == .https || check.grpcUsesTLS
            }
        }
    }

    /// Returns the validated checks. An option that applies to none of them is an error.
    func checks() throws(UserError) -> [InstanceCheck] {
        var checks: [InstanceCheck] = []
        for spec in specs { checks.append(try Self.check(spec)) }
        func set<Value>(
            _ flag: String, _ scope: Scope, _ property: WritableKeyPath<InstanceCheck, Value>, to value: Value?
        ) throws(UserError) {
            guard let value else { return }
            guard !checks.isEmpty else {
                throw UserError(
                    what: flag, why: "has no effect without --check",
                    remedy: "add a check, such as --check http:/healthz")
            }
            let indices = checks.indices.filter { scope.contains(checks[$0]) }
            guard !indices.isEmpty else {
                throw UserError(
                    what: flag, why: "applies only to \(scope.rawValue)", remedy: "remove it, or change --check")
            }
            for index in indices { checks[index][keyPath: property] = value }
        }
        if let checkInterval {
            try set("--check-interval", .probe, \.interval, to: Self.duration(checkInterval, flag: "--check-interval"))
        }
        if let checkTimeout {
            try set("--check-timeout", .probe, \.timeout, to: Self.duration(checkTimeout, flag: "--check-timeout"))
        }
        if let checkRise { try set("--check-rise", .probe, \.rise, to: checkRise) }
        if let checkFall { try set("--check-fall", .probe, \.fall, to: checkFall) }
        if let checkHost { try set("--check-host", .probe, \.host, to: checkHost) }
        if let checkPort { try set("--check-port", .probe, \.port, to: checkPort) }
        if !checkStatus.isEmpty { try set("--check-status", .http, \.expectedStatuses, to: statuses()) }
        if !checkHeader.isEmpty { try set("--check-header", .http, \.headers, to: headers()) }
        if usesTLS { try set("--check-tls", .grpc, \.grpcUsesTLS, to: true) }
        if let tlsServerName { try set("--check-tls-server-name", .tls, \.tlsServerName, to: tlsServerName) }
        if tlsSkipsVerification { try set("--check-tls-skip-verify", .tls, \.tlsSkipsVerification, to: true) }
        try Self.validate(checks)
        return checks
    }

    private static func check(_ spec: String) throws(UserError) -> InstanceCheck {
        let parts = spec.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        let detail = parts.count == 2 ? String(parts[1]) : nil
        // A URL such as http://host/path would otherwise be read as the path //host/path.
        let isURL = detail?.hasPrefix("//") == true
        switch (parts.first, detail) {
        case ("tcp", nil): return .tcp
        case ("http", _) where !isURL: return .http(detail ?? "/")
        case ("https", _) where !isURL: return .https(detail ?? "/")
        case ("grpc", _) where !isURL: return .grpc(service: detail)
        case ("ttl", let text?): return .ttl(try duration(text, flag: "--check"))
        default:
            throw UserError(
                what: "--check", why: "\(PlainText.quoted(spec)) is not a valid check",
                remedy: "use \(forms); --check-host and --check-port select another address")
        }
    }

    private static func duration(_ text: String, flag: String) throws(UserError) -> Duration {
        guard let duration = ValueParser.duration.read(text) else {
            throw UserError(
                what: flag, why: "\(PlainText.quoted(text)) is not a duration",
                remedy: "use a value such as 500ms or 2s"
            )
        }
        return duration
    }

    private func statuses() throws(UserError) -> [ClosedRange<Int>] {
        var ranges: [ClosedRange<Int>] = []
        for text in checkStatus.flatMap({ $0.split(separator: ",", omittingEmptySubsequences: false) }) {
            guard let range = InstanceCheck.statusRange(text) else {
                throw UserError(
                    what: "--check-status", why: "\(PlainText.quoted(String(text))) is not an HTTP status",
                    remedy: "use statuses and ranges, such as 200,301-308")
            }
            ranges.append(range)
        }
        return ranges
    }

    private func headers() throws(UserError) -> [String: [String]] {
        var headers: [String: [String]] = [:]
        for line in checkHeader {
            guard let colon = line.firstIndex(of: ":") else {
                throw UserError(
                    what: "--check-header", why: "\(PlainText.quoted(line)) has no colon", remedy: "use 'NAME: VALUE'")
            }
            let value = PlainText.trimmed(line[line.index(after: colon)...]) { $0 == " " || $0 == "\t" }
            headers[String(line[..<colon]), default: []].append(value)
        }
        return headers
    }

    /// Applies the server's own validation, so that an error names the option instead of the JSON field.
    private static func validate(_ checks: [InstanceCheck]) throws(UserError) {
        guard checks.count <= HealthCheck.maxCount else {
            throw UserError(
                what: "--check", why: "is given \(checks.count) times",
                remedy: "use at most \(HealthCheck.maxCount) checks")
        }
        do throws(RegistryError) {
            _ = try HealthCheck.list(from: .array(checks.map(\.json)))
        } catch {
            guard case .invalid(let location, let value, let expected) = error else {
                throw UserError(what: "--check", why: "is not valid: \(error)", remedy: "see 'regdns help add'")
            }
            let field = location.split(separator: ".").dropFirst().first ?? ""
            throw UserError(
                what: flagOfField[field] ?? "--check", why: "\(PlainText.quoted(value)) is not valid",
                remedy: "use \(expected)")
        }
    }

    private static let flagOfField: [Substring: String] = [
        "interval": "--check-interval", "timeout": "--check-timeout", "rise": "--check-rise", "fall": "--check-fall",
        "host": "--check-host", "port": "--check-port", "expected_status": "--check-status",
        "headers": "--check-header", "tls_server_name": "--check-tls-server-name",
    ]
}
