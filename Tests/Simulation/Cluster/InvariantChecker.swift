import Memberlist
import RegdnsTestKit
import RegistryStore
import Replication

/// The state of the periodic checks. Times are in microseconds.
struct InvariantChecker {
    /// Since when no fault has been active and all nodes have seen each other, or nil if that is not the case now.
    var calmSince: Int64?
    /// When the nodes were last seen to be equal, and to differ.
    var equalAt: Int64 = 0
    var unequalAt: Int64 = 0
    /// When a process last lost all of its data.
    var lossAt: Int64 = .min / 2
    var isOver = false
    var samples = 0
}

extension ClusterWorld {
    /// The time limit for convergence in microseconds: two digest intervals, two seconds and propagation through the
    /// cluster, doubled under packet loss.
    package var bound: Int64 {
        var diameter: Int64 = 1
        while 1 << diameter < nodes.count { diameter += 1 }
        let lossy = network.lossPercent > 0 ? Int64(2) : 1
        return (2_000 + 2 * Self.calmDigests + diameter * (200 + 4 * scenario.latency / 1_000)) * 1_000 * lossy
    }

    /// The digest interval in milliseconds within a minute of the last change.
    private static let calmDigests: Int64 = 2_000

    private var lease: Int64 { scenario.lease * 1_000 }

    /// The grace period for the leases of an absent owner.
    private var grace: Int64 { max(10_000_000, lease / 2) }

    /// How long a stopped client's entry may remain. An owner that restarts resets the lease when it learns of it.
    private var staleBound: Int64 { lease + grace + 2 * bound + 2_000_000 + preservedBound }

    /// How long the membership may take to recover.
    private static let healBound: Int64 = 60_000_000

    var live: [(node: ClusterNode, process: ClusterProcess)] {
        nodes.compactMap { node in node.running.map { (node, $0) } }
    }

    // MARK: Sampling

    func sample() {
        heap.insert(.sample, at: now + 500_000)
        watch.samples += 1
        updateCalmState()
        let live = live
        for (node, _) in live { node.setClock(now) }
        defer { timeline.record(self) }
        checkClients(live)
        if watch.samples.isMultiple(of: 4) {
            for (node, process) in live {
                check { () throws(ClusterViolation) in try ledger.look(at: node.number, process.registry, now: now) }
            }
        }
        if watch.samples.isMultiple(of: 40) { checkLedger(live) }
        guard now >= scenario.calmAt * 1_000 else { return }
        checkEquality(live)
        // An operation may still be on its way. `checkEquality` limits how long that takes.
        guard watch.calmSince == nil || watch.unequalAt != now else { return }
        let rest = staleBound + 2_000_000
        if let since = watch.calmSince, now >= max(since, scenario.calmAt * 1_000) + rest, haveExpiriesSettled,
            hasHealthSettled, source.wrongSince.isEmpty
        {
            checkEnd(live)
            watch.isOver = true
        } else if watch.calmSince == nil, now > scenario.calmAt * 1_000 + Self.healBound {
            fail(.convergence, "member lists are not complete: " + wrongMemberLists(live))
        }
    }

    /// Describes the first few nodes that are not ready, lack a running peer or list a stopped one.
    private func wrongMemberLists(_ live: [(node: ClusterNode, process: ClusterProcess)]) -> String {
        let names = Set(live.map(\.node.name))
        let problems = live.compactMap { node, process -> String? in
            let wrong = names.symmetricDifference(process.peers + [node.name]).sorted()
            if wrong.isEmpty { return process.isReady ? nil : "\(node.name) is not ready" }
            return "\(node.name) is wrong about \(wrong.prefix(8).joined(separator: " "))"
        }
        return "\(problems.count) nodes, such as " + problems.prefix(8).joined(separator: ", ")
    }

    private func updateCalmState() {
        let live = live
        let isTroubled = active.contains { index in
            let kind = scenario.faults[index].kind
            return !kind.isQuiet && kind != .loss && kind != .offset && kind != .gone
        }
        let names = Set(live.map(\.node.name))
        let isWhole =
            !isTroubled
            && live.allSatisfy { _, process in
                process.isReady && process.peers.count == names.count - 1 && process.peers.allSatisfy(names.contains)
            }
        guard isWhole else {
            watch.calmSince = nil
            return
        }
        guard watch.calmSince == nil else { return }
        watch.calmSince = now
        if now > scenario.calmAt * 1_000 {
            figures.healMilliseconds = max(figures.healMilliseconds, now / 1_000 - scenario.calmAt)
        }
    }

