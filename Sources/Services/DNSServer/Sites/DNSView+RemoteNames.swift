package import RegistryStore

extension DNSView: RemoteNames {
    /// Reads the tables that queries read, by the same rules.
    package func owners(ofLabel label: String, from source: NameOwner.Source) -> [NameOwner] {
        switch source {
        case .localInstances: return []
        case .failoverPolicy:
            // Local instances come before those of other sites, even if only their host name form has the label.
            let host: String = String(decoding: TreeLabel.host(TreeLabel.make(label)[...]), as: UTF8.self)
            return (host == label ? [label] : [label, host]).compactMap { label in
                guard let service = read({ $0.tree.failoverService(withLabel: label) }),
                    NameOwner.Match(of: service, to: label.utf8) != .other
                else { return nil }
                return NameOwner(service: service, instances: nil)
            }
        case .siteCopy:
            let peers: [String: PeerSites.Peer] = sites?.peers ?? [:]
            return (sites?.names ?? []).flatMap { peers[$0]?.copy?.owners(ofLabel: label) ?? [] }
        }
    }

    package func isReserved(forService service: String) -> Bool {
        let reservations: [Reservation] = entryNames.reservations(
            ofService: service, kubernetesNamespace: nil, tenant: Domains.defaultTenant)
        return read { state in reservations.contains(where: state.tree.reserved.contains) }
    }
}

extension SiteCopy {
    /// Returns one owner for each letter case in which the service is registered. O(instances of that service).
    fileprivate func owners(ofLabel label: String) -> [NameOwner] {
        guard let (name, service) = service(withLabel: label), NameOwner.Match(of: name, to: label.utf8) != .other
        else { return [] }
        guard !service.isOmitted else { return [NameOwner(service: name, instances: nil)] }
        let spellings: [String: [Instance]] = Dictionary(grouping: service.instances.values) {
            $0.entry.instance?.service ?? name
        }
        return spellings.sorted { $0.key < $1.key }.map { spelling, instances in
            NameOwner(service: spelling, hasExactCase: instances.allSatisfy(\.hasExactCase)) { instances.map(\.entry) }
        }
    }
}
