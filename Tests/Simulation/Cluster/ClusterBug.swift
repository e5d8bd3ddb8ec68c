import Memberlist
import RegdnsTestKit
package import RegistryStore
import Replication

/// A deliberately planted bug, used to prove that the checks detect it. Bugs are injected at the boundaries: in frames,
/// in process startup and in events.
package enum ClusterBug: String, CaseIterable, Sendable {
    /// A restarted process reuses its origin and restarts its sequence at 1.
    case originReused
    /// The sender's context is merged on the first page of a session.
    case sessionJoinedEarly
    /// An announced operation marks all earlier ones from its origin as known.
    case rangesClaimed
    /// A context covers an operation that does not exist yet.
    case contextAhead
    /// An expiry uses the current time instead of the time of the write it removes.
    case expiryNow
    /// A write uses only the clock and ignores the version that it overwrites.
    case noCausalBump
    /// A node accepts a remote expiry of a lease that is still active locally.
    case noReassert
    /// Forwarded heartbeats are lost but treated as acknowledged.
    case unacknowledged
    /// Heartbeat batches are accepted at any age, and recorded ones are replayed.
    case oldBatches
    /// A reset does not remove entries.
    case deltaInsteadOfReset
    /// A restarted process forgets how far it has dropped tombstones.
    case floorsForgotten
    /// Wants omit the gaps in their context.
    case gapsForgotten
    /// Leases restored from disk expire as soon as the node is ready.
    case restoredOver
    /// The leases of an absent owner expire immediately.
    case stewardAtOnce
    /// The replicator is not notified when a member is gone.
    case deathsUnheard
    /// Every node that receives a lease becomes its owner.
    case twoHomes
    /// A node ignores gossip about itself, so it never refutes.
    case deafToItself
    /// Digests always appear to match.
    case digestsAgree
    /// Each page omits its last operation.
    case operationLeftOut
    /// Sessions omit tombstones.
    case removalsLeftOut
    /// A duplicate operation is treated as a new write.
    case duplicatesAsNew
    /// A pull is reported complete before any page arrives.
    case pullPretended
    /// Operations with a future timestamp are rejected.
    case futureRefused
    /// Leases are preserved forever.
    case preservedForEver
    /// Leases are never preserved, however many are overdue.
    case preservedNot
    /// Remote deletes of preserved entries are ignored.
    case preservedUnremovable
    /// A write that equals the local value is acknowledged and not recorded.
    case equalWriteIgnored
    /// A delete of a key that the node has not seen is acknowledged and not recorded.
    case unseenDeleteIgnored
    /// A node drops its entries when its disk is a month old.
    case oldDiskWiped
    /// A drain is applied with an ordinary put, whose version comes from the clock.
    case amendmentAsPut
    /// A node that cannot connect to a backend requests no confirmation from another node.
    case failuresUnconfirmed
    /// A node that has restarted counts neither as a witness nor as a successor, so the full grace period passes.
    case restartedNodeUnasked
    /// The health that a node wrote while it was cut off is merged like any other write.
    case returningNodeTrusted
    /// A node that refuses writes remains the writer of a shared source.
    case fencedSourceWriter
    /// An amendment does not name the write that it derives from.
    case basesLeftOut

    /// Adjusts a scenario so that it triggers the bug.
    package func prepare(_ scenario: inout ClusterScenario) {
        scenario.nodes = min(scenario.nodes, 5)
        scenario.actions = max(scenario.actions, 60)
        scenario.isSealed = false
        // Preservation would hide incorrect expiries.
        scenario.preservation = 0
        scenario.faults.removeAll { $0.kind == .silence }
        let (warm, calm) = (scenario.warmUp, scenario.calmAt)
        switch self {
        case .originReused:
            scenario.faults.append(ClusterFault(.crash, at: warm + 3_000, length: 5_000, node: 1))
        case .sessionJoinedEarly, .operationLeftOut, .gapsForgotten, .rangesClaimed, .contextAhead, .pullPretended:
            scenario.page = 1
            scenario.faults.append(ClusterFault(.loss, at: 0, length: calm, amount: 30))
            scenario.faults.append(ClusterFault(.isolate, at: warm + 2_000, length: 9_000, node: 1))
        case .digestsAgree: scenario.faults.append(ClusterFault(.isolate, at: warm + 2_000, length: 20_000, node: 1))
        case .duplicatesAsNew:
            scenario.faults = [ClusterFault(.babble, at: 0, length: calm + 60_000, amount: 20)]
        case .noReassert:
            // The other nodes must detect the failure, then wait for a lease and its grace period.
            scenario.timing = .fast
            scenario.lease = 6_000
            scenario.renewing += 6
            scenario.chaos = max(scenario.chaos, 50_000)
            scenario.faults = [ClusterFault(.isolate, at: warm + 2_000, length: 40_000, node: 0)]
        case .removalsLeftOut, .expiryNow:
            scenario.actions = 150
            scenario.putting += 3
            scenario.renewing += 3
            scenario.lease = 6_000
            scenario.faults.append(ClusterFault(.duplicate, at: 0, length: calm, amount: 40))
            scenario.faults.removeAll { [.offset, .drift, .jump].contains($0.kind) }
            scenario.faults.append(ClusterFault(.isolate, at: warm, length: 28_000, node: 0))
        case .noCausalBump, .futureRefused:
            scenario.actions = 150
            let amount: Int64 = self == .futureRefused ? -60_000 : -4_000
            scenario.faults.append(ClusterFault(.offset, at: 0, length: calm, node: 0, amount: amount))
        case .unacknowledged:
            scenario.renewing += 6
            scenario.lease = 6_000
            // Without other faults, a lease that is renewed at any node must never expire.
            scenario.faults = []
        case .oldBatches:
            scenario.renewing += 6
            scenario.faults = [ClusterFault(.babble, at: 0, length: calm + 100_000, amount: 40)]
        case .deltaInsteadOfReset, .floorsForgotten:
            scenario.hasDisk = true
            scenario.nodes = 4
            scenario.tombstones = 15
            // Few enough actions that some deletes stay the latest operation for a long time.
            scenario.actions = 30
            scenario.permanent = 12
            scenario.chaos = max(scenario.chaos, 60_000)
            scenario.faults = [ClusterFault(.split, at: warm + 8_000, length: 35_000, amount: 3)]
            for node in 0..<4 {
                scenario.faults.append(ClusterFault(.stop, at: warm + 41_000, length: 300, node: node))
            }
        case .fencedSourceWriter:
            scenario.sourced = 4
            scenario.faults = [ClusterFault(.offset, at: 0, length: calm, node: Int(scenario.seed % 3), amount: 60_000)]
        case .restoredOver:
            scenario.hasDisk = true
            scenario.faults.append(ClusterFault(.stop, at: warm + 10_000, length: 400, node: 0))
            scenario.faults.append(ClusterFault(.stop, at: warm + 15_000, length: 400, node: 1))
        case .stewardAtOnce:
            scenario.lease = 15_000
            scenario.timing = .fast
            // Heartbeats at other nodes count only once a client has been renewing for a whole lease.
            scenario.faults = [ClusterFault(.pause, at: warm + 16_000, length: 13_000, node: 0)]
        case .deathsUnheard:
            scenario.nodes = 4
            scenario.renewing += 6
            scenario.faults.append(ClusterFault(.gone, at: warm + 10_000, length: 1_000, node: 0))
        case .twoHomes: scenario.renewing += 4
        case .deafToItself:
            scenario.faults.append(ClusterFault(.pause, at: warm + 1_000, length: 8_000, node: 0))
            scenario.faults.append(ClusterFault(.crash, at: warm + 15_000, length: 1_000, node: 0))
        case .preservedForEver, .preservedNot, .preservedUnremovable:
            scenario.nodes = 3
            scenario.lease = 6_000
            scenario.preservation = 3_000
            scenario.preservedMax = self == .preservedForEver ? 8_000 : 20_000
            scenario.renewing = 12
            scenario.actions = 150
            scenario.faults = [ClusterFault(.silence, at: warm + 5_000, length: 25_000, amount: 1)]
        case .basesLeftOut:
            (scenario.nodes, scenario.checked, scenario.chaos) = (3, 12, 70_000)
            (scenario.hasDisk, scenario.tombstones) = (true, 20)
            scenario.faults = [
                ClusterFault(.stop, at: warm + 2_000, length: 50_000),
                ClusterFault(.isolate, at: warm + 51_000, length: 18_000),
            ]
        case .amendmentAsPut:
            scenario.writers = ClusterResource.API.allCases.count
            scenario.checked = 1
            scenario.faults = [ClusterFault(.split, at: warm + 10_000, length: scenario.chaos - 10_000, amount: 1)]
        case .failuresUnconfirmed, .returningNodeTrusted:
            (scenario.nodes, scenario.checked, scenario.chaos) = (3, 6, 90_000)
            scenario.faults =
                self == .failuresUnconfirmed ? [] : [ClusterFault(.isolate, at: warm + 9_000, length: 30_000)]
        case .restartedNodeUnasked:
            (scenario.nodes, scenario.checked, scenario.hasVariedBackends) = (3, 4, true)
            scenario.faults = [ClusterFault(.leave, at: calm - 6_000, length: 6_000)]
        case .equalWriteIgnored, .unseenDeleteIgnored, .oldDiskWiped:
            scenario.writers = ClusterResource.API.allCases.count
            scenario.hasDisk = true
            scenario.faults = self == .oldDiskWiped ? [ClusterFault(.outage, at: calm - 4_000, length: 3_000)] : []
        }
        let nodes = scenario.nodes
        scenario.faults.removeAll { $0.node >= nodes || $0.other >= nodes }
    }

    var needsCore: Bool { [.expiryNow, .noCausalBump, .noReassert].contains(self) }
}

