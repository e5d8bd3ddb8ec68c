package import RegistryStore

/// Chooses the site for a name that has no healthy local instance. DNS, explanations and the status all use it.
struct SiteFailover {
    /// Why a site was passed over. The raw value follows its name in a sentence.
    enum Reason: String {
        case notFollowed = "is not a --peer-site of this node"
        case notLoaded = "has not been copied yet"
        case omitted = "exports the service, but it does not fit in this node's memory"
        case expired = "has been out of contact for longer than --peer-site-max-stale"
        case noInstance = "exports no healthy instance for this name"
    }

    private(set) var skipped: [(site: String, reason: Reason)] = []
    private(set) var chosen: (site: String, service: SiteCopy.Service)?

    /// - Parameter order: The policy's sites. The node's own is ignored, so that all sites can have the same policy.
    init(of service: String, subdomain: String, order: [String], _ sites: PeerSites) {
        let peers: [String: PeerSites.Peer] = sites.peers
        for site in order where site != sites.local && chosen == nil {
            if peers[site]?.isExpired != false {
                skipped.append((site, peers[site] == nil ? .notFollowed : .expired))
            } else if let found = peers[site]?.copy?.services.values[service], found.healthyCounts[subdomain] != nil {
                chosen = (site, found)
            } else if peers[site]?.copy?.omits(service) == true {
                skipped.append((site, .omitted))
            } else {
                skipped.append((site, peers[site]?.copy == nil ? .notLoaded : .noInstance))
            }
        }
    }
}

extension ViewState {
    /// A name with more members is assumed to have one with a host, so that it need not be walked.
    private static let maxTextOnlyMembers: Int = 64

    /// Whether a name of a service returns a local instance other than through fail-open.
    mutating func hasHealthyInstance(of service: String, at node: NameNode?, isInSubdomain: Bool) -> Bool {
        let filter = ViewTree.MemberFilter(omitsTags: !isInSubdomain)
        guard let node, let scope = tree.scope(of: node, filter: filter), tree.memberCount(in: scope) > 0 else {
            return false
        }
        if tree.memberCount(in: scope) <= Self.maxTextOnlyMembers, let part = tree.members(below: node, filter: filter)
        {
            return part.elements.contains { $0.entry.isAnswered && $0.entry.host != ServiceHost.none }
        }
        let key = ServiceKey(tenant: Domains.defaultTenant, name: service)
        guard failing.isOpen(key) else { return true }
        guard failOpenState(of: key)?.healthy != 0 else { return false }
        guard isInSubdomain, let part = tree.members(below: node) else { return true }
        return !part.isWhole || part.elements.contains(where: \.entry.isAnswered)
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
        let old: [String] = siteFailovers.values[service.name] ?? []
        if old != order { tree.changedPolicies.insert(service) }
        siteFailovers.update(service.name) { $0 = order.isEmpty ? nil : order }
        sites?.policyDidChange(of: service.name, hasFailover: !order.isEmpty)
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

    /// While a service fails open, a change of health leaves its responses cached, but it decides whether another site
    /// is used. Returns whether any response may change.
    mutating func invalidateSiteChoice(after change: Change) -> Bool {
        guard sites != nil, let entry = change.current, change.previous?.isAnswered != entry.isAnswered,
            let service = names.service(of: entry), tree.policies[service]?.failOpenPercent != nil
        else { return false }
        return invalidateService(of: entry)
    }
}

extension DNSView {
    /// The sites in the policy of each service that has site failover.
    package var siteFailovers: [String: [String]] { read { $0.siteFailovers.values } }

    /// Returns the site that `SERVICE.DOMAIN` resolves to, if the service has failed over.
    package func failoverSite(of service: String) -> String? {
        let service: String = service.lowercased()
        let name: [UInt8] = TreeName.join([KeyLayout.dnsLabel(service)], under: domains.defaultDomain)
        guard let sites, let order = read({ $0.siteFailovers.values[service] }),
            !inspect({ $0.hasHealthyInstance(of: service, at: names.node(of: name), isInSubdomain: false) })
        else { return nil }
        return SiteFailover(of: service, subdomain: "", order: order, sites).chosen?.site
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
