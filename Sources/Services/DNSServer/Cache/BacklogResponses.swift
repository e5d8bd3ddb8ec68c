import DNSWire

/// The responses that a `SlowQueryQueue` has composed since it was last idle.
///
/// A response is still right for the queries that were waiting when its composition began, even if its service has
/// changed since. One composition therefore serves them all, however fast the service changes.
///
/// SAFETY: it owns its blocks, which are copies. One that it has returned is valid until the next mutation.
@safe
struct BacklogResponses: ~Copyable {
    struct Question: Hashable {
        let name: [UInt8]
        let type: RRType
        let variant: ResponseVariant
    }

    /// All responses are dropped at this size.
    static let maxBytes: Int = 2 << 20

    /// The view's change count when the current query was queued. Nil unless it has waited in the queue.
    var queuedAt: UInt64?
    /// Each with the view's change count before it was composed, the latest last. They differ in their audience too.
    private var responses: [Question: [(block: AnswerBlock, changes: UInt64)]] = [:]
    private var bytes: Int = 0

    deinit { for response in responses.values.joined() { unsafe response.block.free() } }

    /// Returns a response that shows all changes from before the current query.
    func find(_ question: Question, where isWanted: (AnswerBlock) -> Bool) -> AnswerBlock? {
        guard let queuedAt else { return nil }
        return responses[question]?.last { $0.changes >= queuedAt && isWanted($0.block) }?.block
    }

    /// Stores a copy of a response that could be cached.
    mutating func insert(_ block: AnswerBlock, for question: Question, changes: UInt64) {
        let size: Int = block.allocatedBytes + question.name.count + 128
        if bytes + size > Self.maxBytes { removeAll() }
        responses[question, default: []].append((block.copy(next: 0), changes))
        bytes += size
    }

    mutating func removeAll() {
        for response in responses.values.joined() { unsafe response.block.free() }
        (responses, bytes) = ([:], 0)
    }
}
