import DNSServer
import DNSWire
import RegistryStore

/// Computes the records that a transfer has at one name, with the same code that answers queries.
struct RecordSource {
    /// The zone that is being updated.
    struct Context {
        let zone: ServedZone
        /// The lowercased targets of the zone file's NS records.
        let nameServers: Set<[UInt8]>
        let aliases: AliasCache
        /// See `delegations()`.
        var delegations: [[UInt8]: [SnapshotRRset]] = [:]
        /// The current records of all names for which `hasTooManyMembers` is false.
        var table = RecordTable()
    }

    /// The records of a name, sorted by type.
    struct Result {
        var rrsets: [SnapshotRRset] = []
        /// Nil if the records depend only on the name's own subtree.
        var dependencies: NameDependencies.Inputs?

        mutating func depend(on inputs: NameDependencies.Inputs) {
            NameDependencies.Inputs.merge(inputs, into: &dependencies)
        }
    }

    /// The limit on the size of an RRset with registrations in bytes, so that a secondary can send it in one message.
    private static let maxRRsetBytes = 60_000
    /// The size of a record with a compressed owner name, without its RDATA.
    private static let recordOverhead = 12

    let resolver: Resolver
    /// The limit on the records of an RRset with registrations.
    let maxRRsetSize: Int
    let ttl: TransferTTL
    private let stubs: StubMatcher?
    private let deadlines: LeaseDeadlines

    /// - Parameter view: The view of a `ViewReplica`. It must not change while this value is in use.
    init(view: DNSView, stubs: StubMatcher?, deadlines: LeaseDeadlines, leases: LeaseLengths, maxRRsetSize: Int) {
        self.stubs = stubs
        self.deadlines = deadlines
        self.maxRRsetSize = maxRRsetSize
        var lookup = Self.lookup(TreeName.root, tenant: nil, deadlines)
        resolver = view.resolver(view.base, stubs: stubs, &lookup)
        ttl = TransferTTL(defaultSeconds: resolver.configuration.ttl, leases: leases)
    }

    /// The client has no address, so that it sees only the unrestricted tenants in a reverse zone.
    private static func lookup(_ name: [UInt8], tenant: Int?, _ deadlines: LeaseDeadlines, aliases: AliasCache? = nil)
        -> Lookup
    {
        var inputs = LookupInputs(client: .unspecified, deadlines: deadlines, now: 0, unixSeconds: 0)
        if let aliases { inputs.aliasFollower = aliases.follow }
        return Lookup(queryName: name, type: .a, tenant: tenant, inputs: inputs)
    }

    /// Returns the records at a lowercased name in the context's zone.
    func records(at name: [UInt8], in context: Context) -> Result {
        if let delegation = context.delegations[name] { return Result(rrsets: delegation) }
        let zone = context.zone
        let file = zone.names.find(name, resolver.table).map { ZoneNode(zone: zone, node: $0) }
        var result = Result(rrsets: file.map(Self.rrsets(of:)) ?? [])
        guard !zone.isPresigned else { return result }
        if let cut = zone.cut(above: name, resolver.table) {
            let isGlue = cut.isDelegation && context.nameServers.contains(name)
            let isDelegation = cut.node.nameLength == name.count
            result.rrsets.removeAll { set in
                Resolver.addressTypes.contains(set.type) ? !isGlue : !(isDelegation && [.ns, .ds].contains(set.type))
            }
            return result
        }
        guard isAnswered(name, from: zone) else { return Result() }
        var lookup = Self.lookup(
            name, tenant: resolver.domains.tenant(ofName: name), deadlines, aliases: context.aliases)
        if let listed = resolver.zones.hosts?.answer(for: name, types: [.a, .aaaa, .ptr]),
            resolver.isListedForClient(name, &lookup)
        {
            result.rrsets.removeAll {
                $0.type != .ns && resolver.zones.hosts?.answer(for: name, types: [$0.type])?.isOverride == true
            }
            add(listed.records, to: &result, limit: ViewTree.sampleMembers)
            for type in resolver.dynamicRRsets(at: name)?.dataTypes ?? [] {
                let records =
                    resolver.zones.hosts?.sections(of: name, types: [type], &lookup, using: resolver)?.answers ?? []
                add(records, to: &result, limit: ViewTree.sampleMembers)
            }
        } else if file?.hasRecords != true, TreeName.hasWildcardLabel(name) {
            // A secondary would treat a registered `*` as a DNS wildcard, which it is not.
            addDynamicRecords(at: .only(resolver.dynamicRRsets(at: name)), to: &result, &lookup)
        } else if file?[.cname] == nil {
            addRegistryRecords(at: name, in: context, to: &result, &lookup)
            if result.rrsets.isEmpty, needsShieldFromWildcard(name, in: zone) {
                let text = RDATA.txt("no healthy instances".utf8)
                result.rrsets = [SnapshotRRset(type: .txt, ttl: UnavailableNames.maxNegativeTTL, rdata: [text])]
            }
        }
        if file?.isApex == true, file?[.ns] == nil {
            lookup.type = .ns
            add(resolver.apexNameServers(of: zone, owner: name, &lookup).answers, to: &result)
        }
        result.rrsets.sort { $0.type.rawValue < $1.type.rawValue }
        return result
    }

