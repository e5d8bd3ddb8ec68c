import DNSWire
import RegistryStore

/// What sites contribute to a name: to a `SiteName`, or to one whose local instances need site failover.
struct SiteContent {
    enum Instances {
        /// The healthy instances of a service that are in the subset.
        case remote(site: String, service: String, SiteCopy.Service, ServiceSubset)
        /// The instance of an SRV target.
        case target(site: String, service: String, label: String, Entry)
        /// The healthy instances at a name of the node's own site.
        case local(NameNode, isInSubdomain: Bool)
        /// The name exists only because others are below it.
        case below
        case notLoaded
        case missing
    }

    var instances: Instances
    /// The scope with which `instances` changes.
    var scope: ChangeScope = .anyChange
    var failover: SiteFailover?

    var exists: Bool { if case .missing = instances { false } else { true } }
}

/// Decides which names concern other sites.
extension Resolver {
    /// Returns nil if sites have no effect on a lowercased name.
    ///
    /// - Parameters:
    ///   - local: The other data at the name.
    ///   - wanted: Limits site failover to the instances with this protocol.
    func siteContent(at name: [UInt8], beside local: NameLocation, using wanted: EndpointProtocol? = nil)
        -> SiteContent?
    {
        guard let sites = view.sites, !isForUpdate,
            sites.mayFailOver(name[1...].prefix(Int(name[0]))) || SiteName.mayMatch(name),
            let labels = siteLabels(of: name)
        else { return nil }
        switch SiteName(labels) {
        // The first label is then a zone, even if a service has the same name.
        case nil where ZoneName(name) != nil: return nil
        case nil: return failover(at: name, labels, beside: local, using: wanted, sites)
        case _ where overridesGeneratedName(local): return nil
        case .target(let path): return target(path, sites)
        case .service(let site?, let label, let subdomain):
            return service(label, subdomain: subdomain, at: TreeName.stripped(name, 2), in: site, sites)
        case .service(nil, let label, _):
            let base: [UInt8] = TreeName.stripped(name, 1)
            let isLoaded: Bool = sites.peers.values.allSatisfy { !$0.lacks(label) }
            let exists: Bool = node(of: base) != nil || isAboveRemoteNames(base)
            return SiteContent(instances: exists ? .below : isLoaded ? .missing : .notLoaded)
        }
    }

    /// Whether a name is above the SRV targets, or a service or subdomain that has healthy instances in a peer site.
    func isAboveRemoteNames(_ name: [UInt8]) -> Bool {
        guard let sites = view.sites, let labels = siteLabels(of: name) else { return false }
        if labels == ["dns"] { return true }
        let subdomain: String = labels.dropFirst().joined(separator: ".")
        return sites.peers.values.compactMap(\.copy).contains { copy in
            copy.subdomainCounts[labels.joined(separator: ".")] != nil
                || labels.first.flatMap(copy.service(withLabel:))?.content.resolves(ServiceSubset(subdomain: subdomain))
                    == true
        }
    }

    /// Whether a missing name may get remote instances later. As with local services, no wildcard covers it.
    func isReservedForSites(_ name: [UInt8]) -> Bool {
        guard view.sites != nil, let labels = siteLabels(of: name) else { return false }
        return SiteName(labels) != nil || hasSiteFailover(at: name)
    }

    /// Whether a name is `SERVICE.DOMAIN` for a service whose policy has site failover.
    func hasSiteFailover(at name: [UInt8]) -> Bool {
        guard let labels = siteLabels(of: name), labels.count == 1 else { return false }
        return view.read { $0.tree.failoverService(withLabel: labels[0]) } != nil
    }

    private func siteLabels(of name: [UInt8]) -> [String]? {
        domains.labels(belowDefaultDomain: name)?.map { String(decoding: $0, as: UTF8.self) }
    }

    private func service(
        _ label: String, subdomain: String, at base: [UInt8], in site: String, _ sites: PeerSites
    ) -> SiteContent? {
        let subset = ServiceSubset(subdomain: subdomain)
        if site == sites.local {
            guard let node = node(of: base),
                !view.inspect({ $0.conditions(of: label, subset, at: node) })
                    .isSubset(of: [.failing])
            else { return SiteContent(instances: .missing) }
            return SiteContent(
                instances: .local(node, isInSubdomain: !subdomain.isEmpty), scope: ChangeScope(label: label.utf8))
        }
        guard let peer = sites.peers[site] else { return nil }
        guard let (name, service) = peer.copy?.service(withLabel: label), service.resolves(subset)
        else {
            return SiteContent(instances: peer.lacks(label) ? .notLoaded : .missing)
        }
        return SiteContent(
            instances: .remote(site: site, service: name, service, subset), scope: ChangeScope(label: label.utf8))
    }

    private func target(_ path: [String], _ sites: PeerSites) -> SiteContent? {
        guard let site = path.first else { return SiteContent(instances: .below) }
        guard let peer = sites.peers[site], path.count <= 3 else { return nil }
        guard path.count > 1 else { return SiteContent(instances: .below) }
        guard let (name, service) = peer.copy?.service(withLabel: path[1]), !service.isOmitted else {
            return SiteContent(instances: peer.lacks(path[1]) ? .notLoaded : .missing)
        }
        guard path.count > 2 else { return SiteContent(instances: .below) }
        guard let entry = service.instances[path[2]]?.entry, entry.isAnswered else {
            return SiteContent(instances: .missing)
        }
        return SiteContent(
            instances: .target(site: site, service: name, label: path[2], entry),
            scope: ChangeScope(label: path[1].utf8))
    }

    private func failover(
        at name: [UInt8], _ labels: [String], beside local: NameLocation, using wanted: EndpointProtocol?,
        _ sites: PeerSites
    ) -> SiteContent? {
        guard let label = labels.first, !local.overridesTags(for: Self.addressTypes) else { return nil }
        let subset = ServiceSubset(subdomain: labels.dropFirst().joined(separator: "."), endpointProtocol: wanted)
        let policy: (service: String, order: [String], local: Set<InstanceCondition>)? = view.inspect { state in
            guard let service = state.tree.failoverService(withLabel: label) else { return nil }
            return (
                service, state.tree.siteFailovers.values[service] ?? [],
                state.conditions(of: service, subset, at: local.node)
            )
        }
        guard let (service, order, conditions) = policy, InstanceSelection.mayFailOver(local: conditions) else {
            return nil
        }
        let failover = SiteFailover(of: service, subset, local: conditions, order: order, sites)
        if let (site, found) = failover.chosen {
            // A local service can take over a derived label.
            return SiteContent(
                instances: .remote(site: site, service: service, found, subset),
                scope: service == label ? ChangeScope(label: label.utf8) : .anyChange, failover: failover)
        }
        // Search paths and wildcards produce other names with this first label, such as `web.example.com.DOMAIN`.
        if local.isEmpty, labels.count > 2 || coveringWildcard(name) != nil { return nil }
        let isUnknown: Bool =
            failover.skipped.contains { [.notLoaded, .omitted].contains($0.reason) }
            && local.file == nil && local.dynamic == nil && !view.inspect { $0.hasHost(at: local.node) }
        return SiteContent(instances: isUnknown ? .notLoaded : .missing, failover: failover)
    }
}
