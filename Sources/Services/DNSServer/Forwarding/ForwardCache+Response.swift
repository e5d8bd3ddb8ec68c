package import DNSWire
import RegistryStore

extension ForwardCache {
    /// An upstream response in the form that worker threads serve directly.
    package struct Response: Sendable {
        /// A record's TTL, with the offsets of its TTL field and of its end in the body.
        package typealias Record = (ttlOffset: Int, end: Int, ttl: UInt32)

        let composed: ComposedAnswer

        /// Returns nil if the body is too large.
        ///
        /// - Parameters:
        ///   - isAuthenticated: Whether the upstream set the AD bit.
        ///   - body: The answer and authority sections.
        ///   - rotating: The indices of the records that are rotated.
        ///   - since: When the TTLs started counting down, in monotonic milliseconds.
        ///   - end: When the response expires, on the same clock.
        package init?(
            type: RRType, rcode: RCODE, isAuthenticated: Bool = false, body: ArraySlice<UInt8>, records: [Record],
            answerCount: Int,
            rotating: Range<Int>, since: Int64, until end: Int64
        ) {
            guard body.count <= BodyWriter.maxBytes else { return nil }
            var answer = ComposedAnswer(type: type)
            (answer.rcode, answer.authoritative, answer.isAuthenticated) = (rcode, false, isAuthenticated)
            answer.cachedSince = since
            answer.validUntil = end - 1
            answer.rotating = rotating
            answer.answerCount = answerCount
            answer.authorityCount = records.count - answerCount
            answer.records = records.map {
                .init(ttlOffset: $0.ttlOffset, end: $0.end, deadlineSlot: LeaseDeadlines.none, ttl: $0.ttl)
            }
            answer.body = Array(body)
            composed = answer
        }
    }
}