    /// False if a closer zone, a forward zone, a stub zone or `--local` takes the name away from the zone.
    private func isAnswered(_ name: [UInt8], from zone: ServedZone) -> Bool {
        if name.count == zone.authority.apex.count { return true }
        return resolver.servedZone(of: name) === zone && !resolver.isLocalAlias(name)
            && stubs?.zone(for: name, includingDefault: true) == nil
    }

    /// Whether a name of a service, a tag or an instance has no healthy instance and lies below a wildcard. A secondary
    /// would apply the wildcard unless the name has a record.
    private func needsShieldFromWildcard(_ name: [UInt8], in zone: ServedZone) -> Bool {
        guard resolver.node(of: name) == nil else { return false }
        guard resolver.belongsToService(name) else {
            // The parent of such a name either exists or is shielded too, so no higher wildcard applies.
            return resolver.view.readTree { $0.unavailableCounts[name] != nil }
                && TreeName.parent(of: name).flatMap { resolver.wildcard(below: $0, in: zone) } != nil
        }
        return sequence(first: name, next: TreeName.parent(of:)).dropFirst()
            .contains { $0.count >= zone.authority.apex.count && resolver.wildcard(below: $0, in: zone) != nil }
    }

    /// Returns the records with which each zone delegates the zones directly inside it (RFC 1034 section 4.2.2), by the
    /// parent's apex and by owner name. A parent whose file has the delegation needs none.
    func delegations() -> [[UInt8]: [[UInt8]: [SnapshotRRset]]] {
        var found: [[UInt8]: [[UInt8]: [SnapshotRRset]]] = [:]
        let domains = resolver.domains
        for case let child? in resolver.zones.zones
        where child.authority.isKnown && child.authority.apex != Localhost.name {
            let apex = child.authority.apex
            guard let parent = TreeName.parent(of: apex).flatMap(resolver.servedZone),
                !parent.isPresigned, parent.cut(above: apex, resolver.table) == nil
            else { continue }
            // The records of a restricted tenant must not reach other secondaries, so it gets the parent's servers.
            let isHidden = domains.owner(of: apex).map { tenant in
                tenant != domains.owner(of: parent.authority.apex)
                    && !domains.clients.allow(IPAddress.unspecified, tenant)
            }
            let source = isHidden == true ? parent.authority.apex : apex
            guard let location = resolver.exactLocation(of: source) else { continue }
            var lookup = Self.lookup(source, tenant: domains.tenant(ofName: source), deadlines)
            lookup.type = .ns
            let servers = resolver.sections(at: location, owner: source, types: [.ns], chain: [source], &lookup)
            var cut = Result(
                rrsets: parent.find(apex, resolver.table).map(Self.rrsets(of:))?.filter { $0.type == .ds } ?? [])
            add(servers.answers.filter { $0.type == .ns }, to: &cut)
            guard cut.rrsets.contains(where: { $0.type == .ns }) else { continue }
            var names = [apex: cut]
            let glue = servers.additionals.filter { Resolver.addressTypes.contains($0.type) }
            for (owner, records) in Dictionary(grouping: glue, by: { TreeName.folded($0.owner) })
            where TreeName.isSubdomain(owner, of: apex) {
                add(records, to: &names[owner, default: Result()])
            }
            for (name, result) in names {
                found[parent.authority.apex, default: [:]][name] = result.rrsets.sorted {
                    $0.type.rawValue < $1.type.rawValue
                }
            }
        }
        return found
    }

