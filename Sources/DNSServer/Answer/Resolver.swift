import DNSWire
import RegistryStore

/// Answers one question from what the view holds, without its lock: changes of the registry do not wait for it.
///
/// It runs inside an epoch. Zones are those of its beginning, and never change; names are found as the hot path finds
/// them; what registrations have is taken from the tree in looks (`ViewTree+Looks`), each of which holds the lock for a
/// bounded number of names. What was found may have changed before the answer is ready: `ViewState.publish` asks.
struct Resolver {
    let view: DNSView
    let zones: ZoneTable
    let configuration: ViewConfiguration
    let domains: Domains
    let names: RegisteredNames

    var table: NameTable { names.table }

    /// Looks into the tree, under the lock.
    func look<Result: Sendable>(_ lookup: inout Lookup, _ body: (inout ViewTree) -> Result) -> Result {
        let (result, steps) = view.look { tree in (body(&tree), tree.steps) }
        lookup.steps += max(1, steps)
        return result
    }

    /// Whether a walk over the registrations at and below a node fits into the step budget. Checked before the walk.
    func canWalk(below node: NameNode, priority: SlowQueryQueue.Priority = .high, _ lookup: inout Lookup) -> Bool {
        guard lookup.stepBudget != nil else { return true }
        return lookup.canAfford(steps: view.look { $0.walkCost(below: node) }, priority: priority)
    }

    // MARK: names and zones

    /// What there is at one name: registrations, records of its zone's file, or both.
    struct Place {
        /// In the tree: registrations at the name or below.
        var node: NameNode?
        var file: FileName?
        /// The question is a wildcard for what is below the node: see `WildcardPattern.keptType`.
        var isWildcard = false
        /// Nothing has the name, which is made when asked: see `AskedNames`.
        var isAsked = false

        static let asked = Place(isAsked: true)
    }

    /// The number of the zone a folded name belongs to.
    func zone(of name: [UInt8]) -> Int? { zones.number(of: name, table) }

    /// Whether a name belongs to a domain of registrations, and not to a zone that only a file has.
    func isOfRegistry(_ name: [UInt8]) -> Bool {
        zone(of: name).flatMap { zones.zones[$0]?.authority.isDomain } ?? false
    }

    /// Whether a missing name may belong to a source that has not been loaded yet.
    func mayBeInUnreadSource(_ name: [UInt8], _ lookup: Lookup) -> Bool {
        guard lookup.awaitsSource, let zone = zone(of: name).flatMap({ zones.zones[$0] }) else { return false }
        return zone.authority.isConsul || zone.authority.isDomain && domains.owner(of: name) == Domains.defaultTenant
    }

    /// Whether a denial may be wrong: the file of the zone cannot be read, and no registration has the name. Of one
    /// that registrations have, clients must hear which types are not there.
    func isInDoubt(_ resolution: Resolution, _ lookup: inout Lookup) -> Bool {
        guard resolution.isNegative, let zone = zone(of: lookup.question).flatMap({ zones.zones[$0] }),
            !zone.authority.isKnown
        else { return false }
        if case .nxdomain = resolution { return true }
        guard zone.find(lookup.question, table) != nil else { return false }
        return lookup.type == .soa || !hasMembers(lookup.question, &lookup)
    }

    /// Whether a name stands for the configured one (`--local`).
    func isLocalAlias(_ name: [UInt8]) -> Bool { view.localAliases.contains(name) }

    /// What registrations have at a name and below. Outside all domains there is nothing where this is not for
    /// everybody.
    func node(of name: [UInt8]) -> NameNode? {
        domains.tenant(ofQuestion: name) == nil ? nil : names.node(of: name)
    }

    /// Whether there are registrations at a name or below.
    func hasMembers(_ name: [UInt8], _ lookup: inout Lookup) -> Bool {
        guard let node = node(of: name) else { return false }
        return look(&lookup) { $0.hasMembers(node) }
    }

    /// A name that exists; nil otherwise.
    func exactPlace(of name: [UInt8]) -> Place? {
        var node = node(of: name)
        let file = zone(of: name).flatMap { zones.zones[$0] }?.find(name, table)
        // A file bears its names exactly.
        if let given = node, given.isGiven, let file, file.hasRecords { node = nil }
        return node == nil && file == nil ? nil : Place(node: node, file: file)
    }

    /// Where the records of a name come from: the name itself, or the zone-file wildcard that covers it (RFC 4592).
    func place(of name: [UInt8]) -> Place? { exactPlace(of: name) ?? coveringWildcard(name) }

    /// The same of a name that an answer leads to, as far as the answer may show it: nothing of another tenant's, and
    /// keys outside all zones to their own tenant alone.
    func place(of name: [UInt8], for tenant: Int?) -> Place? {
        guard domains.mayShow(name, tenant), tenant == Domains.defaultTenant || zone(of: name) != nil else {
            return nil
        }
        return place(of: name)
    }

    /// The wildcard of a zone file that answers for a name that does not exist: the one below its closest encloser,
    /// which may be a name that only registrations have.
    func coveringWildcard(_ name: [UInt8]) -> Place? {
        guard let zone = zone(of: name).flatMap({ zones.zones[$0] }) else { return nil }
        var encloser = name
        while let up = TreeName.parent(of: encloser), up.count >= zone.authority.apex.count {
            encloser = up
            let file = zone.find(up, table)
            guard file != nil || node(of: up) != nil else { continue }
            guard let file, file.node.flags & NameNode.Flag.hasWildcard != 0 else { return nil }
            return zone.find([1, UInt8(ascii: "*")] + up, table).map { Place(file: $0) }
        }
        return nil
    }
}
