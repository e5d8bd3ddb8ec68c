package import HTTPServer
package import RegistryStore

/// The store's figures for `/metrics` and `/api/v1/status`.
package enum RegistryMetrics {
    /// A provider that reads one store.
    package static func provider(_ registry: Registry) -> MetricProvider {
        { families(registry.counts()) + [serviceInstances(registry), skippedValues(registry)] }
    }

    /// Services that have a series of their own: more would make a scrape long for everybody.
    static let servicesShown = 1000

    private static func serviceInstances(_ registry: Registry) -> MetricFamily {
        var samples: [MetricSample] = []
        for namespace in registry.namespaces() where samples.count < servicesShown {
            let services = registry.serviceSizes(namespace: namespace, limit: servicesShown - samples.count)
            samples += services.map {
                MetricSample($0.instances, labels: [("namespace", namespace.tenant), ("service", $0.name)])
            }
        }
        return MetricFamily(
            "regdns_registry_service_instances", .gauge,
            help: "Registered instances of each service, whatever their status; of the first \(servicesShown) services "
                + "by name.",
            samples: samples)
    }

    private static func skippedValues(_ registry: Registry) -> MetricFamily {
        MetricFamily(
            "regdns_registry_namespace_skipped_values", .gauge,
            help: "Stored values that the DNS does not answer, since they are no services, by namespace; of the first "
                + "\(servicesShown) namespaces that have any.",
            samples: registry.skippedCounts(limit: servicesShown).map {
                MetricSample($0.count, labels: [("namespace", $0.namespace.tenant)])
            })
    }

    /// What a person asks first, in order.
    package static func figures(_ counts: RegistryCounts) -> [(name: String, value: Int)] {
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
                "revision", "Number of the last change to the registry, counted by this node alone.",
                Int(clamping: counts.revision)),
            gauge("namespaces", "Namespaces (tenants) that have registrations or keys.", counts.namespaces),
            gauge("entries", "Registrations and keys of all doors and namespaces.", counts.entries),
            gauge("entry_bytes", "Memory that registrations and keys take, in bytes, estimated.", counts.entryBytes),
            gauge("instances", "Registered instances of all services, whatever their status.", counts.instances),
            gauge("services", "Services that have a registered instance, counted per namespace.", counts.services),
            gauge("leases", "Leases that are running: registrations that end without a heartbeat.", counts.leases),
            gauge(
                "tombstones", "Removed keys that are remembered, so that no other node revives them.",
                counts.tombstones),
            gauge(
                "tombstone_bytes", "Memory that the remembered removals take, in bytes, estimated.",
                counts.tombstoneBytes),
            gauge("feed_events", "Past changes kept for clients that resume a watch.", counts.feedEvents),
            gauge(
                "feed_bytes", "Memory that the changes kept for watches take, in bytes, estimated.", counts.feedBytes),
            gauge("waiters", "Watches and requests that wait for a change of the registry now.", counts.waiters),
            gauge(
                "skipped_values",
                "Stored values that the DNS does not answer, since they are no services (GET /api/v1/skipped).",
                counts.skippedValues),
            counter(
                "skipped_values", "Values written that the DNS does not answer, since they are no services.",
                counts.skippedValuesTotal),
            counter("puts", "Registrations and keys written, over all doors.", counts.puts),
            counter("deletes", "Registrations and keys deleted by clients.", counts.deletes),
            counter("renewals", "Heartbeats: leases renewed.", counts.renewals),
            counter(
                "expirations", "Registrations and keys that ended because their lease ran out.", counts.expirations),
            counter("refusals", "Writes to the registry that were refused.", counts.refusals),
            counter(
                "tombstones_evicted", "Removals forgotten before their time, since they took too much memory.",
                counts.tombstonesEvicted),
            gauge(
                "unseen_tombstones", "Tombstones for deletes of ranges and of keys that this node did not have.",
                counts.unseenTombstones),
            counter(
                "unseen_tombstones_evicted", "Such tombstones dropped early because of the per-namespace limit.",
                counts.unseenTombstonesEvicted),
            gauge(
                "repeated_writes", "Entries whose periodic re-registrations are recorded locally instead of gossiped.",
                counts.repeatedWrites),
            counter(
                "feed_events_dropped", "Past changes no longer kept for watches, since newer ones took their place.",
                counts.feedEventsDropped),
        ]
        return families + lockSteps(counts.lockSteps)
    }

    /// What others had to wait for: entries, leases and changes gone through under one hold of the store's lock.
    private static func lockSteps(_ steps: LockSteps) -> [MetricFamily] {
        var sum = 0
        var samples = zip(steps.holds, LockSteps.bounds.map(String.init) + ["+Inf"]).map { count, bound in
            sum += count
            return MetricSample(sum, labels: [("le", bound)], suffix: "_bucket")
        }
        samples += [MetricSample(steps.total, suffix: "_sum"), MetricSample(sum, suffix: "_count")]
        return [
            MetricFamily(
                "regdns_registry_lock_steps", .histogram,
                help: "Entries, leases and changes gone through under one hold of the store's lock.",
                samples: samples),
            MetricFamily(
                "regdns_registry_lock_steps_max", .gauge,
                help: "The most of them under one hold since the start; above 10000 only where many keys are deleted.",
                value: steps.greatest),
        ]
    }
}
