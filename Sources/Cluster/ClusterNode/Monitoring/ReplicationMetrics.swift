import HTTPAdmin
import HTTPServer
import Metrics
import RegistryStore
import Replication

/// Converts replication statistics to Prometheus metric families.
enum ReplicationMetrics {
    static func families(_ status: ReplicationStatus) -> [MetricFamily] {
        operations(status.counters) + repairs(status.counters) + streams(status.sync) + leases(status)
            + currentState(status)
    }

    private static func operations(_ counters: ReplicatorCounters) -> [MetricFamily] {
        [
            family(
                "operations_total", .counter,
                "Changes received from other nodes, by outcome: applied, already known, or refused.",
                [
                    MetricSample(counters.applied, labels: [("outcome", "applied")]),
                    MetricSample(counters.known, labels: [("outcome", "known")]),
                    MetricSample(counters.refused, labels: [("outcome", "refused")]),
                ]),
            histogram(counters.staleness),
            counter(
                "announcements_sent", "Messages sent to announce changes to other nodes.",
                counters.announcementsSent),
            family(
                "announcements_dropped_total", .counter,
                "Changes that were not announced and are left to anti-entropy, by reason.",
                [
                    MetricSample(counters.announcementsLate, labels: [("reason", "late")]),
                    MetricSample(counters.announcementsBeyondLimit, labels: [("reason", "limit")]),
                    MetricSample(counters.announcementsTooLong, labels: [("reason", "too_long")]),
                ]),
        ]
    }

    private static func histogram(_ staleness: StalenessHistogram) -> MetricFamily {
        var sum = 0
        var samples: [MetricSample] = []
        for (index, count) in staleness.counts.enumerated() {
            sum += count
            let upperBound =
                index < StalenessHistogram.bounds.count
                ? "\(Double(StalenessHistogram.bounds[index]) / 1_000)" : "+Inf"
            samples.append(MetricSample(sum, labels: [("le", upperBound)], suffix: "_bucket"))
        }
        samples.append(MetricSample(Double(staleness.sumMilliseconds) / 1_000, suffix: "_sum"))
        samples.append(MetricSample(sum, suffix: "_count"))
        return family(
            "staleness_seconds", .histogram,
            "Time from a write on another node until it was applied on this node, in seconds.",
            samples)
    }

    private static func repairs(_ counters: ReplicatorCounters) -> [MetricFamily] {
        [
            counter(
                "digests_sent", "Anti-entropy digests sent to other nodes.",
                counters.digestsSent),
            counter(
                "digest_mismatch", "Anti-entropy digests received that did not match this node's state.",
                counters.digestMismatches),
            counter(
                "packet_sessions", "Requests for missing changes sent to a peer over UDP.",
                counters.packetSessions),
            counter(
                "packet_sessions_failed",
                "Times the missing changes did not fit in UDP packets and were fetched over TCP.",
                counters.packetSessionsFailed),
            counter(
                "divergence", "Times this node and a peer had seen the same writes but held different entries.",
                counters.divergences),
            counter(
                "repairs", "Full syncs from a peer to repair a divergence.",
                counters.repairs),
            counter(
                "fresh_starts", "Times this node rejoined the cluster after more than a day without a sync.",
                counters.freshStarts),
            counter(
                "standstills", "Process pauses after which leases were extended.",
                counters.stalls),
            family(
                "messages_dropped_total", .counter,
                "Replication messages from other nodes that were rejected, by reason.",
                [
                    MetricSample(counters.badFrames, labels: [("reason", "malformed")]),
                    MetricSample(counters.unknownVersions, labels: [("reason", "version")]),
                    MetricSample(counters.unknownKinds, labels: [("reason", "kind")]),
                    MetricSample(counters.strangers, labels: [("reason", "stranger")]),
                ]),
        ]
    }

