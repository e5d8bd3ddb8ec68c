package import RegistryStore

/// Checks each write against the scope of the request that makes it (`ScopedAccess.current`).
package struct ScopedWriter: RegistryWriter {
    private let base: any RegistryWriter

    package init(_ base: any RegistryWriter) { self.base = base }

    /// Nil for a user, whose requests name only keys and are checked as a whole.
    private var access: ScopedAccess? { ScopedAccess.current.flatMap { $0.scope.isUser ? nil : $0 } }

    @discardableResult
    package func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt {
        if let access {
            // The mirror of an external store may not have the instance whose ID this write would take.
            for case .put(let namespace, _, .registration(let registration)?, _, _) in intents {
                if let id = registration.instance?.id { try await fetch(id, in: namespace, access) }
            }
            try access.check(intents)
            // Redis cannot apply them in one batch. A record without its write has no effect.
            let records: [Intent] = access.records(before: intents)
            if !records.isEmpty { try await base.apply(records) }
            return try await base.apply(intents.map(access.confined))
        }
        return try await base.apply(intents)
    }

    package func renew(namespace: Namespace, id: String) async throws(RegistryError) {
        if let access {
            try await fetch(id, in: namespace, access)
            try access.check(instanceID: id)
        }
        try await base.renew(namespace: namespace, id: id)
    }

    package func tryRenew(namespace: Namespace, id: String) throws(RegistryError) -> Bool {
        if let access {
            guard let entry = access.registry.entryIfUnlocked(namespace: namespace, id: id) else { return false }
            try access.check(instance: entry)
        }
        return try base.tryRenew(namespace: namespace, id: id)
    }

    package func grantLease(
        id: LeaseID?, milliseconds: Int64, in namespace: Namespace
    ) async throws(RegistryError) -> LeaseInfo {
        try access?.checkIsWritable()
        return try await base.grantLease(id: id, milliseconds: milliseconds, in: namespace)
    }

    @discardableResult
    package func revokeLease(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> Receipt {
        try access?.check(lease: id)
        return try await base.revokeLease(id, in: namespace)
    }

    package func keepAlive(_ id: LeaseID, in namespace: Namespace) async throws(RegistryError) -> LeaseInfo {
        try access?.check(lease: id)
        return try await base.keepAlive(id, in: namespace)
    }

    package var hasContent: Bool { base.hasContent }
    package var takesSingleWrites: Bool { base.takesSingleWrites }

    package func fetchMissing(namespace: Namespace, id: String) async throws(RegistryError) {
        try await base.fetchMissing(namespace: namespace, id: id)
    }

    private func fetch(_ id: String, in namespace: Namespace, _ access: ScopedAccess) async throws(RegistryError) {
        guard access.registry.isMirror, access.registry.entry(namespace: namespace, id: id) == nil else { return }
        try await base.fetchMissing(namespace: namespace, id: id)
    }
}
