package import RegistryStore

/// A service with site failover owns its names like one with local instances.
extension ViewTree {
    /// Returns the lowercased service with site failover that a query label means, unless a local service has a better
    /// match. Both DNS and the scopes of tokens decide by this.
    func failoverService(withLabel label: String) -> String? {
        guard let service = siteFailovers.service(withLabel: label) else { return nil }
        guard service != label else { return service }
        let name: [UInt8] = TreeName.join([Array(label.utf8)], under: entryNames.domains.defaultDomain)
        return reserved.contains(Reservation(.service, name)) ? nil : service
    }

    /// Empties the scope of a name that is derived from a local service, if a service with site failover has a better
    /// match for its first label. The reservation of that service hides only tags.
    func yieldingToFailover(_ scope: Scope, of node: NameNode, at index: Index) -> Scope {
        guard node.isDerived || scope.top != index, scope.hidden != .everything,
            let labels = entryNames.domains.labels(belowDefaultDomain: node.name), let label = labels.first,
            // Otherwise the label is an instance's ID.
            labels.count == 1 || self[scope.top].leaf.isEmpty,
            let service = failoverService(withLabel: String(decoding: label, as: UTF8.self)),
            let local = entryNames.service(namedBy: name(of: scope.top)),
            NameOwner.Match(of: service, to: label) < NameOwner.Match(of: local.name, to: label)
        else { return scope }
        // A third service can take the label without a change in this subtree.
        return Scope(top: scope.top, hidden: .everything, dependsOnOthers: true)
    }
}

extension DNSView {
    /// The `NameOwner.Finder` of the registry. It reads the tables that queries read, by the same rules.
    package func remoteOwners(ofLabel label: String, from source: NameOwner.Source) -> [NameOwner] {
        switch source {
        case .localInstances: return []
        case .failoverPolicy:
            return read { $0.tree.failoverService(withLabel: label) }.map { [NameOwner(service: $0, instances: nil)] }
                ?? []
        case .siteCopy:
            let peers: [String: PeerSites.Peer] = sites?.peers ?? [:]
            return (sites?.names ?? []).flatMap { peers[$0]?.copy?.owners(ofLabel: label) ?? [] }
        }
    }
}

extension SiteCopy {
    /// Returns one owner for each letter case in which the service is registered. O(instances of that service).
    fileprivate func owners(ofLabel label: String) -> [NameOwner] {
        guard let (name, service) = service(withLabel: label) else { return [] }
        guard !service.isOmitted else { return [NameOwner(service: name, instances: nil)] }
        let spellings: [String: [Entry]] = Dictionary(grouping: service.instances.values.lazy.map(\.entry)) {
            $0.instance?.service ?? name
        }
        return spellings.sorted { $0.key < $1.key }.map { spelling, entries in NameOwner(service: spelling) { entries }
        }
    }
}