    // MARK: Clients

    private func checkClients(_ live: [(node: ClusterNode, process: ClusterProcess)]) {
        for client in clients where client.isLeased {
            if client.isOn {
                checkPresence(of: client, live)
                checkMarks(of: client, live)
            } else if let calm = watch.calmSince, client.offSince > 0 {
                checkAbsence(of: client, since: max(calm, client.offSince), live)
            }
        }
    }

    private func checkPresence(of client: ClusterClient, _ live: [(node: ClusterNode, process: ClusterProcess)]) {
        guard now - client.lastAck < client.interval else { return }
        // A crash can lose one key of a granted lease and spare another, in which case its heartbeats still succeed.
        guard client.kind != .granted || client.putAt > watch.lossAt else { return }
        if let calm = watch.calmSince, client.steadySince < .max {
            let since = max(calm, client.steadySince)
            for (node, process) in live where process.isReady {
                for key in client.keys where !process.answers(key, now: node.clock.now) {
                    let absent = now - since
                    guard absent > bound + client.interval, !isLostToSkew(key, of: client, process) else { continue }
                    fail(
                        .absence,
                        "\(client.name) renews since \(client.steadySince / 1_000) ms, no fault since "
                            + "\(calm / 1_000) ms, and n\(node.number) does not resolve it; its owner is "
                            + (ownerNode(of: key, process) ?? "gone"))
                }
            }
        }
        // A client that always renews at one node must resolve there, whatever happens elsewhere. This needs equal
        // clocks, or a remote expiry may be ordered after the local write.
        guard scenario.hasEqualClocks, client.stickSince < .max, now - client.stickSince > lease + 3_000_000 else {
            return
        }
        let node = nodes[client.stickNode]
        guard let process = node.running, process.isReady, !process.isFenced, node.late == 0,
            now - process.startedAt > lease + 3_000_000
        else { return }
        figures.stickChecks += 1
        for key in client.keys where !process.answers(key, now: node.clock.now) {
            // The client has overwritten this node's value elsewhere, and no node has the new value any more. Keeping
            // the old one would undo that write for good, so the entry must be absent until the next heartbeat fails
            // and the client registers again.
            if let removedAt = process.supersededAt[key], removedAt >= client.lastAck { continue }
            fail(
                .absence,
                "\(client.name) renews at n\(client.stickNode) alone since \(client.stickSince / 1_000) ms, last "
                    + "\(client.lastAck / 1_000) ms, which does not resolve it; its owner is "
                    + (ownerNode(of: key, process) ?? "gone"))
        }
    }

    /// Checks that a node does not expire a lease within one duration of acknowledging a heartbeat. If only processes
    /// fail, no other node may either, because successors wait longer.
    func checkExpiry(of key: [UInt8], _ expired: Version?, by node: ClusterNode, _ process: ClusterProcess) {
        // Looking up a key that the ledger has not seen extends `byKey`, so this must come first.
        let number = ledger.number(of: key)
        // Skip this if a newer write exists, because the heartbeat may have been for that one.
        guard let expired, !ledger.byKey[number].contains(where: { $0.version > expired }) else { return }
        guard let client = clients.first(where: { $0.isOn && $0.isLeased && $0.keys.contains(key) }) else { return }
        // A first heartbeat at another node may arrive too late if it is sent just before the expiry.
        let mindsOthers = hasReliableNetwork && client.steadySince < now - lease
        let last = client.acks.filter { $0.key == node.number || mindsOthers && isSteady($0.key) }.map(\.value).max()
        // Allow for clock drift and the tick interval.
        guard let last, now - last < lease - 100_000, !process.isFenced else { return }
        fail(
            .absence,
            "n\(node.number) ends the lease of \(client.name) \((now - last) / 1_000) ms after a heartbeat; it has "
                + "heard \(client.acks.map { "n\($0.key) at \($0.value / 1_000)" }.sorted())")
    }

