import CDatagram
import DNSWire
import RegistryStore

/// Question bytes in, answer bytes out: the hot path of one thread.
///
/// SAFETY: the invariants of this file: the query has `length` octets and 64 readable octets of slack behind them; the
/// output has `capacity` octets, at least 64 more than any `limit` the caller gives. Published answers are read only
/// between `enter` and `leave`; those of others from `KeptAnswersReader.enter` on. Every length used for copying is
/// checked against the room computed from `limit`.
@safe
struct AnswerEngine: ~Copyable {
    /// Why a question could not be answered at once.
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
    /// Of names that are made when asked.
    private let askedTable: NameTable
    let deadlines: LeaseDeadlines
    let reader: Int
    /// Loaded anew in each epoch.
    var zones: ZoneReader
    let scratch: RawBlock
    /// Where the folded name of the query being answered begins in the scratch.
    var name = 0
    var random: UInt64
    let stubs: StubMatcher?
    /// What other servers have said and the cache holds.
    let keptAnswers: KeptAnswers
    /// Its table, so that no reference to either is counted for a question.
    let keptTable: NameTable
    var kept: KeptAnswersReader
    let udpSizes: UDPSizes
    /// Whether names of others are forwarded.
    private(set) var forwards: Bool
    /// Whether addresses of others take turns (round robin); those of registrations say so themselves.
    private(set) var turnsAddresses: Bool
    /// Whether some domains are for some clients alone.
    private let isGuarded: Bool
    let version: [UInt8]
    /// How many names a query may visit before it is deferred as slow; nil for no limit.
    var stepBudget: Int?
    var deferral: Deferral?
    var counters = EngineCounters()
    /// Time of the batch: monotonic milliseconds and Unix seconds.
    var now: Int64 = 0
    /// Above every TTL of an answer, in seconds: bounded while the store behind the registry cannot be followed.
    var ttlMax = UInt32.max
    var unixSeconds: Int64 = 0
    /// Whether answers may rest on leases that are over and preserved.
    var preserves = false
    /// Whether the registry's names may be answered without asking the view.
    private var isVouchedFor = true
    /// Whether a question can be answered with what is published at its name and no look at anything else: nobody is
    /// shut out, there are no stub zones, and no lease is preserved.
    private var isSimple = false
    private var hasStubs = false
    private var clients: ClientLists
    /// Which configuration of the view `forwards` and `clients` are of.
    private var configurationCount: UInt64
    /// Who asked the question being answered; known where `isGuarded`.
    var client = ClientAddress(octets: [])

    /// nil when the view has no place for another reader.
    init?(
        view: DNSView, deadlines: LeaseDeadlines, stubs: StubMatcher?, kept: KeptAnswers = KeptAnswers(ndots: 0),
        udpSizes: UDPSizes, version: String
    ) {
        guard let reader = view.epochs.register(), let reading = KeptAnswersReader(kept) else { return nil }
        self.view = view
        table = view.table
        askedTable = view.askedNames.table
        self.deadlines = deadlines
        self.reader = reader
        self.stubs = stubs
        self.kept = reading
        keptAnswers = kept
        keptTable = kept.table
        isGuarded = unsafe view.guarded != nil
        configurationCount = view.configurationCount
        // Lists of its own, so that threads which count references to them do not wait for each other.
        clients = view.domains.clients.copy
        self.udpSizes = UDPSizes(
            others: udpSizes.others, near: udpSizes.near, nearNetworks: udpSizes.nearNetworks.map { $0 })
        self.version = Array(version.utf8)
        forwards = view.configuration.forwards
        turnsAddresses = view.configuration.roundRobin
        zones = view.zones
        unsafe scratch = .allocate(Self.slotStride * Self.slots + 64)
        random = .random(in: 1 ... .max)
    }

    deinit { unsafe scratch.free() }

    /// Before a batch of questions.
    mutating func enter(now: Int64, unixSeconds: Int64) {
        self.now = now
        ttlMax = deadlines.answerSecondsMax
        preserves = deadlines.preservedCount > 0
        self.unixSeconds = unixSeconds
        isVouchedFor = view.isVouchedFor(now: now)
        hasStubs = stubs?.isActive == true
        isSimple = !isGuarded && isVouchedFor && !preserves && !hasStubs
        if view.configurationCount != configurationCount { takeConfiguration() }
        view.epochs.enter(reader)
        zones = view.zones
    }

    @inline(never)
    private mutating func takeConfiguration() {
        // The number first: a change in between is looked at again.
        configurationCount = view.configurationCount
        clients = view.domains.clients.copy
        forwards = view.configuration.forwards
        turnsAddresses = view.configuration.roundRobin
    }

    /// After a batch.
    mutating func leave() {
        view.epochs.leave(reader)
        kept.leave(keptAnswers)
    }

    // MARK: looking ahead

    /// Scratch of one slot: the folded name with the zeros behind it, its hash, the parsed query, and where the answers
    /// of the name probably begin.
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

    /// The folded name of the query being answered.
    @inline(__always)
    var foldedBytes: UnsafeRawPointer { unsafe UnsafeRawPointer(nameBuffer(at: name)) }

