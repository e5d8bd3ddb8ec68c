import DNSWire
import RegistryStore

/// Resolves one query from the view without holding its lock throughout, so that registry changes are not blocked.
///
/// A resolver runs inside an epoch and sees an immutable snapshot of the zones. It finds names lock-free, as the hot
/// path does. It reads registrations in short tree reads (`ViewTree+Reads`), each of which holds the lock for a limited
/// number of names. The tree may change before the response is ready, so `ViewState.publish` revalidates it.
struct Resolver {
    let view: DNSView
    let zones: ZoneTable
    let configuration: ViewConfiguration
    let domains: Domains
    let names: RegisteredNames
    let router: Router
    /// Whether any routing policy existed when the lookup began.
    let hasPolicies: Bool
    /// The view's change count when the lookup began.
    let changes: UInt64
    /// Whether to ignore dynamic records and zone file wildcards. See `NameContents`.
    var isForUpdate = false

    var table: NameTable { names.table }

    /// Reads the tree under the lock and adds the visited names to `lookup.steps`.
    func readTree<Result: Sendable>(_ lookup: inout Lookup, _ body: (inout ViewTree) -> Result) -> Result {
        let (result, steps) = view.readTree { tree in (body(&tree), tree.steps) }
        lookup.steps += max(1, steps)
        return result
    }

    /// Whether a walk over the registrations at and below a node fits into the step budget. Checked before the walk.
    func canWalk(below node: NameNode, priority: SlowQueryQueue.Priority = .high, _ lookup: inout Lookup) -> Bool {
        guard lookup.stepBudget != nil else { return true }
        return lookup.canAfford(steps: view.readTree { $0.walkCost(below: node) }, priority: priority)
    }

    // MARK: Names and zones

    /// The data at one name: registrations, zone file records and dynamic records.
    struct NameLocation {
        /// The tree node, if there are registrations at or below the name.
        var node: NameNode?
        var file: ZoneNode?
        /// The dynamic records, if there are any at or below the name.
        var dynamic: DynamicRRsets?
        /// Whether the query is a wildcard for everything below `node`. See `WildcardPattern.cacheType`.
        var isWildcard = false
        /// Whether the name is synthesized, so that its responses are cached in `SynthesizedNames`.
        var isSynthesized = false

        static let synthesized = NameLocation(isSynthesized: true)
    }

    /// Returns the index of the zone that contains a lowercased name.
    func zone(of name: [UInt8]) -> Int? { zones.number(of: name, table) }

    /// Whether a name is in a registry domain, as opposed to a zone served only from a file.
    func isInRegistryDomain(_ name: [UInt8]) -> Bool {
        zone(of: name).flatMap { zones.zones[$0]?.authority.isDomain } ?? false
    }

    /// Whether a missing name may belong to a source that has not been loaded yet.
    func mayBeInUnreadSource(_ name: [UInt8], _ lookup: Lookup) -> Bool {
        guard lookup.awaitsSource, let zone = zone(of: name).flatMap({ zones.zones[$0] }) else { return false }
        if let scheme = zone.authority.scheme { return !(scheme is ProvidedDomain) }
        return zone.authority.isDomain && domains.owner(of: name) == Domains.defaultTenant
    }

    /// Whether a negative result may be wrong because the zone file failed to load and no registration has the name.
    /// Registered names still get NODATA for missing types.
    func isUnreliableNegative(_ resolution: Resolution, _ lookup: inout Lookup) -> Bool {
        guard resolution.isNegative, let zone = zone(of: lookup.question).flatMap({ zones.zones[$0] }),
            !zone.authority.isKnown
        else { return false }
        if case .nxdomain = resolution { return true }
        guard zone.find(lookup.question, table) != nil else { return false }
        return lookup.type == .soa || !hasMembers(lookup.question, &lookup)
    }

    /// Whether a name is an alias for the one configured with `--local`.
    func isLocalAlias(_ name: [UInt8]) -> Bool { view.localAliases.contains(name) }

    /// Returns the tree node for a name. Names outside all domains are hidden if the default namespace has client
    /// restrictions.
    func node(of name: [UInt8]) -> NameNode? {
        domains.tenant(ofQuestion: name) == nil ? nil : names.node(of: name)
    }

    /// Whether there are registrations at a name or below.
    func hasMembers(_ name: [UInt8], _ lookup: inout Lookup) -> Bool {
        guard let node = node(of: name) else { return false }
        return readTree(&lookup) { $0.hasMembers(node) }
    }

    /// Returns the data at `name`, or nil if the name does not exist. Wildcards are not considered.
    func exactLocation(of name: [UInt8]) -> NameLocation? {
        var node = node(of: name)
        let zone = zone(of: name).flatMap { zones.zones[$0] }
        let file = zone?.find(name, table)
        // A pre-signed zone has no signatures for anything but its file.
        if zone?.presigned != nil { return file.map { NameLocation(file: $0) } }
        let dynamic = zone == nil ? nil : dynamicRRsets(at: name)
        // A name in a zone file takes precedence over a derived name.
        if let treeNode = node, treeNode.isDerived, let file, file.hasRecords { node = nil }
        return node == nil && file == nil && dynamic == nil
            ? nil : NameLocation(node: node, file: file, dynamic: dynamic)
    }

    /// Returns the source of a name's records: the name itself, or the zone file wildcard that covers it (RFC 4592).
    func location(of name: [UInt8]) -> NameLocation? { exactLocation(of: name) ?? coveringWildcard(name) }

    /// Like `location(of:)`, for a target that a response for `tenant` refers to. Hides other tenants' names, and shows
    /// keys outside all zones only to the default tenant.
    func location(of name: [UInt8], for tenant: Int?) -> NameLocation? {
        guard domains.mayShow(name, tenant), tenant == Domains.defaultTenant || zone(of: name) != nil else {
            return nil
        }
        return location(of: name)
    }

    /// Returns the zone file wildcard below a nonexistent name's closest encloser. The encloser may be a name that
    /// exists only through registrations or dynamic records.
    func coveringWildcard(_ name: [UInt8]) -> NameLocation? {
        guard !isForUpdate, let zone = zone(of: name).flatMap({ zones.zones[$0] }) else { return nil }
        var encloser = name
        while let up = TreeName.parent(of: encloser), up.count >= zone.authority.apex.count {
            encloser = up
            let file = zone.find(up, table)
            if file == nil, zone.presigned != nil { continue }
            guard file != nil || node(of: up) != nil || dynamicRRsets(at: up) != nil else { continue }
            guard let file, file.node.flags & NameNode.Flag.hasWildcard != 0 else { return nil }
            return zone.find([1, UInt8(ascii: "*")] + up, table).map { NameLocation(file: $0) }
        }
        return nil
    }
}
