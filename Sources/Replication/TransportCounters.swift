import Memberlist
import Metrics

/// Counters of the gossip transport since the start.
package struct TransportCounters: Hashable, Sendable, MetricSet {
    package static let metricPrefix: String = "regdns_gossip_"
    private static let dropped: MetricDescriptor = CoreCounters.dropped
    private static let packets: MetricDescriptor = .counter(
        "packets", "Gossip UDP packets received (in) and sent (out).", by: "way")
    private static let packetBytes: MetricDescriptor = .counter(
        "packet_bytes", "Gossip bytes received (in) and sent (out) over UDP.", by: "way")
    private static let streams: MetricDescriptor = .counter(
        "streams", "Gossip TCP connections accepted (in) and opened (out).", by: "way")
    private static let streamBytes: MetricDescriptor = .counter(
        "stream_bytes", "Gossip bytes received (in) and sent (out) over TCP.", by: "way")
    private static let decryptFailures: MetricDescriptor = .counter(
        "decrypt_failures", "Gossip packets and streams that could not be decrypted with any installed key.", by: "kind"
    )

    @Metric(packets["in"]) package var packetsIn = 0
    @Metric(packetBytes["in"]) package var packetBytesIn = 0
    @Metric(packets["out"]) package var packetsOut = 0
    @Metric(packetBytes["out"]) package var packetBytesOut = 0
    @Metric(streams["in"]) package var streamsIn = 0
    @Metric(streams["out"]) package var streamsOut = 0
    @Metric(streamBytes["in"]) package var streamBytesIn = 0
    @Metric(streamBytes["out"]) package var streamBytesOut = 0

    // Dropped packets, by reason.
    /// Packets that no key decrypts, from an outsider or a node with a different key.
    @Metric(decryptFailures["packet"]) package var undecryptable = 0
    @Metric(dropped["wrong_label"]) package var wrongLabel = 0
    @Metric(dropped["malformed_packet"]) package var malformedPackets = 0
    /// Invalid parts of otherwise valid packets.
    @Metric(dropped["malformed_part"]) package var malformedParts = 0
    /// Packets from outside the allowed networks.
    @Metric(dropped["stranger_packet"]) package var disallowedPackets = 0
    /// Packets dropped because the socket's send queue was full.
    @Metric(dropped["unsent_packet"]) package var unsentPackets = 0
    /// Packets or messages that could not be encoded, or whose address family the socket does not support.
    @Metric(dropped["unsendable_packet"]) package var unsendablePackets = 0
    @Metric(dropped["socket_error"]) package var socketErrors = 0

    // Failed streams, by reason.
    @Metric(dropped["stranger_stream"]) package var disallowedStreams = 0
    @Metric(dropped["streams_limit"]) package var streamsBeyondLimit = 0
    /// Idle inbound streams that were closed to make room for a new one.
    @Metric(dropped["silent_stream"]) package var silentStreamsEvicted = 0
    @Metric(dropped["stream_bytes_limit"]) package var streamBytesBeyondLimit = 0
    @Metric(dropped["stream_timeout"]) package var streamsTimedOut = 0
    @Metric(dropped["malformed_stream"]) package var malformedStreams = 0
    /// Inbound streams and responses to outbound ones that no key decrypts.
    @Metric(decryptFailures["stream"]) package var undecryptableStreams = 0
    @Metric(dropped["unknown_stream"]) package var unknownStreams = 0
    /// Application streams rejected at their limit.
    @Metric(dropped["own_streams_limit"]) package var ownStreamsBeyondLimit = 0
    @Metric(dropped["failed_dial"]) package var failedDials = 0

    /// Events dropped because a subscriber was too slow.
    @Metric(dropped["event"]) package var eventsDropped = 0
    /// Event subscriptions rejected at their limit.
    @Metric(dropped["readers_limit"]) package var readersBeyondLimit = 0

    package init() {}
}
