import DNSServer
import DNSWire
import RegistryStore

/// What a dynamic update needs to know about a name, other than its dynamic records
/// (`Registry.dynamicRecords(at:in:)`).
struct NameContents: Sendable {
    /// The tenant that the name's dynamic records belong to.
    let tenant: Namespace
    /// The apex of the closest zone that contains the name, or nil if there is none.
    let zone: OwnerName?
    /// Whether dynamic records at the name would be served. They are in our zones and at reverse names, but not at or
    /// below a delegation, below a DNAME, in `localhost`, in the Consul domain or at the aliases of `--local`.
    let servesDynamicRecords: Bool
    /// The canonical RDATA that a query returns from the zone file, hosts files and registrations, by type. Wildcards
    /// are not expanded (RFC 2136 section 1.1.3). An alias has only the type CNAME. The PTR records of instances and
    /// the tags that an update may override (`Resolver.memberFilter`) are omitted.
    let otherRRsets: [RRType: Set<[UInt8]>]
    /// Whether this is a name of a service that has instances, even if none of them resolves now.
    let isService: Bool
    /// Whether the name has the label `any` as a SkyDNS wildcard. Dynamic records would hide what it matches.
    let isQueryWildcard: Bool
    /// Whether a hosts file overrides the name's records of a type.
    let isOverriddenByHosts: @Sendable (RRType) -> Bool
}

extension DNSView {
    /// The types that a name can have without a record in its zone file.
    private static let registrationTypes: [RRType] = [.a, .aaaa, .srv, .txt, .mx, .ptr, .ns, .soa]

    /// Returns the tenant that the dynamic records at a name belong to.
    func tenant(ofRecordsAt name: OwnerName) -> Namespace { domains.tenant(ofRecordsAt: name.wire) }

    /// Describes a name, or returns nil if the registry is incomplete or the zone file is not loaded. It composes one
    /// response per type, so do not call it on a UDP thread or an event loop.
    ///
    /// - Parameter includesRRsets: False composes nothing and leaves `otherRRsets` empty.
    func contents(at name: OwnerName, deadlines: LeaseDeadlines, includesRRsets: Bool = true) -> NameContents? {
        withEpoch { readContents(at: name, deadlines: deadlines, includesRRsets: includesRRsets) }
    }

    private func readContents(at owner: OwnerName, deadlines: LeaseDeadlines, includesRRsets: Bool) -> NameContents? {
        let (base, name, now) = (base, owner.wire, clock.monotonicMilliseconds())
        var inputs = LookupInputs(
            client: .unspecified, deadlines: deadlines, now: now, unixSeconds: clock.unixMilliseconds() / 1000)
        // An update is authorized by its key, so it sees what its tenant's own clients see.
        inputs.caller = Caller(tenant: domains.owner(of: name) ?? Domains.defaultTenant, client: inputs.client)
        var lookup = Lookup(queryName: name, type: .cname, tenant: domains.tenant(ofName: name), inputs: inputs)
        lookup.flags.isRecursionDesired = false
        var resolver = resolver(base, &lookup)
        let dynamic: [DynamicRecord] = resolver.dynamicRRsets(at: name)?.records ?? []
        resolver.isNameClaimed = dynamic.contains { [.a, .aaaa, .cname].contains($0.type) }
        resolver.isForUpdate = true
        let zone = resolver.servedZone(of: name)
        guard base.hasContent, !hasRejectedEntries, isRegistryCurrent(now: now), zone?.authority.isKnown != false
        else { return nil }
        var rrsets: [RRType: Set<[UInt8]>] = [:]
        let file = zone?.find(name, table)
        let fileTypes = (file?.types ?? []).filter { !Self.registrationTypes.contains($0) }
        for type in [.cname] + Self.registrationTypes + fileTypes where includesRRsets && rrsets[.cname] == nil {
            var lookup = lookup
            lookup.type = type
            guard case .sections(let sections, _) = resolver.find(&lookup) else { continue }
            for record in sections.answers where TreeName.folded(record.owner) == name {
                rrsets[record.type, default: []].insert(RDATA.canonical(type: record.type, record.data.uncompressed))
            }
        }
        for type in [RRType.a, .aaaa, .ptr] where includesRRsets {
            guard let listed = base.zones.hostsAnswer(for: name, types: [type], table), listed.isOverride else {
                continue
            }
            let data = Set(listed.records.map { RDATA.canonical(type: type, $0.data.uncompressed) })
            rrsets[type] = data.isEmpty ? nil : data
        }
        let hasAny = TreeName.labels(of: name).dropLast(zone.map { TreeName.labelCount($0.authority.apex) } ?? 0)
            .contains { $0.elementsEqual("any".utf8) }
        let isServed =
            zone.map { zone in
                zone.authority.scheme == nil && !zone.isPresigned && zone.cut(above: name, table) == nil
                    && !resolver.isLocalAlias(name)
                    && (zone.authority.apex != Localhost.name || zone.authority.isDomain)
            } ?? (ReverseName.isReverse(name) && !TreeName.hasWildcardLabel(name))
        return NameContents(
            tenant: tenant(ofRecordsAt: owner), zone: zone.flatMap { try? OwnerName(wire: $0.authority.apex) },
            servesDynamicRecords: isServed, otherRRsets: rrsets,
            isService: isServiceName(name, resolves: rrsets[.srv] != nil, resolver),
            isQueryWildcard: hasAny && zone.map { resolver.isQueryWildcard(name, in: $0, &lookup) } == true,
            isOverriddenByHosts: { [table] in base.zones.hostsAnswer(for: name, types: [$0], table)?.isOverride == true
            })
    }

    /// Whether a name is `SERVICE`, or `SERVICE.TAG`, `ID.SERVICE` or `ID.SERVICE.TAG` of a registered instance. In all
    /// of these, the first or second label names a service. Services share the names of tags and of the domain.
    ///
    /// - Parameter resolves: Whether the name currently returns SRV records, as every healthy instance's does.
    private func isServiceName(_ name: [UInt8], resolves: Bool, _ resolver: Resolver) -> Bool {
        guard let start: Int = domains.domainOffset(name) else { return false }
        let domain: [UInt8] = Array(name[start...])
        let labels: [ArraySlice<UInt8>] = TreeName.labels(of: name).dropLast(TreeName.labelCount(domain))
        guard labels.count == 1 || resolves || resolver.belongsToService(name, includingRemoved: false) else {
            return false
        }
        // A record overrides the names that end in a tag.
        let candidates = labels.prefix(2).dropFirst(resolver.isNameClaimed ? max(0, labels.count - 1) : 0)
        let services: [[UInt8]] = candidates.compactMap { TreeName.make(labels: [Array($0)], under: domain) }
        return read { state in services.contains { state.tree.reserved.isServiceName($0) } }
    }

    /// Sets whether any key may send updates. Their clients look up the NS records of the zone.
    func setAllowsUpdates(_ isAllowed: Bool) {
        guard base.zones.authoritySettings.allowsUpdates != isAllowed else { return }
        changeAuthority(rebuilding: true) { $0.allowsUpdates = isAllowed }
    }

}
