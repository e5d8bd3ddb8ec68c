import RegistryStore

/// The `X-Consul-Index` of the latest response to each query. It changes only when the response does, so unrelated
/// writes do not make clients receive the same response again.
struct ResponseIndexes {
    /// The maximum number of queries tracked. Beyond it, the half that changed least recently is evicted, and their
    /// clients may receive an unchanged response once more.
    let maxQueries: Int

    private var known: [UInt64: ResponseVersion] = [:]

    init(maxQueries: Int) { self.maxQueries = maxQueries }

    var count: Int { known.count }

    /// Returns the version that was recorded for the same response, or records `new` with an index above the last one.
    ///
    /// - Parameter isExact: Whether the index of `new` must be used unchanged.
    mutating func record(_ new: ResponseVersion, to query: UInt64, isExact: Bool) -> ResponseVersion {
        var new = new
        if let last = known[query] {
            if last.digest == new.digest { return last }
            // Members change without a revision, and revisions can decrease when an external store is reset.
            if !isExact { new.number = max(new.number, last.number + 1) }
        } else if known.count >= maxQueries {
            known.removeOlderHalf(by: \.number)
        }
        known[query] = new
        return new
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