    private static func rrsets(of file: ZoneNode) -> [SnapshotRRset] {
        let sets = file.recordSets.reversed().map { set in
            SnapshotRRset(type: set.type, ttl: set.ttl, rdata: (0..<set.count).map { file.zone.rdata(set, $0) })
        }
        return sets.sorted { $0.type.rawValue < $1.type.rawValue }
    }

    /// Adds records of one or more types to the RRsets of a name. Duplicates are merged, and each RRset gets the
    /// smallest TTL of its records.
    ///
    /// If there are too many, those with the smallest RDATA are used. That is the same subset on every node, and it
    /// prefers the SRV and MX records with the best priority. Records that the RRset already has are never dropped.
    func add(_ records: [PlainRecord], to result: inout Result, limit: Int? = nil) {
        guard let type = records.first?.type else { return }
        guard records.allSatisfy({ $0.type == type }) else {
            add(records.filter { $0.type == type }, to: &result, limit: limit)
            return add(records.filter { $0.type != type }, to: &result, limit: limit)
        }
        let index = result.rrsets.firstIndex { $0.type == type }
        var set = index.map { result.rrsets[$0] } ?? SnapshotRRset(type: type, ttl: .max, rdata: [])
        for record in records { set.ttl = min(set.ttl, ttl.seconds(of: record)) }
        var size = set.rdata.reduce(0) { $0 + Self.recordOverhead + $1.count }
        let mayRepeat = records.count + set.rdata.count > 1
        var known = Set(set.rdata.map { Self.canonical($0, type) })
        let added = records.lazy.map(\.data.uncompressed).map { (key: Self.canonical($0, type), rdata: $0) }.sorted {
            $0.key == $1.key ? $0.rdata.lexicographicallyPrecedes($1.rdata) : $0.key.lexicographicallyPrecedes($1.key)
        }
        for (key, rdata) in added {
            guard set.rdata.count < limit ?? maxRRsetSize else { break }
            guard size + Self.recordOverhead + rdata.count <= Self.maxRRsetBytes,
                !mayRepeat || known.insert(key).inserted
            else { continue }
            size += Self.recordOverhead + rdata.count
            set.rdata.append(rdata)
        }
        guard let index else {
            if !set.rdata.isEmpty { result.rrsets.append(set) }
            return
        }
        // Sort a merged set, so that equal records have the same digest whichever source each came from.
        if set.rdata.count > result.rrsets[index].rdata.count {
            set.rdata = set.rdata.map { (key: Self.canonical($0, type), rdata: $0) }
                .sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.rdata)
        }
        result.rrsets[index] = set
    }

    /// Lowercases the target in RDATA, because records that differ only in its case are duplicates (RFC 4343).
    private static func canonical(_ rdata: [UInt8], _ type: RRType) -> [UInt8] {
        switch type {
        case .ns, .ptr, .cname: TreeName.folded(rdata)
        case .mx: rdata.prefix(2) + TreeName.folded(Array(rdata.dropFirst(2)))
        case .srv: rdata.prefix(6) + TreeName.folded(Array(rdata.dropFirst(6)))
        default: rdata
        }
    }
}
