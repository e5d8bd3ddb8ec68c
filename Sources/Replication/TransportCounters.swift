/// Counters of the gossip transport since the start.
package struct TransportCounters: Hashable, Sendable {
    package var packetsIn = 0
    package var packetBytesIn = 0
    package var packetsOut = 0
    package var packetBytesOut = 0
    package var streamsIn = 0
    package var streamsOut = 0
    package var streamBytesIn = 0
    package var streamBytesOut = 0

    // Dropped packets, by reason.
    /// Packets that no key decrypts, from an outsider or a node with a different key.
    package var undecryptable = 0
    package var wrongLabel = 0
    package var malformedPackets = 0
    /// Invalid parts of otherwise valid packets.
    package var malformedParts = 0
    /// Packets from outside the allowed networks.
    package var disallowedPackets = 0
    /// Packets dropped because the socket's send queue was full.
    package var unsentPackets = 0
    /// Packets or messages that could not be encoded, or whose address family the socket does not support.
    package var unsendablePackets = 0
    package var socketErrors = 0

    // Failed streams, by reason.
    package var disallowedStreams = 0
    package var streamsBeyondLimit = 0
    /// Idle inbound streams that were closed to make room for a new one.
    package var silentStreamsEvicted = 0
    package var streamBytesBeyondLimit = 0
    package var streamsTimedOut = 0
    package var malformedStreams = 0
    /// Inbound streams and responses to outbound ones that no key decrypts.
    package var undecryptableStreams = 0
    package var unknownStreams = 0
    /// Application streams rejected at their limit.
    package var ownStreamsBeyondLimit = 0
    package var failedDials = 0

    /// Events dropped because a subscriber was too slow.
    package var eventsDropped = 0
    /// Event subscriptions rejected at their limit.
    package var readersBeyondLimit = 0

    package init() {}
}
