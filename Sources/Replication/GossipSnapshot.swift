package import Memberlist
import NIOCore

/// A snapshot of a node's membership state and statistics.
package struct GossipSnapshot: Sendable {
    /// All known members, including this node, sorted by name.
    package let members: [Member]
    /// The latest UDP ping round-trip time in microseconds, for members that have acked one.
    package let roundTrips: [NodeName: Int64]
    /// The current time on the clock that `Member.since` uses.
    package let now: Milliseconds
    /// This node's Lifeguard health score, from 0 (healthy) to 7.
    package let health: Int
    package let core: CoreCounters
    package let transport: TransportCounters
    /// The sizes of the broadcast queues for memberlist and application messages.
    package let queue: (messages: Int, bytes: Int)
    package let userQueue: (messages: Int, bytes: Int)
    /// The number of messages dropped because a queue was full.
    package let queueDropped: Int
    /// The gossip encryption keys in use.
    package let keys: KeyChain
    /// Whether this node has announced its leave.
    package let hasLeft: Bool
}

extension GossipLoop {
    func view() -> GossipSnapshot {
        let members = core.members
        roundTrips.prune(keeping: members)
        let queues = core.queues
        return GossipSnapshot(
            members: members, roundTrips: roundTrips.last.mapValues { $0.nanoseconds / 1_000 }, now: clock(),
            health: core.health, core: core.counters, transport: counters, queue: (queues.messages, queues.bytes),
            userQueue: (queues.userMessages, queues.userBytes), queueDropped: queues.dropped, keys: keys,
            hasLeft: core.member(core.settings.name)?.state == .left)
    }
}
