/// The records of the running peers, and when to request them again. It has no clock and does no I/O.
///
/// A request carries the digest of the sender's record, so the receiver learns of a change and requests the new record
/// in turn. Nodes therefore exchange nothing while their settings stay the same.
struct SettingRequests: Sendable {
    private struct Peer {
        let origin: String
        var record: SettingRecord?
        /// The digest of this node's record that the peer has been sent. Nil if a request is due in any case.
        var sentDigest: String?
        var retryAt: Int64 = .min
        var retryMilliseconds: Int64 = SettingRequests.firstRetryMilliseconds
    }

    /// The most requests that run at the same time.
    static let maxRequests: Int = 8
    private static let firstRetryMilliseconds: Int64 = 500
    /// An earlier release never responds with a record, so it gets one request in this time.
    private static let longestRetryMilliseconds: Int64 = 60_000

    private var peers: [String: Peer] = [:]

    /// The records that have been received, by node name.
    var records: [String: SettingRecord] { peers.compactMapValues(\.record) }

    /// Forgets the peers that have stopped or restarted.
    ///
    /// - Parameter origins: The process of each running peer, by node name.
    mutating func setRunning(_ origins: [String: String]) {
        peers = peers.filter { origins[$0.key] == $0.value.origin }
        for (name, origin) in origins where peers[name] == nil { peers[name] = Peer(origin: origin) }
    }

    /// Returns the peers to send a request to now. Call `finish` for each before calling this again.
    mutating func begin(digest: String, now: Int64) -> [String] {
        let due = peers.filter { $0.value.sentDigest != digest && $0.value.retryAt <= now }
        let names: [String] = due.sorted { $0.value.retryAt < $1.value.retryAt }.prefix(Self.maxRequests).map(\.key)
        for name in names { peers[name]?.sentDigest = digest }
        return names
    }

    /// - Parameter record: Nil if the request has failed.
    mutating func finish(to name: String, record: SettingRecord?, now: Int64) {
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
    mutating func received(from name: String, digest: String) {
        guard let peer = peers[name], peer.record?.digest != digest else { return }
        peers[name]?.sentDigest = nil
        peers[name]?.retryAt = .min
    }
}
