package import RegistryStore

/// Estimates the skew of this node's wall clock from the timestamps in peers' digests, and decides whether the node may
/// still write.
///
/// A node refuses writes only while a peer accepts them. If all refuse, they resume one at a time until one is enough.
package struct ClockSkewMonitor: Sendable {
    /// The skew in milliseconds above which the operator is warned.
    package static let warnAt: Int64 = 500
    /// The skew in milliseconds above which the node is fenced: it rejects writes that need a new version.
    package static let fenceAt: Int64 = 5000
    /// The skew in milliseconds below which the fence is lifted.
    package static let unfenceAt: Int64 = 4500
    /// How long a sample remains valid, in milliseconds.
    static let window: Int64 = 60_000
    /// How long after the first late message another must arrive to confirm it, in milliseconds.
    static let confirmationDelay: Int64 = 1000
    /// How long it may take until peers know that a node has started or stopped refusing writes, in milliseconds.
    static let turnDelay: Int64 = 3000
    static let maxSamples = 16
    static let maxPeers = 4096

    package enum Verdict: Hashable, Sendable {
        /// The skew is small, or there is no peer to compare with.
        case fine
        case warn(offset: Int64)
        /// Pass the value to `Registry.setFence`.
        case fence(WriteFence)
    }

    /// Whether to allow writes regardless of skew (`--allow-skew`).
    var allowsSkew: Bool
    /// The latest round-trip time to each peer, in milliseconds.
    var roundTrips: [String: Int64] = [:]
    /// How long the messages that are being handled have waited in this process, in milliseconds.
    var queueDelay: Int64 = 0
    private var samples: [String: [Sample]] = [:]
    private var isFenced = false
    /// Since when each peer has accepted writes, in monotonic milliseconds. Nil until the driver has reported them.
    private var writableSince: [String: Int64]?
    /// The live peers that refuse writes because of their clocks.
    private var fencedPeers: [String] = []
    /// Since when no node has accepted writes, in monotonic milliseconds.
    private var allFencedSince: Int64?
    /// When this node's wall clock was last stepped, in monotonic milliseconds.
    private var steppedAt: Int64?
    /// Whether that step was large enough to cause a fence by itself.
    private var wasLargeStep = false
    private let node: String
    /// This node's wall clock minus its monotonic clock, as of the last `noticeStep`.
    private var ownDifference: Int64?
    /// When the current series of late messages began and last continued, in monotonic milliseconds.
    private var lateMessages: (first: Int64, last: Int64)?

    private struct Sample: Sendable {
        let at: Int64
        /// The peer's wall clock minus this node's monotonic clock, which stays valid if the local wall clock is
        /// stepped.
        let difference: Int64
        /// Whether the message may have waited in a queue, so that it says nothing about the clocks.
        let mayBeDelayed: Bool
        /// How long the message may have been on its way, in milliseconds. Nil until a round trip has been measured.
        let maxDelay: Int64?
    }

    package init(allowsSkew: Bool, node: String = "") {
        self.allowsSkew = allowsSkew
        self.node = node
    }

    /// Records which live peers accept writes, and which refuse them because of their clocks.
    ///
    /// - Parameter isJoining: Whether the peers were serving before this node, so that it is the one to give way.
    mutating func setPeers(writable: [String], fenced: [String], isJoining: Bool, now: Moment) {
        let time: Int64 = isJoining ? now.monotonic &- Self.turnDelay : now.monotonic
        let known: [String: Int64] = writableSince ?? [:]
        writableSince = Dictionary(writable.map { ($0, known[$0] ?? time) }) { first, _ in first }
        fencedPeers = fenced
    }

    /// Records the send timestamp of a message that has just arrived.
    package mutating func recordSample(from peer: String, sentUnix: Int64, now: Moment) {
        guard samples[peer] != nil || samples.count < Self.maxPeers else { return }
        let difference = sentUnix.subtractingReportingOverflow(now.monotonic)
        guard !difference.overflow else { return }
        let isLate = offset(of: difference.partialValue, now: now).map { $0 < -Self.fenceAt } ?? false
        let mayBeDelayed = isLate && !recordLateMessage(at: now.monotonic)
        var window = recent(samples[peer] ?? [], now: now.monotonic).suffix(Self.maxSamples - 1)
        window.append(
            Sample(
                at: now.monotonic, difference: difference.partialValue, mayBeDelayed: mayBeDelayed,
                maxDelay: roundTrips[peer].map { $0 + queueDelay }))
        samples[peer] = Array(window)
    }

    /// Records a message that seems older than `fenceAt`, and returns whether it is evidence of skew.
    ///
    /// Messages that waited during a pause arrive in one burst, whereas skew also affects the later ones.
    private mutating func recordLateMessage(at time: Int64) -> Bool {
        let first = lateMessages.flatMap { time &- $0.last < Self.window ? $0.first : nil } ?? time
        lateMessages = (first, time)
        return time &- first >= Self.confirmationDelay
    }

    private func recent(_ samples: [Sample], now: Int64) -> [Sample] {
        samples.filter { now &- $0.at < Self.window }
    }

    /// Returns the median of the peers' clocks minus this node's in milliseconds, or nil without recent samples.
    ///
    /// With one peer it is unknown whose clock is wrong. With an even number, the middle offset closer to zero is used.
    package func offset(now: Moment) -> Int64? {
        let offsets = samples.values.compactMap { offset(ofPeer: recent($0, now: now.monotonic), now: now) }.sorted()
        guard !offsets.isEmpty else { return nil }
        let middle = offsets.count / 2
        guard offsets.count.isMultiple(of: 2) else { return offsets[middle] }
        return offsets[middle - 1].magnitude <= offsets[middle].magnitude ? offsets[middle - 1] : offsets[middle]
    }

    /// Returns whether any peer's clock is so far from this node's that one of the two may have to refuse writes.
    func disagreesWithAnyPeer(now: Moment) -> Bool {
        !allowsSkew
            && samples.values.contains { (offset(ofPeer: $0, now: now) ?? 0).magnitude > UInt64(Self.unfenceAt) }
    }

    /// Transit time makes a peer's clock seem behind, so the largest sample is the most accurate. But it may predate a
    /// backward step of that clock, so a peer counts as ahead only as far as its newest sample confirms.
    ///
    /// A slow link or an overloaded node delays every sample. Only the smallest delay is discounted, so that one slow
    /// message cannot hide skew.
    private func offset(ofPeer samples: [Sample], now: Moment) -> Int64? {
        let samples = samples.filter { !$0.mayBeDelayed }
        guard let largest = samples.map(\.difference).max().flatMap({ offset(of: $0, now: now) }) else { return nil }
        if largest < 0 { return min(0, largest + (samples.compactMap(\.maxDelay).min() ?? 0)) }
        let newest = samples.last.flatMap { offset(of: $0.difference, now: now) } ?? largest
        return min(largest, max(newest, 0))
    }

    /// Returns whether this node's wall clock was stepped since the last call, which outdates the peers' samples of it.
    ///
    /// A backward step discards the samples, because the peers may have been corrected too. Waiting for new ones is
    /// safe, because versions never go back. A forward step must stop writes immediately.
    mutating func noticeStep(now: Moment) -> Bool {
        let difference = now.unix &- now.monotonic
        let step = difference &- (ownDifference ?? difference)
        ownDifference = difference
        if step < -Self.fenceAt { samples = [:] }
        guard step.magnitude > UInt64(Self.warnAt) else { return false }
        steppedAt = now.monotonic
        wasLargeStep = step.magnitude > UInt64(Self.fenceAt)
        return true
    }

    private func offset(of difference: Int64, now: Moment) -> Int64? {
        let offset = difference.subtractingReportingOverflow(now.unix &- now.monotonic)
        return offset.overflow ? nil : offset.partialValue
    }

    /// Converts a peer's send timestamp to this node's wall clock. Of all recent offsets for the peer, and zero, it
    /// uses the one that makes the message youngest.
    package func ownTime(of sentUnix: Int64, from peer: String, now: Moment) -> Int64 {
        let offsets = recent(samples[peer] ?? [], now: now.monotonic).compactMap { offset(of: $0.difference, now: now) }
        let times = ([0] + offsets).compactMap { offset -> Int64? in
            let time = sentUnix.subtractingReportingOverflow(offset)
            return time.overflow ? nil : time.partialValue
        }
        return times.max() ?? sentUnix
    }

    /// Evaluates the current skew. Call this about once a second.
    package mutating func verdict(now: Moment) -> Verdict {
        samples = samples.filter { !recent($0.value, now: now.monotonic).isEmpty }
        guard let offset = offset(now: now) else {
            isFenced = false
            allFencedSince = nil
            return .fine
        }
        let isSkewed = !allowsSkew && offset.magnitude > UInt64(isFenced ? Self.unfenceAt : Self.fenceAt)
        allFencedSince = isFenced && writableSince?.isEmpty == true ? allFencedSince ?? now.monotonic : nil
        isFenced = isSkewed && leavesWritesToPeers(now: now)
        if isFenced { return .fence(WriteFence(offsetMilliseconds: offset)) }
        return offset.magnitude > UInt64(Self.warnAt) ? .warn(offset: offset) : .fine
    }

    /// Returns whether a node with a skewed clock can refuse writes without leaving the cluster unable to take any.
    private func leavesWritesToPeers(now: Moment) -> Bool {
        guard let writableSince else { return true }
        // A peer may have noticed this node's step first, and resumes once this node gives way.
        let hasPeers = !writableSince.isEmpty || !fencedPeers.isEmpty
        if hasPeers, wasLargeStep, let steppedAt, now.monotonic &- steppedAt < Self.turnDelay { return true }
        // A peer that has only just begun to accept writes may be about to find its own clock wrong.
        guard isFenced else { return writableSince.values.contains { now.monotonic &- $0 >= Self.turnDelay } }
        guard let allFencedSince else { return true }
        return now.monotonic &- allFencedSince < Int64(turn(now: now)) * Self.turnDelay
    }

    /// Returns how many turns this node waits before it resumes. The earliest clock goes first, because versions from
    /// the future outlast its correction. A clock that was just stepped is the likely culprit, and goes last.
    private func turn(now: Moment) -> Int {
        let earlier = fencedPeers.count { peer in
            guard let offset = offset(ofPeer: recent(samples[peer] ?? [], now: now.monotonic), now: now) else {
                return false
            }
            return offset.magnitude > UInt64(Self.warnAt) ? offset < 0 : precedes(peer, node)
        }
        let wasStepped = steppedAt.map { now.monotonic &- $0 < Self.window } ?? false
        return earlier + (wasStepped ? 2 : 0)
    }
}