    private static func streams(_ sync: SyncCounters) -> [MetricFamily] {
        func bySide(_ value: (SyncCounters.Side) -> Int) -> [MetricSample] {
            [
                MetricSample(value(sync.pulled), labels: [("side", "pulled")]),
                MetricSample(value(sync.served), labels: [("side", "served")]),
            ]
        }
        func seconds(_ side: SyncCounters.Side, _ name: String) -> MetricSample {
            MetricSample(side.seconds, labels: [("side", name)])
        }
        return [
            family(
                "sync_started_total", .counter,
                "Syncs started, by side: pulled from a peer or served to a peer.",
                bySide(\.started)),
            family(
                "sync_completed_total", .counter, "Syncs with a peer that completed, by side.",
                bySide(\.completed)),
            family(
                "sync_aborted_total", .counter, "Syncs with a peer that were aborted, by side.",
                bySide(\.aborted)),
            family(
                "sync_busy_total", .counter,
                "Syncs postponed because a node was busy, by side.", bySide(\.busy)),
            family(
                "sync_reset_total", .counter,
                "Syncs that transferred the full state instead of the differences, by side.", bySide(\.resets)),
            family(
                "sync_operations_total", .counter, "Writes and deletes transferred by syncs, by side.",
                bySide(\.operations)),
            family(
                "sync_seconds_total", .counter, "Time spent in syncs with peers, in seconds.",
                [seconds(sync.pulled, "pulled"), seconds(sync.served, "served")]),
            family(
                "sync_bytes_total", .counter, "Bytes transferred by syncs with peers.",
                [
                    MetricSample(sync.bytesIn, labels: [("way", "in")]),
                    MetricSample(sync.bytesOut, labels: [("way", "out")]),
                ]),
            family(
                "sync_failures_total", .counter,
                "Syncs with a peer that failed, by reason.",
                [
                    ("limit", sync.streamsBeyondLimit), ("hello", sync.badHellos),
                    ("not_authentic", sync.notAuthentic), ("malformed", sync.malformed),
                    ("too_long", sync.messagesTooLong), ("stalled", sync.stalled), ("over_time", sync.overTime),
                    ("closed", sync.closed),
                ].map { MetricSample($0.1, labels: [("reason", $0.0)]) }),
        ]
    }

    private static func leases(_ status: ReplicationStatus) -> [MetricFamily] {
        [
            counter(
                "leases_adopted", "Leases that this node took over from other nodes.", status.leases.adopted),
            counter(
                "leases_preserved", "Expired leases that --preservation retained.",
                status.leases.preserved),
            counter(
                "leases_ended_as_steward",
                "Leases that this node expired as the successor of a failed or departed owner.",
                status.leases.expiredAsSuccessor),
            counter(
                "heartbeat_batches", "Heartbeat batches forwarded to the nodes that own the leases.",
                status.leases.batches),
            counter(
                "heartbeat_batches_repeated", "Heartbeat batches retransmitted because they got no response.",
                status.leases.repeats),
            counter(
                "heartbeat_batches_unanswered", "Heartbeat batches that never got a response.",
                status.leases.unanswered),
            counter(
                "adoptions_failed", "Leases of failed or departed nodes that this node could not take over.",
                status.counters.adoptionsFailed),
        ]
    }

    /// Returns the metrics for the node's current state: peers, readiness, clock offset and queues.
    private static func currentState(_ status: ReplicationStatus) -> [MetricFamily] {
        let offset: Int64 =
            switch status.clock {
            case .fine: 0
            case .warn(let offset): offset
            case .fence(let fence): fence.offsetMilliseconds
            }
        return [
            gauge("peers", "Other nodes that this node replicates with.", status.peers.count),
            gauge("origins", "Server processes whose writes this node tracks, at most 4096.", status.origins.count),
            gauge(
                "ready", "1 if this node has completed its initial sync with the cluster, otherwise 0.",
                status.phase == .ready ? 1 : 0),
            gauge(
                "preserving",
                "1 if --preservation is retaining instances with expired leases, otherwise 0.",
                status.preserves ? 1 : 0),
            gauge(
                "leases_overdue", "Expired leases that this node currently retains because of --preservation.",
                status.preservedLeases),
            family(
                "clock_offset_seconds", .gauge,
                "How far the peers' clocks are ahead of this node's clock, in seconds; 0 if under 0.5.",
                [MetricSample(Double(offset) / 1_000)]),
            gauge("queue_keys", "Changed entries waiting to be announced to other nodes.", status.queued.count),
            gauge(
                "queue_bytes", "Size of the changes waiting to be announced to other nodes, in bytes.",
                status.queued.bytes),
            counter(
                "inbox_dropped", "Incoming replication messages dropped because the receive queue was full.",
                status.messagesDropped),
        ]
    }

    private static func family(
        _ name: String, _ kind: MetricFamily.Kind, _ help: String, _ samples: [MetricSample]
    ) -> MetricFamily {
        MetricFamily("regdns_replication_\(name)", kind, help: help, samples: samples)
    }

    private static func gauge(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily("regdns_replication_\(name)", .gauge, help: help, value: value)
    }

    private static func counter(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily("regdns_replication_\(name)_total", .counter, help: help, value: value)
    }
}