    /// Clock skew can let a client's put with an earlier lease beat its last put. When that lease expires, the client
    /// needs a heartbeat to learn that it must write again.
    func noteExpiry(of entry: Entry?) {
        guard !scenario.hasEqualClocks, let entry,
            let index = clients.firstIndex(where: { $0.kind == .granted && $0.keys.contains(entry.key) }),
            clients[index].grantedID != entry.lease, clients[index].steadySince < .max
        else { return }
        clients[index].steadySince = now
    }

    /// Whether clock skew let the client's own earlier delete beat its last put. A lease outlives a delete of its keys,
    /// as in etcd, so the client does not put the key again.
    private func isLostToSkew(_ key: [UInt8], of client: ClusterClient, _ process: ClusterProcess) -> Bool {
        guard client.kind == .granted, !scenario.hasEqualClocks else { return false }
        return process.registry.operation(namespace: .default, key: key)?.version.kind == .delete
    }

    /// Checks that an owner that recently acknowledged a heartbeat does not accept a remote expiry of the same write.
    func checkGivenUp(_ change: Change, by node: ClusterNode, _ process: ClusterProcess) {
        guard let previous = change.previous, previous.version.origin == process.origin,
            previous.version.isSameClientWrite(as: change.version),
            let client = clients.first(where: { $0.isOn && $0.kind != .granted && $0.keys.contains(change.key) }),
            let last = client.acks[node.number], now - last < lease - 100_000
        else { return }
        fail(
            .absence,
            "n\(node.number) gives up the lease of \(client.name), renewed there \((now - last) / 1_000) ms ago, for "
                + change.version.brief)
    }

    private var hasReliableNetwork: Bool {
        scenario.faults.allSatisfy { [.pause, .stop, .duplicate, .drift, .flip, .babble, .late].contains($0.kind) }
    }

    /// Returns whether a node has been running long enough since a restart or pause for its peers to know.
    private func isSteady(_ number: Int) -> Bool {
        let since = max(nodes[number].resumedAt, nodes[number].process?.startedAt ?? 0)
        return since == 0 || now - since > lease + grace + 10_000_000
    }

    func ownerNode(of key: [UInt8], _ process: ClusterProcess) -> String? {
        guard let entry = process.registry.entry(namespace: .default, key: key), let lease = entry.lease else {
            return nil
        }
        return process.registry.lease(lease)?.ownerNode
    }

    private func checkAbsence(
        of client: ClusterClient, since: Int64, _ live: [(node: ClusterNode, process: ClusterProcess)]
    ) {
        for (node, process) in live where process.isReady {
            for key in client.keys where process.answers(key, now: node.clock.now) {
                figures.staleMilliseconds = max(figures.staleMilliseconds, (now - since) / 1_000)
                guard now - since > staleBound, !ledger.late.contains(ledger.number(of: key)), !mayStay(key) else {
                    continue
                }
                fail(
                    .staleness,
                    "\(client.name) stopped at \(client.offSince / 1_000) ms, no fault since \(since / 1_000) ms, "
                        + "and n\(node.number) still answers; its home is \(ownerNode(of: key, process) ?? "none")")
            }
        }
    }

    // MARK: Convergence

    private func checkEquality(_ live: [(node: ClusterNode, process: ClusterProcess)]) {
        guard let first = live.first else { return }
        let summary = first.process.registry.summary()
        guard let other = live.first(where: { $0.process.registry.summary() != summary }) else {
            watch.equalAt = now
            return
        }
        watch.unequalAt = now
        guard let calm = watch.calmSince else { return }
        // A replayed message can introduce an unknown operation that changes no entry, so also count from the last time
        // of equality.
        let since = max(calm, ledger.lastMade, scenario.calmAt * 1_000, watch.equalAt)
        figures.convergenceMilliseconds = max(figures.convergenceMilliseconds, (now - since) / 1_000)
        guard now - since > bound else { return }
        fail(
            .convergence,
            "n\(first.node.number) and n\(other.node.number) differ \((now - since) / 1_000) ms after the last write "
                + "and the last fault: " + difference(first.process, other.process))
    }

