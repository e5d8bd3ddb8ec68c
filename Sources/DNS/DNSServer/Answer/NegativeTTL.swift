import DNSWire

/// Shortens the TTL of a negative response that the recovery of an instance would change. See `UnavailableNames`.
extension Resolver {
    /// Lowers `lookup.maxNegativeTTL` if a failing or drained instance would give a lowercased name records of `types`,
    /// or if the name has no other instances.
    func limitNegativeTTL(of name: [UInt8], types: Set<RRType>, _ lookup: inout Lookup) {
        lookup.readsUnavailableNames = true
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
                    types.contains(where: counts.has) || lookup.variant == .dnssec && counts.has(.txt)
                    || node(of: source).map { node in view.read { $0.tree.memberCount(of: node) } } ?? 0 == 0
            }
            if isShort { lookup.maxNegativeTTL = UnavailableNames.maxNegativeTTL }
        }
    }

    /// Returns the names whose instances a query for a lowercased name selects from.
    private func instanceNames(for name: [UInt8]) -> [[UInt8]] {
        guard let zone: ServedZone = zone(of: name).flatMap({ zones.zones[$0] }), zone.presigned == nil else {
            return []
        }
        if let scheme = zone.authority.scheme {
            return scheme is ConsulDomain ? [AbsentRegistrations.nativeName(of: name, view)] : []
        }
        if let local = configuration.local, isLocalAlias(name) {
            return domains.mayShow(local.wire, domains.tenant(ofQuestion: name)) ? [local.wire] : []
        }
        if let pattern: WildcardPattern = WildcardPattern(name, in: zone) { return [pattern.base] }
        let apex: [UInt8] = zone.authority.apex
        let labels: [[UInt8]]
        let under: [UInt8]
        switch VirtualName(name, domain: zone.authority.isDomain ? apex : nil) {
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

extension Lookup {
    /// Returns the TTL for the SOA, NSEC and NSEC3 records of a negative response from a zone.
    func negativeTTL(in zone: ServedZone.Authority) -> UInt32 { min(zone.negativeTTL, maxNegativeTTL) }
}
