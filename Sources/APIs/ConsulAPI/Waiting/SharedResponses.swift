import HTTPServer

/// Caches responses until the next change that wakes a waiter, so that a large list is built once for all clients with
/// the same blocking query.
struct SharedResponses {
    struct Known {
        /// The revision of the response's topics.
        let revision: Int64
        let answer: HTTPResponse
        let number: Int64
    }

    /// The cache's size limit in bytes. Responses that do not fit are built for each client.
    static let octetsMax = 16 << 20
    /// The estimated bytes per entry in addition to the body, including headers and the dictionary slot.
    static let overhead = 1_024

    private var known: [UInt64: Known] = [:]
    private var octets = 0

    var count: Int { known.count }

    func answer(to question: UInt64, at revision: Int64) -> Known? {
        known[question].flatMap { $0.revision == revision ? $0 : nil }
    }

    mutating func keep(_ new: Known, to question: UInt64) {
        let before = known[question].map(Self.size) ?? 0
        guard octets - before + Self.size(new) <= Self.octetsMax else { return }
        octets += Self.size(new) - before
        known[question] = new
    }

    private static func size(_ one: Known) -> Int { overhead + one.answer.bytes.count }
}
