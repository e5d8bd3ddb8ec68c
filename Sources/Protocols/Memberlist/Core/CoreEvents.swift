package import Metrics

/// An input to `MembershipCore`.
package enum CoreEvent: Hashable, Sendable {
    /// Starts the node. Must be the first event.
    case start
    /// The time requested by the last `CoreEffect.wake` has been reached.
    case timer
    case packet([Message], from: GossipAddress)
    /// A message on an inbound stream.
    case streamRequest(StreamMessage, stream: UInt64, from: GossipAddress)
    /// The result of `dialPing`: whether an ack with the ping's sequence number arrived in time.
    case pingResult(dial: UInt64, isAcked: Bool)
    /// The result of `dialPushPull`. The state is nil if none arrived in time.
    case pushPullResult(dial: UInt64, state: PushPull?)
    /// Joins the cluster at these addresses and remembers them as seeds.
    case join([GossipAddress])
    /// Like `join`, but does not remember the addresses.
    case exchange([GossipAddress])
    /// Leaves the cluster gracefully, then reports `leaveDone`.
    case leave
    /// Stops being a member without sending a leave message. Used when another node has the same name, because peers
    /// would apply the leave to that node.
    case withdraw
    /// Becomes a member again, with this metadata, after `leaveDone` or `withdraw`. Dials no peer until the next
    /// `join`.
    case resumeMembership(meta: [UInt8])
    /// Marks a dead member as left, so that it is no longer dialled.
    case forceLeave(NodeName)
    case updateMeta([UInt8])
    /// Advertises another address for this node.
    case updateAddress(GossipAddress)
    /// Gossips an application message to all members. It must fit in one packet.
    case broadcast([UInt8])
    /// Sends an application message to one member, without retries.
    case send([UInt8], to: NodeName)
    /// Sets the application state that push/pulls carry.
    case setUserState([UInt8])
    /// Sets the application payload that acks carry. Ignored in the serf dialect.
    case setAckPayload([UInt8]?)
    /// Updates the bytes that the label and encryption add to a packet.
    case setPacketOverhead(Int)
}

/// An action that `MembershipCore` asks its driver, the code that owns the sockets and the clock, to perform. A stream
/// is a TCP connection; `dial` identifies an outbound one and `stream` an inbound one.
package enum CoreEffect: Hashable, Sendable {
    case send(OutgoingPacket)
    /// Opens a stream, sends the ping and waits for the matching ack. The driver reports `pingResult` by `deadline`.
    case dialPing(dial: UInt64, to: GossipAddress, ping: Ping, deadline: Milliseconds)
    /// Opens a stream, sends the state and waits for the peer's. The driver reports `pushPullResult` by `deadline`.
    case dialPushPull(dial: UInt64, to: GossipAddress, state: PushPull, deadline: Milliseconds)
    /// Writes the message to the stream, then closes the stream.
    case answer(stream: UInt64, StreamMessage)
    case close(stream: UInt64)
    case notify(CoreNotification)
    /// Schedules a `timer` event for this time, replacing the previous one.
    case wake(at: Milliseconds)
}

/// The messages of one outgoing packet.
package struct OutgoingPacket: Hashable, Sendable {
    package let address: GossipAddress
    /// The destination member, if known.
    package let node: NodeName?
    /// One or more encoded messages, each starting with its type byte.
    package let messages: [[UInt8]]
    /// Whether to prefix a checksum. True if the receiver's protocol version supports it.
    package let hasChecksum: Bool
    /// The bytes still available to the application. Each message needs two bytes of framing.
    package let room: Int
}

