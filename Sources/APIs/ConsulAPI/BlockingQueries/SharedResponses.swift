import HTTPServer

/// Caches responses until the next change that wakes a waiter, so that a large list is built once for all clients with
/// the same blocking or `?cached` query.
struct SharedResponses {
    /// The cache's size limit in bytes. A full cache is emptied, and a larger response is built for each client.
    let maxBytes: Int
    /// The estimated bytes per entry in addition to the body, including headers and the dictionary slot.
    static let overhead = 1_024

    /// The responses by the hash of their query.
    private var known: [UInt64: IndexedResponse] = [:]
    private var byteCount = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    var count: Int { known.count }

    mutating func removeAll() { (known, byteCount) = ([:], 0) }

    func response(to query: UInt64, at state: ChangeIndex.TopicState) -> IndexedResponse? {
        known[query].flatMap { $0.state == state ? $0 : nil }
    }

    mutating func insert(_ new: IndexedResponse, to query: UInt64) {
        let before = known[query].map(Self.size) ?? 0
        guard Self.size(new) <= maxBytes else { return }
        guard byteCount - before + Self.size(new) <= maxBytes else {
            // Without waiters, nothing else removes outdated responses.
            (known, byteCount) = ([query: new], Self.size(new))
            return
        }
        byteCount += Self.size(new) - before
        known[query] = new
    }

    private static func size(_ cached: IndexedResponse) -> Int { overhead + cached.response.bytes.count }
}
