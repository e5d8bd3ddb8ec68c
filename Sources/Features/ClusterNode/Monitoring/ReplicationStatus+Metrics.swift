import Metrics
import RegistryStore
import Replication

extension ReplicationStatus {
    var metrics: [MetricFamily] {
        let offset: Int64 =
            switch clock {
            case .fine: 0
            case .warn(let offset): offset
            case .fence(let fence): fence.offsetMilliseconds
            }
        return counters.families() + leases.families() + syncMetrics + [
            .histogram(
                "regdns_replication_staleness_seconds",
                "Time from a write on another node until it was applied on this node, in seconds.",
                bounds: StalenessHistogram.bounds.map { "\(Double($0) / 1_000)" }, counts: counters.staleness.counts,
                sum: Double(counters.staleness.sumMilliseconds) / 1_000),
            .gauge("regdns_replication_peers", "Other nodes that this node replicates with.", peers.count),
            .gauge(
                "regdns_replication_origins", "Server processes whose writes this node tracks, at most 4096.",
                origins.count),
            .gauge(
                "regdns_replication_ready",
                "1 if this node has completed its initial sync with the cluster, otherwise 0.",
                phase == .ready ? 1 : 0),
            .gauge(
                "regdns_replication_preserving",
                "1 if --preservation is retaining instances with expired leases, otherwise 0.",
                preserves ? 1 : 0),
            .gauge(
                "regdns_replication_leases_overdue",
                "Expired leases that this node currently retains because of --preservation.",
                preservedLeases),
            MetricFamily(
                "regdns_replication_clock_offset_seconds", .gauge,
                help: "How far the peers' clocks are ahead of this node's clock, in seconds; 0 if under 0.5.",
                samples: [MetricSample(Double(offset) / 1_000)]),
            .gauge(
                "regdns_replication_queue_keys", "Changed entries waiting to be announced to other nodes.", queued.count
            ),
            .gauge(
                "regdns_replication_queue_bytes",
                "Size of the changes waiting to be announced to other nodes, in bytes.",
                queued.bytes),
            .counter(
                "regdns_replication_inbox_dropped_total",
                "Incoming replication messages dropped because the receive queue was full.",
                messagesDropped),
        ]
    }

    private var syncMetrics: [MetricFamily] {
        let sides: [MetricFamily] = [("pulled", sync.pulled), ("served", sync.served)].flatMap { name, side in
            let seconds = MetricFamily(
                "regdns_replication_sync_seconds_total", .counter, help: "Time spent in syncs with peers, in seconds.",
                samples: [MetricSample(side.seconds, labels: [("side", name)])])
            return side.families(labels: [("side", name)]) + [seconds]
        }
        return sides.merged() + sync.families()
    }
}
