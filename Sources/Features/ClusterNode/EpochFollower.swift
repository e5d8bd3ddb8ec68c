import Memberlist

/// Decides which epoch of its passphrase a node uses. Nodes can communicate if their epochs differ by at most one.
///
/// A node that is alone follows its clock in both directions. An epoch that it has shared is never taken back, so nodes
/// that have drifted apart meet at the later one.
struct EpochFollower: Sendable {
    /// How long peers must confirm a date that skips epochs. The skew is not known in the moment after a clock step.
    static let confirmationTime: Milliseconds = 5_000
    /// How long a node that is ahead of the date has to correct its clock before the others follow it.
    static let correctionTime: Milliseconds = 30_000
    /// How long a sighting counts. A lost peer is dialled at least every 30 s.
    static let sightingRetention: Milliseconds = 120_000

    struct Situation: Sendable {
        var current: UInt32
        /// The epoch of this node's date, or nil with `--gossip-epoch`.
        var date: UInt32?
        /// The epochs of the live peers.
        var peers: [UInt32] = []
        /// False if a peer runs a release that loses contact when an epoch is skipped.
        var canPeersSkip: Bool = true
        var doPeersConfirmDate: Bool = true
        var isStarting: Bool = false
        /// A later epoch that another node was just found to use.
        var sighted: UInt32?
        /// Whether that node is a live member.
        var isSightedMember: Bool = false
    }

    /// The latest epoch that was saved, shared with a peer or requested by the operator.
    var floor: UInt32
    private var confirmedSince: Milliseconds?
    private var sighting: (epoch: UInt32, first: Milliseconds, last: Milliseconds)?

    init(floor: UInt32) { self.floor = floor }

    /// Returns the epoch to use from now on. Call this about once a second.
    mutating func epoch(in situation: Situation, now: Milliseconds) -> UInt32 {
        if let sighted = situation.sighted, follows(sighted, situation, now: now) {
            floor = max(floor, sighted)
        } else if situation.peers.isEmpty {
            confirmedSince = nil
            return max(floor, situation.date ?? situation.current)
        } else {
            floor = max(floor, sharedEpoch(situation, now: now))
        }
        return floor
    }

    private mutating func follows(_ epoch: UInt32, _ situation: Situation, now: Milliseconds) -> Bool {
        var first: Milliseconds = now
        if let sighting, sighting.epoch == epoch, now - sighting.last < Self.sightingRetention {
            first = sighting.first
        }
        sighting = (epoch, first, now)
        if situation.isSightedMember || situation.isStarting && situation.peers.isEmpty { return true }
        return situation.canPeersSkip && (epoch == situation.date || now - first >= Self.correctionTime)
    }

    private mutating func sharedEpoch(_ situation: Situation, now: Milliseconds) -> UInt32 {
        guard situation.current < .max else { return situation.current }
        let (next, date): (UInt32, UInt32) = (situation.current + 1, situation.date ?? 0)
        confirmedSince = date > next && situation.doPeersConfirmDate ? confirmedSince ?? now : nil
        if let confirmedSince, now - confirmedSince >= Self.confirmationTime {
            return situation.canPeersSkip ? date : next
        }
        return date == next || situation.peers.contains(next) ? next : situation.current
    }
}
