import Basics

// Gossip misses about e^-8 of all deliveries, and the periodic push/pull takes 30 s to repair that. So regdns nodes put
// a digest of their member list in acks, and a node that sees a different digest starts a push/pull.

/// Rate-limits the push/pulls that a digest mismatch triggers. "View" here means a node's member list.
struct ViewRepair: Sendable {
    /// The prefix of the digest in an ack. No serf payload starts with it.
    static let digestPrefix: [UInt8] = [0xd0, 0x01]
    static let digestBytes = 8
    /// How long the member list must be stable first. While it changes, gossip is still in flight.
    static let settleTime: Milliseconds = 1_000
    static let minBackoff: Milliseconds = 2_000
    /// The maximum backoff. Member lists can differ for a long time, as in a partial partition, and push/pulls do not
    /// help then.
    static let maxBackoff: Milliseconds = 30_000

    var lastChange: Milliseconds = 0
    var notBefore: Milliseconds = 0
    /// The current backoff between such push/pulls.
    var backoff = Self.minBackoff
    /// The cached digest of the member list.
    var digest: UInt64?
}

extension MembershipCore {
    private var sharesView: Bool { settings.sharesView && settings.dialect == .plain }

    mutating func invalidateViewDigest() {
        viewRepair.digest = nil
        viewRepair.lastChange = now
    }

    /// Returns an order-independent hash of the live members and their incarnations. Suspicions are ignored because
    /// they resolve without help.
    mutating func viewDigest() -> UInt64 {
        if let digest = viewRepair.digest { return digest }
        let digest = table.members.reduce(0 as UInt64) { sum, member in
            guard !member.state.isDeadOrLeft else { return sum }
            // Mix each hash, so that similar names do not cancel out in the sum.
            return sum &+ (member.name.bytes + [0] + member.incarnation.bigEndianBytes).mixedHash
        }
        viewRepair.digest = digest
        return digest
    }

    /// Returns the payload for acks: the digest followed by the application's bytes. Nil in the serf dialect.
    mutating func ownAckPayload() -> [UInt8]? {
        guard settings.dialect == .plain else { return nil }
        guard sharesView else { return ackPayload }
        let digest = viewDigest()
        let bytes = (0..<ViewRepair.digestBytes).map { UInt8(truncatingIfNeeded: digest >> UInt64(8 * $0)) }
        return ViewRepair.digestPrefix + bytes + (ackPayload ?? [])
    }

    /// Compares the digest in an ack payload with the local one.
    ///
    /// - Returns: The application's part of the payload.
    mutating func checkDigest(of payload: [UInt8], from name: NodeName) -> [UInt8] {
        let headerLength = ViewRepair.digestPrefix.count + ViewRepair.digestBytes
        guard sharesView, payload.starts(with: ViewRepair.digestPrefix), payload.count >= headerLength else {
            return payload
        }
        let digest = payload[ViewRepair.digestPrefix.count..<headerLength].reversed().reduce(0 as UInt64) {
            $0 << 8 | UInt64($1)
        }
        if digest != viewDigest() { repairView(with: name) }
        return Array(payload[headerLength...])
    }

    private mutating func repairView(with name: NodeName) {
        guard !hasBegunToLeave, now - viewRepair.lastChange >= ViewRepair.settleTime, now >= viewRepair.notBefore,
            let member = table[name], member.state == .alive
        else { return }
        viewRepair.notBefore = now + viewRepair.backoff
        counters.viewRepairs += 1
        pushPull(with: member.address, .viewRepair, isJoin: false)
    }

    /// Doubles the backoff after a push/pull that brought nothing new, and otherwise resets it.
    mutating func viewRepairCompleted(hadUpdates: Bool) {
        viewRepair.backoff = hadUpdates ? ViewRepair.minBackoff : min(viewRepair.backoff * 2, ViewRepair.maxBackoff)
        viewRepair.notBefore = now + viewRepair.backoff
    }
}

extension [UInt8] {
    /// A hash that is identical on all nodes: FNV-1a followed by a mixing step.
    var mixedHash: UInt64 {
        var generator = SplitMix64(seed: FNV1a(self).value)
        return generator.next()
    }
}
