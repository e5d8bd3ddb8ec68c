package import RegistryStore

/// Estimates the skew of this node's wall clock from the timestamps in peers' digests, and decides whether the node may
/// still write.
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
    private var samples: [String: [Sample]] = [:]
    private var isFenced = false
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
    }

    package init(allowsSkew: Bool) { self.allowsSkew = allowsSkew }

    /// Records the send timestamp of a message that has just arrived.
    package mutating func recordSample(from peer: String, sentUnix: Int64, now: Moment) {
        guard samples[peer] != nil || samples.count < Self.maxPeers else { return }
        let difference = sentUnix.subtractingReportingOverflow(now.monotonic)
        guard !difference.overflow else { return }
        let isLate = offset(of: difference.partialValue, now: now).map { $0 < -Self.fenceAt } ?? false
        let mayBeDelayed = isLate && !recordLateMessage(at: now.monotonic)
        var window = recent(samples[peer] ?? [], now: now.monotonic).suffix(Self.maxSamples - 1)
        window.append(Sample(at: now.monotonic, difference: difference.partialValue, mayBeDelayed: mayBeDelayed))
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

    /// Transit time makes a peer's clock seem behind, so the largest sample is the most accurate. But it may predate a
    /// backward step of that clock, so a peer counts as ahead only as far as its newest sample confirms.
    private func offset(ofPeer samples: [Sample], now: Moment) -> Int64? {
        let samples = samples.filter { !$0.mayBeDelayed }
        guard let largest = samples.map(\.difference).max().flatMap({ offset(of: $0, now: now) }) else { return nil }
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
        return step.magnitude > UInt64(Self.warnAt)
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
            return .fine
        }
        isFenced = !allowsSkew && offset.magnitude > UInt64(isFenced ? Self.unfenceAt : Self.fenceAt)
        if isFenced { return .fence(WriteFence(offsetMilliseconds: offset)) }
        return offset.magnitude > UInt64(Self.warnAt) ? .warn(offset: offset) : .fine
    }
}
