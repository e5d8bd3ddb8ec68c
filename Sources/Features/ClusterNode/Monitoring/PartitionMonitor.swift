import Memberlist

/// Detects that this node may be on the smaller side of a partition. The member list cannot show that, because it
/// drops failed members after half a minute.
struct PartitionMonitor: Sendable {
    /// After this long, nodes that have failed count as removed.
    static let retention: Milliseconds = 86_400_000
    /// A node that starts without seed nodes or data cannot know whether it has peers, until they have had this long to
    /// reconnect.
    static let reconnectTime: Milliseconds = 40_000

    private var present: Int = 1
    private var expected: Int = 1
    private var completeAt: Milliseconds = 0
    private var startedAt: Milliseconds?
    private var awaitsPeers: Bool = true

    /// Records the number of live regdns nodes, including this one.
    mutating func record(present count: Int, now: Milliseconds) {
        present = count
        startedAt = startedAt ?? now
        if count > 1 || now - (startedAt ?? now) >= Self.reconnectTime { awaitsPeers = false }
        guard count >= expected || now - completeAt >= Self.retention else { return }
        expected = count
        completeAt = now
    }

    /// A node that leaves on purpose is no longer expected.
    mutating func recordLeave() { expected = max(1, expected - 1) }

    var problem: String? {
        if awaitsPeers { return "this node has just started, and has seen no other member yet" }
        return present * 2 > expected ? nil : "this node sees only \(present) of \(expected) nodes"
    }
}
