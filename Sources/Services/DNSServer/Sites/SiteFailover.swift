package import RegistryStore

/// Gives `InstanceSelection` the state of the peer sites. DNS, explanations and the status all use the result.
struct SiteFailover {
    /// Why a site was passed over. The raw value follows its name in a sentence.
    enum Reason: String {
        case notFollowed = "is not a --peer-site of this node"
        case notLoaded = "has not been copied yet"
        case omitted = "exports the service, but it does not fit in this node's memory"
        case expired = "has been out of contact for longer than --peer-site-max-stale"
        case noInstance = "exports no healthy instance for this name"
        case onlyPreserved = "exports only instances whose leases have expired"
    }

    /// The conditions of the name's local instances.
    let local: Set<InstanceCondition>
    private(set) var skipped: [(site: String, reason: Reason)] = []
    private(set) var chosen: (site: String, service: SiteCopy.Service)?

    /// - Parameter order: The policy's sites. The node's own is ignored, so that all sites can have the same policy.
    init(
        of service: String, _ subset: ServiceSubset, local: Set<InstanceCondition>, order: [String], _ sites: PeerSites?
    ) {
        self.local = local
        let peers: [String: PeerSites.Peer] = sites?.peers ?? [:]
        let others: [String] = order.filter { $0 != sites?.local }
        let found: [SiteCopy.Service?] = others.map { site in
            peers[site]?.isExpired == false ? peers[site]?.copy?.services.values[service] : nil
        }
        let conditions: [InstanceCondition] = found.map { $0?.condition(of: subset) ?? .absent }
        let index: Int? = InstanceSelection.site(local: local, peers: conditions)
        if let index, let content = found[index] { chosen = (others[index], content) }
        skipped = zip(others, conditions).prefix(index ?? others.count).map { site, condition in
            (site, condition == .preserved ? .onlyPreserved : Self.reason(lacking: service, peers[site]))
        }
    }

    private static func reason(lacking service: String, _ peer: PeerSites.Peer?) -> Reason {
        guard let peer else { return .notFollowed }
        if peer.isExpired { return .expired }
        guard let copy = peer.copy else { return .notLoaded }
        return copy.omits(service) ? .omitted : .noInstance
    }
}

/// Why none of a policy's sites could take a service's clients.
package struct FailoverGap: CustomStringConvertible {
    fileprivate let skipped: [(site: String, reason: SiteFailover.Reason)]

    /// False if the policy lists only this node's site, as a policy that all sites share may.
    package var listsOtherSites: Bool { !skipped.isEmpty }
    package var followsAnySite: Bool { skipped.contains { $0.reason != .notFollowed } }

    package var description: String {
        guard listsOtherSites else { return "site failover has no target, because the policy lists only this site" }
        return "site failover has no target, because "
            + skipped.map { "\($0.site) \($0.reason.rawValue)" }.joined(separator: ", and ")
    }
}

extension ViewState {
    /// A name with more members is assumed to have one with a host, so that it need not be walked.
    private static let maxTextOnlyMembers: Int = 64

    /// Returns the conditions of the local instances that a name of a service has.
    mutating func conditions(of service: String, _ subset: ServiceSubset, at node: NameNode?) -> Set<InstanceCondition>
    {
        let isInSubdomain: Bool = !subset.subdomain.isEmpty
        let filter = ViewTree.MemberFilter(omitsTags: !isInSubdomain)
        guard let node, let scope = tree.scope(of: node, filter: filter), tree.memberCount(in: scope) > 0 else {
            return []
        }
        let key = ServiceKey(tenant: Domains.defaultTenant, name: service)
        var all: Set<InstanceCondition> = []
        if failing.isOpen(key) { all.insert(.failing) }
        if preservedCounts[key] != nil { all.insert(.preserved) }
        if all.isEmpty || healthyCount(of: key) > 0 { all.insert(.healthy) }
        let mayDiffer: Bool = subset.endpointProtocol != nil || isInSubdomain && all.count > 1
        guard mayDiffer || tree.memberCount(in: scope) <= Self.maxTextOnlyMembers,
            let part = tree.members(below: node, filter: filter), part.isWhole
        else { return all }
        let entries = part.elements.lazy.map(\.entry).filter {
            $0.host != ServiceHost.none && subset.hasProtocol(of: $0)
        }
        return Set(entries.map(\.condition))
    }

