import CDatagram
import DNSWire
import RegistryStore

/// Turns query bytes into response bytes. This is the hot path, and each thread has its own engine.
/// SAFETY: the query has `length` bytes followed by 64 readable bytes of padding. The output has `capacity` bytes, at
/// least 64 more than any `limit` the caller passes. Published responses are read only between `enter` and `leave`, and
/// forwarded ones only after `ForwardCacheReader.enter`. Every copy length is checked against the space computed from
/// `limit`.
@safe
struct AnswerEngine: ~Copyable {
    /// The reason a query cannot be answered immediately.
    enum Deferral {
        case forward
        case external(Set<ExternalQuestion>)
        case stub
        /// Composing the response would exceed `stepBudget`.
        case slow(SlowQueryQueue.Priority)
    }

    enum Transport {
        case udp
        case tcp
    }

    /// The `stepBudget` of threads that serve clients: a few hundred microseconds of work.
    static let inlineStepBudget = 64

    let view: DNSView
    let table: NameTable
    /// The table of synthesized names.
    private let synthesizedTable: NameTable
    let deadlines: LeaseDeadlines
    let reader: Int
    /// Reloaded in each epoch.
    var zones: ZoneReader
    let scratch: RawBlock
    /// The offset in `scratch` of the current query's lowercased name.
    var name = 0
    var random: UInt64
    let stubs: StubMatcher?
    /// The cached upstream responses.
    let forwardedAnswers: ForwardCache
    /// The table of `forwardedAnswers`, stored separately to avoid reference counting on each query.
    let forwardedTable: NameTable
    var kept: ForwardCacheReader
    let udpSizes: UDPSizes
    /// Whether external names are forwarded.
    private(set) var forwards: Bool
    /// Whether forwarded addresses are rotated (round robin). Local responses have their own flag for this.
    private(set) var rotatesAddresses: Bool
    /// Whether any domain is restricted to certain clients.
    private let isGuarded: Bool
    let version: [UInt8]
    /// How many names a query may visit before it is deferred as slow; nil for no limit.
    var stepBudget: Int?
    var deferral: Deferral?
    var counters = EngineCounters()
    /// The time of the current batch in monotonic milliseconds.
    var now: Int64 = 0
    /// The upper limit for all TTLs, in seconds. It is lowered while the registry's backing store is unreachable.
    var maxTTL = UInt32.max
    var unixSeconds: Int64 = 0
    /// Whether any expired leases are being preserved.
    var preserves = false
    /// Whether the registry is known to be current, so that its cached responses may be served.
    private var isVouchedFor = true
    /// Whether a cached response can be served with no further checks: there are no client restrictions, stub zones or
    /// preserved leases.
    private var isSimple = false
    private var hasStubs = false
    private var clients: ClientLists
    /// The version of the view's configuration that `forwards` and `clients` were copied from.
    private var configurationCount: UInt64
    /// The client of the current query. Set only if `isGuarded`.
    var client = ClientAddress(octets: [])

    /// Returns nil if the view has no free reader slot.
    init?(
        view: DNSView, deadlines: LeaseDeadlines, stubs: StubMatcher?, kept: ForwardCache = ForwardCache(ndots: 0),
        udpSizes: UDPSizes, version: String
    ) {
        guard let reader = view.epochs.register(), let reading = ForwardCacheReader(kept) else { return nil }
        self.view = view
        table = view.table
        synthesizedTable = view.synthesizedNames.table
        self.deadlines = deadlines
        self.reader = reader
        self.stubs = stubs
        self.kept = reading
        forwardedAnswers = kept
        forwardedTable = kept.table
        isGuarded = unsafe view.guarded != nil
        configurationCount = view.configurationCount
        // Copy the lists so that threads don't contend on their reference counts.
        clients = view.domains.clients.copy
        self.udpSizes = UDPSizes(
            others: udpSizes.others, near: udpSizes.near, nearNetworks: udpSizes.nearNetworks.map { $0 })
        self.version = Array(version.utf8)
        forwards = view.configuration.forwards
        rotatesAddresses = view.configuration.roundRobin
        zones = view.zones
        unsafe scratch = .allocate(Self.slotStride * Self.slots + 64)
        random = .random(in: 1 ... .max)
    }

    deinit { unsafe scratch.free() }

    /// Enters an epoch. Call this before each batch of queries.
    mutating func enter(now: Int64, unixSeconds: Int64) {
        self.now = now
        maxTTL = deadlines.maxAnswerSeconds
        preserves = deadlines.preservedCount > 0
        self.unixSeconds = unixSeconds
        isVouchedFor = view.isVouchedFor(now: now)
        hasStubs = stubs?.isActive == true
        isSimple = !isGuarded && isVouchedFor && !preserves && !hasStubs
        if view.configurationCount != configurationCount { reloadConfiguration() }
        view.epochs.enter(reader)
        zones = view.zones
    }

