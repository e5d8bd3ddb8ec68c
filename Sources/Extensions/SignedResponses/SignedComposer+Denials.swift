import DNSServer
import DNSWire
import RegistryStore

/// Proves that names, types and DS records do not exist.
extension SignedComposer {
    /// The types that SkyDNS lists for every name.
    private static let serviceTypes: [RRType] = [.a, .aaaa, .srv]
    /// All types that registrations, hosts files and synthesized names can have, except CNAME.
    private static let registeredTypes: [RRType] = serviceTypes + [.ptr, .mx, .txt]
    /// The most registrations that are read to find out whether a name has MX or TXT records.
    private static let maxInspectedMembers = 32

    /// Turns NXDOMAIN or NODATA in a signed zone into a complete response. Other results are returned unchanged.
    func addingProof(to resolution: ComposedResult, _ lookup: inout Lookup) -> ComposedResult {
        let name = lookup.queryName
        var (rcode, location): (RCODE, NameLocation?) = (.noError, nil)
        switch resolution {
        case .nxdomain: if !resolver.isBetweenZones(name, lookup) { rcode = .nxDomain }
        case .answer(let answer, let cachedAt) where answer.isNoData: location = cachedAt
        // A forward zone inside a signed zone is an unsigned delegation.
        case .forward where lookup.type == .ds && resolver.parentZone(ofApex: name) != nil: break
        default: return resolution
        }
        guard let number = authoritativeZone(of: name, type: lookup.type), resolver.zones.isSigned(number),
            let authority = resolver.zones.zones[number]?.authority
        else { return resolution }
        let soa = resolver.soaRecord(
            of: authority, owner: authority.apex, ttl: lookup.negativeTTL(in: authority), &lookup)
        var answer = resolver.compose(Sections(authorities: [soa], end: .denied(rcode, zone: number)), &lookup)
        answer.rcode = rcode
        return .answer(answer, location: location)
    }

    /// Adds the signed records that prove how the response ends: a denial, or a delegation's DS records or their
    /// absence (RFC 4035 §3.1.3, §3.1.4).
    func addProof(of end: ChainEnd, to response: inout SignedResponse, _ lookup: inout Lookup) {
        switch end {
        case .denied(let rcode, _?):
            let name = response.answers.compactMap(\.records.first).lastName(from: lookup.queryName)
            guard let zone = onlineZone(authoritativeZone(of: name, type: lookup.type)) else { return }
            let ttl: UInt32 = lookup.negativeTTL(in: zone.served.authority)
            addDenial(rcode, of: name, in: zone, ttl: ttl, to: &response, &lookup)
        case .notQueried where response.answers.isEmpty:
            // Validators reject an empty response without a proof. The records may exist, so its TTL is 0.
            guard let zone = onlineZone(authoritativeZone(of: lookup.queryName, type: lookup.type)) else { return }
            let authority = zone.served.authority
            response.authorities = ResponseRRset.group([
                resolver.soaRecord(of: authority, owner: authority.apex, ttl: 0, &lookup)
            ])
            addDenial(.noError, of: lookup.queryName, in: zone, ttl: 0, to: &response, &lookup)
        case .delegated(let cut):
            guard let zone = signing.onlineZone(cut.zone), let name = try? OwnerName(wire: cut.node.name) else {
                return
            }
            guard let set = cut[.ds] else {
                let ttl = cut.zone.authority.negativeTTL
                response.authorities += proof(of: .unsignedDelegation(name), in: zone, ttl: ttl, .stored, &lookup)
                return
            }
            let rdata = resolver.data(set, of: cut.zone, &lookup)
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
            guard zone.mode == .nsec3 else { return .noName(name, closestEncloser: parent, encloserTypes: []) }
            // A validating resolver clears RD or sets CD (RFC 6840 §5.9). Other clients get the records of SkyDNS,
            // except at the end of an alias chain, whose response is cached for all of them.
            let flags = lookup.flags
            let isForResolver = !flags.isRecursionDesired || flags.isCheckingDisabled || name.wire != lookup.queryName
            let types = encloserTypes(of: parent, in: zone, isForResolver: isForResolver, lookup)
            return .noName(name, closestEncloser: parent, encloserTypes: types, cachesEncloser: isForResolver)
        }
        if lookup.type == .ds, isZoneCut(name.wire, in: zone, lookup) { return .unsignedDelegation(name) }
        // A negative result for RRSIG has shown that the name has no records at all.
        let isEmpty = lookup.type == .rrsig && zone.mode == .nsec3
        return .noData(name, type: lookup.type, types: isEmpty ? [] : possibleTypes(at: name.wire, lookup))
    }

