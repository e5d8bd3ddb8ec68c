import Basics
import Memberlist
package import RegistryStore

/// Replicates the registry on one node: announces changes, repairs differences and manages lease ownership.
///
/// This is a state machine around a `Registry`, with no socket, clock, task or randomness of its own. The same events,
/// times, generator and registry always produce the same effects. It must not be used concurrently.
package struct Replicator: Sendable {
    let settings: ReplicatorSettings
    let registry: Registry
    package internal(set) var counters = ReplicatorCounters()
    package internal(set) var phase: ReplicatorPhase
    /// The other members that speak this protocol, sorted bytewise.
    package internal(set) var peers: [String] = []
    package internal(set) var leaseManager: LeaseManager
    /// The latest evaluation of this node's clock skew.
    package internal(set) var clockVerdict = ClockSkewMonitor.Verdict.fine
    /// The latest return from a long isolation, if there was one.
    package internal(set) var lastRejoin: Rejoin?

    // The time, generator and effects of the current step.
    var now = Moment(monotonic: 0, unix: 0)
    var generator = SplitMix64(seed: 0)
    var effects: [ReplicatorEffect] = []

    var queue: AnnouncementQueue
    /// The token bucket for announcements, in bytes.
    var announceBudget: Int
    /// When `announceBudget` was last refilled, in monotonic milliseconds.
    var budgetRefilledAt: Int64
    /// The registry revision up to which local changes have been queued.
    var seenRevision: Int64
    /// Set when a change could not be announced, so that the next digest goes out immediately and to several peers.
    var needsDigests = false

    var repair = RepairState()
    var pulls = PullState()
    var clocks: ClockSkewMonitor
    /// The time of the first tick. Loading keys and binding sockets can delay it.
    private var startedAt: Int64?
    /// True from leaving the cluster until a peer joins again.
    private var hasLeft = false
    var bootstrap = BootstrapState()
    var standing = Standing()
    /// Whether a rejected key holds the node back: until it is first ready, or the operator overrules that.
    private var isStarting: Bool = true
    /// Since when the node has not been ready, and when its leases run again regardless, in monotonic milliseconds.
    var joiningSince: Int64?
    var leaseHoldEnd: Int64
    var stall = StallState()
    var overflow = OverflowState()
    /// Whether the node started empty and has yet to sync with the peers that it expects.
    package internal(set) var hasNeverSynced: Bool
    /// The peers that advertise the same, sorted bytewise.
    var neverSyncedPeers: [String] = []
    package internal(set) var confirmation: DataConfirmation
    /// When an awaited confirmation becomes overdue, in monotonic milliseconds.
    var confirmationDeadline: Int64
    /// When the once-a-second work (the clock skew check and tombstone cleanup) is due next.
    private var nextSecond: Int64

    /// Starts replicating a registry. The registry must already be restored, and nothing else may handle its lease
    /// expiry: from now on `tick` does.
    ///
    /// - Parameter now: The time on the registry's clock.
    package init(_ settings: ReplicatorSettings, registry: Registry, now: Moment) {
        self.settings = settings
        self.registry = registry
        registry.startReplicating()
        registry.startForwarding()
        phase = settings.expectsPeers || settings.minPeers > 0 ? .joining : .ready
        leaseManager = LeaseManager(LeaseManagerSettings(node: settings.node, preservation: settings.preservation))
        clocks = ClockSkewMonitor(allowsSkew: settings.allowsSkew, node: settings.node)
        queue = AnnouncementQueue(maxBytes: settings.maxQueuedBytes)
        announceBudget = settings.announcedBytesPerSecond
        budgetRefilledAt = now.monotonic
        seenRevision = registry.revision
        nextSecond = now.monotonic
        joiningSince = now.monotonic
        leaseHoldEnd = now.monotonic &+ ReplicatorSettings.maxLeaseHold
        hasNeverSynced = settings.initialGaps.contains(.neverSynced)
        confirmation =
            hasNeverSynced ? .awaited : settings.initialConfirmation ?? (phase == .joining ? .awaited : .presumed)
        confirmationDeadline = now.monotonic &+ DataConfirmation.timeout
        if settings.initialGaps.contains(.refusedEntries) {
            (overflow.rejectedAt, overflow.isInherited) = (now.monotonic, true)
        }
        self.now = now
    }

    package var queued: (count: Int, bytes: Int) { (queue.count, queue.bytes) }

    /// Whether the node is still comparing its entries with its peers' after a long isolation.
    var isRejoining: Bool { pulls.rejoinedPeers != nil }

    /// When this node was last in sync with each peer, in monotonic milliseconds.
    package var agreements: [String: Int64] { repair.agreedAt }

    // MARK: Stepping

    /// Handles an event and returns the resulting effects.
    ///
    /// - Parameters:
    ///   - now: The time on the registry's clock. It must not go backwards.
    ///   - random: The generator. One number is drawn per step.
    package mutating func step(
        _ event: ReplicatorEvent, now: Moment, random: inout some RandomNumberGenerator
    ) -> [ReplicatorEffect] {
        self.now = now
        generator = SplitMix64(seed: random.next())
        switch event {
        case .peers(let names, let ready):
            setPeers(names, ready: ready)
            advancePhase()
        case .fullPeers(let names): leaseManager.fullMembers = names.sorted(by: precedes)
        case .neverSyncedPeers(let names): neverSyncedPeers = names.sorted(by: precedes)
        case .writablePeers(let writable, let fenced):
            clocks.setPeers(writable: writable, fenced: fenced, isJoining: phase != .ready, now: now)
        case .standing(let current): standing = current
        case .packetsLost(let peer): if phase == .ready, pulls.running.isEmpty { _ = pull(from: peer, for: .catchUp) }
        case .keyRejected(let address): if isStarting { bootstrap.keyRejectedBy = address }
        case .declareComplete:
            if bootstrap.keyRejectedBy != nil { (isStarting, bootstrap.keyRejectedBy) = (false, nil) }
            (hasNeverSynced, bootstrap.awaitsKnownData, confirmation) = (false, false, .declared)
            endOverflow()
        case .expectNoPeers: expectNoPeers()
        case .tick: tick()
        case .message(let bytes): receive(bytes)
        case .pulled(let id, let outcome):
            pulled(id, outcome)
            advancePhase()
        case .leaving:
            hasLeft = true
            feed(.leaving)
        case .preserve(let rules): leaseManager.setPreservation(rules)
        case .roundTrips(let times): clocks.roundTrips = times
        case .queued(let milliseconds): clocks.queueDelay = milliseconds
        case .allowSkew(let isAllowed): clocks.allowsSkew = isAllowed
        }
        defer { effects = [] }
        return effects
    }

    private mutating func tick() {
        detectStall()
        tickLeases()
        collectLocalChanges()
        announce()
        tickOverflow()
        tickFirstSync()
        tickRepair()
        tickPulls()
        recoverFromStall()
        if startedAt == nil { startedAt = now.monotonic }
        advancePhase()
        guard now.monotonic >= nextSecond else { return }
        nextSecond = now.monotonic &+ 1_000
        checkClockSkew()
        registry.forgetOld()
    }

    /// Re-evaluates the phase. Called after every event that bootstrap may be waiting for.
    private mutating func advancePhase() {
        if let startedAt { tickPhase(aliveFor: now.monotonic &- startedAt) }
        if phase == .ready { (isStarting, bootstrap.keyRejectedBy) = (false, nil) }
        holdLeasesWhileJoining()
    }

    private mutating func setPeers(_ names: [String], ready: [String]) {
        let wasAlone = peers.isEmpty
        bootstrap.readyPeers = ready.sorted(by: precedes)
        let others = names.filter { !sameName($0, settings.node) }
        peers = others.sorted(by: precedes)
        registry.setHasPeers(!peers.isEmpty)
        repair.forget(but: peers)
        if wasAlone, !peers.isEmpty { rejoinIfIsolated() }
        if wasAlone, !completePeers.isEmpty { awaitConfirmation() }
        if hasLeft, wasAlone, !peers.isEmpty { rejoinAfterLeave() }
        if peers.isEmpty { queue.removeAll() }
        feed(.members(peers + [settings.node]))
    }

    /// Bootstraps again after a leave, retaining the local entries. The node does not know what its peers deleted
    /// meanwhile.
    private mutating func rejoinAfterLeave() {
        hasLeft = false
        startedAt = now.monotonic
        phase = .syncing
        bootstrap = BootstrapState(readyPeers: bootstrap.readyPeers)
        speedUpDigests()
        needsDigests = true
    }

    func isPeer(_ name: String) -> Bool { peers.containsSorted(name) }

    private mutating func checkClockSkew() {
        if clocks.noticeStep(now: now) {
            // If all clocks were corrected together, peers refuse writes until they have new samples.
            speedUpDigests()
            needsDigests = true
        }
        clockVerdict = clocks.verdict(now: now)
        // An idle cluster sends so few digests that a node might hear only from the peer with the wrong clock.
        if clocks.disagreesWithAnyPeer(now: now) { speedUpDigests() }
        if case .fence(let fence) = clockVerdict { return registry.setFence(fence) }
        if peers.isEmpty || clocks.offset(now: now) != nil { registry.acceptClock(at: now) }
        registry.setFence(nil)
    }

    // MARK: Messages

    /// The type of the extension that carries the sender's name. A packet's source address may differ from the member's
    /// advertised address.
    static let senderExtension: UInt64 = 1

    mutating func send(_ body: Frame.Body, to name: String) {
        let bytes: [UInt8] = encoded(body)
        assert(bytes.count <= settings.maxPayloadBytes, "a frame of \(bytes.count) bytes does not fit in a packet")
        effects.append(.send(bytes, to: name))
    }

    func fitsInPacket(_ body: Frame.Body) -> Bool { encoded(body).count <= settings.maxPayloadBytes }

    private func encoded(_ body: Frame.Body) -> [UInt8] {
        let sender = FrameExtension(type: Self.senderExtension, bytes: Array(settings.node.utf8))
        return Frame(body, extensions: [sender]).encoded()
    }

    private mutating func receive(_ bytes: [UInt8]) {
        let frame: Frame
        do {
            frame = try Frame(decoding: bytes)
        } catch {
            if case .unknownVersion = error { counters.unknownVersions += 1 } else { counters.badFrames += 1 }
            return
        }
        if !peers.isEmpty { rejoinIfIsolated() }
        switch frame.body {
        // The empty registry is about to be bulk-loaded. The load or later digests will bring this change.
        case .delta where isBootstrapping && registry.isBlank: return
        case .delta(let operations): return merge(announced: operations)
        case .page(let session, let page): return handle(page, of: session)
        case .unknown:
            counters.unknownKinds += 1
            return
        case .hello, .bye, .request, .response:
            counters.badFrames += 1
            return
        case .digest, .want, .renew, .renewAnswer, .handover: break
        }
        guard let name = frame.extensions.first(where: { $0.type == Self.senderExtension }),
            let sender = String(validating: name.bytes, as: UTF8.self), isPeer(sender)
        else {
            counters.strangers += 1
            return
        }
        switch frame.body {
        case .digest(let digest): handle(digest, from: sender)
        case .want(let want): respond(to: want, from: sender)
        case .renew(let renew): self.renew(renew, from: sender)
        case .renewAnswer(let response): feed(.answered(response, from: sender))
        case .handover(let leases): feed(.handover(leases, from: sender))
        default: break
        }
    }
}
