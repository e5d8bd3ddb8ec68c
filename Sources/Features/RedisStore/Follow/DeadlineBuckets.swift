/// Keys grouped into time buckets by deadline. Adding a scheduled key with a later deadline does nothing, so the caller
/// adds it again when the earlier deadline fires.
struct DeadlineBuckets {
    /// The width of a bucket in milliseconds.
    private static let width: Int64 = 64
    private var buckets: [Int64: [[UInt8]]] = [:]
    private var bucketByKey: [[UInt8]: Int64] = [:]
    /// The first bucket that has not been taken.
    private var next = Int64.min

    mutating func add(_ key: [UInt8], at deadline: Int64) {
        guard deadline != .max else { return }
        let bucket = max(deadline / Self.width, next)
        if let current = bucketByKey[key], current <= bucket { return }
        bucketByKey[key] = bucket
        buckets[bucket, default: []].append(key)
    }

    /// Removes and returns the keys that are due.
    mutating func take(now: Int64) -> [[UInt8]] {
        let end = now / Self.width
        guard next < end else { return [] }
        defer { next = end }
        // After a long pause, scanning the existing buckets is cheaper than stepping through the elapsed time.
        let isShort = next >= end - Int64(buckets.count)
        let due = isShort ? Array(next..<end) : buckets.keys.filter { $0 < end }
        return due.flatMap { bucket in
            (buckets.removeValue(forKey: bucket) ?? []).filter { key in
                guard bucketByKey[key] == bucket else { return false }
                bucketByKey[key] = nil
                return true
            }
        }
    }
}
