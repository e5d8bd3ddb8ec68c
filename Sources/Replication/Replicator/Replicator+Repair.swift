import DequeModule
import RegistryStore

/// The anti-entropy state: the known differences between this node and its peers.
struct RepairState: Sendable {
    /// When the registry last changed or a difference was last seen.
    var changedAt: Int64 = .min / 2
    var nextDigest: Int64 = .min
    /// When this node was last in sync with each peer.
    var agreedAt: [String: Int64] = [:]
    /// The sequence number up to which a peer's digest has shown all of this process's operations.
    var sharedHead: UInt64 = 0
    /// When a long (per-origin) digest was last sent to each peer.
    var longDigestSentAt: [String: Int64] = [:]
    /// The peers that have operations this node lacks, with their digests, oldest first.
    var pendingRepairs: [PendingRepair] = []
    var sessions: [PacketSession] = []
    var lastSession: UInt64 = 0
    /// The IDs of the peers' latest packet sessions, oldest first.
    var servedSessions: Deque<UInt64> = []
    /// The peers with the same causal context but different entries, and when that was first seen.
    var diverged: [String: Int64] = [:]
    var assembler = DigestAssembler()

    struct PendingRepair: Sendable {
        let peer: String
        let since: Int64
        let digest: ReplicaDigest
    }

    /// A sync session that runs over UDP packets.
    struct PacketSession: Sendable {
        let id: UInt64
        let peer: String
        let since: Int64
        var session: SyncSession
    }

    /// - Parameter peers: The remaining peers, sorted bytewise.
    mutating func forget(but peers: [String]) {
        func isPeer(_ name: String) -> Bool { peers.containsSorted(name) }
        agreedAt = agreedAt.filter { isPeer($0.key) }
        longDigestSentAt = longDigestSentAt.filter { isPeer($0.key) }
        diverged = diverged.filter { isPeer($0.key) }
        pendingRepairs.removeAll { !isPeer($0.peer) }
        sessions.removeAll { !isPeer($0.peer) }
    }
}

/// Anti-entropy: digests detect differences, and sync sessions over UDP or pulls over a stream repair them.
///
/// A short digest holds only hashes of the registry. A long digest adds one row per *origin* (a process that has
/// written), from which the receiver can tell which operations it lacks.
extension Replicator {
    mutating func tickRepair() {
        expirePacketSessions()
        // Wait during a bootstrap pull, because other peers would send the same data again.
        for pending in repair.pendingRepairs
        where !isBootstrapping && now.monotonic &- pending.since >= ReplicatorSettings.repairDelay {
            repair.pendingRepairs.removeAll { sameName($0.peer, pending.peer) }
            if registry.compare(with: pending.digest) == .lacking { requestRepair(pending.peer, for: pending.digest) }
        }
        guard !peers.isEmpty, needsDigests || now.monotonic >= repair.nextDigest else { return }
        let targets = randomPeers(needsDigests ? settings.fanout : 1)
        needsDigests = false
        repair.nextDigest = now.monotonic &+ digestInterval
        let digest = Frame.Body.digest(DigestFrame(clock: now.unix, summary: registry.summary()))
        for target in targets { send(digest, to: target) }
        counters.digestsSent += targets.count
    }

    /// Records a local change or a difference with a peer, which speeds up digests for a while.
    mutating func speedUpDigests() {
        repair.changedAt = now.monotonic
        repair.nextDigest = min(repair.nextDigest, now.monotonic &+ ReplicatorSettings.activeDigestInterval)
    }

    /// The interval until the next digest in milliseconds. It grows while nothing changes.
    private var digestInterval: Int64 {
        let timeSinceChange = now.monotonic &- repair.changedAt
        if timeSinceChange < ReplicatorSettings.quietAfter { return ReplicatorSettings.activeDigestInterval }
        return timeSinceChange < ReplicatorSettings.idleAfter
            ? ReplicatorSettings.quietDigestInterval : ReplicatorSettings.idleDigestInterval
    }