/// Hooks that tests use to reach into registries and to trace a run.
package struct ClusterHooks: Sendable {
    package var made: @Sendable (Registry, ClusterBug?) -> Void
    /// Receives the event log line by line, if set.
    package var log: (@Sendable (String) -> Void)?

    package init(
        made: @escaping @Sendable (Registry, ClusterBug?) -> Void = { _, _ in },
        log: (@Sendable (String) -> Void)? = nil
    ) {
        self.made = made
        self.log = log
    }
}

/// Injects a planted bug into a run.
struct BugInjector {
    let bug: ClusterBug?
    private var seen: [Int: Set<String>] = [:]

    init(_ bug: ClusterBug?) {
        self.bug = bug
    }

    // MARK: Processes

    func origin(for node: ClusterNode, fresh: UInt64) -> UInt64 {
        bug == .originReused ? UInt64(node.number) + 1 << 40 : max(fresh, 1)
    }

    func restore(_ content: DurableContent, _ registry: Registry, formerName: String?, now: Int64) {
        var content = content
        if bug == .oldDiskWiped, now - (content.clock?.syncedAt ?? now) >= ClusterWorld.month {
            content = DurableContent()
        }
        if bug == .floorsForgotten { for origin in content.origins.keys { content.origins[origin]?.floor = 0 } }
        _ = registry.restore(content, isRenamed: formerName != nil)
    }

