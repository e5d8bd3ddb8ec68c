import DNSWire
import RegistryStore

/// Proves that names, types and DS records do not exist.
extension Resolver {
    /// The types that SkyDNS lists for every name.
    private static let serviceTypes: [RRType] = [.a, .aaaa, .srv]
    /// All types that registrations, hosts files and synthesized names can have, except CNAME.
    private static let registeredTypes: [RRType] = serviceTypes + [.ptr, .mx, .txt]
    /// The most registrations that are read to find out whether a name has MX or TXT records.
    private static let maxInspectedMembers = 32

    /// Turns NXDOMAIN or NODATA in a signed zone into a complete response. Other results are returned unchanged.
    func addingProof(to resolution: Resolution, _ lookup: inout Lookup) -> Resolution {
        let name = lookup.question
        var (rcode, location): (RCODE, NameLocation?) = (.noError, nil)
        switch resolution {
        case .nxdomain: if !isBetweenZones(name, lookup) { rcode = .nxDomain }
        case .answer(let answer, let cachedAt) where answer.isNoData: location = cachedAt
        // A forward zone inside a signed zone is an unsigned delegation.
        case .forward where lookup.type == .ds && parentZone(ofApex: name) != nil: break
        default: return resolution
        }
        guard let number = authoritativeZone(of: name, type: lookup.type), zones.isSigned(number),
            let authority = zones.zones[number]?.authority
        else { return resolution }
        let soa = soaRecord(of: authority, owner: authority.apex, ttl: lookup.negativeTTL(in: authority), &lookup)
        var answer = compose(Sections(authorities: [soa], end: .denied(rcode, zone: number)), &lookup)
        answer.rcode = rcode
        return .answer(answer, location: location)
    }

    /// Whether a missing lowercased name must exist for a query with DO, because it is in a signed zone and above
    /// another zone. A validator looks for DS records at each name between the two.
    func isBetweenZones(_ name: [UInt8], _ lookup: Lookup) -> Bool {
        guard lookup.variant == .dnssec, zones.isAboveZone(name) || isAboveStubZone(name, lookup) else { return false }
        return zone(of: name).map(zones.isSigned) == true
    }

    /// Adds the signed records that prove how the response ends: a denial, or a delegation's DS records or their
    /// absence (RFC 4035 §3.1.3, §3.1.4).
    func addProof(of end: ChainEnd, to response: inout SignedResponse, _ lookup: inout Lookup) {
        switch end {
        case .denied(let rcode, _?):
            let name = response.lastName(from: lookup.question)
            guard let zone = onlineZone(authoritativeZone(of: name, type: lookup.type)) else { return }
            let ttl: UInt32 = lookup.negativeTTL(in: zone.served.authority)
            addDenial(rcode, of: name, in: zone, ttl: ttl, to: &response, &lookup)
        case .notQueried where response.answers.isEmpty:
            // Validators reject an empty response without a proof. The records may exist, so its TTL is 0.
            guard let zone = onlineZone(authoritativeZone(of: lookup.question, type: lookup.type)) else { return }
            let authority = zone.served.authority
            response.authorities = ResponseRRset.group([
                soaRecord(of: authority, owner: authority.apex, ttl: 0, &lookup)
            ])
            addDenial(.noError, of: lookup.question, in: zone, ttl: 0, to: &response, &lookup)
        case .delegated(let cut):
            guard let zone = zones.signing?.onlineZone(cut.zone), let name = try? OwnerName(wire: cut.node.name) else {
                return
            }
            guard let set = cut[.ds] else {
                let ttl = cut.zone.authority.negativeTTL
                response.authorities += proof(of: .unsignedDelegation(name), in: zone, ttl: ttl, .stored, &lookup)
                return
            }
            let rdata = data(set, of: cut.zone, &lookup)
            response.authorities.append(ResponseRRset(Zone.RRset(owner: name, type: .ds, ttl: set.ttl, rdata: rdata)))
        case .records, .denied, .notQueried, .unanswered, .loopOrTooLong: break
        }
    }

    private func addDenial(
        _ rcode: RCODE, of name: [UInt8], in zone: OnlineZone, ttl: UInt32, to response: inout SignedResponse,
        _ lookup: inout Lookup
    ) {
        guard let owner = try? OwnerName(wire: name) else { return }
        let denial = denial(rcode, of: owner, in: zone, lookup)
        let origin = origin(of: name, exists: rcode != .nxDomain, lookup)
        let sets = proof(of: denial, in: zone, ttl: ttl, origin, &lookup)
        response.isCompactDenial = zone.mode == .compact
        if response.isCompactDenial, lookup.type == .nsec || lookup.type == .rrsig {
            // Every name has an NSEC record and its signature, so these two types cannot be denied.
            response.answers += sets
            response.authorities = []
        } else {
            response.authorities += sets
        }
    }

