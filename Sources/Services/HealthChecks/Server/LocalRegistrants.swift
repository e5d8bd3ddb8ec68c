import JSON
import RegistryStore

/// Creates and verifies `InstanceHealth.localRegistrant`.
///
/// Clients cannot write that field in the memory store or in Redis, so a fixed mark is enough. Any client of an etcd
/// cluster can write any bytes, so there the mark is a signature with a key that never leaves this machine.
struct LocalRegistrants: Sendable {
    /// Nil if clients cannot write the field.
    let sign: HealthService.Signer?

    private static let unsignedMark = "local"

    /// Returns the mark for checks that a client on this machine registered. A signature covers everything that
    /// determines the probes, so it cannot be moved to another target or instance.
    func mark(_ checks: [HealthCheck], of registration: Registration, in namespace: Namespace) -> String {
        guard let sign else { return Self.unsignedMark }
        let names = [namespace.text, registration.instance?.id ?? "", registration.host.text, "\(registration.port)"]
        return sign(JSONValue.array([.array(names.map(JSONValue.string)), .array(checks.map(\.json))]).serialized())
    }

    func isLocal(_ registration: Registration, in namespace: Namespace) -> Bool {
        guard let health = registration.instance?.health, let registrant = health.localRegistrant else { return false }
        return registrant == mark(health.checks, of: registration, in: namespace)
    }
}
