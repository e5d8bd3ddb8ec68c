import RegistryStore
import SourceAttributes

/// `_PORT._PROTOCOL.SERVICE.NAMESPACE.DOMAIN`, for the named ports of a Kubernetes service.
extension Resolver {
    /// Returns the instances of a Kubernetes service that have a port name. Empty unless `service` is a name of the
    /// form `SERVICE.NAMESPACE.DOMAIN` that a Kubernetes service has reserved, so other names never cause a walk.
    func members(
        withPortName label: [UInt8], ofKubernetesService service: [UInt8], _ lookup: inout Lookup,
        where isWanted: (Member) -> Bool
    ) -> [Member] {
        guard let namespace = TreeName.parent(of: service),
            TreeName.parent(of: namespace).map(domains.isDomain) == true,
            domains.mayShow(service, lookup.tenant), let node = names.node(of: service),
            readTree(&lookup, { $0.reserved.contains(Reservation(.namespace, service)) })
        else { return [] }
        let portName = String(decoding: label, as: UTF8.self)
        let members = members(below: node, &lookup) { member in
            member.registration.instance?.kubernetesPortNames.contains(portName) == true && isWanted(member)
                ? member : nil
        }
        if !members.isEmpty { lookup.notes?.note(.name, "\(portName) is the name of a port of a Kubernetes service.") }
        return members
    }
}

extension Registration {
    /// Whether this is an address of a Kubernetes service without ports, which has no SRV record.
    var isPortlessPod: Bool { port == 0 && instance?.kubernetesNamespace != nil }
}
