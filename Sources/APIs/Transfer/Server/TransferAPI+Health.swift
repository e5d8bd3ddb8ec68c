import APISupport
import ConsulAPI
import HTTPAdmin
import HTTPServer
import HealthChecks
import RegistryStore

/// Writes the checks, drains and routing policies of imports and restores.
extension TransferAPI {
    var policies: PoliciesAPI { PoliciesAPI(registry: registry, writer: writer) }

    /// Returns the registration with the checks from a file, whose targets are validated like those of a registration.
    ///
    /// A file cannot authorize a probe of loopback. Such a check needs a local client, unless the instance already has
    /// the same checks at the same address.
    func admit(
        _ checks: [HealthCheck], for registration: Registration, in namespace: Namespace, isLocalClient: Bool
    ) throws(APIError) -> Registration {
        guard !checks.isEmpty, let instance = registration.instance else { return registration }
        guard instance.origin != ConsulAPI.origin else {
            throw Self.failure.with(detail: "checks: expected none, because a Consul service has its checks in details")
        }
        if let current = registry.entry(namespace: namespace, id: instance.id), current.storedValue == nil,
            let stored = current.health, stored.localRegistrant != nil, stored.checks == checks,
            current.host == registration.host.canonical, current.registration?.port == registration.port,
            // If the node of the checks has failed, a local client can move them to this one.
            !isLocalClient || !stored.results.contains(where: { $0.type == CheckResult.nodeType })
        {
            return registration.withHealth(stored)
        }
        do throws(RegistryError) {
            return try health.admit(checks, for: registration, in: namespace, isLocalClient: isLocalClient)
        } catch {
            throw APIError(error, failing: Self.failure.message)
        }
    }

    func write(_ record: DrainRecord, in namespace: Namespace) async throws(APIError) {
        do throws(RegistryError) {
            let since = record.drain.since > 0 ? record.drain.since : nil
            try await health.storeDrain(record.target, reason: record.drain.reason, since: since, in: namespace)
        } catch {
            throw APIError(error, failing: Self.failure.message)
        }
    }

    func undrain(_ target: DrainRecord.Target, in namespace: Namespace) async throws(APIError) {
        do throws(RegistryError) {
            try await health.undrain(target, in: namespace)
        } catch {
            throw APIError(error, failing: "Failed to delete the drain")
        }
    }
}
