import Basics
import Discovery
import HTTPClient
import HealthChecks
import RegistryStore

/// A container's validated `SERVICE_CHECK_*` variables. They have Consul's defaults, because Registrator passes them to
/// Consul.
struct ContainerCheck: Sendable {
    private static let defaultTimeout = Duration.seconds(10)
    private static let minInterval = Duration.seconds(1)
    private static let minDeregisterAfter = Duration.seconds(60)

    let target: ProbeTarget
    /// The state until the first result, or nil if the check starts as pending.
    let initialState: HealthState?
    /// How long the instance may be critical before it is deregistered; nil means never.
    let deregisterAfter: Duration?

    var check: HealthCheck { target.check }

    init(_ definition: ServiceCheck, of service: PublishedService, policy: TargetPolicy) throws(RegistryError) {
        var check = try Self.check(for: definition.probe)
        check.id = check.kind.rawValue
        check.fall = 1
        check.tlsSkipsVerification = definition.skipsVerification
        check.timeout = try Self.duration(definition.timeout, "TIMEOUT") ?? Self.defaultTimeout
        if let interval = try Self.duration(definition.interval, "INTERVAL") {
            check.interval = max(interval, Self.minInterval)
        }
        // Sources are configured on this machine, so they count as local registrants.
        target = ProbeTarget(
            check: check, instanceHost: ServiceHost(text: service.address), instancePort: service.port,
            hasLocalRegistrant: true)
        try policy.validate(target)
        deregisterAfter = try Self.duration(definition.deregisterAfter, "DEREGISTER_AFTER")
            .map { max($0, Self.minDeregisterAfter) }
        switch definition.initialStatus {
        case "", "critical": initialState = nil
        case "passing": initialState = .passing
        case "warning": initialState = .warning
        case let other: throw Self.invalid("INITIAL_STATUS", other, expected: "passing, warning or critical")
        }
    }

    private static func check(for probe: ServiceCheck.Probe) throws(RegistryError) -> HealthCheck {
        var check = HealthCheck(id: "", kind: .tcp)
        switch probe {
        case .tcp: break
        case .grpc(_, let usesTLS): (check.kind, check.grpcUsesTLS) = (.grpc, usesTLS)
        case .http(let text, let method):
            guard let url = HTTPURL(text), let endpoint = url.origin.endpoint else {
                throw .invalid(field: "the URL", value: String(text.prefix(64)), expected: "a path that starts with /")
            }
            check.kind = url.origin.isSecure ? .https : .http
            (check.host, check.port, check.path) = (endpoint.host, endpoint.port, url.target)
            if !method.isEmpty { check.method = method.uppercased() }
        case .heartbeat(let text):
            guard let ttl = try duration(text, "TTL") else { throw invalid("TTL", text, expected: "more than 0") }
            (check.kind, check.ttl) = (.ttl, ttl)
        }
        return check
    }

    /// Returns nil if the text is empty or zero.
    private static func duration(_ text: String, _ variable: String) throws(RegistryError) -> Duration? {
        guard !text.isEmpty else { return nil }
        guard let duration = DurationText.parse(text), duration >= .zero else {
            throw invalid(variable, text, expected: "a duration such as 10s")
        }
        return duration == .zero ? nil : duration
    }

    private static func invalid(_ variable: String, _ value: String, expected: String) -> RegistryError {
        .invalid(field: "SERVICE_CHECK_" + variable, value: String(value.prefix(64)), expected: expected)
    }
}
