/// A duration, or a point on the driver's monotonic clock, in milliseconds.
package typealias Milliseconds = Int64

/// The protocol's intervals and timeouts. They may differ between nodes of one cluster.
package struct GossipTiming: Hashable, Sendable {
    package var probeInterval: Milliseconds
    /// How long to wait for a direct ack before sending indirect pings.
    package var probeTimeout: Milliseconds
    /// The number of nodes asked for an indirect ping.
    package var indirectHelpers: Int
    package var gossipInterval: Milliseconds
    /// The number of nodes gossiped to per interval.
    package var gossipNodes: Int
    /// A message is transmitted this many times per decimal digit of the cluster size.
    package var retransmitMultiplier: Int
    /// The minimum suspicion timeout in probe intervals, for up to ten nodes.
    package var suspicionMultiplier: Int
    /// The maximum suspicion timeout as a multiple of the minimum.
    package var suspicionMaxMultiplier: Int
    package var pushPullInterval: Milliseconds
    /// How long a dead node still receives gossip, and the minimum time it is remembered.
    package var gossipToDead: Milliseconds
    package var streamTimeout: Milliseconds

    /// memberlist's LAN defaults.
    package static let lan = GossipTiming(
        probeInterval: 1_000, probeTimeout: 500, indirectHelpers: 3, gossipInterval: 200, gossipNodes: 3,
        retransmitMultiplier: 4, suspicionMultiplier: 4, suspicionMaxMultiplier: 6, pushPullInterval: 30_000,
        gossipToDead: 30_000, streamTimeout: 10_000)

    /// memberlist's loopback defaults, except for `retransmitMultiplier`. With memberlist's value of 2, one failure in
    /// twelve is missed by a surviving node.
    package static let local = GossipTiming(
        probeInterval: 1_000, probeTimeout: 200, indirectHelpers: 1, gossipInterval: 100, gossipNodes: 3,
        retransmitMultiplier: 4, suspicionMultiplier: 3, suspicionMaxMultiplier: 6, pushPullInterval: 15_000,
        gossipToDead: 15_000, streamTimeout: 1_000)

    /// memberlist's WAN defaults.
    package static let wan = GossipTiming(
        probeInterval: 5_000, probeTimeout: 3_000, indirectHelpers: 3, gossipInterval: 500, gossipNodes: 4,
        retransmitMultiplier: 4, suspicionMultiplier: 6, suspicionMaxMultiplier: 6, pushPullInterval: 60_000,
        gossipToDead: 60_000, streamTimeout: 30_000)

    /// Doubles the probe rate so that all nodes detect a failure within three seconds instead of six (median, five
    /// nodes).
    ///
    /// With a 0.5 s probe interval, a dead node is probed after about 0.4 s and suspected 0.5 s later. The suspicion
    /// lasts 2 s with two confirmations, and at most 4 s instead of 12, because a late second confirmation is rare at
    /// this rate. The suspect has ten gossip rounds to refute. Packet loss does little harm, because the stream ping
    /// still reaches a live node. A process that stalls for over 2.5 s is declared dead and recovers by refuting.
    package static let fast = GossipTiming(
        probeInterval: 500, probeTimeout: 200, indirectHelpers: 3, gossipInterval: 100, gossipNodes: 3,
        retransmitMultiplier: 4, suspicionMultiplier: 4, suspicionMaxMultiplier: 2, pushPullInterval: 30_000,
        gossipToDead: 30_000, streamTimeout: 10_000)
}
