package import DNSServer
import ServerRuntime
import ServiceLifecycle
import Synchronization

/// Tracks the DNS query rate and latency over a sliding ten-second window, with a few minutes of history.
package final class QueryRate: Service, ServerPart {
    /// The traffic in one window.
    package struct Traffic: Sendable {
        package let queriesPerSecond: Double
        /// The latency percentiles in milliseconds, or nil if there were no queries.
        package let medianLatency: Double?
        package let p99Latency: Double?
    }

    /// The length of the window, in seconds.
    private static let window = 10
    /// The seconds between the points of `history`.
    private static let step = 2

    private struct Sample: Sendable {
        /// The total since startup.
        var queries: UInt64
        /// The number of responses in each latency bucket since startup.
        var answers: [UInt64]
    }

    /// The maximum number of points in `history`.
    package static let historyPoints: Int = 150
    /// The time that a full `history` spans.
    package static let historySeconds: Int = historyPoints * step

    private let dns: DNSServerService
    /// One sample per second, oldest first.
    private let samples = Mutex<[Sample]>([])

    package init(_ dns: DNSServerService) { self.dns = dns }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: .seconds(1))) != nil { self.sample() }
        }
    }

    private func sample() {
        let total = dns.totals.values.first { $0.name == "queries" }?.value ?? 0
        // Exclude forwarded queries, whose latency reflects the upstreams more than this node.
        let sample = Sample(queries: total, answers: dns.latency.local.answers)
        samples.withLock { samples in
            samples.append(sample)
            if samples.count > Self.historySeconds + Self.window { samples.removeFirst() }
        }
    }

    package var statistics: [(name: String, value: Double)] {
        let now = samples.withLock { samples in Self.traffic(samples, at: samples.count - 1) }
        return [
            (name: "queries_per_second", value: now.queriesPerSecond),
            (name: "dns_latency_median_ms", value: now.medianLatency ?? .nan),
            (name: "dns_latency_p99_ms", value: now.p99Latency ?? .nan),
        ]
    }

    /// The last few minutes of traffic, for the dashboard's charts.
    package var history: [Traffic] {
        let samples = samples.withLock { $0 }
        let first = max(0, samples.count - Self.historySeconds)
        // Count back from the newest sample, so that it is always the last point.
        return (first..<samples.count).filter { (samples.count - 1 - $0) % Self.step == 0 }.map {
            Self.traffic(samples, at: $0)
        }
    }

    private static func traffic(_ samples: [Sample], at index: Int) -> Traffic {
        let start = max(0, index - window)
        guard index > start else { return Traffic(queriesPerSecond: 0, medianLatency: nil, p99Latency: nil) }
        let (first, last) = (samples[start], samples[index])
        let answers = zip(last.answers, first.answers).map { $0 &- $1 }
        return Traffic(
            queriesPerSecond: Double(last.queries &- first.queries) / Double(index - start),
            medianLatency: LatencyCounts.milliseconds(of: 0.5, among: answers),
            p99Latency: LatencyCounts.milliseconds(of: 0.99, among: answers))
    }
}

extension LatencyCounts {
    /// Estimates a latency quantile in milliseconds by linear interpolation within buckets, as Prometheus does. Returns
    /// nil if there are no samples.
    ///
    /// - Parameter answers: The number of responses in each bucket of `bounds`.
    static func milliseconds(of share: Double, among answers: [UInt64]) -> Double? {
        let rank = Double(answers.reduce(0, &+)) * share
        guard rank > 0 else { return nil }
        var passed = 0.0
        var lower = 0.0
        for (count, bound) in zip(answers, bounds) {
            let upper = bound / .milliseconds(1)
            if count > 0, passed + Double(count) >= rank {
                return lower + (upper - lower) * (rank - passed) / Double(count)
            }
            passed += Double(count)
            lower = upper
        }
        return lower
    }
}