    // MARK: Digests

    /// The sequence number of this process's latest operation.
    var ownHead: UInt64 { registry.context().origins[registry.origin]?.head ?? 0 }

    /// Returns whether this node has peers, and none has confirmed this process's operations up to `head`.
    func awaitsPeer(upTo head: UInt64) -> Bool { !peers.isEmpty && repair.sharedHead < head }

    mutating func handle(_ digest: DigestFrame, from peer: String) {
        clocks.recordSample(from: peer, sentUnix: digest.clock, now: now)
        // Read this first, because a client can write after the comparison.
        let head: UInt64 = ownHead
        if registry.agrees(with: digest.summary) {
            repair.sharedHead = head
            repair.agreedAt[peer] = now.monotonic
            repair.diverged[peer] = nil
            return
        }
        counters.digestMismatches += 1
        // Send digests more often, to make up for lost packets in the exchange that follows.
        speedUpDigests()
        guard let rows = digest.origins else { return sendLongDigest(to: peer) }
        if let own = rows.first(where: { $0.origin == registry.origin }), own.missing == 0 {
            repair.sharedHead = max(repair.sharedHead, min(own.head, head))
        }
        let peerDigest = ReplicaDigest(summary: digest.summary, origins: rows)
        let context = registry.context()
        switch registry.compare(with: peerDigest) {
        case .lacking: scheduleRepair(for: peerDigest, from: peer)
        case _ where isRejoining: break
        case _ where digest.isPart:
            let whole = repair.assembler.add(digest, from: peer, rowCount: context.origins.count)
            if let whole, registry.compare(with: whole) == .diverged { handleDivergence(peer) }
        case .diverged: handleDivergence(peer)
        case .covered: break
        }
        if isPeerBehind(rows, isPart: digest.isPart, own: context) { sendLongDigest(to: peer) }
    }

    /// Sends a per-origin digest to a peer, subject to a rate limit.
    private mutating func sendLongDigest(to peer: String) {
        if let at = repair.longDigestSentAt[peer], now.monotonic &- at < ReplicatorSettings.longDigestInterval {
            return
        }
        repair.longDigestSentAt[peer] = now.monotonic
        let digest = registry.digest()
        let parts = DigestAssembler.split(digest.origins)
        for rows in parts {
            let frame = DigestFrame(clock: now.unix, summary: digest.summary, origins: rows, isPart: parts.count > 1)
            send(.digest(frame), to: peer)
            counters.digestsSent += 1
        }
    }

    /// Returns whether the digest shows that the peer lacks operations that this node has.
    private func isPeerBehind(_ rows: [ReplicaDigest.Origin], isPart: Bool, own: CausalContext) -> Bool {
        var sharedCount = 0
        for row in rows {
            guard let known = own.origins[row.origin] else { continue }
            if row.head < known.head || row.missing > known.missing { return true }
            sharedCount += 1
        }
        // An origin that a part does not list may be in another part.
        return !isPart && sharedCount < own.origins.count
    }

    private mutating func scheduleRepair(for digest: ReplicaDigest, from peer: String) {
        guard !repair.pendingRepairs.contains(where: { sameName($0.peer, peer) }) else { return }
        repair.pendingRepairs.append(RepairState.PendingRepair(peer: peer, since: now.monotonic, digest: digest))
    }

    /// Handles equal contexts with different entries, which indicates a bug. The node with the greater name repairs
    /// itself from the other, but only if the difference persists, because digests taken at different times can look
    /// the same way.
    private mutating func handleDivergence(_ peer: String) {
        guard let since = repair.diverged[peer] else {
            counters.divergences += 1
            repair.diverged[peer] = now.monotonic
            return
        }
        guard now.monotonic &- since >= ReplicatorSettings.quietDigestInterval, precedes(peer, settings.node) else {
            return
        }
        guard pull(from: peer, for: .repair) else { return }
        counters.repairs += 1
        repair.diverged[peer] = nil
    }

