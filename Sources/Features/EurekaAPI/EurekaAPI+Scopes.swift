package import APISupport
package import RegistryStore

/// A VIP address is a second name for a service, so a scoped token must not take that of another service.
extension EurekaAPI: ScopedAccess.Rule {
    package func check(
        _ registration: Registration, over previous: Entry?, _ access: ScopedAccess
    ) throws(RegistryError) {
        let known: [String] = previous?.instance.map(Self.addresses) ?? []
        let added: [String] = (registration.instance.map(Self.addresses) ?? []).filter { address in
            !known.contains(address) && !access.scope.includes(service: address, origin: EurekaInstance.origin)
        }
        guard !added.isEmpty else { return }
        for entry in access.registry.instances(namespace: access.namespace) where !access.scope.includes(entry) {
            guard let view = EurekaView(entry) else { continue }
            for address in added
            where [false, true].contains(where: { view.has(vip: address, isSecure: $0, in: .netflix) }) {
                throw ScopedAccess.shared(address, with: view.service)
            }
        }
    }

    package func check(key: [UInt8], value: [UInt8]?, in namespace: Namespace, _ access: ScopedAccess) -> Bool { false }

    private static func addresses(of instance: InstanceAttributes) -> [String] {
        let fields = StoredFields(of: instance)
        return [fields.text(.vipAddress), fields.text(.secureVipAddress)].flatMap { $0.split(separator: ",") }
            .map(String.init)
    }
}
