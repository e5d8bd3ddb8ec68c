import Metrics

/// A cache of verified or issued tokens. It exists because checking a signature or password costs more than the rest of
/// a request.
///
/// The cache approximates LRU with two generations. Tokens move to the newer generation when they are used, and when
/// that is full, the older generation is dropped as a whole. Expired tokens are never returned.
struct TokenCache<Content: Sendable>: Sendable {
    private struct CacheEntry {
        let content: Content
        /// The expiry time in seconds since 1970, or nil if the token never expires.
        let expiry: Double?
    }

    private let generationCapacity: Int
    private var newer: [TokenHash: CacheEntry] = [:]
    private var older: [TokenHash: CacheEntry] = [:]
    private var statistics = TokenCacheStatistics()

    /// - Parameter capacity: The maximum number of cached tokens.
    init(capacity: Int = 65_536) { generationCapacity = max(1, capacity / 2) }

    var counts: TokenCacheStatistics {
        var counts = statistics
        counts.cached = newer.count + older.count
        return counts
    }

    /// Returns the cached content for a token, or nil if the token is unknown or has expired.
    mutating func content(of token: TokenHash, at now: Double) -> Content? {
        var found = newer[token]
        if found == nil, let entry = older.removeValue(forKey: token) {
            found = entry
            insert(entry, of: token)
        }
        guard let found, found.expiry.map({ now < $0 }) ?? true else {
            newer[token] = nil
            statistics.misses += 1
            return nil
        }
        statistics.hits += 1
        return found.content
    }

    /// Returns when a token that was just used expires: infinity if it never does, or nil if it is not cached.
    func expiry(of token: TokenHash) -> Double? { newer[token].map { $0.expiry ?? .infinity } }

    /// Returns the content for a token that was just used, without counting a lookup.
    func lastContent(of token: TokenHash) -> Content? { newer[token]?.content }

    /// Counts a use of a cached token that needed no lookup.
    mutating func countHit() { statistics.hits += 1 }

    mutating func insert(_ content: Content, until expiry: Double?, of token: TokenHash) {
        insert(CacheEntry(content: content, expiry: expiry), of: token)
    }

    private mutating func insert(_ entry: CacheEntry, of token: TokenHash) {
        if newer.count >= generationCapacity, newer[token] == nil {
            statistics.evicted += older.count
            older = newer
            newer = [:]
        }
        newer[token] = entry
    }

    /// Removes all tokens. Call it when keys or passwords change.
    mutating func clear() {
        newer = [:]
        older = [:]
    }
}

struct TokenCacheStatistics: Hashable, Sendable, MetricSet {
    static let metricPrefix: String = "regdns_"
    private static let lookups: MetricDescriptor = .counter(
        "tokens", "Requests with a JWT, by cache hit (known) or miss (checked).", by: "token")

    @Metric(.gauge("tokens_known", "Verified JWTs in the token cache.")) var cached = 0
    @Metric(lookups["known"]) var hits = 0
    /// The number of lookups that did not find the token, or found it expired.
    @Metric(lookups["checked"]) var misses = 0
    @Metric(.counter("tokens_forgotten", "JWTs evicted because the token cache was full.")) var evicted = 0
}