    @inline(never)
    private mutating func reloadConfiguration() {
        // Read the version first, so that a concurrent change triggers another reload.
        configurationCount = view.configurationCount
        clients = view.domains.clients.copy
        forwards = view.configuration.forwards
        rotatesAddresses = view.configuration.roundRobin
    }

    /// Leaves the epoch. Call this after each batch.
    mutating func leave() {
        view.epochs.leave(reader)
        kept.leave(forwardedAnswers)
    }

    // MARK: Prefetching

    /// The size of one scratch slot. It holds the zero-padded lowercased name, its hash, the parsed query and the
    /// likely address of the name's first response.
    static let slotStride = 320
    private static let hashOffset = 272
    private static let parsedOffset = 280
    private static let answersOffset = 304
    static let slots = 64

    /// The part of a scratch slot that holds the folded name and its zero padding.
    @inline(__always)
    func nameBuffer(at offset: Int) -> UnsafeMutableRawPointer {
        unsafe scratch.pointer(at: offset, count: Self.hashOffset)
    }

    /// The lowercased name of the current query.
    @inline(__always)
    var foldedBytes: UnsafeRawPointer { unsafe UnsafeRawPointer(nameBuffer(at: name)) }

    /// Parses a query into `slot` (below 64), hashes its name and prefetches its hash table bucket.
    mutating func prepare(_ slot: Int, _ query: UnsafeRawPointer, length: Int) {
        let base = slot &* Self.slotStride
        let parsed = unsafe QueryParser.parse(
            RawSpan(_unsafeStart: query, byteCount: length &+ 16), length: length)
        unsafe scratch.store(parsed, at: base &+ Self.parsedOffset)
        guard parsed.disposition == .answer else { return }
        let hash = unsafe table.fold(query + 12, parsed.nameLength, to: nameBuffer(at: base))
        unsafe scratch.store(hash, at: base &+ Self.hashOffset)
        unsafe cdatagram_prefetch(table.prefetchAddress(hash))
    }

    /// Prefetches the memory for the first `count` prepared queries, one level of pointers at a time.
    func lookAhead(_ count: Int) {
        guard count > 1 else { return }
        for slot in 0..<count {
            prefetch(table.firstCandidate(hash(slot)))
        }
        for slot in 0..<count {
            let candidate = table.firstCandidate(hash(slot))
            guard candidate != 0 else {
                unsafe scratch.store(UInt(0), at: slot &* Self.slotStride &+ Self.answersOffset)
                continue
            }
            let node = unsafe NameNode(address: candidate)
            unsafe scratch.store(node.answers, at: slot &* Self.slotStride &+ Self.answersOffset)
            prefetch(node.answers)
            if node.isShort { prefetch(node.end.address) }
        }
        for slot in 0..<count {
            let answers = unsafe scratch.load(slot &* Self.slotStride &+ Self.answersOffset, as: UInt.self)
            guard answers != 0 else { continue }
            // If the first block is for another type, prefetch the next one.
            let first = unsafe AnswerBlock(address: answers)
            let parsed = unsafe scratch.load(slot &* Self.slotStride &+ Self.parsedOffset, as: ParsedQuery.self)
            if first.type != parsed.qtype.rawValue { prefetch(first.next) }
        }
    }

    @inline(__always)
    private func prefetch(_ address: UInt) {
        guard address != 0 else { return }
        unsafe cdatagram_prefetch(UnsafeRawPointer(bitPattern: address))
        unsafe cdatagram_prefetch(UnsafeRawPointer(bitPattern: address &+ 64))
    }

    @inline(__always)
    private func hash(_ slot: Int) -> UInt64 {
        unsafe scratch.load(slot &* Self.slotStride &+ Self.hashOffset, as: UInt64.self)
    }

    // MARK: Answering

    /// Answers one query into `out`. Returns the response length, 0 to send nothing, or -1 if the query is deferred
    /// (see `deferral`).
    mutating func answer(
        _ query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int, transport: Transport,
        client: ClientAddress
    ) -> Int {
        unsafe prepare(0, query, length: length)
        return unsafe answerPrepared(
            0, query, length: length, out: out, capacity: capacity, transport: transport, client: client)
    }

