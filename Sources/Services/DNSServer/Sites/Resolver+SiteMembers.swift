import DNSWire
import RegistryStore

/// Turns `SiteContent` into members, which then take the same path as local ones.
extension Resolver {
    /// Composing a response reads the whole remote service, so a sample is cached for longer.
    private static let remoteSampleMilliseconds: Int64 = 1_000

    /// For names that select from another name's instances: returns those of a site, or nil if the local ones apply.
    func siteMembers(at name: [UInt8], using wanted: EndpointProtocol? = nil, _ lookup: inout Lookup) -> [NameMember]? {
        allSiteMembers(at: name, using: wanted, &lookup).map(Self.collapse)
    }

    private func allSiteMembers(at name: [UInt8], using wanted: EndpointProtocol? = nil, _ lookup: inout Lookup)
        -> [NameMember]?
    {
        guard view.sites != nil else { return nil }
        lookup.depend(onName: name)
        return siteContent(at: name, beside: NameLocation(node: node(of: name)), using: wanted).flatMap {
            members(of: $0, &lookup)
        }
    }

    /// The same for the labels `SERVICE[.TAG]`. Without a site, they have remote members only through failover.
    /// Duplicates are not merged.
    package func siteMembers(ofService labels: [[UInt8]], in site: [UInt8]?, _ lookup: inout Lookup) -> [NameMember]? {
        guard view.sites != nil else { return nil }
        let prefix: [[UInt8]] = site.map { [$0, Array(SiteName.marker.utf8)] } ?? []
        let name: [UInt8]? = TreeName.make(labels: prefix + labels, under: domains.defaultDomain)
        return name.flatMap { allSiteMembers(at: $0, &lookup) } ?? site.map { _ in [] }
    }

    /// Returns the peer sites that a service's policy can fail over to, in order and as labels.
    package func failoverSites(ofService label: [UInt8], _ lookup: inout Lookup) -> [[UInt8]] {
        guard let peers = view.sites?.peers else { return [] }
        lookup.depend(on: ChangeScope(label: label))
        let text = String(decoding: label, as: UTF8.self)
        let order: [String]? = readTree(&lookup) { tree in
            tree.failoverService(withLabel: text).flatMap { tree.siteFailovers.values[$0] }
        }
        return (order ?? []).filter { peers[$0]?.isExpired == false }.map { Array($0.utf8) }
    }

    package func peerSite(named label: [UInt8]) -> String? {
        view.sites?.peers.keys.first { $0.utf8.elementsEqual(label) }
    }

    /// Returns the members for a name's own records, or nil if the local ones apply.
    func siteMembers(at location: NameLocation, _ lookup: inout Lookup) -> [NameMember]? {
        guard view.sites != nil else { return nil }
        // A new policy invalidates only the names in the tree.
        let mayGainPolicy: Bool = location.node == nil && location.file?.zone.authority.isDomain != false
        if !location.isEmpty, mayGainPolicy { lookup.depend(on: .anyChange) }
        guard var found = location.site.flatMap({ members(of: $0, &lookup) }) else { return nil }
        if lookup.type == .txt, let node = location.node {
            found += members(below: node, &lookup) { $0.registration.host == .none ? $0 : nil }
        }
        return Self.collapse(found)
    }

    private func members(of content: SiteContent, _ lookup: inout Lookup) -> [NameMember]? {
        lookup.depend(on: content.scope)
        if let notes = lookup.notes { explain(content, to: notes) }
        switch content.instances {
        case .missing: return nil
        case .below: return []
        case .notLoaded:
            lookup.awaitsSite = true
            return []
        case .local(let node, let isInSubdomain):
            let filter = ViewTree.MemberFilter(omitsTags: !isInSubdomain)
            return members(below: node, filter: filter, &lookup) { $0.entry.isAnswered ? $0 : nil }
        case .target(let site, let service, let label, let entry):
            return members([(label, entry)], of: service, in: site)
        case .remote(let site, let name, let service, let subset):
            guard lookup.canAfford(steps: service.instances.count, of: content.scope) else { return [] }
            lookup.steps += service.instances.count
            var healthy: [(label: String, entry: Entry)] = service.instances.compactMap { label, instance in
                instance.entry.isAnswered && instance.isIn(subset) ? (label, instance.entry) : nil
            }
            let hasFailover: Bool = service.instances.first?.value.hasFailover == true
            if hasFailover, Self.failoverTypes.contains(lookup.type) {
                lookup.notes?.note(.policy, "That site's policy returns only its best priority (failover).")
            }
            if healthy.count > ViewTree.maxUnsampledMembers {
                healthy.shuffle()
                lookup.sampleMilliseconds = Self.remoteSampleMilliseconds
                lookup.markLarge()
            } else {
                healthy.sort { $0.label < $1.label }
            }
            return members(healthy, of: name, in: site, hasFailover: hasFailover)
        }
    }

    /// Each member is named like a local instance, so that the service's policy applies to it.
    private func members(
        _ entries: [(label: String, entry: Entry)], of service: String, in site: String, hasFailover: Bool = false
    ) -> [NameMember] {
        let parent: [UInt8] = TreeName.join([TreeLabel.make(service)], under: domains.defaultDomain)
        let targets: [UInt8] = TreeName.join(
            [Array(TreeLabel.uniqueHost(service).utf8), Array(site.utf8)],
            under: Array(SiteName.targetMarker.utf8) + domains.defaultDomain)
        return entries.compactMap { label, entry in
            guard let registration = entry.registration else { return nil }
            let name: [UInt8] = TreeName.join([Array(label.utf8)], under: parent)
            var member = NameMember(entry: entry, registration: registration, name: name)
            member.remoteTargets = targets
            member.hasRemoteFailover = hasFailover
            return member
        }
    }

    func explain(_ content: SiteContent, to notes: any LookupObserver) {
        if let failover = content.failover {
            let cause: String =
                failover.local.contains(.healthy)
                ? "is below the fail-open threshold" : "has no healthy instance for the name"
            notes.note(.policy, "This site \(cause), so others are tried (site-failover).")
            for (site, reason) in failover.skipped { notes.note(.policy, "The site \(site) \(reason.rawValue).") }
        }
        switch content.instances {
        case .remote(let site, _, _, _), .target(let site, _, _, _):
            let state: String = view.sites?.peers[site]?.isConnected == true ? "is current" : "may be stale"
            notes.note(.name, "The instances come from this node's copy of the site \(site), which \(state).")
        case .local: notes.note(.name, "The name selects this node's own site.")
        case .notLoaded: notes.noteUnloadedSite()
        case .missing where content.failover == nil:
            notes.note(.name, "The site has no healthy instance for this name, or does not export the service.")
        case .missing, .below: break
        }
    }
}
