import DNSWire
import RegistryStore

/// A question that only the forwarders can answer: targets outside our zones.
struct ExternalQuestion: Hashable, Sendable {
    /// Wire form, letter case as stored.
    let name: [UInt8]
    let type: RRType

    init(name: [UInt8], type: RRType) {
        self.name = name
        self.type = type
    }
}

/// What the forwarders said to an `ExternalQuestion`.
struct ExternalAnswer: Sendable {
    struct Record: Sendable {
        /// Wire form.
        let owner: [UInt8]
        let type: RRType
        let ttl: UInt32
        /// Uncompressed RDATA.
        let rdata: [UInt8]

        init(owner: [UInt8], type: RRType, ttl: UInt32, rdata: [UInt8]) {
            self.owner = owner
            self.type = type
            self.ttl = ttl
            self.rdata = rdata
        }
    }

    /// NOERROR, NXDOMAIN, or SERVFAIL when nobody answered usably.
    let rcode: RCODE
    /// The CNAMEs on the way and the records of the type.
    let records: [Record]

    init(rcode: RCODE, records: [Record] = []) {
        self.rcode = rcode
        self.records = records
    }
}

/// One question being answered from the view: what it learnt on the way.
struct Lookup {
    /// Name asked, exact case of the view (folded question) in wire form.
    let question: [UInt8]
    /// The type asked for; of ANY questions, one after the other of those that may be there.
    var type: RRType
    /// Who asks. Answers that are kept must not depend on it.
    let client: ClientAddress
    /// Whose names the answer may show: see `Domains`.
    let tenant: Int?
    let deadlines: LeaseDeadlines
    /// Monotonic milliseconds.
    let now: Int64
    /// Unix seconds: the serial of the domain's SOA.
    let unixSeconds: Int64
    /// Answers of the forwarders, on the second try.
    let externals: [ExternalQuestion: ExternalAnswer]
    /// What the tree has at the question's name, to begin with.
    var node: NameNode?
    /// A name had gone when its registrations were looked for.
    var hasLostName = false
    /// Names of the tree that were looked at.
    var steps = 0
    /// How many names the calling thread can afford to visit; nil for no limit.
    var stepBudget: Int?
    /// Set when a walk was skipped because of `stepBudget`. The result is then incomplete and must be discarded.
    var slowPriority: SlowQueryQueue.Priority?
    /// Whether clients can invent any number of names of this form that all need the same walk.
    var isOpenEnded = false
    /// Whether the registry is filled, and somebody vouches for what it holds.
    var knowsRegistry = true
    /// Whether a source of the default namespace had yet to be loaded when the lookup began.
    var awaitsSource = false
    /// What the forwarders must be asked first.
    var missing: Set<ExternalQuestion> = []
    /// The answer depends on other names than the question's ancestors would tell.
    var dependsOnOthers = false
    /// The answer shows a part of a large set, until then.
    var validUntil = Int64.max
    /// Members were left out: the answer is honest about it (TC).
    var isPartial = false
    /// False if the response is a sample of a set that has explicit SRV weights.
    var scalesWeights = true
    /// The priorities of the zone file's SRV records at the name being resolved; their weights count as explicit.
    var zoneFilePriorities: Set<Int> = []
    /// Chains still followed: values that point at large directories of names must not multiply the work.
    var chainBudget = 1024
    /// Takes what the answer rests on, for who asks why; nil for questions of the DNS.
    var notes: AnswerNotes?

    init(
        question: [UInt8], type: RRType, client: ClientAddress, tenant: Int?, deadlines: LeaseDeadlines, now: Int64,
        unixSeconds: Int64, externals: [ExternalQuestion: ExternalAnswer] = [:]
    ) {
        self.question = question
        self.type = type
        self.client = client
        self.tenant = tenant
        self.deadlines = deadlines
        self.now = now
        self.unixSeconds = unixSeconds
        self.externals = externals
    }

    /// The first record, to be cached no longer than the second one.
    mutating func shorter(_ record: PlainRecord, _ other: PlainRecord) -> PlainRecord {
        var record = record
        record.ttl = min(record.ttl, other.ttl)
        let slots = (record.deadlineSlot, other.deadlineSlot)
        if slots.0 == LeaseDeadlines.none {
            record.deadlineSlot = slots.1
        } else if slots.1 != LeaseDeadlines.none, slots.0 != slots.1 {
            // A record has place for one lease. Either may be renewed, so this is looked at again soon.
            validUntil = min(validUntil, now + 1000)
            let left = deadlines.answerMilliseconds(slots.0, now: now)
            if deadlines.answerMilliseconds(slots.1, now: now) < left { record.deadlineSlot = slots.1 }
        }
        return record
    }
}

/// What there is for a question, before it becomes an answer.
enum Finding {
    /// Records, or none; the answer is kept at the name when its place is given.
    case sections(Resolver.Sections, Resolver.Place?)
    case nxdomain(zone: Int)
    /// Not ours.
    case forward
}

extension Lookup {
    /// Stops notes, since additional records say nothing of why the answer is what it is. Returns what to go on with.
    mutating func takeNotes() -> AnswerNotes? {
        guard let notes else { return nil }
        self.notes = nil
        return notes
    }
}

extension Lookup {
    /// Notes that the answer shows a part of a set, which is kept for a moment alone.
    mutating func showsPart() {
        isPartial = true
        validUntil = min(validUntil, now + Resolver.sampleMilliseconds)
    }
}

extension Lookup {
    /// Names of the tree that are looked at for one question, at about most: its work is bounded wherever its values
    /// lead.
    private static let stepsMax = 16 * ViewTree.namesAtOnce

    var hasStepsLeft: Bool { steps < Self.stepsMax }

    /// Whether `count` more steps fit into the step budget. If not, marks the lookup as slow.
    mutating func canAfford(steps count: Int, priority: SlowQueryQueue.Priority = .high) -> Bool {
        guard let stepBudget else { return true }
        if slowPriority == nil, steps + count > stepBudget { slowPriority = isOpenEnded ? .low : priority }
        return slowPriority == nil
    }
}

/// How a question is answered.
enum Resolution {
    /// Records, or NODATA; kept at the name when its place is given.
    case answer(ComposedAnswer, place: Resolver.Place?)
    case nxdomain(zone: Int)
    /// Not ours.
    case forward
    /// Ours, but these must be asked at the forwarders first.
    case external(Set<ExternalQuestion>)

    /// Whether it says that there is nothing.
    var isNegative: Bool {
        switch self {
        case .answer(let answer, _): answer.isNoData
        case .nxdomain: true
        case .forward, .external: false
        }
    }
}