    func becameReady(_ process: ClusterProcess) {
        guard bug == .restoredOver else { return }
        let registry = process.registry
        for entry in registry.instances(namespace: .default)
        where entry.lease.flatMap({ registry.lease($0) })?.ownerNode == registry.node {
            _ = try? registry.apply([.expire(namespace: .default, key: entry.key, modRevision: entry.modRevision)])
        }
    }

    /// Returns the preservation rules, as modified by the bug.
    func rules(_ rules: Preservation?) -> Preservation? {
        guard var rules else { return nil }
        switch bug {
        case .preservedForEver: rules.max = .max / 4
        case .preservedNot:
            rules.minLeases = 1_000
            rules.membersPercent = 100
            rules.minInstances = 1_000
        default: break
        }
        return rules
    }

    // MARK: Members

    mutating func peers(_ names: [String], of node: ClusterNode, _ process: ClusterProcess) -> [String] {
        guard bug == .deathsUnheard else { return names }
        seen[node.number, default: []].formUnion(names)
        return (seen[node.number] ?? []).sorted()
    }

    func left(_ names: Set<String>, _ process: ClusterProcess) {
        guard bug == .stewardAtOnce else { return }
        for name in names.sorted() {
            process.registry.expire(process.registry.leases(ownedBy: name).map(\.id), ownedBy: name)
        }
    }