    // MARK: Requesting missing operations

    private mutating func requestRepair(_ peer: String, for digest: ReplicaDigest) {
        guard !repair.sessions.contains(where: { sameName($0.peer, peer) }) else { return }
        let known = registry.context()
        var missing: UInt64 = 0
        for row in digest.origins {
            let own = known.origins[row.origin]
            let have = own?.head ?? 0
            missing = missing.addingReportingOverflow(row.head > have ? row.head - have : 0).partialValue
            // Do not count operations that the peer lacks too.
            missing &+= UInt64(max(0, (own?.missing ?? 0) - row.missing))
        }
        guard !awaitsComparison, missing <= ReplicatorSettings.maxPacketOperations,
            repair.sessions.count < ReplicatorSettings.maxPacketSessions, requestByPacket(peer)
        else {
            _ = pull(from: peer, for: .catchUp)
            return
        }
    }

    /// Starts a packet session. Returns false if the request does not fit in a packet.
    private mutating func requestByPacket(_ peer: String) -> Bool {
        let session = registry.beginSession()
        let id = UInt64.random(in: 1 ... .max, using: &generator)
        let want = WantFrame(session: id, context: session.rows)
        guard fitsInPacket(.want(want)) else { return false }
        repair.sessions.append(
            RepairState.PacketSession(id: id, peer: peer, since: now.monotonic, session: session))
        counters.packetSessions += 1
        send(.want(want), to: peer)
        return true
    }

    /// Responds to a sync request (`WantFrame`) over UDP with all pages, or with a single page that marks the session
    /// as void (invalid) if they do not fit. That makes the peer fall back to a stream.
    mutating func respond(to want: WantFrame, from peer: String) {
        guard let context = CausalContext(checking: want.context, limits: registry.limits) else {
            counters.badFrames += 1
            return
        }
        // A second response to a duplicated packet may be paged differently. A mix of the two would omit operations
        // that its final context covers.
        guard !repair.servedSessions.contains(want.session) else {
            counters.duplicateRequests += 1
            return
        }
        if repair.servedSessions.count == ReplicatorSettings.maxServedSessions { repair.servedSessions.removeFirst() }
        repair.servedSessions.append(want.session)
        var source = registry.openSync(to: context)
        var pages: [Frame.Body] = []
        // Leave room for names and lengths.
        let maxPageBytes = settings.maxPayloadBytes * 3 / 4
        while pages.count < ReplicatorSettings.maxResponsePackets,
            let page = registry.nextPage(of: &source, maxBytes: maxPageBytes)
        {
            pages.append(.page(session: want.session, page))
        }
        if !source.isFinished || !pages.allSatisfy(fitsInPacket) {
            var voidPage = SyncPage(number: 0)
            voidPage.opening = .delta
            voidPage.end = .void
            pages = [.page(session: want.session, voidPage)]
        }
        for page in pages { send(page, to: peer) }
    }

    mutating func handle(_ page: SyncPage, of id: UInt64) {
        guard let index = repair.sessions.firstIndex(where: { $0.id == id }) else { return }
        let progress: SyncProgress
        do {
            progress = try registry.receive(page, in: &repair.sessions[index].session)
        } catch {
            counters.badFrames += 1
            return
        }
        if !progress.receipt.changes.isEmpty { speedUpDigests() }
        counters.applied += progress.receipt.fresh.count
        guard progress.state != .open else { return }
        let peer = repair.sessions.remove(at: index).peer
        guard !progress.isComplete else { return }
        counters.packetSessionsFailed += 1
        _ = pull(from: peer, for: .catchUp)
    }

    /// Falls back to a stream for packet sessions that timed out.
    private mutating func expirePacketSessions() {
        while let first = repair.sessions.first,
            now.monotonic &- first.since >= ReplicatorSettings.packetSessionTimeout
        {
            repair.sessions.removeFirst()
            counters.packetSessionsFailed += 1
            _ = pull(from: first.peer, for: .catchUp)
        }
    }
}
