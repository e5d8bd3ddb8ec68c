import HTTPAdmin
import HTTPServer
import RegistryStore
import Replication

/// The figures of the replication as Prometheus families.
enum ReplicationMetrics {
    static func families(_ status: ReplicationStatus) -> [MetricFamily] {
        operations(status.counters) + repairs(status.counters) + streams(status.sync) + leases(status)
            + present(status)
    }

    private static func operations(_ counters: ReplicatorCounters) -> [MetricFamily] {
        [
            family(
                "operations_total", .counter,
                "Changes of registrations heard from other nodes: applied, known already, or refused.",
                [
                    MetricSample(counters.applied, labels: [("outcome", "applied")]),
                    MetricSample(counters.known, labels: [("outcome", "known")]),
                    MetricSample(counters.refused, labels: [("outcome", "refused")]),
                ]),
            histogram(counters.staleness),
            counter(
                "announcements_sent", "Messages sent to other nodes to tell them of changed registrations.",
                counters.announcementsSent),
            family(
                "announcements_dropped_total", .counter,
                "Changed registrations not told to other nodes but found when contents are compared, by reason.",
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
        for (place, count) in staleness.counts.enumerated() {
            sum += count
            let bound =
                place < StalenessHistogram.bounds.count
                ? "\(Double(StalenessHistogram.bounds[place]) / 1_000)" : "+Inf"
            samples.append(MetricSample(sum, labels: [("le", bound)], suffix: "_bucket"))
        }
        samples.append(MetricSample(Double(staleness.sumMilliseconds) / 1_000, suffix: "_sum"))
        samples.append(MetricSample(sum, suffix: "_count"))
        return family(
            "staleness_seconds", .histogram, "Time from a change at another node until this node had it, in seconds.",
            samples)
    }

    private static func repairs(_ counters: ReplicatorCounters) -> [MetricFamily] {
        [
            counter(
                "digests_sent", "Summaries of its registrations that this node sent to others for comparison.",
                counters.digestsSent),
            counter(
                "digest_mismatch", "Summaries from other nodes that showed other registrations than this node has.",
                counters.digestMismatches),
            counter(
                "packet_sessions", "Times that this node asked another one for missing registrations by packets.",
                counters.packetSessions),
            counter(
                "packet_sessions_failed",
                "Times that missing registrations were too many for packets and were fetched over TCP.",
                counters.packetSessionsFailed),
            counter(
                "divergence", "Times that nodes which should have been equal had different registrations.",
                counters.divergences),
            counter(
                "repairs", "Times that all registrations were taken over from another node to mend a difference.",
                counters.repairs),
            counter(
                "fresh_starts", "Times that this node rejoined its cluster after more than a day without a sync.",
                counters.freshStarts),
            counter(
                "standstills", "Times that this process had stood still, so that leases were given more time.",
                counters.standstills),
            family(
                "messages_dropped_total", .counter, "Replication messages of other nodes that were refused, by reason.",
                [
                    MetricSample(counters.badFrames, labels: [("reason", "malformed")]),
                    MetricSample(counters.unknownVersions, labels: [("reason", "version")]),
                    MetricSample(counters.unknownKinds, labels: [("reason", "kind")]),
                    MetricSample(counters.strangers, labels: [("reason", "stranger")]),
                ]),
        ]
    }

    private static func streams(_ sync: SyncCounters) -> [MetricFamily] {
        func sides(_ value: (SyncCounters.Side) -> Int) -> [MetricSample] {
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
                "Transfers of registrations between nodes that were begun: fetched (pulled) or given (served).",
                sides(\.started)),
            family(
                "sync_completed_total", .counter, "Transfers of registrations between nodes that were completed.",
                sides(\.completed)),
            family(
                "sync_aborted_total", .counter, "Transfers of registrations between nodes that broke off.",
                sides(\.aborted)),
            family(
                "sync_busy_total", .counter,
                "Transfers of registrations between nodes that were put off, since a node was busy.", sides(\.busy)),
            family(
                "sync_reset_total", .counter,
                "Transfers between nodes that carried all registrations, not only differences.", sides(\.resets)),
            family(
                "sync_operations_total", .counter, "Registrations and removals carried by transfers between nodes.",
                sides(\.operations)),
            family(
                "sync_seconds_total", .counter, "Time that transfers of registrations between nodes took, in seconds.",
                [seconds(sync.pulled, "pulled"), seconds(sync.served, "served")]),
            family(
                "sync_bytes_total", .counter, "Data carried by transfers of registrations between nodes, in bytes.",
                [
                    MetricSample(sync.bytesIn, labels: [("way", "in")]),
                    MetricSample(sync.bytesOut, labels: [("way", "out")]),
                ]),
            family(
                "sync_failures_total", .counter,
                "Transfers of registrations between nodes that were given up, by reason.",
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
                "leases_adopted", "Leases of other nodes that this node took over to count.", status.leases.adopted),
            counter(
                "leases_preserved", "Leases that had run out and were kept by --preservation.",
                status.leases.preserved),
            counter(
                "leases_ended_as_steward",
                "Leases that this node ended in place of the one that had counted them and is gone.",
                status.leases.endedAsSteward),
            counter(
                "heartbeat_batches", "Messages that pass heartbeats on to the nodes that count their leases.",
                status.leases.batches),
            counter(
                "heartbeat_batches_repeated", "Messages with heartbeats that were sent again, since no answer came.",
                status.leases.repeats),
            counter(
                "heartbeat_batches_unanswered", "Messages with heartbeats that the node they went to never answered.",
                status.leases.unanswered),
            counter(
                "adoptions_failed", "Leases of nodes that are gone which this node could not take over.",
                status.counters.adoptionsFailed),
        ]
    }

    private static func present(_ status: ReplicationStatus) -> [MetricFamily] {
        let offset: Int64 =
            switch status.clock {
            case .fine: 0
            case .warn(let offset): offset
            case .fence(let fence): fence.offsetMilliseconds
            }
        return [
            gauge("peers", "Other nodes that this one exchanges registrations with.", status.peers.count),
            gauge(
                "ready", "1 when this node has all registrations that the cluster had when it joined, else 0.",
                status.phase == .ready ? 1 : 0),
            gauge(
                "preserving",
                "1 while registrations are kept although their leases have run out (--preservation), else 0.",
                status.preserves ? 1 : 0),
            gauge(
                "leases_overdue", "Leases that have run out and are kept by this node now (--preservation).",
                status.preservedLeases),
            family(
                "clock_offset_seconds", .gauge,
                "How far the other nodes' clocks are ahead of this one's, in seconds; 0 below half a second.",
                [MetricSample(Double(offset) / 1_000)]),
            gauge("queue_keys", "Changed registrations that wait to be told to other nodes.", status.queued.count),
            gauge(
                "queue_bytes", "Memory taken by changes that wait to be told to other nodes, in bytes.",
                status.queued.bytes),
            counter(
                "inbox_dropped", "Replication messages dropped, since they came faster than this node read them.",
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
