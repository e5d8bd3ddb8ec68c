/// The records of the running peers, and when to request them again. It has no clock and does no I/O.
///
/// A request carries the digest of the sender's record, so the receiver learns of a change and requests the new record
/// in turn. Nodes therefore exchange nothing while their settings stay the same.
struct PeerSettings: Sendable {
    private struct Peer {
        let origin: String
        var record: SettingRecord?
        /// The digest of this node's record that the peer has been sent. Nil if a request is due in any case.
        var sentDigest: String?
        var retryAt: Int64 = .min
        var retryMilliseconds: Int64 = PeerSettings.firstRetryMilliseconds
        /// Since when each setting has differed as it does in a rotation.
        var rotatingSince: [String: Int64] = [:]
    }

    /// The most requests that run at the same time.
    static let maxRequests: Int = 8
    private static let firstRetryMilliseconds: Int64 = 500
    /// An earlier release never responds with a record, so it gets one request in this time.
    private static let longestRetryMilliseconds: Int64 = 60_000

    private var peers: [String: Peer] = [:]

    /// Forgets the peers that have stopped or restarted.
    ///
    /// - Parameter origins: The process of each running peer, by node name.
    mutating func setRunning(_ origins: [String: String]) {
        peers = peers.filter { origins[$0.key] == $0.value.origin }
        for (name, origin) in origins where peers[name] == nil { peers[name] = Peer(origin: origin) }
    }

    /// Returns the peers to send a request to now. Call `finishRequest` for each before calling this again.
    mutating func beginRequests(digest: String, now: Int64) -> [String] {
        let due = peers.filter { $0.value.sentDigest != digest && $0.value.retryAt <= now }
        let names: [String] = due.sorted { $0.value.retryAt < $1.value.retryAt }.prefix(Self.maxRequests).map(\.key)
        for name in names { peers[name]?.sentDigest = digest }
        return names
    }

    /// - Parameter record: Nil if the request has failed.
    mutating func finishRequest(to name: String, record: SettingRecord?, now: Int64) {
        guard var peer = peers[name] else { return }
        if let record {
            peer.record = record
            peer.retryMilliseconds = Self.firstRetryMilliseconds
        } else {
            peer.sentDigest = nil
            peer.retryAt = now + peer.retryMilliseconds
            peer.retryMilliseconds = min(2 * peer.retryMilliseconds, Self.longestRetryMilliseconds)
        }
        peers[name] = peer
    }

    /// Handles a peer's request, which names the digest of its record.
    mutating func receivedRequest(from name: String, digest: String) {
        guard let peer = peers[name], peer.record?.digest != digest else { return }
        peers[name]?.sentDigest = nil
        peers[name]?.retryAt = .min
    }

    /// Returns the sorted names of the settings to report, for each peer that has any.
    mutating func compare(with own: OwnSettings, now: Int64) -> [String: [String]] {
        var reported: [String: [String]] = [:]
        for (name, peer) in peers {
            guard let record = peer.record else { continue }
            var rotatingSince: [String: Int64] = [:]
            for (setting, difference) in own.record.differences(from: record, rotations: own.rotations) {
                let since: Int64 = peer.rotatingSince[setting] ?? now
                if difference == .rotating { rotatingSince[setting] = since }
                guard difference == .conflicting || now - since >= OwnSettings.rotationMilliseconds else { continue }
                reported[name, default: []].append(setting)
            }
            peers[name]?.rotatingSince = rotatingSince
        }
        return reported.mapValues { $0.sorted() }
    }
}
