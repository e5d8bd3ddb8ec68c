/// A cluster member as seen by this node.
package struct Member: Hashable, Sendable {
    package let name: NodeName
    package internal(set) var address: GossipAddress
    package internal(set) var meta: [UInt8]
    package internal(set) var versions: ProtocolVersions
    /// Orders the messages about this member. The member raises it to refute a suspicion or to change its metadata.
    package internal(set) var incarnation: UInt32
    package internal(set) var state: NodeState
    /// When the state last changed.
    package internal(set) var since: Milliseconds
    /// Set while the state is `suspect`.
    var suspicion: Suspicion?
    /// The Lamport time of the member's serf leave intent. If set, its death counts as a leave instead of a failure.
    var leaveTime: UInt64?
    /// A newer alive message from another address, which applies if the current address turns out to be silent.
    var pendingMove: Alive?
    /// The earliest time at which a `pendingMove` makes this node probe the member out of turn.
    var nextMoveProbe: Milliseconds = .min
}

/// The time that a suspect has to refute, which shrinks with each independent confirmation (Lifeguard).
struct Suspicion: Hashable, Sendable {
    var start: Milliseconds
    let minTimeout: Milliseconds
    let maxTimeout: Milliseconds
    /// The number of confirmations at which the timeout reaches its minimum.
    let expectedConfirmations: Int
    /// The first accuser, followed by the nodes that confirmed.
    private(set) var accusers: [NodeName]

    init(
        by accuser: NodeName, start: Milliseconds, minTimeout: Milliseconds, maxTimeout: Milliseconds,
        expectedConfirmations: Int
    ) {
        self.start = start
        self.minTimeout = minTimeout
        self.maxTimeout = maxTimeout
        self.expectedConfirmations = expectedConfirmations
        accusers = [accuser]
    }

    var deadline: Milliseconds {
        start
            + GossipFormulas.suspicion(
                min: minTimeout, max: maxTimeout, confirmations: accusers.count - 1, wanted: expectedConfirmations)
    }

    /// Records a confirmation.
    ///
    /// - Returns: Whether it was new and still needed, in which case it should be gossiped.
    mutating func confirm(_ accuser: NodeName) -> Bool {
        guard accusers.count - 1 < expectedConfirmations, !accusers.contains(accuser) else { return false }
        accusers.append(accuser)
        return true
    }
}
