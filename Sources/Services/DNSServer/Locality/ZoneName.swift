import DNSWire
import RegistryStore

/// `ZONE._zone.SERVICE`, which returns what a client in that zone would get under prefer-local, or its parent.
package struct ZoneName {
    /// The label `_zone` in wire format.
    static var marker: String { "\u{5}_zone" }

    /// Nil for `_zone.SERVICE`.
    let zone: Locality?
    /// The name of the service, with or without a tag.
    package let base: [UInt8]

    /// Returns nil if a lowercased name has another form.
    package init?(_ name: [UInt8]) {
        let second: Int = 1 + Int(name[0])
        guard let start = [second, 0].first(where: { name[$0...].starts(with: Self.marker.utf8) }) else { return nil }
        zone = start == 0 ? nil : Locality(region: "", zone: String(decoding: name[1..<second], as: UTF8.self))
        base = Array(name[(start + Self.marker.utf8.count)...])
        if start > 0, zone == nil { return nil }
    }
}

extension Resolver {
    /// Returns nil unless the base is a service that has failed over to another site, or resolves and has localities.
    func find(_ name: ZoneName, _ lookup: inout Lookup) -> LookupResult? {
        guard domains.haveSameTenant(name.base, lookup.queryName) else { return nil }
        lookup.depend(onName: name.base)
        if let remote = siteMembers(at: name.base, &lookup) {
            guard let service = remote.first.flatMap({ view.entryNames.service(ofMemberAt: $0.name) }) else {
                return nil
            }
            lookup.isOpenEnded = true
            let outer: LocalityContext = exchange(
                &lookup.locality, with: LocalityContext(origin: name.zone.map { .named($0) }, namedService: service))
            defer { lookup.locality = outer }
            return .sections(
                sections(of: name.zone == nil ? [] : remote, owner: lookup.queryName, &lookup), .synthesized)
        }
        guard let node = node(of: name.base),
            let service = view.read({ $0.tree.ownName(of: node) }).flatMap(view.entryNames.service(namedBy:))
        else { return nil }
        let localities: LocalityMap = configuration.localities
        let isConfigured: Bool = name.zone.map { localities.has(zone: $0.zone) } ?? false
        if !isConfigured { lookup.isOpenEnded = true }
        // The zone also applies to the targets of aliases, so that the whole response is the same for every client.
        let outer: LocalityContext = lookup.locality
        lookup.locality = LocalityContext(origin: name.zone.map { .named($0) }, namedService: service)
        defer { lookup.locality = outer }
        let filter: ViewTree.MemberFilter = memberFilter(at: NameLocation(node: node), types: [lookup.type])
        let list: (sections: Sections, localities: [Locality])? =
            name.zone == nil ? nil : addressList(below: node, filter: filter, &lookup)
        var members: [NameMember] = []
        if list == nil {
            members = self.members(below: node, filter: filter, id: Array(ZoneName.marker.utf8), &lookup) {
                view.entryNames.service(ofMemberAt: $0.name) == service ? $0 : nil
            }
            guard !members.isEmpty else { return nil }
        }
        let instances: [NameMember] = members + lookup.locality.absent
        func hasLocality(where isWanted: (Locality) -> Bool) -> Bool {
            list?.localities.contains(where: isWanted)
                ?? instances.contains { localities.locality(of: $0.registration).map(isWanted) == true }
        }
        guard hasLocality(where: { _ in true }) else {
            lookup.notes?.note(.name, "No instance of \(service.name) has a locality, so it has no _zone names.")
            // The next registration may have one.
            lookup.maxNegativeTTL = UnavailableNames.maxNegativeTTL
            return nil
        }
        guard let zone = name.zone?.zone else { return .sections(Sections(), .synthesized) }
        let isKnown: Bool = isConfigured || hasLocality { $0.zoneLabel == zone }
        let location: NameLocation = isKnown ? NameLocation(node: node, namedZone: Array(zone.utf8)) : .synthesized
        return .sections(list?.sections ?? sections(of: members, owner: lookup.queryName, &lookup), location)
    }
}
