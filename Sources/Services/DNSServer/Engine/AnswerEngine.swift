import DNSWire
import RegistryStore

/// Turns query bytes into response bytes. This is the hot path, and each thread has its own engine.
///
/// A *published* response is one that is cached in the view, where all threads read it without locks. A *folded* name
/// is a lowercased one.
///
/// SAFETY: the query has `length` bytes followed by 64 readable bytes of padding. The output has `capacity` bytes, at
/// least 64 more than any `limit` the caller passes. Published responses are read only between `enter` and `leave`, and
/// forwarded ones only after `ForwardCacheReader.enter`. Every copy length is checked against the space computed from
/// `limit`.
@safe
package struct AnswerEngine: ~Copyable {
    /// The reason a query cannot be answered immediately.
    package enum Deferral {
        /// The name is outside our zones and must be forwarded.
        case forward
        /// The name is ours, but its response needs upstream answers to these questions.
        case external(MissingAnswers)
        /// The name is in a stub zone, whose servers must be queried.
        case stub
        /// Composing the response would exceed `stepBudget`.
        case slow(SlowQueryQueue.Lane)
        /// The response needs a new signature, and `maySign` is false.
        case sign(SlowQueryQueue.Priority)
        /// The engine does not support the message, but this handler accepts it.
        case handler(any MessageHandler)
    }

    package enum Transport: String, Sendable {
        case udp
        case tcp
        /// DNS over TLS (RFC 7858).
        case tls
        /// DNS over HTTPS (RFC 8484).
        case https

        /// Whether a handshake has verified the client's address, and messages may have up to 65,535 bytes.
        @inline(__always) var isStream: Bool { self != .udp }
        @inline(__always) var isEncrypted: Bool { self == .tls || self == .https }
    }

    /// The `stepBudget` of threads that serve clients: a few hundred microseconds of work.
    static let inlineStepBudget = 64

    let view: DNSView
    let table: NameTable
    /// The table of synthesized names.
    let synthesizedTable: NameTable
    private let unavailableNames: UnavailableNames
    /// The table of `unavailableNames`, stored separately to avoid reference counting on each query.
    private let unavailableTable: NameTable
    let scopeChanges: ScopeChanges
    let sites: PeerSites?
    let deadlines: LeaseDeadlines
    /// This engine's slot in `view.epochs`. While it is entered, the cached responses that it reads are not freed.
    let reader: Int
    /// Reloaded in each epoch.
    var zones: ZoneReader
    /// One slot for each query of a batch (see `slotStride`), followed by the memory of `selection`.
    let scratch: RawBlock
    /// The offset in `scratch` of the current query's lowercased name.
    var nameOffset = 0
    var random: UInt64
    let stubs: StubMatcher?
    /// The cached upstream responses.
    let forwardedAnswers: ForwardCache
    /// The table of `forwardedAnswers`, stored separately to avoid reference counting on each query.
    let forwardedTable: NameTable
    var forwardReader: ForwardCacheReader
    let udpSizes: UDPSizes
    /// The EDNS option settings and rate limits that all engines share.
    let protection: ResponseProtection
    private(set) var finisher: ResponseFinisher
    /// Whether external names are forwarded.
    private(set) var forwards: Bool
    /// Whether forwarded addresses are rotated (round robin). Local responses have their own flag for this.
    private(set) var rotatesAddresses: Bool
    /// Whether any domain is restricted to certain clients.
    private let hasClientRestrictions: Bool
    /// The text of the CHAOS `version.bind` record.
    let version: [UInt8]
    /// How many names a query may visit before it is deferred as slow; nil for no limit.
    var stepBudget: Int?
    /// Whether this engine's thread may block to compute signatures. Other engines use only cached ones.
    var maySign = false
    /// Why the last query with the result `deferred` was deferred.
    var deferral: Deferral?
    var handlers: [any MessageHandler] = []
    /// Whether any zone is signed, so that queries with the DO bit have their own cached responses.
    private var hasDNSSECVariant = false
    var counters = EngineCounters()
    /// The time of the current batch in monotonic milliseconds.
    var now: Int64 = 0
    /// The upper limit for all TTLs, in seconds. It is lowered while the registry's backing store is unreachable.
    var maxTTL = UInt32.max
    var unixSeconds: Int64 = 0
    /// Whether any expired leases are being preserved.
    var hasPreservedLeases = false
    /// Whether the registry is known to be current, so that its cached responses may be served.
    private(set) var isRegistryCurrent = true
    /// Whether a cached response can be served with no further checks: there are no client restrictions, stub zones,
    /// preserved leases or response variants.
    private var isSimple = false
    /// Whether only the response variants prevent `isSimple`.
    private var isSimpleWithVariants = false
    private var hasStubs = false
    private var clients: ClientLists
    /// The version of the view's configuration that `forwards` and `clients` were copied from.
    private var configurationCount: UInt64
    /// The client of the current query. Set only if `hasClientRestrictions`.
    var client = IPAddress.unspecified
    private(set) var locator: ClientLocator
    var backlog = BacklogResponses()

    /// Returns nil if the view has no free reader slot.
    init?(
        view: DNSView, deadlines: LeaseDeadlines, stubs: StubMatcher?,
        forwardCache: ForwardCache = ForwardCache(ndots: 0),
        udpSizes: UDPSizes, version: String, protection: ResponseProtection = ResponseProtection()
    ) {
        guard let reader = view.epochs.register(), let cacheReader = ForwardCacheReader(forwardCache) else {
            return nil
        }
        self.view = view
        table = view.table
        synthesizedTable = view.synthesizedNames.table
        unavailableNames = view.unavailableNames
        unavailableTable = unavailableNames.table
        scopeChanges = view.scopeChanges
        sites = view.sites
        self.deadlines = deadlines
        self.reader = reader
        self.stubs = stubs
        self.protection = protection
        finisher = protection.makeFinisher()
        self.forwardReader = cacheReader
        forwardedAnswers = forwardCache
        forwardedTable = forwardCache.table
        hasClientRestrictions = unsafe view.guarded != nil
        configurationCount = view.configurationCount
        // Copy the lists so that threads don't contend on their reference counts.
        clients = view.domains.clients.copy
        self.udpSizes = UDPSizes(
            remote: udpSizes.remote, near: udpSizes.near, nearNetworks: udpSizes.nearNetworks.map { $0 })
        self.version = Array(version.utf8)
        forwards = view.configuration.forwards
        rotatesAddresses = view.configuration.roundRobin
        locator = ClientLocator(view.configuration.localities)
        zones = view.zones
        unsafe scratch = .allocate(Self.selectionOffset + RecordSelection.size)
        random = .random(in: 1 ... .max)
    }

    deinit { unsafe scratch.free() }

    /// Enters an epoch. Call this before each batch of queries.
    mutating func enter(now: Int64, unixSeconds: Int64) {
        self.now = now
        maxTTL = deadlines.maxAnswerSeconds
        hasPreservedLeases = deadlines.preservedCount > 0
        self.unixSeconds = unixSeconds
        isRegistryCurrent = view.isRegistryCurrent(now: now)
        hasStubs = stubs?.isActive == true
        if view.configurationCount != configurationCount { reloadConfiguration() }
        if protection.version != finisher.version { finisher = protection.makeFinisher() }
        view.epochs.enter(reader)
        zones = view.zones
        selectFastPath()
    }

    /// Decides which checks a cached response needs. Call this whenever `zones` has been replaced.
    @inline(__always)
    mutating func selectFastPath() {
        let needsNoChecks = !hasClientRestrictions && isRegistryCurrent && !hasPreservedLeases && !hasStubs
        hasDNSSECVariant = zones.hasSignedZones
        isSimple = needsNoChecks && !hasDNSSECVariant
        isSimpleWithVariants = needsNoChecks && hasDNSSECVariant
    }

    @inline(never)
    private mutating func reloadConfiguration() {
        // Read the version first, so that a concurrent change triggers another reload.
        configurationCount = view.configurationCount
        clients = view.domains.clients.copy
        forwards = view.configuration.forwards
        rotatesAddresses = view.configuration.roundRobin
        locator = ClientLocator(view.configuration.localities)
    }

    /// Leaves the epoch. Call this after each batch.
    mutating func leave() {
        view.epochs.leave(reader)
        forwardReader.leave(forwardedAnswers)
    }

    // MARK: Answering

    /// Answers one query into `out`. The response is finished: see `ResponseProtection`.
    mutating func answer(
        _ query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int, transport: Transport,
        client: IPAddress
    ) -> AnswerResult {
        unsafe prepare(0, query, length: length)
        return unsafe answerPrepared(
            0, query, length: length, out: out, capacity: capacity, transport: transport, client: client)
    }

    /// Like `answer`, for a query already passed to `prepare`. `client` is lazy because few queries need it.
    mutating func answerPrepared(
        _ slot: Int, _ query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int,
        transport: Transport, client: @autoclosure () -> IPAddress
    ) -> AnswerResult {
        let result = unsafe answerUnfinished(
            slot, query, length: length, out: out, capacity: capacity, transport: transport, client: client())
        assert(result.length <= capacity)
        return unsafe finish(
            result, query: query, length: length, out: out, capacity: capacity, transport: transport, client: client())
    }

    /// Like `answerPrepared`, but without the EDNS options and the rate limits.
    @inline(__always)
    mutating func answerUnfinished(
        _ slot: Int, _ query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int,
        transport: Transport, client: @autoclosure () -> IPAddress
    ) -> AnswerResult {
        nameOffset = slot &* Self.slotStride
        let parsed = unsafe scratch.load(nameOffset &+ Self.parsedOffset, as: ParsedQuery.self)
        counters.queries &+= 1
        if isSimple, parsed.disposition == .answer, parsed.qclass.rawValue == WireFormat.classIN,
            let block = published(parsed, hash: hash(slot))
        {
            let limit = sizeLimit(for: parsed, transport: transport, client: client())
            return unsafe write(
                block, for: parsed, query: query, to: ResponseBuffer(bytes: out, capacity: capacity, limit: limit))
        }
        return unsafe answerOther(
            slot, parsed, query: query, length: length, out: out, capacity: capacity, transport: transport,
            client: client())
    }

    /// Returns the size in bytes of the largest response that the client accepts, less the room for its cookie.
    @inline(__always)
    func sizeLimit(for parsed: ParsedQuery, transport: Transport, client: @autoclosure () -> IPAddress) -> Int {
        transport.isStream ? WireFormat.maxTCPSize : udpSizes.limit(parsed, client: client())
    }

    /// Returns the variant under which the response to a query is cached.
    @inline(__always)
    func variant(for parsed: ParsedQuery) -> ResponseVariant { hasDNSSECVariant && parsed.dnssecOK ? .dnssec : .plain }

    /// Returns the cached response for the name in the scratch buffer, if it is still valid. Requires `isSimple`.
    @inline(__always)
    private mutating func published(_ parsed: ParsedQuery, hash: UInt64) -> AnswerBlock? {
        let folded = unsafe foldedBytes
        guard let node = unsafe table.find(folded, parsed.nameLength, hash) else { return nil }
        return published(at: node, type: parsed.qtype, variant: nil)
    }

    /// Like `published(_:hash:)`, but requires `isSimpleWithVariants`. Returns nil if more checks are needed.
    @inline(__always)
    private mutating func publishedVariant(_ parsed: ParsedQuery, hash: UInt64, query: UnsafeRawPointer) -> AnswerBlock?
    {
        // A plain block is written without the CO flag.
        guard unsafe !parsed.dnssecOK || !Self.acceptsCompactAnswers(parsed, query: query),
            let node = unsafe table.find(foldedBytes, parsed.nameLength, hash)
        else { return nil }
        return published(at: node, type: parsed.qtype, variant: parsed.dnssecOK ? .dnssec : .plain)
    }

    /// Returns the cached response for `type` at `node`, if it is still valid.
    ///
    /// - Parameters:
    ///   - variant: Nil skips the comparison, for a cache that holds only one variant.
    ///   - isForwarded: Whether `node` is in the forward cache, whose responses belong to no zone.
    @inline(__always)
    mutating func published(
        at node: NameNode, type: RRType, variant: ResponseVariant?, isForwarded: Bool = false
    ) -> AnswerBlock? {
        var address = node.answers
        while address != 0 {
            let block = unsafe AnswerBlock(address: address)
            if block.isFor(type), block.matches(variant) {
                let isValid =
                    (isForwarded || zones.isCurrent(zone: block.zone, stamp: block.zoneStamp))
                    && block.isCurrent(changes: view.changeCount, scopeChanges, now: now)
                return isValid ? block : nil
            }
            address = block.next
        }
        return nil
    }

    /// Handles every query that the fast path does not, including malformed and refused ones.
    ///
    /// Signed, NXDOMAIN and forwarded responses are frequent, so they are written without creating a `RequestContext`.
    @inline(never)
    private mutating func answerOther(
        _ slot: Int, _ parsed: ParsedQuery, query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer,
        capacity: Int, transport: Transport, client: @autoclosure () -> IPAddress
    ) -> AnswerResult {
        let limit = sizeLimit(for: parsed, transport: transport, client: client())
        let output = unsafe ResponseBuffer(bytes: out, capacity: capacity, limit: limit)
        @inline(__always) func request(from client: IPAddress) -> RequestContext {
            unsafe RequestContext(
                parsed: parsed, query: query, length: length, transport: transport, client: client, output: output)
        }
        guard parsed.disposition == .answer else { return unsafe answerUnusual(request(from: client())) }
        guard parsed.qclass.rawValue == WireFormat.classIN else {
            return unsafe answerOtherClass(request(from: client()))
        }
        if isSimpleWithVariants, let block = unsafe publishedVariant(parsed, hash: hash(slot), query: query) {
            return unsafe write(block, for: parsed, query: query, to: output)
        }
        if hasClientRestrictions, !allows(client(), parsed) { return unsafe refuse(request(from: client())) }
        if zones.hasHosts, let result = unsafe answerFromHosts(request(from: client())) { return result }
        if hasStubs, isStubDelegationQuery(parsed) { return unsafe compose(request(from: client())) }
        if let result = deferToStubZone(parsed) { return result }
        if let result = unsafe answerFromCache(parsed, hash: hash(slot), query: query, to: output, client: client()) {
            return result
        }
        return unsafe answerByLocalityOrCompose(request(from: client()), hash: hash(slot))
    }

    /// Answers for the name in the scratch buffer from the caches. Returns nil if the response must be composed.
    @inline(__always)
    mutating func answerFromCache(
        _ parsed: ParsedQuery, hash: UInt64, query: UnsafeRawPointer, to output: ResponseBuffer,
        client: @autoclosure () -> IPAddress
    ) -> AnswerResult? {
        guard isRegistryCurrent else { return nil }
        let variant = variant(for: parsed)
        let folded = unsafe foldedBytes
        var node = unsafe table.find(folded, parsed.nameLength, hash)
        if node == nil {
            // A name that has failed over to another site would otherwise need its zone to be found first.
            if sites != nil, let block = publishedSynthesized(parsed, hash) {
                return unsafe write(anyVariant: block, for: parsed, query: query, to: output)
            }
            switch nameInFile(parsed, hash) {
            case .found(let found): node = found
            case .missing(let zone):
                if variant == .dnssec, zones.isSigned(zone) { return nil }
                let ttlCap: UInt32 = unavailableNames.isUsed ? maxTTLOfMissingName(parsed, hash) : .max
                return unsafe writeNegative(
                    .nxDomain, zone: zone, ttlCap: ttlCap, for: parsed, query: query, to: output)
            case .outside:
                // A signed zone proves that a forward zone inside it has no DS record.
                if variant == .dnssec, parsed.qtype == .ds { return nil }
                if parsed.qtype == .ptr {
                    guard let block = publishedSynthesized(parsed, hash) else { return nil }
                    return unsafe write(anyVariant: block, for: parsed, query: query, to: output)
                }
                if zones.hasHosts, let response = blockResponse(for: parsed) {
                    return unsafe answerBlocked(parsed, with: response, query: query, to: output, client: client())
                }
                return unsafe answerFromForwardCache(parsed, query: query, to: output, client: client())
                    ?? deferToForwarder(parsed)
            case .undetermined:
                if let block = publishedSynthesized(parsed, hash) ?? publishedWildcard(parsed) {
                    return unsafe write(anyVariant: block, for: parsed, query: query, to: output)
                }
                return unsafe answerFromDenials(parsed, hash: hash, query: query, to: output)
            }
        }
        guard let node, let block = published(at: node, type: parsed.qtype, variant: variant) else { return nil }
        return unsafe write(anyVariant: block, for: parsed, query: query, to: output)
    }

    /// Returns the limit on the negative TTL of the name in the scratch buffer, which was not in the tree.
    @inline(never)
    private mutating func maxTTLOfMissingName(_ parsed: ParsedQuery, _ hash: UInt64) -> UInt32 {
        let folded: UnsafeRawPointer = unsafe foldedBytes
        // An instance that has recovered meanwhile was added to the tree before it left the other table.
        let isUnavailable: Bool =
            unsafe unavailableTable.find(hash: hash) != nil
            || table.find(folded, parsed.nameLength, hash) != nil
        return isUnavailable ? UnavailableNames.maxNegativeTTL : .max
    }

    /// Returns the cached response for a leading wildcard (`*.name`, `any.name`), if it is still valid.
    @inline(never)
    private mutating func publishedWildcard(_ parsed: ParsedQuery) -> AnswerBlock? {
        guard let (node, type) = wildcardBase(parsed) else { return nil }
        return published(at: node, type: type, variant: variant(for: parsed))
    }

    /// Returns where the responses for a leading wildcard are cached, and under which type.
    @inline(__always)
    mutating func wildcardBase(_ parsed: ParsedQuery) -> (NameNode, RRType)? {
        let size = unsafe Int(scratch.load(nameOffset, as: UInt8.self))
        guard parsed.nameLength > size &+ 1, isWildcard(at: nameOffset &+ 1, size: size),
            let type = WildcardPattern.cacheType(parsed.qtype, length: size)
        else { return nil }
        let base = unsafe foldedBytes + 1 + size
        let length = parsed.nameLength &- 1 &- size
        return unsafe table.find(base, length, table.hash(base, length)).map { ($0, type) }
    }

    /// Whether `client` may query the name in the scratch buffer. Only the enclosing domain is examined, so the result
    /// reveals nothing about the names in it.
    @inline(never)
    mutating func allows(_ client: IPAddress, _ parsed: ParsedQuery) -> Bool {
        self.client = client
        guard let domains = unsafe view.guarded else { return true }
        let hash = unsafe table.hash(foldedBytes, parsed.nameLength)
        guard let (domain, _) = unsafe closest(in: domains, parsed, hash) else { return true }
        return clients.allow(client, Int(domain.number))
    }

    /// Defers a query in a stub zone, or drops it if it is looping. Returns nil if the name is not in a stub zone.
    @inline(__always)
    mutating func deferToStubZone(_ parsed: ParsedQuery) -> AnswerResult? {
        guard hasStubs, let stubs, stubs.zone(for: foldedName(parsed), client: client) != nil else { return nil }
        guard parsed.stubLoop else { return postpone(.stub) }
        counters.dropped &+= 1
        return .drop
    }

    /// Defers a cache miss for a name outside our zones without composing anything. Returns nil if the slow path must
    /// decide, because a PTR or ANY query may match a registration.
    @inline(never)
    private mutating func deferToForwarder(_ parsed: ParsedQuery) -> AnswerResult? {
        forwards && parsed.disposition == .answer && parsed.qtype != .ptr ? postpone(.forward) : nil
    }

    func foldedName(_ parsed: ParsedQuery) -> [UInt8] { unsafe scratch.bytes(nameOffset, parsed.nameLength) }
}