    func heard(_ event: CoreEvent, at node: ClusterNode) -> CoreEvent {
        guard bug == .deafToItself else { return event }
        let own = NodeName(node.name)
        switch event {
        case .packet(let messages, let sender):
            return .packet(
                messages.filter { message in
                    switch message {
                    case .alive(let alive): alive.node != own
                    case .suspect(let accusation), .dead(let accusation): accusation.node != own
                    default: true
                    }
                }, from: sender)
        case .pushPullResult(let dial, let state?):
            return .pushPullResult(dial: dial, state: without(own, state))
        case .streamRequest(.pushPull(let state), let stream, let sender):
            return .streamRequest(.pushPull(without(own, state)), stream: stream, from: sender)
        default: return event
        }
    }

    private func without(_ own: NodeName, _ state: PushPull) -> PushPull {
        var state = state
        state.nodes.removeAll { $0.name == own }
        return state
    }

    // MARK: Messages

    mutating func outgoing(_ bytes: [UInt8], from node: ClusterNode, to name: String, _ world: ClusterWorld)
        -> [[UInt8]]
    {
        guard bug == .unacknowledged || bug == .gapsForgotten, var frame = try? Frame(decoding: bytes) else {
            return [bytes]
        }
        switch frame.body {
        case .renew(let renew) where bug == .unacknowledged:
            let sender = FrameExtension(type: 1, bytes: Array(name.utf8))
            let answer = Frame(.renewAnswer(RenewResponseFrame(batch: renew.batch, refused: [])), extensions: [sender])
            world.heap.insert(.message(node: node.number, boot: node.boots, answer.encoded()), at: world.now + 1)
            return []
        case .want(let want) where bug == .gapsForgotten:
            frame.body = .want(WantFrame(session: want.session, context: requested(want.context)))
            return [frame.encoded()]
        default: return [bytes]
        }
    }

    func requested(_ rows: [SyncOrigin]) -> [SyncOrigin] {
        guard bug == .gapsForgotten else { return rows }
        return rows.map { SyncOrigin(origin: $0.origin, head: $0.head, gaps: [], floor: $0.floor) }
    }

    private static let rewriting: Set<ClusterBug> = [
        .oldBatches, .twoHomes, .digestsAgree, .operationLeftOut, .removalsLeftOut, .contextAhead,
        .duplicatesAsNew, .futureRefused, .rangesClaimed, .deltaInsteadOfReset, .sessionJoinedEarly,
        .preservedUnremovable, .basesLeftOut,
    ]

    func incoming(_ bytes: [UInt8], at node: ClusterNode, _ world: ClusterWorld) -> [[UInt8]] {
        guard let bug, Self.rewriting.contains(bug), let registry = node.process?.registry,
            var frame = try? Frame(decoding: bytes)
        else { return [bytes] }
        switch (frame.body, bug) {
        case (.renew(let renew), .oldBatches):
            let now = UInt64(max(0, node.moment.unix)) << 16
            frame.body = .renew(RenewFrame(batch: renew.batch, hlc: now, renewals: renew.renewals))
        case (.digest(var digest), .digestsAgree):
            digest.summary = registry.summary()
            digest.origins = nil
            frame.body = .digest(digest)
        case (.page(let session, let page), _):
            frame.body = .page(session: session, received(self.page(page, from: node), at: node))
        case (.delta(let operations), _):
            frame.body = .delta(operations.compactMap { changed($0, at: node, registry, world) })
        default: return [bytes]
        }
        return [frame.encoded()]
    }

