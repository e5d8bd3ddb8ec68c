import Metrics
import NIOCore

/// The scheduler's gauges and counters.
struct SchedulerStatistics: Sendable {
    /// The upper limits of the lateness histogram's buckets, in seconds.
    private static let latenessLimits = [0.01, 0.1, 1, 10]

    var checks = 0
    var slots = 0
    var running = 0
    var waiting = 0
    var probes: [ProbeOutcome.Kind: Int] = [:]
    /// The number of probes in each bucket, not cumulative. The last bucket has no limit.
    private var latenessCounts = [Int](repeating: 0, count: latenessLimits.count + 1)
    private var latenessSum = 0.0

    mutating func recordStart(lateness: TimeAmount) {
        let seconds = Double(lateness.nanoseconds) / 1e9
        latenessCounts[Self.latenessLimits.firstIndex { seconds <= $0 } ?? Self.latenessLimits.count] += 1
        latenessSum += seconds
    }

    var metrics: [MetricFamily] {
        [
            .gauge("regdns_check_scheduled", "Active health checks that this node runs.", checks),
            MetricFamily(
                "regdns_check_probes_total", .counter,
                help: "Finished health check probes, by result. A probe is blocked if its target is not allowed, and "
                    + "skipped if the server is out of file descriptors or memory.",
                samples: ProbeOutcome.Kind.allCases.map {
                    MetricSample(probes[$0] ?? 0, labels: [("result", $0.rawValue)])
                }),
            .gauge("regdns_check_probes_in_flight", "Probes that are running.", running),
            .gauge("regdns_check_probes_waiting", "Probes that are due and wait for a slot.", waiting),
            .gauge("regdns_check_probe_slots", "The maximum number of concurrent probes.", slots),
            MetricFamily(
                "regdns_check_probe_lateness_seconds", .histogram,
                help: "Time from when a probe was due until it started.", samples: latenessSamples),
        ]
    }

    private var latenessSamples: [MetricSample] {
        var (samples, total): ([MetricSample], Int) = ([], 0)
        let limits = Self.latenessLimits.map { $0 < 1 ? "\($0)" : "\(Int($0))" } + ["+Inf"]
        for (limit, count) in zip(limits, latenessCounts) {
            total += count
            samples.append(MetricSample(total, labels: [("le", limit)], suffix: "_bucket"))
        }
        return samples + [MetricSample(latenessSum, suffix: "_sum"), MetricSample(total, suffix: "_count")]
    }
}
