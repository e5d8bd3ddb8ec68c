import HTTPAdmin
import HTTPServer
import Memberlist
import Metrics
import Replication

/// Converts gossip statistics to Prometheus metric families.
enum GossipMetrics {
    static func families(_ view: GossipSnapshot) -> [MetricFamily] {
        members(view) + traffic(view.transport) + drops(view.core, view.transport) + protocolCounts(view.core)
            + queues(view)
    }

    private static func members(_ view: GossipSnapshot) -> [MetricFamily] {
        let states = NodeState.allCases.map { state in
            MetricSample(view.members.count { $0.state == state }, labels: [("state", "\(state)")])
        }
        let roundTripSamples = view.roundTrips.sorted { $0.key < $1.key }.map { name, microseconds in
            MetricSample(Double(microseconds) / 1_000_000, labels: [("node", "\(name)")])
        }
        return [
            family(
                "members", .gauge, "Cluster members by state as seen by this node, including itself.", states),
            family(
                "probe_rtt_seconds", .gauge,
                "Round-trip time of the last probe of each member, in seconds.", roundTripSamples),
            gauge(
                "health_score", "Local gossip health score, from 0 (healthy) to 7 (overloaded or unreachable).",
                view.health),
            gauge(
                "keys", "Gossip keys installed on this node; 0 if gossip is not encrypted.",
                view.keys.ring.keys.count),
            gauge(
                "key_epoch", "Epoch of the passphrase-derived gossip key in use; increases with each rotation.",
                Int(view.keys.epoch)),
        ]
    }

    private static func protocolCounts(_ core: CoreCounters) -> [MetricFamily] {
        [
            counter("probes", "Failure detection probes sent to other members.", core.probes),
            counter("failed_probes", "Failure detection probes that got no response.", core.failedProbes),
            counter("suspects", "Times this node marked another member as suspect.", core.suspicions),
            counter("deaths", "Times another member was declared dead.", core.deaths),
            counter(
                "false_deaths", "Times a member that was declared dead turned out to be alive.",
                core.falseDeaths),
            counter(
                "refutations", "Times this node refuted a report that it was suspect or dead.",
                core.refutations),
            counter("conflicts", "Node name conflicts detected.", core.conflicts),
            counter("push_pulls", "Member list exchanges (push/pull) with other members.", core.pushPulls),
            counter(
                "failed_push_pulls", "Member list exchanges (push/pull) that got no response.",
                core.failedPushPulls),
            counter(
                "view_repairs", "Member list exchanges started because a peer's list differed.",
                core.viewRepairs),
            counter(
                "refused_merges",
                "Member lists rejected because of incompatible protocol versions.",
                core.refusedMerges),
            counter("pauses", "Process pauses that were long enough to delay gossip.", core.pauses),
            counter(
                "relayed_messages", "Messages from Serf agents that this node relayed.", core.relayedUserMessages),
        ]
    }

    private static func traffic(_ transport: TransportCounters) -> [MetricFamily] {
        func byDirection(_ received: Int, _ sent: Int) -> [MetricSample] {
            [MetricSample(received, labels: [("way", "in")]), MetricSample(sent, labels: [("way", "out")])]
        }
        return [
            family(
                "packets_total", .counter, "Gossip UDP packets received (in) and sent (out).",
                byDirection(transport.packetsIn, transport.packetsOut)),
            family(
                "packet_bytes_total", .counter, "Gossip bytes received (in) and sent (out) over UDP.",
                byDirection(transport.packetBytesIn, transport.packetBytesOut)),
            family(
                "streams_total", .counter, "Gossip TCP connections accepted (in) and opened (out).",
                byDirection(transport.streamsIn, transport.streamsOut)),
            family(
                "stream_bytes_total", .counter, "Gossip bytes received (in) and sent (out) over TCP.",
                byDirection(transport.streamBytesIn, transport.streamBytesOut)),
            family(
                "decrypt_failures_total", .counter,
                "Gossip packets and streams that could not be decrypted with any installed key.",
                [
                    MetricSample(transport.undecryptable, labels: [("kind", "packet")]),
                    MetricSample(transport.undecryptableStreams, labels: [("kind", "stream")]),
                ]),
        ]
    }

    private static func drops(_ core: CoreCounters, _ transport: TransportCounters) -> [MetricFamily] {
        let reasons: [(String, Int)] = [
            ("wrong_label", transport.wrongLabel), ("malformed_packet", transport.malformedPackets),
            ("malformed_part", transport.malformedParts), ("stranger_packet", transport.disallowedPackets),
            ("unsent_packet", transport.unsentPackets), ("unsendable_packet", transport.unsendablePackets),
            ("socket_error", transport.socketErrors), ("stranger_stream", transport.disallowedStreams),
            ("streams_limit", transport.streamsBeyondLimit), ("silent_stream", transport.silentStreamsEvicted),
            ("stream_bytes_limit", transport.streamBytesBeyondLimit), ("stream_timeout", transport.streamsTimedOut),
            ("malformed_stream", transport.malformedStreams), ("unknown_stream", transport.unknownStreams),
            ("own_streams_limit", transport.ownStreamsBeyondLimit), ("failed_dial", transport.failedDials),
            ("event", transport.eventsDropped), ("readers_limit", transport.readersBeyondLimit),
            ("invalid_member", core.invalidMembers), ("members_limit", core.membersBeyondLimit),
            ("relays_limit", core.relaysBeyondLimit), ("dials_limit", core.dialsBeyondLimit),
            ("seeds_limit", core.seedsBeyondLimit), ("foreign_message", core.foreignUserMessages),
            ("message_too_long", core.messagesTooLong),
        ]
        return [
            family(
                "dropped_total", .counter,
                "Gossip packets, streams and messages rejected or dropped, by reason.",
                reasons.map { MetricSample($0.1, labels: [("reason", $0.0)]) })
        ]
    }

    private static func queues(_ view: GossipSnapshot) -> [MetricFamily] {
        func kinds(_ own: Int, _ user: Int) -> [MetricSample] {
            [MetricSample(own, labels: [("kind", "membership")]), MetricSample(user, labels: [("kind", "user")])]
        }
        return [
            family(
                "queue_messages", .gauge, "Messages in the gossip broadcast queue.",
                kinds(view.queue.messages, view.userQueue.messages)),
            family(
                "queue_bytes", .gauge, "Size of the gossip broadcast queue, in bytes.",
                kinds(view.queue.bytes, view.userQueue.bytes)),
            counter(
                "queue_dropped", "Messages dropped because the gossip broadcast queue was full.", view.queueDropped),
        ]
    }

    private static func family(
        _ name: String, _ kind: MetricFamily.Kind, _ help: String, _ samples: [MetricSample]
    ) -> MetricFamily {
        MetricFamily("regdns_gossip_\(name)", kind, help: help, samples: samples)
    }

    private static func gauge(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily("regdns_gossip_\(name)", .gauge, help: help, value: value)
    }

    private static func counter(_ name: String, _ help: String, _ value: Int) -> MetricFamily {
        MetricFamily("regdns_gossip_\(name)_total", .counter, help: help, value: value)
    }
}