    private func changed(
        _ operation: RemoteOperation, at node: ClusterNode, _ registry: Registry, _ world: ClusterWorld
    ) -> RemoteOperation? {
        var operation = operation
        switch bug {
        case .basesLeftOut: operation.base = nil
        case .twoHomes: operation.lease?.ownerNode = node.name
        case .futureRefused: if isFuture(operation, at: node) { return nil }
        case .preservedUnremovable: if isOfPreserved(operation, registry) { return nil }
        case .duplicatesAsNew:
            let version = operation.version
            let isOld = Int64(version.hlc >> 16) < node.moment.unix - 2_000
            if isOld, version.kind == .write,
                registry.context().contains(origin: version.origin, sequence: version.sequence)
            {
                let hlc = UInt64(max(0, node.moment.unix)) << 16
                operation.version = Version(hlc: hlc, kind: .write, origin: world.coreRandom.next() | 1, sequence: 1)
            }
        case .rangesClaimed: claim(operation.version, registry)
        default: break
        }
        return operation
    }

    private func isFuture(_ operation: RemoteOperation, at node: ClusterNode) -> Bool {
        Int64(operation.version.hlc >> 16) > node.moment.unix + 10_000
    }

    /// Returns whether an operation deletes an entry that is preserved on this node.
    private func isOfPreserved(_ operation: RemoteOperation, _ registry: Registry) -> Bool {
        guard operation.version.kind == .delete,
            let entry = registry.entry(namespace: operation.namespace, key: operation.key)
        else { return false }
        return registry.deadlines.isPreserved(entry.deadlineSlot)
    }

    private func claim(_ version: Version, _ registry: Registry) {
        guard version.sequence > 1, version.origin != registry.origin else { return }
        var session = registry.beginSession()
        var page = SyncPage(number: 0)
        page.opening = .delta
        page.end = .complete([SyncOrigin(origin: version.origin, head: version.sequence - 1, gaps: [], floor: 0)])
        _ = try? registry.receive(page, in: &session)
    }

    // MARK: Sessions

    /// Returns a page as modified by the bug on the sender.
    func page(_ page: SyncPage, from node: ClusterNode) -> SyncPage {
        var page = page
        switch bug {
        case .basesLeftOut: for index in page.operations.indices { page.operations[index].base = nil }
        case .sessionJoinedEarly:
            guard page.number == 0, page.end == nil, let context = node.process?.registry.context() else { break }
            page.end = .complete(
                context.sorted.map {
                    SyncOrigin(origin: $0.origin, head: $0.known.head, gaps: $0.known.gaps, floor: 0)
                })
        case .deltaInsteadOfReset:
            if case .reset = page.opening { page.opening = .delta }
            page.live = []
        case .operationLeftOut: if !page.operations.isEmpty { page.operations.removeLast() }
        case .removalsLeftOut: page.operations.removeAll { $0.value == nil }
        case .contextAhead:
            if case .complete(var rows) = page.end {
                for index in rows.indices where rows[index].head < .max { rows[index].head += 1 }
                page.end = .complete(rows)
            }
        default: break
        }
        return page
    }

    /// Returns a page as modified by the bug on the receiver.
    func received(_ page: SyncPage, at node: ClusterNode) -> SyncPage {
        var page = page
        switch bug {
        case .futureRefused: page.operations.removeAll { isFuture($0, at: node) }
        case .preservedUnremovable:
            guard let registry = node.process?.registry else { break }
            page.operations.removeAll { isOfPreserved($0, registry) }
        default: break
        }
        return page
    }
}