/// A notification for the application.
package enum CoreNotification: Hashable, Sendable {
    case joined(Member)
    /// The member's metadata or address changed.
    case updated(Member)
    case left(Member)
    case failed(Member)
    case suspected(NodeName, by: NodeName)
    /// Another address claimed the name of a member or of this node. The claim was rejected.
    case conflict(Member, other: GossipAddress)
    /// This node refuted a suspect or dead message about itself.
    case refuted(incarnation: UInt32)
    /// An accusation against this node had an implausibly high incarnation, which was not adopted.
    case incarnationRefused(UInt32)
    case userMessage([UInt8], from: GossipAddress)
    /// The application state from a peer's push/pull. `isJoin` is true if the exchange was part of a join.
    case userState([UInt8], isJoin: Bool)
    case ackPayload([UInt8], from: NodeName)
    /// One dial of a `join` has finished.
    case joinCompleted(GossipAddress, isMerged: Bool)
    /// A peer's state was rejected because the members' protocol versions are incompatible.
    case mergeRefused(VersionMismatch)
    /// A member acked only over a stream, so UDP packets to or from it are being lost.
    case reachableByStreamOnly(NodeName)
    case standingChanged(Standing)
    case leaveDone
}

/// A member whose protocol version is not supported by all other members.
package struct VersionMismatch: Hashable, Sendable {
    package let name: NodeName
    package let versions: ProtocolVersions
    /// The version range that all members support. It is empty if the minimum exceeds the maximum.
    package let protocolMin: UInt8
    package let protocolMax: UInt8
    package let delegateMin: UInt8
    package let delegateMax: UInt8
}

/// Counters of a `MembershipCore` since it started.
package struct CoreCounters: Hashable, Sendable, MetricSet {
    package static let metricPrefix: String = "regdns_gossip_"
    package static let dropped: MetricDescriptor = .counter(
        "dropped", "Gossip packets, streams and messages rejected or dropped, by reason.", by: "reason")

    @Metric(.counter("probes", "Failure detection probes sent to other members.")) package var probes = 0
    @Metric(.counter("failed_probes", "Failure detection probes that got no response.")) package var failedProbes = 0
    @Metric(.counter("suspects", "Times this node marked another member as suspect.")) package var suspicions = 0
    @Metric(.counter("deaths", "Times another member was declared dead.")) package var deaths = 0
    @Metric(.counter("false_deaths", "Times a member that was declared dead turned out to be alive."))
    package var falseDeaths = 0
    @Metric(.counter("refutations", "Times this node refuted a report that it was suspect or dead."))
    package var refutations = 0
    @Metric(.counter("conflicts", "Node name conflicts detected.")) package var conflicts = 0
    @Metric(.counter("push_pulls", "Member list exchanges (push/pull) with other members.")) package var pushPulls = 0
    @Metric(.counter("failed_push_pulls", "Member list exchanges (push/pull) that got no response."))
    package var failedPushPulls = 0
    /// Push/pulls started because an ack's digest showed a different member list.
    @Metric(.counter("view_repairs", "Member list exchanges started because a peer's list differed."))
    package var viewRepairs = 0
    @Metric(.counter("refused_merges", "Member lists rejected because of incompatible protocol versions."))
    package var refusedMerges = 0
    package var packetsSent = 0
    /// Process stalls longer than the probe timeout.
    @Metric(.counter("pauses", "Process pauses that were long enough to delay gossip.")) package var pauses = 0
    // Dropped input, by reason.
    @Metric(dropped["invalid_member"]) package var invalidMembers = 0
    @Metric(dropped["members_limit"]) package var membersBeyondLimit = 0
    @Metric(dropped["relays_limit"]) package var relaysBeyondLimit = 0
    @Metric(dropped["dials_limit"]) package var dialsBeyondLimit = 0
    @Metric(dropped["seeds_limit"]) package var seedsBeyondLimit = 0
    @Metric(dropped["foreign_message"]) package var foreignUserMessages = 0
    @Metric(dropped["message_too_long"]) package var messagesTooLong = 0
    @Metric(.counter("relayed_messages", "Messages from Serf agents that this node relayed."))
    package var relayedUserMessages = 0

    package init() {}
}
