// Support for an observer that overrides the health of instances on this node only.

extension Registry {
    /// Calls `body` with the entries of the instance IDs that exist, under the store's lock. They are therefore the
    /// entries that observers received last. Like an observer, `body` must not call the registry.
    package func withEntries(ids: [Namespace: Set<String>], _ body: ([Entry]) -> Void) {
        locked { state in
            var entries: [Entry] = []
            for (namespace, ids) in ids {
                for id in ids { if let entry: Entry = state.core.entry(namespace, id: id) { entries.append(entry) } }
            }
            body(entries)
        }
    }
}

extension Entry {
    /// Returns a copy with one more check result, and with the same version and lease. It must not be stored.
    package func adding(_ result: CheckResult) -> Entry {
        var health: InstanceHealth = health ?? InstanceHealth()
        health.results.append(result)
        return Entry(
            in: namespaceBox, key: key, content: registration.map { .service($0.withHealth(health)) } ?? .opaque,
            storedValue: storedValue, lease: lease, deadlineSlot: deadlineSlot, version: version,
            createRevision: createRevision, modRevision: modRevision, putCount: putCount, registeredAt: registeredAt,
            derivedIdentity: derivedIdentity)
    }
}
