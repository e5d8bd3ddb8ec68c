package import APISupport
package import RegistryStore

/// A VIP address is a second name for a service, so a scoped token must not take that of another service.
extension EurekaAPI: ScopedAccess.Rule {
    package func check(
        _ registration: Registration, over previous: Entry?, _ access: ScopedAccess
    ) throws(RegistryError) {
        let known = Set(previous?.instance.map(VIPDirectory.addresses)?.map { $0.uppercased() } ?? [])
        let added = claims(of: registration, access).filter { !known.contains($0.claim.address) }
        for (new, holders) in zip(added, vips.holders(of: added.map(\.address), in: access.namespace)) {
            if let owner = vips.owner(overriding: new.claim, among: holders, in: access.namespace) {
                throw ScopedAccess.shared(new.address, with: owner)
            }
        }
    }

    package func check(key: [UInt8], value: [UInt8]?, in namespace: Namespace, _ access: ScopedAccess) -> Bool { false }

    package func records(for registration: Registration, _ access: ScopedAccess) -> [Intent] {
        let needed = claims(of: registration, access)
        return zip(needed, vips.holders(of: needed.map(\.address), in: access.namespace)).compactMap { each, holders in
            // A claim that is not in use is written again, because it may be about to expire.
            let isInUse: Bool = holders.contains { $0.service.lowercased() == each.claim.service }
            return each.isStored && isInUse ? nil : each.claim.put(in: access.namespace)
        }
    }

    /// Returns the claims that an instance needs: one for each address that neither its service nor the scope names.
    private func claims(
        of registration: Registration, _ access: ScopedAccess
    ) -> [(address: String, claim: VIPClaim, isStored: Bool)] {
        guard let instance = registration.instance else { return [] }
        var seen: Set<String> = [instance.service.uppercased()]
        return VIPDirectory.addresses(of: instance).compactMap { address in
            guard seen.insert(address.uppercased()).inserted,
                !access.scope.includes(service: address, origin: EurekaInstance.origin)
            else { return nil }
            let stored: VIPClaim? = vips.claim(of: address, by: instance.service, in: access.namespace)
            let claim = VIPClaim(
                address: address, service: instance.service, scope: access.scope,
                since: stored?.since ?? vips.clock.unixMilliseconds())
            return (address, claim, stored?.scope == claim.scope)
        }
    }
}
