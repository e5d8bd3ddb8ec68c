package import Metrics
package import RegistryStore

/// The store's metrics, for `/metrics` and `/api/v1/status`.
package enum RegistryMetrics {
    /// Returns a metric provider for a registry.
    package static func provider(_ registry: Registry) -> MetricProvider {
        { families(registry.counts()) + [skippedValues(registry)] + registry.updates.metrics }
    }

    /// The maximum number of namespaces with their own series, which keeps scrapes small.
    private static let maxNamespaceSeries: Int = 1000

    private static func skippedValues(_ registry: Registry) -> MetricFamily {
        MetricFamily(
            "regdns_registry_namespace_skipped_values", .gauge,
            help: "Stored values that do not resolve because they are not valid service records, by namespace. "
                + "Limited to \(maxNamespaceSeries) namespaces.",
            samples: registry.skippedCounts(limit: maxNamespaceSeries).map {
                MetricSample($0.count, labels: [("namespace", $0.namespace.tenant)])
            })
    }

    /// Returns the headline counts for the status page, in display order.
    package static func statistics(_ counts: RegistryCounts) -> [(name: String, value: Int)] {
        [
            ("services", counts.services), ("instances", counts.instances), ("entries", counts.entries),
            ("namespaces", counts.namespaces), ("leases", counts.leases), ("expirations", counts.expirations),
            ("tombstones", counts.tombstones), ("skipped_values", counts.skippedValues),
        ]
    }

    private static func families(_ counts: RegistryCounts) -> [MetricFamily] {
        let steps: LockSteps = counts.lockSteps
        return counts.families() + [
            .gauge(
                "regdns_registry_revision", "Revision of the latest registry change. Revisions are local to each node.",
                Int(clamping: counts.revision)),
            .histogram(
                "regdns_registry_lock_steps",
                "Entries, leases and changes processed per acquisition of the store lock.",
                bounds: LockSteps.bounds.map(String.init), counts: steps.holds, sum: Double(steps.total)),
            .gauge(
                "regdns_registry_lock_steps_max",
                "Most items processed in one acquisition of the store lock. Only bulk deletes exceed 10000.",
                steps.maxSteps),
        ]
    }
}
