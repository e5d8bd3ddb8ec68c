import RegistryStore

/// What a row of an `ActivityTable` is about.
protocol ActivityDetail: Sendable {
    /// The most memory that a value references.
    static var heapBytes: Int { get }
    /// A full table is divided fairly among tenants, and each tenant's part among its groups.
    var tenant: Int { get }
    var group: Int { get }
    /// Within a group, the rows with the lowest result are evicted first.
    static func worth(_ activity: Activity, now: Int64) -> Double
}

/// A table of limited size. Its keys are 64-bit hashes with a per-process key.
struct ActivityTable<Detail: ActivityDetail>: Sendable {
    struct Row: Sendable {
        var detail: Detail
        var activity: Activity
    }

    let limit: Int
    private(set) var rows: [Int: Row] = [:]
    private(set) var evictions: Int = 0

    /// Creates the largest table that fits in `bytes`, with at least 48 rows.
    init(bytes: Int) {
        // A dictionary has a power of two of buckets, and fills three quarters of them.
        let bucketBytes: Int = MemoryLayout<(Int, Row)>.stride + Detail.heapBytes * 3 / 4
        var buckets: Int = 64
        while 2 * buckets * bucketBytes <= bytes { buckets *= 2 }
        limit = buckets * 3 / 4
    }

    /// Adds lookups to a row, unless it has been evicted.
    mutating func add(_ lookups: Int, to key: Int, at time: Int64) {
        if let index = rows.index(forKey: key) { rows.values[index].activity.add(lookups, at: time) }
    }

    mutating func update(_ key: Int, _ change: (inout Detail) -> Void) {
        if let index = rows.index(forKey: key) { change(&rows.values[index].detail) }
    }

    /// Creates a row without lookups unless it exists. A full table first evicts an eighth of its rows.
    mutating func insert(
        _ key: Int, at time: Int64, _ detail: @autoclosure () -> Detail, didEvict: (Detail) -> Void = { _ in }
    ) {
        guard rows.index(forKey: key) == nil else { return }
        if rows.count >= limit { evict(now: time, didEvict) }
        rows[key] = Row(detail: detail(), activity: Activity(at: time))
    }

    mutating func remove(_ key: Int) { rows[key] = nil }

    mutating func expire(now: Int64) {
        for key in rows.compactMap({ $0.value.activity.isExpired(at: now) ? $0.key : nil }) { remove(key) }
    }

    private mutating func evict(now: Int64, _ didEvict: (Detail) -> Void) {
        var tenants: [Int: [Int: [(key: Int, worth: Double)]]] = [:]
        for (key, row) in rows {
            tenants[row.detail.tenant, default: [:]][row.detail.group, default: []]
                .append((key, Detail.worth(row.activity, now: now)))
        }
        let sizes: [Int] = tenants.values.map { $0.values.reduce(0) { $0 + $1.count } }
        for (groups, share) in zip(tenants.values, FairShares.divide(limit - limit / 8, among: sizes)) {
            for (group, kept) in zip(groups.values, FairShares.divide(share, among: groups.values.map(\.count)))
            where kept < group.count {
                for (key, _) in group.sorted(by: { $0.worth > $1.worth }).dropFirst(kept) {
                    if let row = rows.removeValue(forKey: key) { didEvict(row.detail) }
                    evictions += 1
                }
            }
        }
    }
}

/// Returns the key of a row.
func rowKey(_ combine: (inout Hasher) -> Void) -> Int {
    var hasher = Hasher()
    combine(&hasher)
    return hasher.finalize()
}
