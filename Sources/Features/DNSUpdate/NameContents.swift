package import DNSWire
package import RegistryStore
import Synchronization

/// What a dynamic update needs to know about a name, other than its dynamic records
/// (`Registry.dynamicRecords(at:in:)`).
package struct NameContents: Sendable {
    /// The tenant that the name's dynamic records belong to.
    package let tenant: Namespace
    /// The apex of the closest zone that contains the name, or nil if there is none.
    package let zone: OwnerName?
    /// Whether dynamic records at the name would be served. They are in our zones and at reverse names, but not at or
    /// below a delegation, below a DNAME, in `localhost`, in the Consul domain or at the aliases of `--local`.
    package let servesDynamicRecords: Bool
    /// The canonical RDATA that a query returns from the zone file and from registrations, by type. Zone file wildcards
    /// are not expanded (RFC 2136 section 1.1.3). An alias has only the type CNAME.
    package let otherRRsets: [RRType: Set<[UInt8]>]
    /// Whether this is the name of a service that has instances, even if none of them resolves now.
    package let isService: Bool
    /// Whether the name has a label that acts as a SkyDNS wildcard. Dynamic records would hide what it matches.
    package let isQueryWildcard: Bool
}

extension DNSView {
    /// The types that a name can have without a record in its zone file.
    private static let registrationTypes: [RRType] = [.a, .aaaa, .srv, .txt, .mx, .ptr, .ns, .soa]

    /// Returns the tenant that the dynamic records at a name belong to.
    package func tenant(ofRecordsAt name: OwnerName) -> Namespace { domains.tenant(ofRecordsAt: name.wire) }

    /// Describes a name, or returns nil if the registry or the name's zone file has not been loaded. It composes one
    /// response per type, so do not call it on a UDP thread or an event loop.
    ///
    /// - Parameter includesRRsets: False composes nothing and leaves `otherRRsets` empty.
    package func contents(at name: OwnerName, deadlines: LeaseDeadlines, includesRRsets: Bool = true) -> NameContents? {
        updateReader.withLock { reader in
            if reader == nil { reader = epochs.register() }
            guard let reader else { return nil }
            epochs.enter(reader)
            defer { epochs.leave(reader) }
            return readContents(at: name, deadlines: deadlines, includesRRsets: includesRRsets)
        }
    }

    private func readContents(at owner: OwnerName, deadlines: LeaseDeadlines, includesRRsets: Bool) -> NameContents? {
        let (base, name, now) = (base, owner.wire, clock.monotonicMilliseconds())
        var lookup = Lookup(
            question: name, type: .cname, client: ClientAddress(octets: []), tenant: domains.tenant(ofQuestion: name),
            deadlines: deadlines, now: now, unixSeconds: clock.unixMilliseconds() / 1000)
        // An update is authorized by its key, so it sees what its tenant's own clients see.
        lookup.caller = AnswerNotes(
            name, domains: domains, derivedNames: names.derivedNames,
            tenant: domains.owner(of: name) ?? Domains.defaultTenant)
        lookup.flags.isRecursionDesired = false
        var resolver = resolver(base, &lookup)
        resolver.isForUpdate = true
        let zone = resolver.zone(of: name).flatMap { base.zones.zones[$0] }
        guard base.hasContent, isRegistryCurrent(now: now), zone?.authority.isKnown != false else { return nil }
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
        let isServed =
            zone.map { zone in
                zone.authority.scheme == nil && zone.presigned == nil && zone.cut(above: name, table) == nil
                    && !resolver.isLocalAlias(name)
                    && (zone.authority.apex != Localhost.name || zone.authority.isDomain)
            } ?? ReverseName.isReverse(name)
        return NameContents(
            tenant: tenant(ofRecordsAt: owner), zone: zone.flatMap { try? OwnerName(wire: $0.authority.apex) },
            servesDynamicRecords: isServed, otherRRsets: rrsets,
            isService: read { $0.tree.reserved.isHeld(Reservation(.service, name)) },
            isQueryWildcard: zone.map { resolver.isQueryWildcard(name, in: $0, &lookup) } ?? false)
    }

    /// The number of dynamic records in the view.
    package var dynamicRecordCount: Int { read { $0.tree.dynamic.recordCount } }
}
