import DNSWire
import RegistryStore

/// Resolves one query from the view without holding its lock throughout, so that registry changes are not blocked.
///
/// A resolver runs inside an epoch and sees an immutable snapshot of the zones. It finds names lock-free, as the hot
/// path does. It reads registrations in short tree reads (`ViewTree+Reads`), each of which holds the lock for a limited
/// number of names. The tree may change before the response is ready, so `ViewState.publish` revalidates it.
package struct Resolver {
    package let view: DNSView
    package let zones: ZoneTable
    package let configuration: ViewConfiguration
    package let domains: Domains
    package let names: RegisteredNames
    package let router: RouteSelector
    /// Whether any routing policy existed when the lookup began.
    let hasPolicies: Bool
    /// The view's change count when the lookup began.
    let changes: UInt64
    /// Whether to ignore dynamic records, wildcards, and whatever an update may override. See `NameContents`.
    package var isForUpdate = false
    /// Whether an update's name already has a dynamic address or alias, which overrides the tags there.
    package var isNameClaimed = false

    package var table: NameTable { names.table }

    /// Reads the tree under the lock and adds the visited names to `lookup.steps`.
    package func readTree<Result: Sendable>(_ lookup: inout Lookup, _ body: (inout ViewTree) -> Result) -> Result {
        let (result, steps) = view.readTree { tree in (body(&tree), tree.steps) }
        lookup.steps += max(1, steps)
        return result
    }

    /// Whether a walk over the registrations at and below a node fits into the step budget. Checked before the walk.
    func canWalk(below node: NameNode, priority: SlowQueryQueue.Priority = .high, _ lookup: inout Lookup) -> Bool {
        guard lookup.stepBudget != nil else { return true }
        return lookup.canAfford(steps: view.readTree { $0.walkCost(below: node) }, of: node.scope, priority: priority)
    }

    // MARK: Names and zones

    /// Returns the index of the zone that contains a lowercased name.
    package func zone(of name: [UInt8]) -> Int? { zones.number(of: name, table) }

    /// Returns the zone that contains a lowercased name.
    package func servedZone(of name: [UInt8]) -> ServedZone? { zones.zone(containing: name, table) }

    /// Whether a name is in a registry domain, as opposed to a zone served only from a file.
    func isInRegistryDomain(_ name: [UInt8]) -> Bool { servedZone(of: name)?.authority.isDomain ?? false }

    /// Whether a missing name may belong to a registry or source that has not been loaded yet, or to an entry that only
    /// other nodes have.
    func mayBeUnknownEntry(_ name: [UInt8], _ lookup: Lookup) -> Bool {
        let lacksEntries: Bool = lookup.inputs.lacksEntries || !lookup.inputs.knowsRegistry
        guard lookup.inputs.awaitsSource || lacksEntries, let zone = servedZone(of: name) else { return false }
        if let scheme = zone.authority.scheme { return !(scheme is ProvidedDomain) }
        if zone.authority.isDomain { return lacksEntries || domains.owner(of: name) == Domains.defaultTenant }
        // The registry adds dynamic records and the PTR records of instances to a zone file.
        return lacksEntries && !zone.isPresigned
            && (zones.authoritySettings.allowsUpdates || ReverseName.isReverse(name))
    }

    /// Whether a negative result may be wrong because the registry has a gap. The apex, and names with registrations,
    /// still get NODATA for missing types: some stub resolvers fail a whole lookup if its AAAA query fails.
    func mayDenyUnknownEntry(_ resolution: ComposedResult, _ lookup: inout Lookup) -> Bool {
        let name = lookup.queryName
        guard resolution.isNegative, mayBeUnknownEntry(name, lookup) else { return false }
        if case .nxdomain = resolution { return true }
        guard lookup.inputs.lacksEntries, [.a, .srv].contains(lookup.type) || lookup.node != nil,
            !domains.isDomain(name),
            servedZone(of: name)?.find(name, table) == nil
        else { return false }
        return !hasMembers(name, &lookup)
    }

    /// Whether a negative result may be wrong because the zone file failed to load and no registration has the name.
    /// Registered names still get NODATA for missing types.
    func isUnreliableNegative(_ resolution: ComposedResult, _ lookup: inout Lookup) -> Bool {
        guard resolution.isNegative, let zone = servedZone(of: lookup.queryName),
            !zone.authority.isKnown
        else { return false }
        if case .nxdomain = resolution { return true }
        guard zone.find(lookup.queryName, table) != nil else { return false }
        return lookup.type == .soa || !hasMembers(lookup.queryName, &lookup)
    }

    /// Whether a name is an alias for the one configured with `--local`.
    package func isLocalAlias(_ name: [UInt8]) -> Bool { view.localAliases.contains(name) }

    /// Returns the tree node for a name. Names outside all domains are hidden if the default namespace has client
    /// restrictions.
    package func node(of name: [UInt8]) -> NameNode? {
        domains.tenant(ofName: name) == nil ? nil : names.node(of: name)
    }

    /// Whether there are registrations at a name or below.
    func hasMembers(_ name: [UInt8], _ lookup: inout Lookup) -> Bool {
        guard let node = node(of: name) else { return false }
        return readTree(&lookup) { $0.hasMembers(node) }
    }

    /// Returns the data at `name`, or nil if the name does not exist. Wildcards are not considered.
    package func exactLocation(of name: [UInt8]) -> NameLocation? {
        var node = node(of: name)
        let zone = servedZone(of: name)
        let file = zone?.find(name, table)
        // A pre-signed zone has no signatures for anything but its file.
        if zone?.isPresigned == true { return file.map { NameLocation(file: $0) } }
        let dynamic = zone == nil ? nil : dynamicRRsets(at: name)
        // A name in a zone file takes precedence over a derived name.
        if let treeNode = node, treeNode.isDerived, let file, file.hasRecords { node = nil }
        var location = NameLocation(node: node, file: file, dynamic: dynamic)
        location.site = siteContent(at: name, beside: location)
        if location.isEmpty { location.synthesized = .registry }
        return location.isEmpty && location.site?.exists != true ? nil : location
    }

    /// Returns the source of a name's records: the name itself, or the wildcard that covers it (RFC 4592).
    package func location(of name: [UInt8]) -> NameLocation? { exactLocation(of: name) ?? coveringWildcard(name) }

    /// Like `location(of:)`, for a target that a response for `tenant` refers to. Hides other tenants' names, and shows
    /// keys outside all zones only to the default tenant.
    package func location(of name: [UInt8], for tenant: Int?) -> NameLocation? {
        guard domains.mayShow(name, tenant), tenant == Domains.defaultTenant || zone(of: name) != nil else {
            return nil
        }
        return location(of: name)
    }

    /// Returns the zone directly above the apex of one of our zones or of a forward zone, if that parent is signed or
    /// has a DS record for it. Returns nil for other names.
    package func parentZone(ofApex name: [UInt8]) -> Int? {
        guard let number = TreeName.parent(of: name).flatMap(zone(of:)), number != zone(of: name),
            let parent = zones.zones[number], parent.cut(above: name, types: [.ds], table) == nil,
            zones.isSigned(number) || parent.find(name, table)?[.ds] != nil
        else { return nil }
        return number
    }

    /// Whether a missing lowercased name must exist for a query with DO, because it is in a signed zone and above
    /// another zone or a remote name. A validator looks for DS records at each name between two zones, and takes a
    /// signed NXDOMAIN to deny all names below (RFC 8020).
    package func isBetweenZones(_ name: [UInt8], _ lookup: Lookup) -> Bool {
        guard lookup.inputs.variant == .dnssec, zone(of: name).map(zones.isSigned) == true else { return false }
        return zones.isAboveZone(name) || isAboveRemoteNames(name)
            || router.stubs?.hasZone(below: name, includingDefault: mayQuery(Domains.defaultTenant, lookup)) == true
    }

    /// Resolves reverse names.
    package var reverseNames: ReverseNames { ReverseNames(resolver: self) }

    // MARK: Wildcards of zone files and dynamic updates (RFC 4592)

    /// Returns the wildcard below a nonexistent name's closest encloser. The encloser may be a name that exists only
    /// through registrations or dynamic records.
    package func coveringWildcard(_ name: [UInt8]) -> NameLocation? {
        guard !isForUpdate, let zone = servedZone(of: name) else { return nil }
        var nextCloser = name
        while let encloser = TreeName.parent(of: nextCloser), encloser.count >= zone.authority.apex.count {
            guard exists(encloser, in: zone) else {
                nextCloser = encloser
                continue
            }
            guard let wildcard = wildcard(below: encloser, in: zone) else { return nil }
            guard !zone.isPresigned else { return wildcard }
            guard !isReservedForSites(name) else { return nil }
            // While the registry has a gap, any name directly below a domain may belong to a service.
            let hasGap = view.lacksEntries || view.awaitsSource && domains.owner(of: name) == Domains.defaultTenant
            if hasGap, wildcard.file == nil, domains.isDomain(encloser) { return nil }
            return belongsToService(nextCloser, includingRemoved: wildcard.dynamic != nil) ? nil : wildcard
        }
        return nil
    }

    private func exists(_ name: [UInt8], in zone: ServedZone) -> Bool {
        zone.find(name, table) != nil
            || !zone.isPresigned && (node(of: name) != nil || dynamicRRsets(at: name) != nil)
    }

    /// Returns the data at `*.<parent>`, or nil if that name does not exist.
    package func wildcard(below parent: [UInt8], in zone: ServedZone) -> NameLocation? {
        let hasFileWildcard = zone.find(parent, table).map { $0.node.flags & NameNode.Flag.hasWildcard != 0 } == true
        guard hasFileWildcard || view.hasDynamicWildcards else { return nil }
        let name = TreeName.wildcardLabel + parent
        let location = NameLocation(
            file: hasFileWildcard ? zone.find(name, table) : nil,
            dynamic: !zone.isPresigned ? dynamicRRsets(at: name) : nil)
        return location.file == nil && location.dynamic == nil ? nil : location
    }

    /// Whether a lowercased name is reserved by a service, or would exist if an instance were not failing or drained.
    /// No wildcard covers such a name, because that would send the service's clients to another host.
    ///
    /// - Parameter includingRemoved: Whether a service counts while its name is retained without instances.
    package func belongsToService(_ name: [UInt8], includingRemoved: Bool = true) -> Bool {
        view.read {
            $0.unavailable?[name]?.hasRegistered == true
                || $0.tree.reserved.covers(name, includingRetained: includingRemoved)
        }
    }

    // MARK: Negative responses that the recovery of an instance would change

    /// Lowers `lookup.maxNegativeTTL` if a failing or drained instance would give a lowercased name records of `types`,
    /// if the name has no other instances, or if it depends on another site.
    func limitNegativeTTL(of name: [UInt8], types: Set<RRType>, _ lookup: inout Lookup) {
        lookup.readsUnavailableNames = true
        // A response without dependencies is cached at its own name, which such an instance invalidates directly.
        for source in lookup.dependencies.isEmpty ? [] : instanceNames(for: name) { lookup.depend(onName: source) }
        for source in view.sites == nil ? [] : instanceNames(for: name) {
            guard let content = siteContent(at: source, beside: NameLocation(node: node(of: source))) else { continue }
            lookup.maxNegativeTTL = UnavailableNames.maxNegativeTTL
            if let notes = lookup.notes { explain(content, to: notes) }
        }
        guard view.unavailableNames.isUsed else { return }
        for source in instanceNames(for: name) {
            let (counts, lastChange): (UnavailableNames.Counts?, UInt64) = view.read {
                ($0.unavailable?[source], $0.unavailable?.lastChange ?? 0)
            }
            // An instance may have recovered after the tree was read. Such a response is not cached.
            var isShort: Bool = lastChange > changes
            if let counts, !isShort {
                // The type bitmap of a signed denial also denies TXT and MX records (RFC 8198).
                isShort =
                    types.contains(where: counts.has) || lookup.inputs.variant == .dnssec && counts.has(.txt)
                    || node(of: source).map { node in view.read { $0.tree.memberCount(of: node) } } ?? 0 == 0
            }
            if isShort { lookup.maxNegativeTTL = UnavailableNames.maxNegativeTTL }
        }
    }

    /// Returns the names whose instances a query for a lowercased name selects from.
    func instanceNames(for name: [UInt8]) -> [[UInt8]] {
        guard let zone: ServedZone = servedZone(of: name), !zone.isPresigned else {
            return []
        }
        if let scheme = zone.authority.scheme { return scheme.registryName(for: name, in: domains).map { [$0] } ?? [] }
        if let local = configuration.local, isLocalAlias(name) {
            return domains.mayShow(local.wire, domains.tenant(ofName: name)) ? [local.wire] : []
        }
        if let pattern: WildcardPattern = WildcardPattern(name, in: zone) { return [pattern.base] }
        if zone.authority.isDomain, let zoneName = ZoneName(name) { return [name, zoneName.base] }
        let apex: [UInt8] = zone.authority.apex
        let labels: [[UInt8]]
        let under: [UInt8]
        switch VirtualName(name, in: zone) {
        case nil: return [name]
        case .branch(let above), .browsing(let above): return [name, above]
        case .service(let label, _, let above): (labels, under) = ([label], above)
        case .instance(let label, let service, _, let above): (labels, under) = ([label, service], above)
        }
        var found: [[UInt8]] = [name]
        if let plain: [UInt8] = TreeName.make(labels: labels, under: under), domains.haveSameTenant(plain, name) {
            found.append(plain)
        }
        // The label may be the name of a port of the Kubernetes service `SERVICE.NAMESPACE`.
        if TreeName.labelCount(under) == TreeName.labelCount(apex) + 2 { found.append(under) }
        return found
    }
}
