package import DNSWire

/// Builds zones for `setZones`.
extension DNSView {
    /// Builds the served form of a parsed zone. Takes time linear in its size, without blocking readers or writers.
    ///
    /// - Parameter signatures: See `ServedZone.signatures`.
    package func prepare(_ zone: Zone, signatures: (any Sendable)? = nil) -> ServedZone {
        let soa = zone.soa
        let authority = ServedZone.Authority(
            apex: zone.origin.wire, mname: soa.mname, rname: soa.rname, serial: soa.serial,
            timers: (soa.refresh, soa.retry, soa.expire, soa.minimum), ttl: soa.ttl,
            negativeTTL: min(soa.ttl, soa.minimum), isDomain: domains.isDomain(zone.origin.wire),
            scheme: configuration.nameScheme(of: zone.origin.wire))
        let server = authority.defaultNameServer(
            if: !zone.rrsets.contains { $0.type == .ns && $0.owner == zone.origin })
        return ServedZone(authority, zone.rrsets, others: permanentNames + server, signatures: signatures, table: table)
    }

    /// Builds a placeholder for a zone whose file cannot be read. Registered names resolve, and all others get
    /// SERVFAIL.
    package func prepareUnknown(_ apex: OwnerName) -> ServedZone {
        let authority = ServedZone.Authority(
            apex: apex.wire, mname: apex.wire, rname: apex.wire, serial: 0, timers: (0, 0, 0, 0), ttl: 0,
            negativeTTL: 0, isDomain: domains.isDomain(apex.wire), isKnown: false)
        return ServedZone(authority, others: permanentNames, table: table)
    }
}
