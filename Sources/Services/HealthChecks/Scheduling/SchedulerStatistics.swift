import Metrics
import NIOCore

/// The scheduler's gauges and counters.
struct SchedulerStatistics: Sendable, MetricSet {
    static let metricPrefix: String = "regdns_check_"

    /// The upper limits of the lateness histogram's buckets, in seconds.
    private static let latenessLimits = [0.01, 0.1, 1, 10]

    @Metric(.gauge("scheduled", "Active health checks that this node runs.")) var checks = 0
    @Metric(.gauge("probe_slots", "The maximum number of concurrent probes.")) var slots = 0
    @Metric(.gauge("probes_in_flight", "Probes that are running.")) var running = 0
    @Metric(.gauge("probes_waiting", "Probes that are due and wait for a slot.")) var waiting = 0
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
        families() + [
            .counter(
                "regdns_check_probes_total",
                "Finished health check probes, by result. A probe is blocked if its target is not allowed, and "
                    + "skipped if the server is out of file descriptors or memory.", by: "result",
                ProbeOutcome.Kind.labeled(probes)),
            .histogram(
                "regdns_check_probe_lateness_seconds", "Time from when a probe was due until it started.",
                bounds: Self.latenessLimits.map { $0 < 1 ? "\($0)" : "\(Int($0))" }, counts: latenessCounts,
                sum: latenessSum),
        ]
    }
}
