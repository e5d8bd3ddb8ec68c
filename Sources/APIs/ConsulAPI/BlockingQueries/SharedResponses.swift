import HTTPServer

/// Caches responses until the next change that wakes a waiter, so that a large list is built once for all clients with
/// the same blocking query.
struct SharedResponses {
    struct CachedResponse {
        /// The revision of the response's topics.
        let revision: Int64
        let response: HTTPResponse
        /// The response's `X-Consul-Index`.
        let number: Int64
    }

    /// The cache's size limit in bytes. Responses that do not fit are built for each client.
    static let maxBytes = 16 << 20
    /// The estimated bytes per entry in addition to the body, including headers and the dictionary slot.
    static let overhead = 1_024

    /// The responses by the hash of their query.
    private var known: [UInt64: CachedResponse] = [:]
    private var byteCount = 0

    var count: Int { known.count }

    func response(to query: UInt64, at revision: Int64) -> CachedResponse? {
        known[query].flatMap { $0.revision == revision ? $0 : nil }
    }

    mutating func insert(_ new: CachedResponse, to query: UInt64) {
        let before = known[query].map(Self.size) ?? 0
        guard byteCount - before + Self.size(new) <= Self.maxBytes else { return }
        byteCount += Self.size(new) - before
        known[query] = new
    }

    private static func size(_ cached: CachedResponse) -> Int { overhead + cached.response.bytes.count }
}
