import Memberlist

/// Detects that this node may be on the smaller side of a partition. The member list cannot show that, because it
/// drops failed members after half a minute.
struct PartitionMonitor: Sendable {
    /// After this long, nodes that have failed count as removed.
    static let retention: Milliseconds = 86_400_000

    private var present: Int = 1
    private var expected: Int = 1
    private var completeAt: Milliseconds = 0

    /// Records the number of live regdns nodes, including this one.
    mutating func record(present count: Int, now: Milliseconds) {
        present = count
        guard count >= expected || now - completeAt >= Self.retention else { return }
        expected = count
        completeAt = now
    }

    /// A node that leaves on purpose is no longer expected.
    mutating func recordLeave() { expected = max(1, expected - 1) }

    var problem: String? { present * 2 > expected ? nil : "this node sees only \(present) of \(expected) nodes" }
}
