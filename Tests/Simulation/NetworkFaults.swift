/// The latency and fault rates of the simulated network.
package struct NetworkFaults {
    /// The one-way latency in milliseconds, uniformly distributed.
    package var latency: ClosedRange<Int64> = 1...3
    /// The percentage of packets lost. On streams, each loss adds a delay of `retransmit`.
    package var lossPercent = 0
    /// The percentage of packets duplicated.
    package var duplicatePercent = 0
    /// The retransmission delay of a stream in milliseconds.
    package var retransmit: Int64 = 200
    /// The maximum number of packets queued for a paused process, like a socket buffer.
    package var pausedInbox = 200

    package init() {}
}

/// A directed link between two node numbers.
struct Direction: Hashable {
    let from: Int
    let to: Int
}
