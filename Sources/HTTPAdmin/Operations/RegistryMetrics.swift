import HTTPServer
package import Metrics
package import RegistryStore

/// The store's metrics, for `/metrics` and `/api/v1/status`.
package enum RegistryMetrics {
    /// Returns a metric provider for a registry.
    package static func provider(_ registry: Registry) -> MetricProvider {
        { families(registry.counts()) + [serviceInstances(registry), skippedValues(registry)] }
    }

    /// The maximum number of services with their own series, which keeps scrapes small.
    static let maxServiceSeries = 1000

    private static func serviceInstances(_ registry: Registry) -> MetricFamily {
        var samples: [MetricSample] = []
        for namespace in registry.namespaces() where samples.count < maxServiceSeries {
            let services = registry.serviceSizes(namespace: namespace, limit: maxServiceSeries - samples.count)
            samples += services.map {
                MetricSample($0.instances, labels: [("namespace", namespace.tenant), ("service", $0.name)])
            }
        }
        return MetricFamily(
            "regdns_registry_service_instances", .gauge,
            help: "Instances per service, in any status. Limited to the first \(maxServiceSeries) services by name.",
            samples: samples)
    }

    private static func skippedValues(_ registry: Registry) -> MetricFamily {
        MetricFamily(
            "regdns_registry_namespace_skipped_values", .gauge,
            help: "Stored values that do not resolve because they are not valid service records, by namespace. "
                + "Limited to \(maxServiceSeries) namespaces.",
            samples: registry.skippedCounts(limit: maxServiceSeries).map {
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

    package static func families(_ counts: RegistryCounts) -> [MetricFamily] {
        func gauge(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
            MetricFamily("regdns_registry_\(name)", .gauge, help: help, value: value)
        }
        func counter(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
            MetricFamily("regdns_registry_\(name)_total", .counter, help: help, value: value)
        }
        let families = [
            gauge(
                "revision", "Revision of the latest registry change. Revisions are local to each node.",
                Int(clamping: counts.revision)),
            gauge("namespaces", "Namespaces that contain instances or keys.", counts.namespaces),
            gauge("entries", "Instances and keys across all APIs and namespaces.", counts.entries),
            gauge("entry_bytes", "Estimated memory used by instances and keys, in bytes.", counts.entryBytes),
            gauge("instances", "Registered instances, in any status.", counts.instances),
            gauge("services", "Services with at least one instance, summed over namespaces.", counts.services),
            gauge("leases", "Active leases.", counts.leases),
            gauge(
                "tombstones", "Tombstones: records of deleted keys that stop other nodes from restoring them.",
                counts.tombstones),
            gauge(
                "tombstone_bytes", "Estimated memory used by tombstones, in bytes.",
                counts.tombstoneBytes),
            gauge("feed_events", "Events in the change history, from which watches can resume.", counts.feedEvents),
            gauge(
                "feed_bytes", "Estimated memory used by the change history, in bytes.", counts.feedBytes),
            gauge("waiters", "Watches and blocking queries that are waiting for a change.", counts.waiters),
            gauge(
                "skipped_values",
                "Stored values that are not valid service records; GET /api/v1/skipped lists them.",
                counts.skippedValues),
            counter(
                "skipped_values", "Writes of values that are not valid service records.",
                counts.skippedValuesTotal),
            counter("puts", "Instances and keys written through any API.", counts.puts),
            counter("deletes", "Instances and keys deleted by clients.", counts.deletes),
            counter("renewals", "Lease renewals (heartbeats).", counts.renewals),
            counter(
                "expirations",
                "Instances and keys removed because their lease expired, including stored results of dynamic updates.",
                counts.expirations),
            counter("refusals", "Rejected registry writes.", counts.refusals),
            counter(
                "tombstones_evicted", "Tombstones dropped early because of the memory limit.",
                counts.tombstonesEvicted),
            gauge(
                "unseen_tombstones", "Tombstones for deleted ranges and for deleted keys that this node never had.",
                counts.unseenTombstones),
            counter(
                "unseen_tombstones_evicted",
                "Range and unseen-key tombstones dropped early because of the per-namespace limit.",
                counts.unseenTombstonesEvicted),
            gauge(
                "repeated_writes", "Entries whose periodic re-registrations are recorded locally instead of gossiped.",
                counts.repeatedWrites),
            counter(
                "feed_events_dropped", "Events dropped from the change history to make room for newer ones.",
                counts.feedEventsDropped),
        ]
        return families + lockSteps(counts.lockSteps)
    }

    /// Returns the metrics for lock hold size: the entries, leases and changes processed per acquisition of the store
    /// lock.
    private static func lockSteps(_ steps: LockSteps) -> [MetricFamily] {
        var sum = 0
        var samples = zip(steps.holds, LockSteps.bounds.map(String.init) + ["+Inf"]).map { count, upperBound in
            sum += count
            return MetricSample(sum, labels: [("le", upperBound)], suffix: "_bucket")
        }
        samples += [MetricSample(steps.total, suffix: "_sum"), MetricSample(sum, suffix: "_count")]
        return [
            MetricFamily(
                "regdns_registry_lock_steps", .histogram,
                help: "Entries, leases and changes processed per acquisition of the store lock.",
                samples: samples),
            MetricFamily(
                "regdns_registry_lock_steps_max", .gauge,
                help: "Most items processed in one acquisition of the store lock. Only bulk deletes exceed 10000.",
                value: steps.maxSteps),
        ]
    }
}
