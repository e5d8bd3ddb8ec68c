import DNSWire
import RegistryStore

/// The records of an answer before they become an `AnswerBlock`: everything behind the question section.
struct ComposedAnswer: Sendable {
    /// One record: where its TTL stands and how to compute it when answering.
    struct Record: Sendable {
        /// Offset of the TTL field in `body`.
        var ttlOffset: Int
        /// Offset behind the record in `body`.
        var end: Int
        /// Slot of the lease whose rest bounds the TTL; `LeaseDeadlines.none` for none.
        var deadlineSlot: UInt32
        /// The TTL without the lease, in seconds.
        var ttl: UInt32
    }

    /// An IPv4 address at the name that was asked for.
    struct Address: Sendable {
        var address: UInt32
        /// The TTL without the lease, in seconds.
        var ttl: UInt32
        var deadlineSlot: UInt32
    }

    var type: RRType
    var rcode: RCODE = .noError
    var authoritative = true
    /// The name exists without records of this type: the authority section (SOA) is written when answering.
    var isNoData = false
    /// All answers get one TTL, their least, not above this cap (SkyDNS, for more than one answer record).
    var uniformTTLCap: UInt32?
    /// Records of the answer section that may begin at any of them (round robin); none of them points to another.
    var turning = 0..<0
    /// The same of the additional section.
    var turningAdditionals = 0..<0
    /// Not the whole set: sent with TC.
    var isPartial = false
    /// Clients without EDNS get `AnswerBlock.fewAnswers` over UDP.
    var showsFew = false
    var answerCount = 0
    var authorityCount = 0
    var additionalCount = 0
    var records: [Record] = []
    var body: [UInt8] = []
    /// In place of `records` and `body`, since most of what is composed is this alone: at most 4,000.
    var addresses: [Address] = []
    /// In place of all three: the answers for A and SRV in one.
    var sole: SoleRegistration?
    /// Valid only while the view has this change count; nil: until the name itself changes.
    var viewStamp: UInt64?
    /// Monotonic milliseconds until which a sample may be used.
    var validUntil = Int64.max
    /// Of what other servers have said: since when its TTLs count down, in monotonic milliseconds.
    var keptSince: Int64?
    /// The zone it lies in, and its stamp: see `ZoneTable`.
    var zone: (number: UInt32, stamp: UInt32) = (0, 0)

    /// A NODATA answer.
    static func noData(_ type: RRType) -> ComposedAnswer {
        var answer = ComposedAnswer(type: type)
        answer.isNoData = true
        return answer
    }
}