    /// Like `answer`, for a query already passed to `prepare`. `client` is lazy because few queries need it.
    mutating func answerPrepared(
        _ slot: Int, _ query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int,
        transport: Transport, client: @autoclosure () -> ClientAddress
    ) -> Int {
        name = slot &* Self.slotStride
        let parsed = unsafe scratch.load(name &+ Self.parsedOffset, as: ParsedQuery.self)
        counters.queries &+= 1
        if isSimple, parsed.disposition == .answer, parsed.qclass.rawValue == 1,
            let block = published(parsed, hash(slot))
        {
            let limit = transport == .tcp ? 65_535 : udpSizes.limit(parsed, client: client())
            return unsafe write(block, parsed, query, out, capacity, limit)
        }
        return unsafe answerOther(slot, parsed, query, length, out, capacity, transport, client())
    }

    /// Returns the cached response for the name in the scratch buffer, if it is still valid.
    @inline(__always)
    private mutating func published(_ parsed: ParsedQuery, _ hash: UInt64) -> AnswerBlock? {
        let folded = unsafe foldedBytes
        guard let node = unsafe table.find(folded, parsed.nameLength, hash) else { return nil }
        return published(at: node, parsed.qtype)
    }

    /// Returns the cached response for `type` at `node`, if it is still valid.
    @inline(__always)
    mutating func published(at node: NameNode, _ type: RRType, isKept: Bool = false) -> AnswerBlock? {
        var address = node.answers
        while address != 0 {
            let block = unsafe AnswerBlock(address: address)
            if block.isFor(type) {
                let holds =
                    (isKept || zones.isCurrent(zone: block.zone, stamp: block.zoneStamp))
                    && block.isCurrent(changes: view.changeCount, now: now)
                return holds ? block : nil
            }
            address = block.next
        }
        return nil
    }

    /// Handles every query that the fast path does not, including malformed and refused ones.
    @inline(never)
    private mutating func answerOther(
        _ slot: Int, _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ length: Int, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ transport: Transport, _ client: @autoclosure () -> ClientAddress
    ) -> Int {
        guard parsed.disposition == .answer else {
            return unsafe unusual(parsed, query, length, out, capacity, transport, client())
        }
        let limit = transport == .tcp ? 65_535 : udpSizes.limit(parsed, client: client())
        guard parsed.qclass == .in else {
            return unsafe special(parsed, query, length, out, capacity, limit)
        }
        if isGuarded, !allows(client(), parsed) {
            return unsafe refuse(parsed, query, length, out, capacity)
        }
        if let stubbed = stubbed(parsed) { return stubbed }
        return unsafe answerName(parsed, hash(slot), query, length, out, capacity, limit, client: client())
    }

    /// Answers for the name in the scratch buffer, from the cache or by composing a response.
    @inline(__always)
    mutating func answerName(
        _ parsed: ParsedQuery, _ hash: UInt64, _ query: UnsafeRawPointer, _ length: Int,
        _ out: UnsafeMutableRawPointer, _ capacity: Int, _ limit: Int, client: @autoclosure () -> ClientAddress
    ) -> Int {
        guard isVouchedFor else { return unsafe cold(parsed, query, length, out, capacity, limit) }
        let folded = unsafe foldedBytes
        var node = unsafe table.find(folded, parsed.nameLength, hash)
        if node == nil {
            switch nameInFile(parsed, hash) {
            case .there(let found): node = found
            case .missing(let zone):
                return unsafe negative(parsed, query, out, capacity, limit, zone: zone, rcode: .nxDomain)
            case .outside:
                let length = unsafe answerFromForwardCache(parsed, query, out, capacity, limit, client: client())
                if length > 0 { return length }
            case .unsure:
                if let block = publishedSynthesized(parsed, hash) ?? publishedWildcard(parsed) {
                    return unsafe write(block, parsed, query, out, capacity, limit)
                }
            }
        }
        if let node, let block = published(at: node, parsed.qtype) {
            return unsafe write(block, parsed, query, out, capacity, limit)
        }
        return unsafe cold(parsed, query, length, out, capacity, limit)
    }

    /// Returns the cached response for a synthesized name, if it has been queried since the last change.
    @inline(never)
    private mutating func publishedSynthesized(_ parsed: ParsedQuery, _ hash: UInt64) -> AnswerBlock? {
        let folded = unsafe foldedBytes
        guard view.isFilled, let node = unsafe synthesizedTable.find(folded, parsed.nameLength, hash) else {
            return nil
        }
        return published(at: node, parsed.qtype)
    }

