package import DNSWire

/// The names of hosts files and blocklists, which `DNSHosts` loads. They are immutable, and `DNSView.setHosts`
/// publishes them with the zone table. Names are lowercased and in wire format.
package protocol HostsLookup: AnyObject, Sendable {
    // MARK: For the worker threads, which must not allocate

    /// The TTL of all records, in seconds.
    var ttl: UInt32 { get }
    /// Returns nil if no hosts file lists the name.
    func listing(of name: Span<UInt8>) -> HostsListing?
    /// Adds a listed name's addresses of one family to `addresses`.
    func collectAddresses(
        of name: Span<UInt8>, _ listing: HostsListing, isIPv4: Bool, into addresses: inout HostsAddressSet)
    /// Returns the name of a listing's entry.
    func name(of listing: HostsListing) -> ArraySlice<UInt8>
    /// Whether a name is listed, or is above a listed name that is not a blocklist entry.
    func hasNames(atOrBelow name: Span<UInt8>) -> Bool
    /// Returns nil unless a blocklist has the name, and no exception applies.
    func blockResponse(for name: Span<UInt8>) -> BlockResponse?

    // MARK: For the resolver. An `owner` may be in any letter case.

    /// Returns the records of a name without checking access, or nil if it is not listed.
    func answer(for owner: [UInt8], types: Set<RRType>) -> HostsAnswer?
    /// Returns the records of a name, or nil if it is not listed or the client may not see it.
    func sections(of owner: [UInt8], types: Set<RRType>, _ lookup: inout Lookup, using resolver: Resolver) -> Sections?
    /// Whether a name is blocked if a query for `queryName` leads to it.
    func blocks(_ name: [UInt8], queryName: [UInt8]) -> Bool
    /// Returns the `BlockResponse` for a name that the client may have forwarded, or nil if it is not blocked.
    func blockedSections(of owner: [UInt8], types: Set<RRType>, _ lookup: inout Lookup, using resolver: Resolver)
        -> Sections?
    /// Returns the response to a query that would be forwarded, or nil if its name is not blocked for the client.
    func blockedResponse(_ lookup: inout Lookup, using resolver: Resolver) -> Sections?

    // MARK: For zone transfers

    /// Visits the names in the hosts files.
    func forEachName(_ body: ([UInt8]) -> Void)
    /// Visits the addresses that have a PTR record.
    func forEachPointer(_ body: (HostsAddress) -> Void)
}

extension HostsLookup {
    /// Whether a name is listed.
    package func contains(_ name: [UInt8]) -> Bool { listing(of: name.span) != nil }
}

/// The response to a query for a blocked name.
package enum BlockResponse: Sendable {
    /// 0.0.0.0 or `::`, and NODATA for other types.
    case unspecifiedAddress
    case nxDomain
}

/// Where a name first gets its addresses. It holds no references, so that the worker threads can use it.
package struct HostsListing {
    /// The index of the file.
    package let file: Int
    /// The name's entry in that file. For a reverse name, it is the entry of the PTR target.
    package let entry: Int
    package let isReverse: Bool
    /// Whether all addresses of the name are for blocking.
    package let isBlocked: Bool

    package init(file: Int, entry: Int, isReverse: Bool, isBlocked: Bool = false) {
        (self.file, self.entry, self.isReverse, self.isBlocked) = (file, entry, isReverse, isBlocked)
    }

    /// Whether the files replace the name's records of a type. An address excludes a CNAME, and HTTPS and SVCB
    /// records would direct clients to the original servers.
    package func overrides(_ type: RRType) -> Bool {
        switch type {
        case .a, .aaaa, .https, .svcb, .cname, .any: true
        default: isReverse || isBlocked
        }
    }
}

/// What the hosts files say about a query, for the resolver and the explainer.
package struct HostsAnswer {
    /// The records of the queried type.
    package let records: [PlainRecord]
    /// False if the name keeps its own records of the queried type, such as MX.
    package let isOverride: Bool
    /// The file and line where the name is first listed, such as `/etc/hosts:12`.
    package let location: String

    package init(records: [PlainRecord], isOverride: Bool, location: String) {
        (self.records, self.isOverride, self.location) = (records, isOverride, location)
    }
}

extension ZoneTable {
    /// Like `HostsLookup.answer`, but leaves the SOA, NS and DNSSEC records at an apex to its zone.
    package func hostsAnswer(for owner: [UInt8], types: Set<RRType>, _ names: NameTable) -> HostsAnswer? {
        guard let answer = hosts?.answer(for: owner, types: types) else { return nil }
        guard types.contains(where: \.definesZone) else { return answer }
        let name = TreeName.folded(owner)
        return zone(containing: name, names)?.authority.apex == name ? nil : answer
    }
}

extension RRType {
    /// Whether a zone's apex retains its records of this type when it is listed. The zone would be broken without them.
    package var definesZone: Bool { self == .soa || self == .ns || self == .ds || isSigningMetadata }

    /// Whether signing may add records of this type at an apex.
    package var isSigningMetadata: Bool { self == .dnskey || self == .cds || self == .cdnskey || self == .nsec3param }
}
