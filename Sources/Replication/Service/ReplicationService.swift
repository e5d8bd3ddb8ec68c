package import Logging
package import Memberlist
import NIOCore
package import RegistryStore
import Synchronization

/// Drives a `Replicator` on a `GossipNode` with real timers, packets and streams.
///
/// Pass it to `GossipNode.start` as the application, then call `run` with that node.
package final class ReplicationService: GossipApplication {
    /// The interval between ticks.
    static let tickInterval: Duration = .milliseconds(50)

    package let registry: Registry
    let clock: RegistryClock
    let logger: Logger
    package let sync: SyncStreams
    let inbox = MessageInbox()
    /// The latest report that another address uses this node's name.
    let claim = Mutex<NameClaim?>(nil)
    /// The node that rejected this node's key since the last tick.
    private let keyRejection = Mutex<GossipAddress?>(nil)
    private let monitor: StallMonitor
    private let state: Mutex<State>
    private let pulls: AsyncStream<PullRequest>
    private let pullRequests: AsyncStream<PullRequest>.Continuation

    private struct State {
        var replicator: Replicator
        var random = SystemRandomNumberGenerator()
        /// Addresses of the peers, by name.
        var addresses: [String: GossipAddress] = [:]
        /// The peers that advertise being ready, in member order.
        var readyPeers: [String] = []
        /// Whether the node has left the cluster. It then has no peers, even if it still knows members.
        var hasLeft = false
        var hasLoggedFence = false
        var hasLoggedOverflow = false
        var loggedRejoin: Rejoin?
    }

    struct PullRequest: Sendable {
        let id: UInt64
        let peer: String
        let isRepair: Bool
    }

    /// Starts replicating. From now on, nothing else may expire the registry's leases (`Registry.expireDue`).
    ///
    /// - Parameter markCurrent: Receives the deadline, in monotonic milliseconds, until which the DNS server may serve
    ///   the registry. The deadline is extended several times a second unless the process has stalled.
    package init(
        _ settings: ReplicatorSettings, registry: Registry, clock: RegistryClock, sync: SyncStreams, logger: Logger,
        markCurrent: @escaping @Sendable (Int64) -> Void = { _ in }
    ) {
        monitor = StallMonitor(clock: clock) { deadline in
            registry.markCurrent(at: deadline &- ReplicatorSettings.stallThreshold)
            markCurrent(deadline)
        }
        self.registry = registry
        self.clock = clock
        self.logger = logger
        self.sync = sync
        state = Mutex(State(replicator: Replicator(settings, registry: registry, now: clock.now)))
        (pulls, pullRequests) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(16))
        state.withLock { publishGaps(of: $0.replicator) }
    }

    // MARK: GossipApplication

    package func receive(_ message: [UInt8], from sender: GossipAddress) -> Bool {
        inbox.add(message, now: clock.monotonicMilliseconds())
        // The replicator forwards new operations through its own queue.
        return false
    }

    package func keyIsRejected(by address: GossipAddress) { keyRejection.withLock { $0 = address } }

    package func serve(_ stream: GossipStream) async throws { await sync.serve(stream) }

    // MARK: Running

    /// Attaches the gossip node, after which the service responds to peers' hellos.
    package func attach(_ node: GossipNode) { sync.attach(node) }

    /// Replicates until the task is cancelled.
    package func run(on node: GossipNode) async {
        attach(node)
        await withDiscardingTaskGroup { group in
            group.addTask { await self.tick(node) }
            group.addTask { await self.readMessages(node) }
            group.addTask { await self.followMembers(node) }
            group.addTask { await self.servePulls(node) }
        }
    }

    private func tick(_ node: GossipNode) async {
        await monitor.run {
            repeat {
                let start = clock.monotonicMilliseconds()
                if let address = keyRejection.withLock({ $0.take() }) { step([.keyRejected(by: address)], node) }
                step([.tick], node)
                let (isTrusted, pause): (Bool, Int64?) = state.withLock {
                    ($0.replicator.currentUntil != nil, $0.replicator.unsyncedPause)
                }
                monitor.ticked(at: start, isTrusted: isTrusted)
                // The wait for peers must not turn a short stall into one that rejects heartbeats.
                if !isTrusted, let pause { registry.markCurrent(at: start, unsyncedPause: pause) }
            } while (try? await Task.sleep(for: Self.tickInterval)) != nil
        }
    }

    private func readMessages(_ node: GossipNode) async {
        for await _ in inbox.arrivals {
            let (messages, firstArrival) = inbox.takeAll()
            let wait: ReplicatorEvent = .queued(milliseconds: max(0, clock.monotonicMilliseconds() - firstArrival))
            if !messages.isEmpty { step([wait] + messages.map { .message($0) }, node) }
            // The loop does not suspend while messages keep arriving.
            await Task.yield()
        }
    }

    /// Refreshes the peers on every membership event, and once a second in case an event was dropped.
    private func followMembers(_ node: GossipNode) async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                guard let events = try? await node.events() else { return }
                for await event in events {
                    switch event {
                    case .joined, .updated, .left, .failed, .standingChanged: await self.refreshPeers(node)
                    case .reachableByStreamOnly(let name):
                        self.step([.packetsLost(peer: String(decoding: name.bytes, as: UTF8.self))], node)
                    default: break
                    }
                }
            }
            group.addTask {
                repeat { await self.refreshPeers(node) } while (try? await Task.sleep(for: .seconds(1))) != nil
            }
        }
    }

    private func refreshPeers(_ node: GossipNode) async {
        guard let (members, standing, measured) = try? await node.membership() else { return }
        var addresses: [String: GossipAddress] = [:]
        var roundTrips: [String: Int64] = [:]
        var peers: [(name: String, capabilities: NodeCapabilities)] = []
        let own: GossipAddress = node.address
        // A member that is listed at this node's address has not been there since this node got it.
        for member in members where !member.state.isDeadOrLeft && member.name != node.name && member.address != own {
            guard ReplicationTags.isPeer(member), let name = String(validating: member.name.bytes, as: UTF8.self)
            else { continue }
            addresses[name] = member.address
            roundTrips[name] = measured[member.name].map { $0.nanoseconds / 1_000_000 }
            peers.append((name, NodeCapabilities(member)))
        }
        func names(where isIncluded: (NodeCapabilities) -> Bool) -> [String] {
            peers.filter { isIncluded($0.capabilities) }.map(\.name)
        }
        let events: [ReplicatorEvent] = [
            .fullPeers(names { !$0.can(.trackLeases) }), .neverSyncedPeers(names(where: \.hasNeverSynced)),
            .writablePeers(names { $0.can(.acceptWrites) }, fenced: names(where: \.isFenced)), .standing(standing),
            .roundTrips(roundTrips),
        ]
        step(events, node)
        setPeers(addresses, ready: names(where: \.isReady), node)
    }

    /// Updates the addresses and the replicator under one lock, so that concurrent refreshes cannot leave them
    /// inconsistent.
    private func setPeers(_ addresses: [String: GossipAddress], ready: [String], _ node: GossipNode) {
        let effects: [ReplicatorEffect] = state.withLock { state in
            let (addresses, ready) = state.hasLeft ? ([:], []) : (addresses, ready)
            let isUnchanged = state.addresses.keys == addresses.keys && state.readyPeers == ready
            (state.addresses, state.readyPeers) = (addresses, ready)
            guard !isUnchanged else { return [] }
            defer { publishGaps(of: state.replicator) }
            return state.replicator.step(
                .peers(Array(addresses.keys), ready: ready), now: clock.now, random: &state.random)
        }
        perform(effects, node)
    }

    /// Feeds events to the replicator and performs its effects.
    private func step(_ events: [ReplicatorEvent], _ node: GossipNode) {
        guard !events.isEmpty else { return }
        let effects = state.withLock { state in
            // Under the lock, because waiting for the lock is not a stall either.
            state.replicator.recordRunning(until: monitor.runningUntil)
            defer { publishGaps(of: state.replicator) }
            return events.flatMap { state.replicator.step($0, now: clock.now, random: &state.random) }
        }
        perform(effects, node)
    }

    private func publishGaps(of replicator: borrowing Replicator) {
        let (completeness, isAwaited): (Completeness, Bool) = (
            registry.completeness, replicator.confirmation == .awaited
        )
        registry.deadlines.maxAnswerSeconds = isAwaited ? DataConfirmation.maxTTL : .max
        completeness.set(.refusedEntries, to: replicator.lacksRoom)
        completeness.set(.neverSynced, to: replicator.hasNeverSynced)
        // This order leaves no moment with long negative TTLs between the two states.
        if isAwaited { completeness.set(.unconfirmed, to: true) }
        completeness.set(.soleSurvivor, to: replicator.confirmation == .overdue)
        completeness.set(.unconfirmed, to: isAwaited)
        if replicator.isReturning { completeness.set(.loading, to: true) }
    }

    private func perform(_ effects: [ReplicatorEffect], _ node: GossipNode) {
        var messages: [(bytes: [UInt8], name: NodeName)] = []
        for effect in effects {
            switch effect {
            case .send(let bytes, let name): messages.append((bytes, NodeName(name)))
            case .pull(let id, let peer, let isRepair):
                pullRequests.yield(PullRequest(id: id, peer: peer, isRepair: isRepair))
            }
        }
        if !messages.isEmpty { node.post(messages) }
        logClockFence()
        logRejoin()
        logOverflow()
    }

    private func logOverflow() {
        let lacksRoom: Bool? = state.withLock { state in
            guard state.replicator.lacksRoom != state.hasLoggedOverflow else { return nil }
            state.hasLoggedOverflow.toggle()
            return state.hasLoggedOverflow
        }
        guard let lacksRoom else { return }
        guard lacksRoom else { return logger.notice("the cluster's data fits in this node's memory again") }
        logger.error("not ready: \(MemoryCeilings.lacksRoomText(for: "the cluster"))")
    }

    private func logRejoin() {
        let rejoin: Rejoin? = state.withLock { state in
            guard state.replicator.lastRejoin != state.loggedRejoin else { return nil }
            state.loggedRejoin = state.replicator.lastRejoin
            return state.loggedRejoin
        }
        guard let rejoin else { return }
        let metadata: Logger.Metadata = [
            "hours": "\(rejoin.isolationMilliseconds / 3_600_000)", "entries": "\(rejoin.entries)",
        ]
        if rejoin.mayReviveEntries {
            logger.warning(
                """
                this node has not synced for longer than deletes are retained; it keeps every entry that no peer is \
                known to have deleted, so check for deleted entries that have come back
                """, metadata: metadata)
        } else {
            logger.notice(
                "this node has not synced for a long time; comparing its entries with peers", metadata: metadata)
        }
    }

    private func logClockFence() {
        let fence: WriteFence? = state.withLock { state in
            guard case .fence(let fence) = state.replicator.clockVerdict else {
                state.hasLoggedFence = false
                return nil
            }
            defer { state.hasLoggedFence = true }
            return state.hasLoggedFence ? nil : fence
        }
        guard let fence else { return }
        logger.error(
            "clock skew is too large; refusing writes until this node's clock is corrected",
            metadata: ["offset_ms": "\(fence.offsetMilliseconds)"])
    }

    var peerAddresses: [(name: String, address: GossipAddress)] {
        state.withLock { state in
            state.replicator.peers.compactMap { name in state.addresses[name].map { (name, $0) } }
        }
    }

    // MARK: Pulls

    private func servePulls(_ node: GossipNode) async {
        await withDiscardingTaskGroup { group in
            for await request in pulls {
                group.addTask { self.step([.pulled(id: request.id, await self.pull(request, node))], node) }
            }
        }
    }

    private func pull(_ request: PullRequest, _ node: GossipNode) async -> PullOutcome {
        guard let address = state.withLock({ $0.addresses[request.peer] }) else {
            return .failed(reason: "the peer is no longer a member")
        }
        let isRejoining = state.withLock { $0.replicator.isRejoining }
        do throws(SyncStreamError) {
            let report = try await sync.pull(from: address, isRepair: request.isRepair)
            logFullSync(report, of: request, isRejoining: isRejoining)
            switch report.state {
            case .complete: return .complete
            case .void, .open:
                return .failed(reason: "a tombstone expired during the sync, or entries could not be discarded")
            case .refused(let count): return .failed(reason: "\(count) of the peer's changes exceed this node's limits")
            }
        } catch {
            switch error {
            case .busy(let milliseconds): return .busy(retryAfter: milliseconds)
            case .locallyBusy: return .busy(retryAfter: 100)
            default: return .failed(reason: "\(error)")
            }
        }
    }

    /// Logs a pull that was a full sync (a reset or a repair).
    private func logFullSync(_ report: SyncReport, of request: PullRequest, isRejoining: Bool) {
        guard report.wasReset else { return }
        let metadata: Logger.Metadata = [
            "member": "\(request.peer)", "operations": "\(report.operations)", "dropped": "\(report.dropped)",
        ]
        if request.isRepair, isRejoining {
            logger.info("compared all entries with a peer after a long time without a sync", metadata: metadata)
        } else if request.isRepair {
            logger.error(
                "entries diverged from a peer; repaired with a full sync",
                metadata: metadata)
        } else {
            logger.info(
                "ran a full sync because the peer no longer has old tombstones", metadata: metadata)
        }
    }

    // MARK: Control

    /// Waits until a peer has all writes that this node has made so far, or no peer is left. `run` must be running.
    ///
    /// - Returns: False if that did not happen in time.
    package func flush(within limit: Duration) async -> Bool {
        let (head, deadline) = (state.withLock { $0.replicator.ownHead }, ContinuousClock.now + limit)
        while state.withLock({ $0.replicator.awaitsPeer(upTo: head) }) {
            guard ContinuousClock.now < deadline, (try? await Task.sleep(for: Self.tickInterval)) != nil else {
                return false
            }
        }
        return true
    }

    /// Announces the latest changes, and hands this node's leases over to its successor. Call this before the gossip
    /// node leaves.
    package func leave(on node: GossipNode) { step([.tick, .leaving], node) }

    /// Reports that the gossip node has left. The service has no peers until `returned` is called.
    package func left(_ node: GossipNode) {
        state.withLock { $0.hasLeft = true }
        setPeers([:], ready: [], node)
    }

    /// Reports that the gossip node is a member again. On return, the replicator has all currently known peers.
    package func returned(_ node: GossipNode) async {
        state.withLock { $0.hasLeft = false }
        await refreshPeers(node)
    }

    package func preserve(_ rules: Preservation?, on node: GossipNode) { step([.preserve(rules)], node) }

    package func allowSkew(_ isAllowed: Bool, on node: GossipNode) { step([.allowSkew(isAllowed)], node) }

    /// Reports that the node's seeds name only itself, so that there is no peer to sync with.
    package func expectNoPeers(on node: GossipNode) { step([.expectNoPeers], node) }

    /// Makes the node's data count as complete, unless it can still get the missing data from a peer.
    ///
    /// - Returns: Why that was refused, or nil on success.
    package func declareComplete(on node: GossipNode) -> String? {
        let (phase, source, awaitsData) = state.withLock {
            ($0.replicator.phase, $0.replicator.completePeers.first, $0.replicator.bootstrap.knowsOfCluster)
        }
        guard phase == .ready || phase == .joining && awaitsData else {
            return "this node is still \(phase.rawValue); 'regdns ready' shows why"
        }
        if let source, let gap = registry.completeness.gap {
            let remedy = gap == .refusedEntries ? "delete entries or raise --memory-limit" : "wait for the sync"
            return "\(source) has the cluster's data, and this node lacks some of it; \(remedy)"
        }
        step([.declareComplete], node)
        return nil
    }

    /// The reason that the node is not ready, or nil if it is.
    package var notReady: String? { state.withLock { $0.replicator.notReady } }

    package var confirmation: DataConfirmation { state.withLock { $0.replicator.confirmation } }

    /// Whether the node lacks writes of its peers that did not fit in its memory.
    package var lacksRoom: Bool { state.withLock { $0.replicator.lacksRoom } }

    package var status: ReplicationStatus {
        state.withLock { state in
            let replicator = state.replicator
            return ReplicationStatus(
                phase: replicator.phase, notReady: replicator.notReady, peers: replicator.peers,
                agreements: replicator.agreements, now: clock.monotonicMilliseconds(),
                counters: replicator.counters, leases: replicator.leaseManager.counts,
                preserves: replicator.leaseManager.preserves, preservation: replicator.leaseManager.preservation,
                preservedLeases: registry.deadlines.preservedCount,
                clock: replicator.clockVerdict, queued: replicator.queued, messagesDropped: inbox.dropped,
                sync: sync.counters, lastRejoin: replicator.lastRejoin,
                origins: (registry.counts().origins, registry.limits.maxOrigins))
        }
    }
}

/// A snapshot of the replication state.
package struct ReplicationStatus: Sendable {
    package let phase: ReplicatorPhase
    /// The reason that the node is not ready, or nil if it is.
    package let notReady: String?
    package let peers: [String]
    /// When this node was last in sync with each peer, in milliseconds on the same clock as `now`.
    package let agreements: [String: Int64]
    package let now: Int64
    package let counters: ReplicatorCounters
    package let leases: LeaseManager.Counts
    /// Whether overdue leases are currently being preserved.
    package let preserves: Bool
    package let preservation: Preservation?
    /// The number of overdue leases preserved because of mass expiry or the per-service rate limit.
    package let preservedLeases: Int
    package let clock: ClockSkewMonitor.Verdict
    package let queued: (count: Int, bytes: Int)
    /// The number of messages dropped because the inbox was full.
    package let messagesDropped: Int
    package let sync: SyncCounters
    package var lastRejoin: Rejoin?
    /// The number of other processes whose writes the causal context tracks, and the limit on that number.
    package var origins: (count: Int, limit: Int)
}
