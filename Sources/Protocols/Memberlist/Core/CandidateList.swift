/// The addresses to dial when members are missing: the seeds and the most recently known peers. Plain memberlist
/// forgets dead nodes, so it never recovers from a long network partition.
struct CandidateList: Sendable {
    struct Peer: Hashable, Sendable {
        let name: NodeName
        var address: GossipAddress
        /// When the peer last joined or failed.
        var lastSeenAt: Milliseconds
    }

    /// How long an unresponsive peer remains a candidate.
    static let retention: Milliseconds = 24 * 3_600_000

    private let limits: CoreLimits
    private(set) var seeds: [GossipAddress] = []
    /// Ordered from least to most recently seen.
    private(set) var peers: [Peer] = []

    init(limits: CoreLimits) { self.limits = limits }

    /// Adds a seed address.
    ///
    /// - Returns: False if the seed limit is reached.
    mutating func addSeed(_ address: GossipAddress) -> Bool {
        guard !seeds.contains(address) else { return true }
        guard seeds.count < limits.seeds else { return false }
        seeds.append(address)
        return true
    }

    /// Records a peer that joined or failed.
    mutating func record(_ name: NodeName, at address: GossipAddress, now: Milliseconds) {
        peers.removeAll { $0.name == name }
        peers.append(Peer(name: name, address: address, lastSeenAt: now))
        if peers.count > limits.candidates { peers.removeFirst(peers.count - limits.candidates) }
    }

    /// Removes a peer that left gracefully.
    mutating func forget(_ name: NodeName) { peers.removeAll { $0.name == name } }

    mutating func forgetOld(now: Milliseconds) { peers.removeAll { now - $0.lastSeenAt > Self.retention } }

    /// Returns the distinct candidate addresses that no live member has.
    func missing(in table: MemberTable, own: GossipAddress) -> [GossipAddress] {
        let present = Set(table.members.filter { !$0.state.isDeadOrLeft }.map(\.address))
        var addresses: [GossipAddress] = []
        for address in seeds where !present.contains(address) && address != own { addresses.append(address) }
        for peer in peers where !present.contains(peer.address) && peer.address != own {
            if !addresses.contains(peer.address) { addresses.append(peer.address) }
        }
        return addresses
    }
}

/// Tracks the highest peer count of the last hour, in five-minute buckets.
struct PeerPeak: Sendable {
    private static let bucket: Milliseconds = 300_000
    private static let buckets = 12
    private var peaks: [(start: Milliseconds, count: Int)] = []

    mutating func record(_ count: Int, now: Milliseconds) {
        let start = now - now % Self.bucket
        if let last = peaks.last, last.start == start {
            peaks[peaks.count - 1].count = max(last.count, count)
        } else {
            peaks.append((start, count))
        }
        peaks.removeAll { now - $0.start > Self.bucket * Milliseconds(Self.buckets) }
    }

    /// Lowers the peak by one, because a peer that left gracefully is not expected back.
    mutating func leave() {
        for index in peaks.indices where peaks[index].count > 0 { peaks[index].count -= 1 }
    }

    var count: Int { peaks.map(\.count).max() ?? 0 }
}
