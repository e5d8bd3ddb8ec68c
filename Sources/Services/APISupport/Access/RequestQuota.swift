import Metrics
package import RegistryStore
import Synchronization

/// A per-tenant rate limiter. Each tenant has a token bucket that holds one second's worth of requests.
///
/// A full bucket is equivalent to a new one, so full buckets are evicted when the table reaches its limit. If that
/// frees no space, additional tenants share one overflow bucket.
package final class RequestQuota: Sendable {
    package struct Counts: Hashable, Sendable, MetricSet {
        package static let metricPrefix: String = "regdns_namespace_rate_"

        @Metric(.gauge("tenants", "Namespaces that the rate limiter is tracking.")) package var tenants = 0
        @Metric(.counter("refused", "Requests rejected by --namespace-rate.")) package var refused = 0
        @Metric(.counter("shared", "Requests counted against a shared quota because too many namespaces were active."))
        package var shared = 0
    }

    private struct Bucket {
        /// The remaining tokens, in thousandths of a request.
        var tokens: Int
        /// The time of the last refill, in monotonic milliseconds.
        var refilledAt: Int64
    }

    private struct State {
        var buckets: [Namespace: Bucket] = [:]
        var overflow: Bucket
        /// The earliest time at which full buckets are evicted again, so that not every request scans the table.
        var nextSweep: Int64 = .min
        var counts = Counts()
    }

    /// Requests per second, or 0 for unlimited.
    private let limit: Atomic<Int>
    private let maxBuckets: Int
    private let now: @Sendable () -> Int64
    private let state: Mutex<State>

    /// - Parameters:
    ///   - perSecond: Requests per second, up to a million. 0 means unlimited.
    ///   - maxBuckets: The maximum number of tenants with their own bucket.
    ///   - now: Returns monotonic milliseconds.
    package init(perSecond: Int, maxBuckets: Int = 10_000, now: @escaping @Sendable () -> Int64) {
        let limit = Self.limit(perSecond)
        self.limit = Atomic(limit)
        self.maxBuckets = maxBuckets
        self.now = now
        state = Mutex(State(overflow: Bucket(tokens: limit * 1_000, refilledAt: now())))
    }

    private static func limit(_ perSecond: Int) -> Int { min(max(perSecond, 0), 1_000_000) }

    private var perSecond: Int { limit.load(ordering: .relaxed) }

    /// Whether rate limiting is enabled.
    package var isOn: Bool { perSecond > 0 }

    /// Changes the rate and refills all buckets.
    package func use(perSecond: Int) {
        let limit = Self.limit(perSecond)
        state.withLock { state in
            state.buckets = [:]
            state.overflow = Bucket(tokens: limit * 1_000, refilledAt: now())
            self.limit.store(limit, ordering: .relaxed)
        }
    }

    package var counts: Counts {
        state.withLock { state in
            var counts = state.counts
            counts.tenants = state.buckets.count
            return counts
        }
    }

    /// Takes one request from a tenant's bucket. Returns false if the bucket is empty.
    package func admits(_ namespace: Namespace) -> Bool {
        guard isOn else { return true }
        let now = now()
        return state.withLock { state in
            let isAdmitted: Bool
            if var bucket = state.buckets[namespace] ?? newBucket(&state, now) {
                isAdmitted = take(from: &bucket, now)
                state.buckets[namespace] = bucket
            } else {
                state.counts.shared += 1
                isAdmitted = take(from: &state.overflow, now)
            }
            if !isAdmitted { state.counts.refused += 1 }
            return isAdmitted
        }
    }

    /// Returns a full bucket, or nil if the table has no room.
    private func newBucket(_ state: inout State, _ now: Int64) -> Bucket? {
        if state.buckets.count >= maxBuckets, now >= state.nextSweep {
            // Evicting a full bucket loses nothing, because a new one starts full.
            state.buckets = state.buckets.filter { refilledTokens($0.value, now) < perSecond * 1_000 }
            state.nextSweep = now + 250
        }
        return state.buckets.count < maxBuckets ? Bucket(tokens: perSecond * 1_000, refilledAt: now) : nil
    }

    /// The bucket's tokens after refilling it up to `now`. Each millisecond adds `perSecond` thousandths of a request.
    private func refilledTokens(_ bucket: Bucket, _ now: Int64) -> Int {
        min(perSecond * 1_000, bucket.tokens + Int(min(max(now - bucket.refilledAt, 0), 1_000)) * perSecond)
    }

    private func take(from bucket: inout Bucket, _ now: Int64) -> Bool {
        bucket = Bucket(tokens: refilledTokens(bucket, now), refilledAt: now)
        guard bucket.tokens >= 1_000 else { return false }
        bucket.tokens -= 1_000
        return true
    }
}