    /// Parses the query of a slot (below 64), hashes its name and asks for the cache line the search begins at.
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

    /// Asks for the memory that the first `count` prepared queries will need, one dependent step after the other.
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
            // That of another type: the one asked for comes after it.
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

    // MARK: answering

    /// Answers one query into `out`. Returns the answer's length, 0 to stay silent, -1 when `deferral` says what to do.
    mutating func answer(
        _ query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int, transport: Transport,
        client: ClientAddress
    ) -> Int {
        unsafe prepare(0, query, length: length)
        return unsafe answerPrepared(
            0, query, length: length, out: out, capacity: capacity, transport: transport, client: client)
    }

    /// As `answer`, for a slot that was prepared with the same query. Few questions need to know their client.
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

    /// The published answer to a question whose folded name lies in the scratch, if it still holds.
    @inline(__always)
    private mutating func published(_ parsed: ParsedQuery, _ hash: UInt64) -> AnswerBlock? {
        let folded = unsafe foldedBytes
        guard let node = unsafe table.find(folded, parsed.nameLength, hash) else { return nil }
        return published(at: node, parsed.qtype)
    }

    /// The answer for a type that is published at a name, if it still holds.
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

    /// Any question, whoever asks, and whatever is wrong with it.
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

    /// Answers the question whose folded name lies in the scratch: with what is published there, or composes it.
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
                let length = unsafe answerKept(parsed, query, out, capacity, limit, client: client())
                if length > 0 { return length }
            case .unsure:
                if let block = publishedWhenAsked(parsed, hash) ?? publishedWildcard(parsed) {
                    return unsafe write(block, parsed, query, out, capacity, limit)
                }
            }
        }
        if let node, let block = published(at: node, parsed.qtype) {
            return unsafe write(block, parsed, query, out, capacity, limit)
        }
        return unsafe cold(parsed, query, length, out, capacity, limit)
    }

    /// The answer for a name that is made when asked, if somebody has asked for it since the last change.
    @inline(never)
    private mutating func publishedWhenAsked(_ parsed: ParsedQuery, _ hash: UInt64) -> AnswerBlock? {
        let folded = unsafe foldedBytes
        guard view.isFilled, let node = unsafe askedTable.find(folded, parsed.nameLength, hash) else { return nil }
        return published(at: node, parsed.qtype)
    }

    /// The answer to a question for all that is below a name, if it is published there and still holds.
    @inline(never)
    private mutating func publishedWildcard(_ parsed: ParsedQuery) -> AnswerBlock? {
        let size = unsafe Int(scratch.load(name, as: UInt8.self))
        guard parsed.nameLength > size &+ 1, isWildcard(name &+ 1, size),
            let type = WildcardPattern.keptType(parsed.qtype, length: size)
        else { return nil }
        let base = unsafe foldedBytes + 1 + size
        let length = parsed.nameLength &- 1 &- size
        guard let node = unsafe table.find(base, length, table.hash(base, length)) else { return nil }
        return published(at: node, type)
    }

    /// Whether a client may ask for the name in the scratch: looks at the domain that it is in and at nothing below, so
    /// that nobody learns what is there.
    @inline(never)
    mutating func allows(_ client: ClientAddress, _ parsed: ParsedQuery) -> Bool {
        self.client = client
        guard let domains = unsafe view.guarded else { return true }
        let hash = unsafe table.hash(foldedBytes, parsed.nameLength)
        guard let (domain, _) = unsafe closest(in: domains, parsed, hash) else { return true }
        return clients.allow(client, Int(domain.number))
    }

    /// What is returned for a question of a stub zone; nil for others.
    @inline(__always)
    mutating func stubbed(_ parsed: ParsedQuery) -> Int? {
        guard hasStubs, let stubs, stubs.zone(for: foldedName(parsed), client: client) != nil else { return nil }
        if parsed.stubLoop { return 0 }
        deferral = .stub
        return -1
    }

    func foldedName(_ parsed: ParsedQuery) -> [UInt8] { unsafe scratch.bytes(name, parsed.nameLength) }

    /// What zone files say of a name that no registration has.
    private enum NameInFile {
        case there(NameNode)
        /// It certainly does not exist: its zone is ours, and nothing could make it up.
        case missing(zone: Int)
        /// It is in no zone of ours.
        case outside
        /// The cold path knows.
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
        // Besides the file's wildcards and delegations, query wildcards and virtual names make names up.
        var offset = 0
        while offset < parsed.nameLength {
            let size = unsafe Int(scratch.load(name &+ offset, as: UInt8.self))
            if size == 0 { return .missing(zone: zone) }
            if isSpecial(name &+ offset &+ 1, size) { return .unsure }
            offset &+= 1 &+ size
        }
        return .unsure
    }

    /// The longest name of some slots that is the question's or above it, and where it begins in the question's.
    /// `mayBe`: whether a name of so many octets is worth a look.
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

    /// Whether a label may be a wildcard (`*`, `any`) or part of a virtual name (`_…`).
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