    private func difference(_ a: ClusterProcess, _ b: ClusterProcess) -> String {
        for key in ledger.keys.indices {
            let mine = a.registry.operation(ledger.keys[key])
            let theirs = b.registry.operation(ledger.keys[key])
            if mine?.version != theirs?.version, mine?.value != nil || theirs?.value != nil {
                let words = [mine, theirs].map { $0?.version.brief ?? "nothing" }
                return "\(ledger.name(key)) is \(words[0]) and \(words[1])"
            }
        }
        let (mine, theirs) = (a.registry.context(), b.registry.context())
        for origin in Set(mine.origins.keys).union(theirs.origins.keys).sorted()
        where mine.origins[origin] != theirs.origins[origin] {
            let words = [mine, theirs].map { context in
                context.origins[origin].map { "\($0.head) \($0.gaps)" } ?? "unknown"
            }
            return "operations of \(origin & 0xffff): \(words[0]) and \(words[1])"
        }
        return "hashes alone"
    }

    // MARK: Contexts and limits

    private func checkLedger(_ live: [(node: ClusterNode, process: ClusterProcess)]) {
        for (node, process) in live {
            check { () throws(ClusterViolation) in
                try ledger.checkContext(of: node.number, process.registry, now: now)
            }
            checkBounds(node, process)
        }
    }

    private func checkBounds(_ node: ClusterNode, _ process: ClusterProcess) {
        let queued = process.replicator.queued
        if queued.bytes > scenario.queue { fail(.bounds, "n\(node.number) queues \(queued.bytes) bytes") }
        let counts = process.registry.counts()
        if counts.tombstoneBytes > limits.tombstoneBytes || counts.origins > limits.maxOrigins {
            fail(
                .bounds, "n\(node.number) holds \(counts.tombstoneBytes) bytes of tombstones, \(counts.origins) origins"
            )
        }
        let queues = process.member.core.queues
        if queues.bytes > 4_194_304 || queues.userBytes > 8_388_608 {
            fail(.bounds, "the membership of n\(node.number) queues \(queues.bytes + queues.userBytes) bytes")
        }
        figures.maxQueued = max(figures.maxQueued, queued.bytes)
        let context = process.registry.context()
        let gaps = context.origins.values.map(\.gaps.count).max() ?? 0
        if gaps > limits.maxGapsPerOrigin { fail(.bounds, "n\(node.number) remembers \(gaps) gaps of one origin") }
        figures.maxGaps = max(figures.maxGaps, gaps)
    }

    // MARK: Readiness

    func checkReadiness(of node: ClusterNode) {
        guard let process = node.process, process.readyAt == nil else { return }
        let phase = process.replicator.phase
        guard phase == .ready else { return }
        process.readyAt = now
        figures.readyMilliseconds = max(figures.readyMilliseconds, (now - process.startedAt) / 1_000)
        guard !process.peers.isEmpty else { return }
        // A peer that restarted meanwhile may have lost its data.
        let isSame = process.snapshots.allSatisfy { snapshot in
            nodes.first { $0.name == snapshot.node }?.process.map { $0.boot == snapshot.boot } ?? true
        }
        guard isSame else { return }
        let own = process.registry.context()
        // Peers that have since disappeared do not count.
        let present = process.snapshots.filter { process.peers.contains($0.node) }
        let covered = present.count { own.covers($0.context) }
        let isTried = process.replicator.counters.pullsFailed >= 5
        if covered < min(isTried ? 1 : 2, process.peers.count) {
            fail(
                .readiness,
                "n\(node.number) is ready but has the data of only \(covered) of \(process.peers.count) peers"
            )
        }
    }

    // MARK: Final checks

    private func checkEnd(_ live: [(node: ClusterNode, process: ClusterProcess)]) {
        checkLedger(live)
        checkIncarnations(live)
        guard let first = live.first?.process.registry else { return }
        let contexts = live.map { $0.process.registry.context() }
        for key in ledger.keys.indices {
            let stored = ledger.keys[key]
            let shown = first.entry(stored).flatMap { _ in
                first.operation(stored)
            }
            for (node, process) in live.dropFirst() {
                let other = process.registry.entry(stored).flatMap { _ in
                    process.registry.operation(stored)
                }
                // That planted bug must be found by what clients would see.
                if other != shown, bug != .basesLeftOut {
                    fail(
                        .convergence,
                        "\(ledger.name(key)) is \(shown?.version.brief ?? "nothing") at n\(live[0].node.number) and "
                            + "\(other?.version.brief ?? "nothing") at n\(node.number) in the end; leases "
                            + "\(shown?.lease.map { "\($0)" } ?? "-"), \(other?.lease.map { "\($0)" } ?? "-")")
                }
            }
            checkLastWriter(of: key, shown, contexts)
        }
        checkTruth(live)
        checkFinalHealth(live)
    }

