package import HTTPServer
package import JSON
import RegistryStore

/// A check for a service that was discovered from a source rather than registered through the Consul API. The same
/// validation applies, and the caller tracks its status.
package struct DiscoveredCheck: Sendable {
    /// The probe and its interval; nil for a TTL check.
    package let probe: (check: ActiveCheck, interval: Duration)?
    /// How long a heartbeat is valid; nil for an active check.
    package let ttl: Duration?
    /// Whether the service counts as healthy before the first result.
    package let startsHealthy: Bool
    /// How long the service may be unhealthy before it is deregistered; nil means never.
    package let deregisterAfter: Duration?

    /// - Parameters:
    ///   - check: The check in the format of a Consul registration.
    ///   - address: The service's address, which is the only allowed target.
    package init(_ check: JSONValue, at address: String) throws(APIError) {
        let check = try Check(try ServiceRecord.members(of: check.serialized()), id: "", name: "", isOfAgent: true)
        startsHealthy = check.status != .critical
        deregisterAfter = check.deregisterAfter.map { .milliseconds($0) }
        ttl = check.ttl.map { .milliseconds($0) }
        guard ttl == nil else {
            probe = nil
            return
        }
        guard let active = ActiveCheck(check) else {
            throw APIError(.badRequest, "Invalid check", detail: "expected host:port to probe")
        }
        // Sources are configured on this machine, so they count as local registrants.
        try active.check(isAt: address, isLocalRequest: true)
        probe = (active, active.interval)
    }
}

extension CheckOutcome {
    package var isCritical: Bool { status == .critical }
}
