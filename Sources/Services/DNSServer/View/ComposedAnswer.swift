package import DNSWire
import RegistryStore

/// Everything in a response after the question section, before it is packed into an `AnswerBlock`.
package struct ComposedAnswer: Sendable {
    /// A record's position and the inputs for computing its TTL.
    package struct Record: Sendable {
        /// Offset of the TTL field in `body`.
        var ttlOffset: Int
        /// The offset of the record's end in `body`.
        var end: Int
        /// The index in `LeaseDeadlines` of the lease that limits the TTL, or `LeaseDeadlines.none`.
        var deadlineSlot: UInt32
        /// The TTL in seconds, before it is capped by the lease.
        var ttl: UInt32
    }

    /// An A record at the query name.
    struct Address: Sendable {
        var address: UInt32
        /// The TTL in seconds, before it is capped by the lease.
        var ttl: UInt32
        var deadlineSlot: UInt32
        /// The record's weight under a weighted policy.
        var weight: Float = 0
    }

    var type: RRType
    /// Completes the cache key, together with the name and `type`. A `sole` response is always `plain`.
    var variant = ResponseVariant.plain
    package var rcode: RCODE = .noError
    var authoritative = true
    /// Whether the response has the AD flag, for clients that set DO or AD.
    package var isAuthenticated = false
    /// Whether this is a NODATA response. The SOA is added when the response is written.
    package var isNoData = false
    /// If set, all answers get their shortest TTL, capped at this value. SkyDNS does this for multiple answers.
    /// For NODATA, it caps the SOA's TTL.
    var uniformTTLCap: UInt32?
    /// The answer records that are rotated (round robin). They must not point to each other.
    var rotating = 0..<0
    /// The additional records that are rotated.
    var rotatingAdditionals = 0..<0
    /// If set, it selects and orders the `rotating` records for each response, and has one candidate for each.
    var selection: SelectionPlan?
    /// Set if the response has signatures. It replaces the TTL rule, the rotation and the routing plan.
    package var signed: SignedContent?
    /// Whether records were omitted, which sets TC.
    var isPartial = false
    /// Whether UDP clients without EDNS get at most `AnswerBlock.maxAnswersWithoutEDNS` answers.
    var limitsAnswerCount = false
    package var answerCount = 0
    package var authorityCount = 0
    package var additionalCount = 0
    package var records: [Record] = []
    package var body: [UInt8] = []
    /// A compact alternative to `records` and `body` for the common case of only A records.
    var addresses: [Address] = []
    /// An alternative to `records`, `body` and `addresses` that serves both A and SRV queries.
    var sole: SoleRegistration?
    /// What the response depends on besides its own name, and the view's change count before that was read.
    var stamp: (dependencies: Dependencies, changes: UInt64)?
    /// When the response expires, in monotonic milliseconds.
    package var validUntil = Int64.max
    /// For a forwarded response, when its TTLs started counting down, in monotonic milliseconds.
    var cachedSince: Int64?
    /// The number and stamp of the response's zone. See `ZoneTable`.
    var zone: (number: UInt32, stamp: UInt32) = (0, 0)

    package init(type: RRType) { self.type = type }

    /// A NODATA answer.
    package static func noData(_ type: RRType) -> ComposedAnswer {
        var answer = ComposedAnswer(type: type)
        answer.isNoData = true
        return answer
    }
}