    private func proof(
        of denial: Denial, in zone: OnlineZone, ttl: UInt32, _ origin: RRsetOrigin, _ lookup: inout Lookup
    ) -> [ResponseRRset] {
        var sets = zone.signer.denialRecords(for: denial, in: zone.apex, mode: zone.mode, ttl: ttl).map(
            ResponseRRset.init)
        for index in sets.indices { sign(&sets[index], in: zone, origin: origin, &lookup) }
        return sets
    }

    private func denial(_ rcode: RCODE, of name: OwnerName, in zone: OnlineZone, _ lookup: Lookup) -> Denial {
        if rcode == .nxDomain, let parent = name.parent {
            // Like SkyDNS, claim that the parent exists. Names that are synthesized on demand may lie below it, and a
            // resolver would deny all of them if it did not (RFC 8198).
            let types = zone.mode == .compact ? [] : encloserTypes(of: parent, in: zone, lookup)
            return .noName(name, closestEncloser: parent, encloserTypes: types)
        }
        if lookup.type == .ds, isZoneCut(name.wire, in: zone, lookup) { return .unsignedDelegation(name) }
        // A negative result for RRSIG has shown that the name has no records at all.
        let isEmpty = lookup.type == .rrsig && zone.mode == .nsec3
        return .noData(name, type: lookup.type, types: isEmpty ? [] : possibleTypes(at: name.wire, lookup))
    }

    /// Whether a lowercased name is a delegation, or the apex of a nested zone, a forward zone or a stub zone.
    private func isZoneCut(_ name: [UInt8], in zone: OnlineZone, _ lookup: Lookup) -> Bool {
        zone.served.find(name, table)?.isDelegation == true || parentZone(ofApex: name) != nil
            || (name != zone.apex.wire && isStubApex(name, lookup))
    }

    private func encloserTypes(of name: OwnerName, in zone: OnlineZone, _ lookup: Lookup) -> [RRType] {
        guard name == zone.apex else { return possibleTypes(at: name.wire, lookup) }
        // SkyDNS lists only these types for the apex of its domain, and its clients get the same record.
        if zone.served.authority.isDomain, zone.served.find(name.wire, table)?.types == [] { return Self.serviceTypes }
        return possibleTypes(at: name.wire, lookup) + [.soa]
    }

    // MARK: Type bitmaps

    /// Returns the types that a lowercased name has or may have. They are exact for zone file records and
    /// dynamic records.
    private func possibleTypes(at name: [UInt8], _ lookup: Lookup) -> [RRType] {
        // Reading registrations must not affect the response.
        var lookup = lookup
        (lookup.notes, lookup.stepBudget, lookup.steps) = (nil, nil, 0)
        let location = location(of: name)
        var types = location?.file?.types ?? []
        types += location?.dynamic?.dataTypes ?? []
        if let location, dynamicAlias(at: location, &lookup) != nil, !isSynthesized(name, &lookup) {
            types.append(.cname)
        }
        if let location {
            types += defaultNameServerAddresses(at: location, owner: name, types: Self.addressTypes).map(\.type)
        }
        if zones.hosts?.contains(name) == true || ReverseName.isReverse(name) || isSynthesized(name, &lookup) {
            types += Self.registeredTypes
        } else if let node = location?.node {
            types += registeredTypes(below: node, &lookup)
        } else if location == nil {
            types += Self.serviceTypes
        }
        return Set(types).sorted { $0.rawValue < $1.rawValue }
    }

    private func registeredTypes(below node: NameNode, _ lookup: inout Lookup) -> [RRType] {
        guard view.readTree({ $0.walkCost(below: node) }) <= Self.maxInspectedMembers else {
            return Self.registeredTypes
        }
        let members = members(below: node, &lookup)
        if members.count == 1, let target = aliasRecord(of: members[0], owner: node.name)?.target {
            // The name is an alias for some types only, and then has those of its target.
            let found = location(of: TreeName.folded(target), for: lookup.tenant)
            let types = (found?.file?.types ?? []) + (found?.dynamic?.dataTypes ?? [])
            return Self.registeredTypes + types.filter { ![.soa, .ns, .ds, .dname, .cname].contains($0) }
        }
        var types = Self.serviceTypes
        if members.contains(where: \.registration.mail) { types.append(.mx) }
        if members.contains(where: { !$0.registration.text.isEmpty }) { types.append(.txt) }
        return types
    }
}
