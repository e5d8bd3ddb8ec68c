import RegistryStore

/// The `X-Consul-Index` of the latest response to each query. It changes only when the response does, so unrelated
/// writes do not make clients receive the same response again.
struct ResponseIndexes {
    /// The maximum number of queries tracked. Beyond it, the half that changed least recently is evicted, and their
    /// clients may receive an unchanged response once more.
    static let maxQueries = 65_536

    private struct LastResponse {
        var digest: UInt64
        var number: Int64
    }

    private var known: [UInt64: LastResponse] = [:]

    var count: Int { known.count }

    /// Returns the index for a response, given its digest.
    ///
    /// - Parameter revision: The last revision at which any of the query's topics changed.
    mutating func number(ofResponse digest: UInt64, to query: UInt64, changedAt revision: Int64) -> Int64 {
        var number = revision
        if let last = known[query] {
            if last.digest == digest { return last.number }
            // Revisions can decrease when an external store is reset.
            number = max(revision, last.number &+ 1)
        } else if known.count >= Self.maxQueries {
            let numbers = known.values.map(\.number).sorted()
            let middle = numbers[numbers.count / 2]
            known = known.filter { $0.value.number > middle }
        }
        known[query] = LastResponse(digest: digest, number: number)
        return number
    }
}

/// Hashes queries and responses with a random key, so that clients cannot construct collisions.
struct ResponseHash: Sendable {
    private let key = KeyedHash.Key(low: .random(in: 0...(.max)), high: .random(in: 0...(.max)))

    func callAsFunction(_ parts: some Sequence<[UInt8]>) -> UInt64 {
        var hash = KeyedHash(key)
        for part in parts { hash.append(part.span) }
        return hash.value()
    }
}
