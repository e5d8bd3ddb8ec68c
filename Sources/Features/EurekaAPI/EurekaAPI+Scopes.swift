package import APISupport
import HTTPServer
package import JSON
package import RegistryStore

/// A VIP address is a second name for a service, so a scoped token must not take that of another service.
extension EurekaAPI: ScopedAccess.Rule {
    /// A claim that a scoped registration needs.
    private struct Need {
        /// As the client spelled it.
        let address: String
        let claim: VIPClaim
        let stored: VIPClaim?
    }

    package func check(
        _ registration: Registration, over previous: Entry?, _ access: ScopedAccess
    ) throws(RegistryError) {
        let known = Set(previous?.instance.map(VIPDirectory.addresses)?.map { $0.uppercased() } ?? [])
        let added: [Need] = needs(of: registration, access).filter { !known.contains($0.claim.address) }
        for (need, holders) in zip(added, vips.holders(of: added.map(\.address), in: access.namespace)) {
            // A first claim comes after every current holder, including those without a claim.
            let owner: String? =
                need.stored?.since == nil
                ? holders.first(where: need.claim.competes)?.service
                : vips.owner(overriding: need.claim, among: holders, in: access.namespace)
            if let owner { throw ScopedAccess.shared(need.address, with: owner) }
        }
    }

    package func check(key: [UInt8], value: [UInt8]?, in namespace: Namespace, _ access: ScopedAccess) -> Bool { false }

    package func records(for registration: Registration, _ access: ScopedAccess) -> [Intent] {
        guard let instance = registration.instance else { return [] }
        let (needs, tenant) = (needs(of: registration, access), access.namespace)
        var writes: [Intent] = vips.rights(of: instance, writtenWith: access.scope, in: tenant).replacing
        for (need, holders) in zip(needs, vips.holders(of: needs.map(\.address), in: tenant)) {
            let isInUse: Bool = holders.contains { $0.service.lowercased() == need.claim.service }
            if let stored = need.stored {
                // A claim that is not in use is written again, because it may be about to expire.
                if isInUse, stored.json == need.claim.json { continue }
            } else if !holders.contains(where: need.claim.competes) {
                guard vips.registry.shouldAddScopeRecord(isOptional: isInUse) else { continue }
            }
            writes.append(need.claim.put(in: tenant))
        }
        return writes
    }

    /// Returns the claims that an instance needs: one for each address that neither its service nor the scope names.
    private func needs(of registration: Registration, _ access: ScopedAccess) -> [Need] {
        guard let instance = registration.instance else { return [] }
        return VIPDirectory.claimableAddresses(of: instance).compactMap { address in
            guard !access.scope.includes(service: address, origin: EurekaInstance.origin) else { return nil }
            let stored: VIPClaim? = vips.claim(of: address, by: instance.service, in: access.namespace)
            let claim = VIPClaim(
                address: address, service: instance.service, scope: access.scope.services,
                since: stored?.since ?? vips.clock.unixMilliseconds())
            return Need(address: address, claim: claim, stored: stored)
        }
    }

    /// Registers an instance, and records the addresses that it has by right.
    func register(_ request: EurekaRequest, with changes: InstanceChanges) async throws(APIError) {
        let instance = try EurekaInstance(parsing: request.body, app: request.name, in: request.dialect)
        let scope: TokenScope? = ScopedAccess.current?.scope
        func rights() -> (replacing: [Intent], new: [Intent]) {
            // A namespace without scoped Eureka clients needs no claims.
            guard scope != nil || vips.hasClaims(in: request.namespace), let stored = instance.registration.instance
            else { return ([], []) }
            return vips.rights(of: stored, writtenWith: scope, in: request.namespace)
        }
        // For a scoped token, `records(for:_:)` does this once the write has been authorized.
        if scope == nil, case let writes = rights().replacing, !writes.isEmpty {
            try await changes.writer.apply(writes, failing: EurekaInstance.failed.message)
        }
        try await changes.register(instance, request)
        let writes: [Intent] = rights().new
        guard !writes.isEmpty else { return }
        // The service has the address even if there is no room for the claim. It then shares it.
        await ScopedAccess.lifted { _ = try? await changes.writer.apply(writes) }
    }

    // MARK: Backups and exports

    package func savedClaims(of entry: Entry, in snapshot: RegistrySnapshot) -> [JSONValue] {
        guard let instance = entry.instance, instance.origin == EurekaInstance.origin else { return [] }
        return VIPDirectory.claimableAddresses(of: instance).compactMap { address in
            let key: [UInt8] = VIPClaim.recordKey(of: address, service: instance.service)
            return snapshot.entry(namespace: entry.namespace.with(.health), key: key).flatMap(VIPClaim.init)?.json
        }
    }

    package func record(ofSavedClaim saved: JSONValue, by instance: InstanceAttributes, in tenant: Namespace) -> Intent?
    {
        guard let claim = VIPClaim(saved), claim.service == instance.service.lowercased(),
            VIPDirectory.claimableAddresses(of: instance).contains(where: { $0.uppercased() == claim.address })
        else { return nil }
        return claim.put(in: tenant)
    }
}
