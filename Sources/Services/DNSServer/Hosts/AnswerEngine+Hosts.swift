import DNSWire

/// Answers names from hosts files and blocklists on the worker threads, without locks or allocation.
///
/// SAFETY: the invariants documented on `AnswerEngine` apply. The zone table retains the `HostsLookup`, so it stays
/// alive while the engine is inside its epoch. The lowercased query name is in the scratch buffer.
extension AnswerEngine {
    /// Returns nil if the name is not listed, or if the client may not see it. Call this after `allows`.
    ///
    /// A name in our zones is visible to all clients of its zone. Any other name is visible to the clients that are
    /// allowed recursion, so that a server with a public zone does not reveal private names.
    @inline(never)
    mutating func answerFromHosts(_ request: RequestContext) -> AnswerResult? {
        let (parsed, client) = (request.parsed, request.client)
        let (query, output) = unsafe (request.query, request.output)
        guard let hosts = zones.hosts else { return nil }
        let bytes = unsafe foldedBytes.assumingMemoryBound(to: UInt8.self)
        let name = unsafe Span(_unsafeStart: bytes, count: parsed.nameLength)
        guard let listing = hosts.listing(of: name) else { return nil }
        let zone = enclosingZone(parsed)
        if let zone {
            if zone.isApex, parsed.qtype.definesZone { return nil }
            // The slow path signs the response.
            if parsed.dnssecOK, zones.isSigned(zone.number) { return nil }
        } else {
            if !forwardReader.isInside { forwardReader.enter(forwardedAnswers) }
            guard forwardReader.allows(client) else { return nil }
        }
        guard listing.overrides(parsed.qtype) else { return unsafe compose(request) }
        let isAny = parsed.qtype == .any
        if listing.isReverse {
            guard mayShowTarget(of: listing, in: hosts, to: client) else { return nil }
        }
        counters.hosts &+= 1
        if listing.isReverse, parsed.qtype == .ptr || isAny {
            return unsafe writePointer(listing, in: hosts, for: parsed, query: query, to: output)
        }
        var addresses = HostsAddressSet()
        if parsed.qtype == .a || isAny { hosts.collectAddresses(of: name, listing, isIPv4: true, into: &addresses) }
        if parsed.qtype == .aaaa || (isAny && addresses.count == 0) {
            hosts.collectAddresses(of: name, listing, isIPv4: false, into: &addresses)
        }
        if addresses.count == 0, let zone {
            return unsafe writeNegative(.noError, zone: zone.number, for: parsed, query: query, to: output)
        }
        // Outside our zones, NODATA has no SOA record (RFC 2308 §2.2, type 3).
        return unsafe write(addresses, ttl: hosts.ttl, for: parsed, query: query, to: output)
    }

    /// Returns nil unless a blocklist has the query name, and no exception applies.
    @inline(never)
    func blockResponse(for parsed: ParsedQuery) -> BlockResponse? {
        guard let hosts = zones.hosts else { return nil }
        let bytes = unsafe foldedBytes.assumingMemoryBound(to: UInt8.self)
        let name = unsafe Span(_unsafeStart: bytes, count: parsed.nameLength)
        return hosts.blockResponse(for: name)
    }

    /// Answers a query for a blocked name outside our zones. Returns nil if it would not be forwarded.
    @inline(never)
    mutating func answerBlocked(
        _ parsed: ParsedQuery, with response: BlockResponse, query: UnsafeRawPointer, to output: ResponseBuffer,
        client: IPAddress
    ) -> AnswerResult? {
        guard forwards, let hosts = zones.hosts else { return nil }
        if !forwardReader.isInside { forwardReader.enter(forwardedAnswers) }
        guard forwardReader.allows(client) else { return nil }
        if zones.forwardsOnlyZones, view.configuration.forwarding.zone(containing: foldedName(parsed)) == nil {
            return nil
        }
        counters.blocked &+= 1
        if response == .nxDomain {
            let rcode: UInt8 = isAboveHostsName(parsed) ? WireFormat.Header.noError : WireFormat.Header.nxDomain
            return unsafe finishHostsResponse(
                rcode: rcode, answers: 0, of: 0, end: parsed.bodyOffset, for: parsed, query: query,
                to: output.bytes)
        }
        var addresses = HostsAddressSet()
        if parsed.qtype == .a || parsed.qtype == .aaaa || parsed.qtype == .any {
            addresses.insert(.unspecified(isIPv4: parsed.qtype != .aaaa))
        }
        return unsafe write(addresses, ttl: hosts.ttl, for: parsed, query: query, to: output)
    }

    /// Whether the query name exists because a hosts file lists a name below it (RFC 8020).
    @inline(never)
    func isAboveHostsName(_ parsed: ParsedQuery) -> Bool {
        guard let hosts = zones.hosts else { return false }
        let bytes = unsafe foldedBytes.assumingMemoryBound(to: UInt8.self)
        let name = unsafe Span(_unsafeStart: bytes, count: parsed.nameLength)
        // A listed name gets here only if it is hidden from the client.
        return hosts.hasNames(atOrBelow: name) && hosts.listing(of: name) == nil
    }

