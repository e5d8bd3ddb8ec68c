package import RegistryStore

/// Validates the checks of a source's registration and returns it ready to be stored. See `HealthService.admit`.
package typealias CheckAdmission =
    @Sendable ([HealthCheck], Registration, Namespace) throws(RegistryError) -> Registration

extension SourceReading {
    /// Returns the reading with the checks of its items admitted. An item whose checks are rejected becomes a warning.
    func admittingChecks(with admit: CheckAdmission) -> SourceReading {
        // Without checks, the result shares its array with the source's copy.
        guard items.contains(where: { $0.registration.instance?.health?.checks.isEmpty == false }) else { return self }
        var reading = self
        reading.items = []
        for item in items {
            guard let checks = item.registration.instance?.health?.checks, !checks.isEmpty else {
                reading.items.append(item)
                continue
            }
            do {
                let admitted = try admit(checks, item.registration, item.namespace)
                reading.items.append(SourceItem(namespace: item.namespace, registration: admitted))
            } catch {
                reading.warnings.append("skipped \(item.service)/\(item.id): \(error.shortText)")
            }
        }
        return reading
    }
}
