/// A cache of verified or issued tokens. It exists because checking a signature or password costs more than the rest of
/// a request.
///
/// The cache approximates LRU with two generations. Tokens move to the newer generation when they are used, and when
/// that is full, the older generation is dropped as a whole. Expired tokens are never returned.
struct TokenCache<Content: Sendable>: Sendable {
    private struct CacheEntry {
        let content: Content
        /// The expiry time in seconds since 1970, or nil if the token never expires.
        let end: Double?
    }

    private let half: Int
    private var newer: [TokenHash: CacheEntry] = [:]
    private var older: [TokenHash: CacheEntry] = [:]
    private var past = TokenCacheStatistics()

    /// - Parameter bound: The maximum number of cached tokens.
    init(bound: Int = 65_536) { half = max(1, bound / 2) }

    var counts: TokenCacheStatistics {
        var counts = past
        counts.kept = newer.count + older.count
        return counts
    }

    /// Returns the cached content for a token, or nil if the token is unknown or has expired.
    mutating func content(of token: TokenHash, at now: Double) -> Content? {
        var found = newer[token]
        if found == nil, let note = older.removeValue(forKey: token) {
            found = note
            keep(note, of: token)
        }
        guard let found, found.end.map({ now < $0 }) ?? true else {
            newer[token] = nil
            past.misses += 1
            return nil
        }
        past.hits += 1
        return found.content
    }

    mutating func keep(_ content: Content, until end: Double?, of token: TokenHash) {
        keep(CacheEntry(content: content, end: end), of: token)
    }

    private mutating func keep(_ note: CacheEntry, of token: TokenHash) {
        if newer.count >= half, newer[token] == nil {
            past.dropped += older.count
            older = newer
            newer = [:]
        }
        newer[token] = note
    }

    /// Removes all tokens. Call it when keys or passwords change.
    mutating func clear() {
        newer = [:]
        older = [:]
    }
}

struct TokenCacheStatistics: Hashable, Sendable {
    var kept = 0
    /// The number of lookups that found the token in the cache.
    var hits = 0
    /// The number of lookups that did not find the token, or found it expired.
    var misses = 0
    /// The number of tokens evicted because the cache was full.
    var dropped = 0
}