    /// Checks that the final value has the highest version ever created, except for versions lost in a crash before
    /// they were replicated. Removals with no effect need not have reached every node.
    private func checkLastWriter(of key: Int, _ shown: RemoteOperation?, _ contexts: [CausalContext]) {
        guard !ledger.late.contains(key) else { return }
        let lasting = ledger.byKey[key].filter { made in
            let isEverywhere = contexts.allSatisfy {
                $0.contains(origin: made.version.origin, sequence: made.version.sequence)
            }
            return isEverywhere || !nodes[made.node].crashedBoots.contains(made.boot) && isOfRunningProcess(made)
        }
        let name = ledger.name(key)
        if let best = lasting.max(by: { $0.version < $1.version }) {
            let words = "\(best.version.brief), made by n\(best.node) at \(best.at / 1_000) ms"
            if best.version.kind == .write, shown.map({ $0.version < best.version }) ?? true {
                fail(.lastWriter, "\(name) is \(shown?.version.brief ?? "nothing") instead of \(words)")
            } else if best.version.kind != .write, let shown, shown.version < best.version {
                fail(.lastWriter, "\(name) is \(shown.version.brief), which was removed by \(words)")
            }
        }
        guard let shown else { return }
        guard let made = ledger.made[shown.version.dot] else {
            return fail(.lastWriter, "\(name) is \(shown.version.brief), which no node made")
        }
        if shown.value.map(Self.text) != made.value.map(Self.text) {
            fail(.lastWriter, "\(name) shows another value than was written with \(shown.version.brief)")
        }
    }

    /// A process that has left may have taken operations with it that no other node had received.
    private func isOfRunningProcess(_ made: ClusterLedger.Made) -> Bool { nodes[made.node].process?.boot == made.boot }

    private static func text(_ value: PutValue) -> String {
        switch value {
        case .bytes(let bytes): String(decoding: bytes, as: UTF8.self)
        case .registration(let registration): "\(registration.port) \(registration.instance?.endpoint ?? "")"
        }
    }

    /// Checks on all nodes that renewing clients resolve and stopped ones do not.
    private func checkTruth(_ live: [(node: ClusterNode, process: ClusterProcess)]) {
        for client in clients where client.isLeased {
            for key in client.keys where !ledger.late.contains(ledger.number(of: key)) {
                for (node, process) in live {
                    let isThere = process.answers(key, now: node.clock.now)
                    let isSteady =
                        client.steadySince < scenario.calmAt * 1_000 && now - client.lastAck < client.interval
                    if client.isOn, isSteady, !isThere, !isLostToSkew(key, of: client, process) {
                        fail(.absence, "\(client.name) renews but is missing at n\(node.number) after the run")
                    }
                    if !client.isOn, isThere, !mayStay(key) {
                        fail(.staleness, "\(client.name) has stopped and is there at n\(node.number) in the end")
                    }
                }
            }
        }
    }

    private func checkIncarnations(_ live: [(node: ClusterNode, process: ClusterProcess)]) {
        for (node, process) in live {
            let own = process.member.core.incarnation
            for (other, peer) in live where other !== node {
                guard let known = peer.member.core.member(NodeName(node.name)), known.incarnation > own else {
                    continue
                }
                fail(
                    .identity,
                    "n\(node.number) is at incarnation \(own), and n\(other.number) knows it by \(known.incarnation)")
            }
        }
    }
}

extension CausalContext {
    /// Returns whether this context contains every operation of another.
    func covers(_ other: CausalContext) -> Bool {
        other.origins.allSatisfy { origin, known in
            if completeHead(origin: origin) >= known.head { return true }
            var sequence = completeHead(origin: origin) + 1
            while sequence <= known.head {
                if other.contains(origin: origin, sequence: sequence), !contains(origin: origin, sequence: sequence) {
                    return false
                }
                sequence += 1
            }
            return true
        }
    }
}