    /// Returns the cached response for a leading wildcard (`*.name`, `any.name`), if it is still valid.
    @inline(never)
    private mutating func publishedWildcard(_ parsed: ParsedQuery) -> AnswerBlock? {
        let size = unsafe Int(scratch.load(name, as: UInt8.self))
        guard parsed.nameLength > size &+ 1, isWildcard(name &+ 1, size),
            let type = WildcardPattern.cacheType(parsed.qtype, length: size)
        else { return nil }
        let base = unsafe foldedBytes + 1 + size
        let length = parsed.nameLength &- 1 &- size
        guard let node = unsafe table.find(base, length, table.hash(base, length)) else { return nil }
        return published(at: node, type)
    }

    /// Whether `client` may query the name in the scratch buffer. Only the enclosing domain is examined, so the result
    /// reveals nothing about the names in it.
    @inline(never)
    mutating func allows(_ client: ClientAddress, _ parsed: ParsedQuery) -> Bool {
        self.client = client
        guard let domains = unsafe view.guarded else { return true }
        let hash = unsafe table.hash(foldedBytes, parsed.nameLength)
        guard let (domain, _) = unsafe closest(in: domains, parsed, hash) else { return true }
        return clients.allow(client, Int(domain.number))
    }

    /// Returns the result of `answer` for a query in a stub zone, or nil if the name is not in one.
    @inline(__always)
    mutating func stubbed(_ parsed: ParsedQuery) -> Int? {
        guard hasStubs, let stubs, stubs.zone(for: foldedName(parsed), client: client) != nil else { return nil }
        if parsed.stubLoop { return 0 }
        deferral = .stub
        return -1
    }

    func foldedName(_ parsed: ParsedQuery) -> [UInt8] { unsafe scratch.bytes(name, parsed.nameLength) }

    /// The result of searching the zone files for a name that has no registration.
    private enum NameInFile {
        case there(NameNode)
        /// The name is in one of our zones, does not exist and cannot be synthesized.
        case missing(zone: Int)
        /// The name is outside our zones.
        case outside
        /// The slow path must decide.
        case unsure
    }

    private mutating func nameInFile(_ parsed: ParsedQuery, _ hash: UInt64) -> NameInFile {
        let zones = zones
        let found = unsafe closest(in: zones.apexes, parsed, hash) { zones.mayHaveApex(ofLength: $0) }
        guard let (apex, apexOffset) = found else { return .outside }
        guard view.isComplete else { return .unsure }
        let zone = Int(apex.number)
        if apexOffset == 0 || zones.hasNames(zone) {
            guard let (encloser, offset) = unsafe closest(in: zones.names(zone), parsed, hash) else { return .unsure }
            if offset == 0 { return .there(encloser) }
            if encloser.flags != 0 { return .unsure }
        }
        // The file has no covering wildcard or delegation, but query wildcards and synthesized names may still match.
        var offset = 0
        while offset < parsed.nameLength {
            let size = unsafe Int(scratch.load(name &+ offset, as: UInt8.self))
            if size == 0 { return .missing(zone: zone) }
            if isSpecial(name &+ offset &+ 1, size) { return .unsure }
            offset &+= 1 &+ size
        }
        return .unsure
    }

    /// Returns the closest encloser of the query name in `slots`, and its offset in the query name. `mayBe` filters
    /// candidates by their length in bytes.
    @inline(__always)
    private mutating func closest(
        in slots: RawBlock, _ parsed: ParsedQuery, _ hash: UInt64, where mayBe: (Int) -> Bool = { _ in true }
    ) -> (NameNode, offset: Int)? {
        var offset = 0
        while offset < parsed.nameLength {
            let left = parsed.nameLength &- offset
            let rest = unsafe foldedBytes + offset
            if mayBe(left) {
                let restHash = unsafe offset == 0 ? hash : table.hash(rest, left)
                if let node = unsafe NameTable.find(rest, left, restHash, in: slots) { return (node, offset) }
            }
            unsafe offset &+= 1 &+ Int(scratch.load(name &+ offset, as: UInt8.self))
        }
        return nil
    }

    /// Whether a label may be a wildcard (`*`, `any`) or part of a synthesized name (`_…`).
    @inline(__always)
    private mutating func isSpecial(_ label: Int, _ size: Int) -> Bool {
        unsafe scratch.load(label, as: UInt8.self) == UInt8(ascii: "_") || isWildcard(label, size)
    }

    @inline(__always)
    private mutating func isWildcard(_ label: Int, _ size: Int) -> Bool {
        let first = unsafe scratch.load(label, as: UInt8.self)
        if size == 1 { return first == UInt8(ascii: "*") }
        return unsafe size == 3 && first == UInt8(ascii: "a")
            && scratch.load(label &+ 1, as: UInt8.self) == UInt8(ascii: "n")
            && scratch.load(label &+ 2, as: UInt8.self) == UInt8(ascii: "y")
    }
}