    /// Whether a lowercased name is a delegation, or the apex of a nested zone, a forward zone or a stub zone.
    private func isZoneCut(_ name: [UInt8], in zone: OnlineZone, _ lookup: Lookup) -> Bool {
        zone.served.find(name, resolver.table)?.isDelegation == true || resolver.parentZone(ofApex: name) != nil
            || (name != zone.apex.wire && isStubApex(name, lookup))
    }

    private func encloserTypes(of name: OwnerName, in zone: OnlineZone, isForResolver: Bool, _ lookup: Lookup)
        -> [RRType]
    {
        guard name == zone.apex else { return possibleTypes(at: name.wire, lookup) }
        // SkyDNS lists only these types for the apex of its domain, and its clients get the same record.
        if !isForResolver, zone.served.authority.isDomain, zone.served.find(name.wire, resolver.table)?.types == [] {
            return Self.serviceTypes
        }
        return possibleTypes(at: name.wire, lookup) + [.soa]
    }

    // MARK: Type bitmaps

    /// Returns the types that a lowercased name has or may have. They are exact for zone file records and
    /// dynamic records.
    private func possibleTypes(at name: [UInt8], _ lookup: Lookup) -> [RRType] {
        // Reading registrations must not affect the response.
        var lookup = lookup
        (lookup.notes, lookup.stepBudget, lookup.steps) = (nil, nil, 0)
        let location = resolver.location(of: name)
        var types = location?.file?.types ?? []
        types += location?.dynamic?.dataTypes ?? []
        if let location, resolver.dynamicAlias(at: location, &lookup) != nil, !resolver.isSynthesized(name, &lookup) {
            types.append(.cname)
        }
        if let location {
            types += resolver.defaultNameServerAddresses(at: location, owner: name, types: Resolver.addressTypes).map(
                \.type)
        }
        if resolver.zones.hosts?.contains(name) == true || ReverseName.isReverse(name)
            || resolver.isSynthesized(name, &lookup)
        {
            types += Self.registeredTypes
        } else if let node = location?.node {
            types += registeredTypes(below: node, &lookup)
        } else if location == nil {
            types += Self.serviceTypes
        }
        return Set(types).sorted { $0.rawValue < $1.rawValue }
    }

    private func registeredTypes(below node: NameNode, _ lookup: inout Lookup) -> [RRType] {
        guard resolver.view.readTree({ $0.walkCost(below: node) }) <= Self.maxInspectedMembers else {
            return Self.registeredTypes
        }
        let members = resolver.members(below: node, &lookup)
        if members.count == 1, let target = resolver.aliasRecord(of: members[0], owner: node.name)?.target {
            // The name is an alias for some types only, and then has those of its target.
            let found = resolver.location(of: TreeName.folded(target), for: lookup.tenant)
            let types = (found?.file?.types ?? []) + (found?.dynamic?.dataTypes ?? [])
            return Self.registeredTypes + types.filter { ![.soa, .ns, .ds, .dname, .cname].contains($0) }
        }
        var types = Self.serviceTypes
        if members.contains(where: \.registration.mail) { types.append(.mx) }
        if members.contains(where: { !$0.registration.text.isEmpty }) { types.append(.txt) }
        return types
    }
}
