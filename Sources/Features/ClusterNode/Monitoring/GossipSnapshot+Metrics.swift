import Memberlist
import Metrics
import Replication

extension GossipSnapshot {
    var metrics: [MetricFamily] {
        let roundTripSamples: [MetricSample] = roundTrips.sorted { $0.key < $1.key }.map { name, microseconds in
            MetricSample(Double(microseconds) / 1_000_000, labels: [("node", "\(name)")])
        }
        return (transport.families() + core.families()).merged() + [
            .gauge(
                "regdns_gossip_members", "Cluster members by state as seen by this node, including itself.",
                by: "state",
                NodeState.allCases.map { state in ("\(state)", members.count { $0.state == state }) }),
            MetricFamily(
                "regdns_gossip_probe_rtt_seconds", .gauge,
                help: "Round-trip time of the last probe of each member, in seconds.", samples: roundTripSamples),
            .gauge(
                "regdns_gossip_health_score",
                "Local gossip health score, from 0 (healthy) to 7 (overloaded or unreachable).", health),
            .gauge(
                "regdns_gossip_keys", "Gossip keys installed on this node; 0 if gossip is not encrypted.",
                keys.ring.keys.count),
            .gauge(
                "regdns_gossip_key_epoch",
                "Epoch of the passphrase-derived gossip key in use; increases with each rotation.", Int(keys.epoch)),
            .gauge(
                "regdns_gossip_queue_messages", "Messages in the gossip broadcast queue.", by: "kind",
                [("membership", queue.messages), ("user", userQueue.messages)]),
            .gauge(
                "regdns_gossip_queue_bytes", "Size of the gossip broadcast queue, in bytes.", by: "kind",
                [("membership", queue.bytes), ("user", userQueue.bytes)]),
            .counter(
                "regdns_gossip_queue_dropped_total", "Messages dropped because the gossip broadcast queue was full.",
                queueDropped),
        ]
    }
}
