package import RegistryStore

/// Keeps a `ConfinedKey` record in step with the last writer of its key.
extension Registry {
    /// Returns the write that must accompany a put of a key, or nil if there is none. It stores the key's record if the
    /// key is below directories that the scope does not name, and otherwise deletes an existing record.
    ///
    /// - Parameter scope: Nil for a credential without a scope.
    package func confinement(ofKey key: [UInt8], in tenant: Namespace, writtenWith scope: TokenScope?) -> Intent? {
        guard key.starts(with: layout.prefixBytes) else { return nil }
        let wanted: ConfinedKey? = scope.flatMap { scope in
            let directories: [String] = names(ofKey: key, in: tenant)?.tags ?? []
            return directories.firstIndex { !scope.includes(service: $0) }.map {
                ConfinedKey(key: key, levels: min($0 + 1, ConfinedKey.validLevels.upperBound))
            }
        }
        guard wanted != nil || hasConfinedKeys(in: tenant) else { return nil }
        let record: Entry? = entry(namespace: tenant.with(.health), key: ConfinedKey.recordKey(of: key))
        guard let wanted else { return record.map { .delete(namespace: $0.namespace, key: $0.key) } }
        let exists: Bool = entry(namespace: tenant, key: key) != nil
        guard let record else {
            return isBelowService(wanted, in: tenant) || shouldAddScopeRecord(isOptional: exists)
                ? wanted.put(in: tenant) : nil
        }
        // The record of a missing key is written again, because it may be about to expire.
        return exists && ConfinedKey(record) == wanted ? nil : wanted.put(in: tenant)
    }

    /// Whether a key would join another service or a generated name without its record.
    private func isBelowService(_ confined: ConfinedKey, in tenant: Namespace) -> Bool {
        guard let (service, id, directories) = names(ofKey: confined.key, in: tenant) else { return false }
        let labels: [String] = [id, service] + directories
        if GeneratedName.marker(in: labels) != nil || GeneratedName.matches(labels) { return true }
        return directories.dropFirst(confined.levels - 1).contains { directory in
            NameOwner.Source.allCases.contains { !owners(ofName: directory, in: tenant, from: $0).isEmpty }
        }
    }

    package func hasConfinedKeys(in tenant: Namespace) -> Bool {
        firstEntry(namespace: tenant.with(.health), keyPrefix: ConfinedKey.recordPrefix) != nil
    }

    /// Returns the service, ID and tags that a key spells. The registrations of every namespace have their keys below
    /// the default namespace's domain.
    package func names(ofKey key: [UInt8], in tenant: Namespace) -> (service: String, id: String, tags: [String])? {
        layout.identity(ofKey: key, in: tenant) ?? layout.identity(ofKey: key)
    }
}