    /// Returns the closest of our zones that contains the query name.
    private func enclosingZone(_ parsed: ParsedQuery) -> (number: Int, isApex: Bool)? {
        var offset = 0
        while offset < parsed.nameLength {
            let (rest, left) = unsafe (foldedBytes + offset, parsed.nameLength &- offset)
            if zones.mayHaveApex(ofLength: left),
                let apex = unsafe NameTable.find(rest, left, table.hash(rest, left), in: zones.apexes),
                apex.number != ZoneTable.aboveForwardZone
            {
                return apex.number == ZoneTable.forwardZone ? nil : (Int(apex.number), offset == 0)
            }
            unsafe offset &+= 1 &+ Int(rest.load(as: UInt8.self))
        }
        return nil
    }

    /// Whether `--namespace-clients` lets the client query the target of a PTR record. This allocates, but only if that
    /// setting is in use.
    private func mayShowTarget(of listing: HostsListing, in hosts: any HostsLookup, to client: IPAddress) -> Bool {
        guard !view.domains.isOpenToAll, let owner = view.domains.owner(of: Array(hosts.name(of: listing))) else {
            return true
        }
        return view.domains.clients.allow(client, owner)
    }

    // MARK: Writing

    /// The size of a record without its data, if the owner is a compression pointer.
    private static var recordHeaderSize: Int { 12 }

    private mutating func write(
        _ addresses: borrowing HostsAddressSet, ttl: UInt32, for parsed: ParsedQuery, query: UnsafeRawPointer,
        to output: ResponseBuffer
    ) -> AnswerResult {
        let (out, total) = unsafe (output.bytes, addresses.count)
        let first = rotatesAddresses && total > 1 ? Int(nextRandom() % UInt64(total)) : 0
        var (end, written) = (parsed.bodyOffset, 0)
        while written < total {
            let address = addresses[(first &+ written) % total]
            let (data, size) = (end &+ Self.recordHeaderSize, address.isIPv4 ? 4 : 16)
            guard data &+ size &+ parsed.optSize <= output.maxLength else { break }
            unsafe writeRecordHeader(address.isIPv4 ? .a : .aaaa, ttl: ttl, dataSize: size, to: out + end)
            if address.isIPv4 {
                unsafe store(UInt32(truncatingIfNeeded: address.low), in: out, at: data)
            } else {
                unsafe store(address.high, in: out, at: data)
                unsafe store(address.low, in: out, at: data &+ 8)
            }
            (end, written) = (data &+ size, written &+ 1)
        }
        return unsafe finishHostsResponse(answers: written, of: total, end: end, for: parsed, query: query, to: out)
    }

    private mutating func writePointer(
        _ listing: HostsListing, in hosts: any HostsLookup, for parsed: ParsedQuery, query: UnsafeRawPointer,
        to output: ResponseBuffer
    ) -> AnswerResult {
        let (out, base) = unsafe (output.bytes, parsed.bodyOffset)
        let target = hosts.name(of: listing)
        var end = base &+ Self.recordHeaderSize
        guard end &+ target.count &+ parsed.optSize <= output.maxLength else {
            return unsafe finishHostsResponse(answers: 0, of: 1, end: base, for: parsed, query: query, to: out)
        }
        unsafe writeRecordHeader(.ptr, ttl: hosts.ttl, dataSize: target.count, to: out + base)
        for byte in target {
            unsafe store(byte, in: out, at: end)
            end &+= 1
        }
        return unsafe finishHostsResponse(answers: 1, of: 1, end: end, for: parsed, query: query, to: out)
    }

    private func writeRecordHeader(_ type: RRType, ttl: UInt32, dataSize: Int, to record: UnsafeMutableRawPointer) {
        unsafe store(WireFormat.queryNamePointer, in: record, at: 0)
        unsafe store(type.rawValue, in: record, at: 2)
        unsafe store(WireFormat.classIN, in: record, at: 4)
        unsafe store(ttl, in: record, at: 6)
        unsafe store(UInt16(truncatingIfNeeded: dataSize), in: record, at: 10)
    }

    /// Writes the header, the question section and the OPT record around the answers, which end at `end`.
    private mutating func finishHostsResponse(
        rcode: UInt8 = WireFormat.Header.noError, answers: Int, of total: Int, end: Int, for parsed: ParsedQuery,
        query: UnsafeRawPointer, to out: UnsafeMutableRawPointer
    ) -> AnswerResult {
        typealias Header = WireFormat.Header
        unsafe out.copyMemory(from: query, byteCount: parsed.bodyOffset)
        unsafe writeHeader(
            to: out, query: query, rcode: rcode,
            flags: Header.authoritative | (answers < total ? Header.truncated : 0), answers: answers, authorities: 0,
            additionals: parsed.optCount)
        if answers < total { counters.truncated &+= 1 }
        if rcode == Header.nxDomain {
            counters.nxdomain &+= 1
        } else if total == 0 {
            counters.nodata &+= 1
        } else {
            counters.answered &+= 1
        }
        return unsafe .response(length: appendOPT(for: parsed, to: out, at: end))
    }
}