    /// Whether a name returns any local host, healthy or not.
    mutating func hasHost(at node: NameNode?) -> Bool {
        guard let node, let scope = tree.scope(of: node) else { return false }
        return tree.memberCount(in: scope) > Self.maxTextOnlyMembers
            || tree.members(below: node)?.elements.contains { $0.entry.host != ServiceHost.none } == true
    }

    /// Returns whether any response may change.
    mutating func updateSiteFailover(of service: ServiceKey, to order: [String]) -> Bool {
        guard service.tenant == Domains.defaultTenant else { return false }
        let old: [String] = tree.siteFailovers.values[service.name] ?? []
        if old != order { tree.changedPolicies.insert(service) }
        tree.siteFailovers.update(service.name) { $0 = order.isEmpty ? nil : order }
        if !order.isEmpty { sites?.noteFailover(of: service.name) }
        // Any option of a policy may change the responses for remote instances.
        if sites != nil { for scope in ChangeScope.all(ofService: service.name) { tree.invalidate(scope) } }
        guard old.isEmpty != order.isEmpty else { return sites != nil }
        // The service may never have a local instance, but a tag must not take its name. The stronger kind of
        // reservation would also hide the local instances of `WEB` behind a policy for `web`.
        let own: [Reservation] =
            names.reservations(ofService: service.name, kubernetesNamespace: nil, tenant: service.tenant)
            .map { Reservation(.namespace, $0.name) }
        // A node that restarts cannot know that a policy was removed, so the others must not retain its name either.
        return updateReservations(holding: old.isEmpty ? own : [], releasing: old.isEmpty ? [] : own, retains: false)
            || sites != nil
    }
}

extension ViewTree {
    /// Returns the lowercased service with site failover that a query label means, unless a local service has a better
    /// match. Both DNS and the scopes of tokens decide by this.
    func failoverService(withLabel label: String) -> String? {
        guard let service = siteFailovers.service(withLabel: label) else { return nil }
        guard service != label else { return service }
        let name: [UInt8] = TreeName.join([Array(label.utf8)], under: entryNames.domains.defaultDomain)
        return reserved.contains(Reservation(.service, name)) ? nil : service
    }
}

extension DNSView {
    /// The sites in the policy of each service that has site failover.
    package var siteFailovers: [String: [String]] { read { $0.tree.siteFailovers.values } }

    /// Returns the site that `SERVICE.DOMAIN` resolves to, if the service has failed over.
    package func failoverSite(of service: String) -> String? {
        let service: String = service.lowercased()
        let name: [UInt8] = TreeName.join([KeyLayout.dnsLabel(service)], under: domains.defaultDomain)
        guard let sites, let order = read({ $0.tree.siteFailovers.values[service] }) else { return nil }
        let local: Set<InstanceCondition> = inspect {
            $0.conditions(of: service, .all, at: names.node(of: name))
        }
        return SiteFailover(of: service, .all, local: local, order: order, sites).chosen?.site
    }

    /// Returns nil if one of the sites has a healthy instance.
    package func failoverGap(of service: String, order: [String]) -> FailoverGap? {
        // Only a healthy site is chosen over preserved instances.
        let failover = SiteFailover(of: service.lowercased(), .all, local: [.preserved], order: order, sites)
        return failover.chosen == nil ? FailoverGap(skipped: failover.skipped) : nil
    }

    /// Returns the `failoverSite` of each service that has one.
    package func failedOverServices() -> [String: String] {
        siteFailovers.keys.reduce(into: [:]) { $0[$1] = failoverSite(of: $1) }
    }
}

extension ServedNames {
    package func failoverSite(of service: String, in namespace: Namespace) -> String? {
        namespace == .default ? view.failoverSite(of: service) : nil
    }
}
