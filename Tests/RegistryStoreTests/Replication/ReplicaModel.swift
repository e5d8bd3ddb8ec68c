import DNSWire
import RegdnsTestKit
import Synchronization

@testable import RegistryStore

/// A replication rule that the model breaks on purpose, to show that its checks detect the violation.
enum ModelFault: String, CaseIterable, Sendable {
    /// Sends delta sessions even though needed tombstones were discarded.
    case noFloor
    /// An expiry uses the current time instead of the timestamp of the expired write.
    case expiryNow
    /// Packets claim whole ranges, so skipped operations count as applied.
    case claimEarly
    /// A restarted process reuses its origin and restarts its sequence at 1.
    case reuseSequence
    /// A write uses only the clock and ignores the version that it overwrites.
    case noCausalBump
    /// Operations far ahead of the local clock are dropped.
    case dropFuture
    /// A node drops a lease that is still running there when another node expires it.
    case noReassert
    /// The sender's context is joined with the first page of a session.
    case joinEarly
    /// A session omits writes made after it began, but still includes them in its final context.
    case noCatchUp
    /// A peer is assumed to know all removals up to an origin's head, ignoring its gaps.
    case holesIgnored

    var inCore: HybridClock.PlantedFault? {
        switch self {
        case .expiryNow: .expiryNow
        case .noCausalBump: .noCausalBump
        case .noReassert: .noReassert
        case .noFloor, .claimEarly, .reuseSequence, .dropFuture, .joinEarly, .noCatchUp, .holesIgnored: nil
        }
    }
}

/// An invariant violation found by a run of the model.
struct ModelFailure: Error, CustomStringConvertible {
    let description: String
    init(_ description: String) { self.description = description }
}

/// Simulates real registries under random writes, packet loss, delays, partitions, crashes, clock skew and tombstone
/// expiry. One tick is one second.
///
/// Ported from the design's executable model, with sessions that take several ticks and can be aborted.
final class ReplicaModel {
    struct Node {
        let number: Int
        let skew: Int64
        let clock = VirtualClock()
        var boots = 0
        var registry: Registry
        /// The keys whose clients send heartbeats to this node.
        var renewed: Set<Int> = []
        /// For each key, the greatest delete that this node has applied.
        var deletes: [Int: Version] = [:]
        /// For each key, the greatest version that this node has seen.
        var known: [Int: Version] = [:]
    }

    struct Packet {
        let due: Int
        let from: Int
        let to: Int
        let content: Content

        enum Content {
            case operation(RemoteOperation)
            case claim(origin: UInt64, sequence: UInt64)

            var operation: RemoteOperation? {
                if case .operation(let operation) = self { return operation }
                return nil
            }
        }
    }

    struct Session {
        let from: Int
        let to: Int
        let boots: [Int]
        let pageSize: Int
        let isQuick: Bool
        var source: SyncSource
        var receiver: SyncSession
    }

    static let tombstoneTicks = 120
    static let length = 900

    let fault: ModelFault?
    /// Lets partitions outlast the tombstone retention time, which the design does not promise to survive.
    let hasLongPartitions: Bool
    let layout: KeyLayout
    let limits: RegistryLimits
    var random: SeededRandom
    var nodes: [Node] = []
    var keyCount = 1
    var groups: [Int] = []
    var partitionUntil = 0
    var lossPercent = 0
    var wire: [Packet] = []
    var sessions: [Session] = []
    /// Every operation made during the run, with its key.
    var history: [(key: Int, version: Version)] = []
    /// The version that each expiry removed, keyed by the expiry's dot.
    var expired: [Dot: Version] = [:]
    var now = 0
    var sessionsCompleted = 0
    /// The number of times that a busy node merged several packets as one batch.
    var batchesMerged = 0
    /// For each node, the tick until which its incoming packets are delayed.
    var busyUntil: [Int] = []
    var resets = 0
    /// Whether an operation arrived after the tombstone retention time, in which case no guarantee applies.
    var hasLateArrival = false

    init(seed: UInt64, fault: ModelFault? = nil, hasLongPartitions: Bool = false) throws {
        self.fault = fault
        self.hasLongPartitions = hasLongPartitions
        random = SeededRandom(seed: seed)
        layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        var limits = RegistryLimits()
        limits.maxLeases = 1000
        limits.feedEvents = 10
        limits.tombstoneMilliseconds = Int64(Self.tombstoneTicks) * 1000
        limits.permanentTombstoneMilliseconds = limits.tombstoneMilliseconds
        self.limits = limits
        let count = 2 + random.below(5)
        let isSkewed = random.below(10) < 6
        for number in 0..<count {
            let skew = isSkewed ? Int64(random.below(81) - 40) : 0
            var node = Node(
                number: number, skew: skew,
                registry: Registry(layout: layout, node: "", origin: 1, limits: limits))
            node.clock.shiftWallClock(milliseconds: skew * 1000)
            boot(&node)
            nodes.append(node)
        }
        keyCount = 1 + random.below(6)
        groups = [Int](repeating: 0, count: count)
        busyUntil = groups
        lossPercent = [0, 10, 50, 90][random.below(4)]
    }

    func boot(_ node: inout Node) {
        node.boots += 1
        let origin = fault == .reuseSequence ? UInt64(node.number) + 1 << 40 : random.next()
        node.registry = Registry(
            layout: layout, node: "node-\(node.number)", origin: origin, limits: limits, clock: node.clock.registryClock
        )
        node.registry.startReplicating()
        let planted = fault?.inCore
        node.registry.state.withLock { $0.core.clock.plantedFault = planted }
        node.renewed = []
        node.deletes = [:]
        node.known = [:]
    }

    func key(_ number: Int) -> [UInt8] { layout.primaryKey(service: "s", id: "i\(number)") }

    func number(ofKey key: [UInt8]) -> Int { Int(text(Array(key.suffix(1)))) ?? -1 }

    func entry(_ node: Int, _ key: Int) -> Entry? {
        nodes[node].registry.entry(namespace: .default, key: self.key(key))
    }

    // MARK: One run

    /// Runs the simulation and its checks. Throws on the first violation.
    func run() throws {
        for tick in 1..<Self.length {
            now = tick
            changeGroups()
            for index in nodes.indices { try act(index) }
            try deliverPackets()
            try advanceSessions()
            if hasLateArrival { return }
        }
        try checkContexts()
        try settle()
        if !hasLateArrival { try checkEnd() }
    }

    private var isQuietSoon: Bool { now >= Self.length - 50 }

    private func changeGroups() {
        if partitionUntil <= now, random.below(100) < 2 {
            groups = groups.map { _ in random.below(2) }
            partitionUntil = now + 5 + random.below(hasLongPartitions ? 396 : Self.tombstoneTicks / 2 - 4)
        } else if partitionUntil <= now {
            groups = groups.map { _ in 0 }
        }
    }

    private func act(_ index: Int) throws {
        nodes[index].clock.advance(milliseconds: 1000)
        if now % 4 == 0 { renew(index) }
        if let receipt = nodes[index].registry.expireDue() { try after(receipt.changes, at: index) }
        guard !isQuietSoon else { return }
        // With long partitions, write rarely, so that keys stay untouched long enough for discarded tombstones to
        // matter.
        if random.below(1000) < (hasLongPartitions ? 6 : 40) { try write(index) }
        if random.below(2000) < 3 { boot(&nodes[index]) }
    }

    private func renew(_ index: Int) {
        for key in nodes[index].renewed.sorted() {
            guard let entry = entry(index, key), let lease = entry.lease,
                nodes[index].registry.lease(lease)?.ownerNode == nodes[index].registry.node
            else {
                nodes[index].renewed.remove(key)
                continue
            }
            // This cannot fail: the lease was just read, and the model is single-threaded.
            _ = try? nodes[index].registry.keepAlive(lease)
        }
    }

    private func write(_ index: Int) throws {
        let key = random.below(keyCount)
        let registry = nodes[index].registry
        let chance = random.below(100)
        guard let entry = entry(index, key), chance >= 55 else {
            let instance = InstanceAttributes(
                service: "s", id: "i\(key)", endpointType: "tcp", endpoint: "\(index) \(now)")
            let value = PutValue.registration(Registration(host: .ipv4(UInt32(now)), instance: instance))
            let lease = LeaseRequest.own(milliseconds: Int64(5 + random.below(40)) * 1000)
            let receipt = try registry.apply([
                .put(namespace: .default, key: self.key(key), value: value, lease: lease)
            ])
            nodes[index].renewed.insert(key)
            try after(receipt.changes, at: index)
            let found = self.entry(index, key)?.version
            if found != receipt.changes.last?.version { throw ModelFailure("node \(index) does not read its write") }
            return
        }
        if chance < 80 {
            nodes[index].renewed.remove(key)
            try after(registry.apply([.delete(namespace: .default, key: self.key(key))]).changes, at: index)
        } else if let lease = entry.lease, let ownerNode = registry.lease(lease)?.ownerNode {
            // Stop renewing a local lease so that it expires. Expire another node's lease as its successor would.
            nodes[index].renewed.remove(key)
            try after(registry.expire([lease], ownedBy: ownerNode).changes, at: index)
        }
    }

    // MARK: Effects of a change

    /// Records a node's changes, and gossips those that it made itself.
    func after(_ changes: [Change], at index: Int) throws {
        for change in changes {
            let key = number(ofKey: change.key)
            try note(change, key, at: index)
            guard change.version.origin == nodes[index].registry.origin else { continue }
            if change.kind == .expiry { nodes[index].renewed.remove(key) }
            // An entry that a reset removed has no operation of its own.
            guard change.current != nil || change.kind != .write else { continue }
            if history.contains(where: { $0.version.dot == change.version.dot }), fault != .reuseSequence { continue }
            history.append((key, change.version))
            if change.kind == .expiry { expired[change.version.dot] = change.previous?.version }
            guard let operation = nodes[index].registry.operation(namespace: .default, key: self.key(key)) else {
                continue
            }
            for peer in nodes.indices where peer != index {
                if random.below(100) >= lossPercent { send(.operation(operation), from: index, to: peer) }
                if fault == .claimEarly, random.below(100) < 30 {
                    let claim = Packet.Content.claim(
                        origin: change.version.origin, sequence: change.version.sequence)
                    send(claim, from: index, to: peer)
                }
            }
        }
    }

    private func send(_ content: Packet.Content, from: Int, to: Int) {
        wire.append(Packet(due: now + 1 + random.below(20), from: from, to: to, content: content))
    }

    /// Updates the bookkeeping for a key, and throws if a deleted key was resurrected.
    private func note(_ change: Change, _ key: Int, at index: Int) throws {
        let operation = nodes[index].registry.operation(namespace: .default, key: change.key)
        guard let version = operation?.version else { return }
        if version.kind == .write, let delete = nodes[index].deletes[key], version < delete {
            if !hasLongPartitions, isLate(change) {
                hasLateArrival = true
                return
            }
            throw ModelFailure("tick \(now): key \(key) came back at node \(index)")
        }
        if version.kind == .delete { nodes[index].deletes[key] = max(version, nodes[index].deletes[key] ?? version) }
        nodes[index].known[key] = max(version, nodes[index].known[key] ?? version)
        let ownerNode = change.current?.lease.flatMap { nodes[index].registry.lease($0)?.ownerNode }
        if ownerNode != nodes[index].registry.node { nodes[index].renewed.remove(key) }
    }

    /// Returns whether a write is older than the tombstone retention time.
    private func isLate(_ change: Change) -> Bool {
        let words = change.current?.instance?.endpoint.split(separator: " ") ?? []
        guard words.count == 2, let written = Int(words[1]) else { return false }
        return now - written > Self.tombstoneTicks
    }

    /// Merges operations at a node and checks the expiry rules.
    func merge(_ operations: [RemoteOperation], at index: Int) throws {
        var operations = operations
        if fault == .dropFuture { operations.removeAll { isFuture($0, at: index) } }
        let before = operations.map { entry(index, number(ofKey: $0.key)) }
        let runs = before.map { $0.map { isRenewedHere($0, at: index) } ?? false }
        try check(nodes[index].registry.merge(operations), of: operations, before: before, runs: runs, at: index)
    }

    func isFuture(_ operation: RemoteOperation, at index: Int) -> Bool {
        Int64(operation.version.hlc >> 16) > nodes[index].clock.registryClock.now.unix + 10_000
    }

    func isRenewedHere(_ entry: Entry, at index: Int) -> Bool {
        guard let lease = entry.lease, let info = nodes[index].registry.lease(lease) else { return false }
        return info.ownerNode == nodes[index].registry.node && (info.remainingMilliseconds ?? 0) > 0
    }

    func check(
        _ receipt: MergeReceipt, of operations: [RemoteOperation], before: [Entry?], runs: [Bool], at index: Int
    ) throws {
        if receipt.refused > 0 { throw ModelFailure("tick \(now): node \(index) refused operations") }
        for (operation, (entry, runs)) in zip(operations, zip(before, runs)) where operation.version.kind == .expiry {
            // If a batch has several operations on one key, their effects cannot be distinguished.
            guard operations.count(where: { $0.key == operation.key }) == 1 else { continue }
            let key = number(ofKey: operation.key)
            let isGone = self.entry(index, key) == nil
            let hasDelete = operations.contains { $0.key == operation.key && $0.version.kind == .delete }
            if let entry, isGone, !hasDelete, let expiredVersion = expired[operation.version.dot],
                entry.version.hlc > expiredVersion.hlc
            {
                throw ModelFailure("tick \(now): an expiry of key \(key) removed a later write at node \(index)")
            }
            // Only the expiry of the same write must be overridden. The expiry of a later write removes the entry even
            // if its lease is running here.
            if runs, isGone, !hasDelete, let entry, operation.version.isSameClientWrite(as: entry.version) {
                throw ModelFailure("tick \(now): the lease of key \(key) ran at node \(index) and was given up")
            }
        }
        // Removing a missing key causes no visible change, but the node knows that version from now on.
        for operation in receipt.fresh {
            let key = number(ofKey: operation.key)
            let version = operation.version
            nodes[index].known[key] = max(version, nodes[index].known[key] ?? version)
            guard version.kind == .delete else { continue }
            nodes[index].deletes[key] = max(version, nodes[index].deletes[key] ?? version)
        }
        try after(receipt.changes, at: index)
        for operation in operations where operation.version.kind == .write {
            noteSilentExpiry(of: operation, at: index)
        }
    }

    /// Records the expiry of a rewrite that reached its lease's owner too late. The owner's observers see no change.
    private func noteSilentExpiry(of write: RemoteOperation, at index: Int) {
        let (registry, key) = (nodes[index].registry, number(ofKey: write.key))
        guard let version = registry.operation(namespace: .default, key: write.key)?.version,
            version.kind == .expiry, version.origin == registry.origin, version.hlc == write.version.hlc,
            expired[version.dot] == nil
        else { return }
        history.append((key, version))
        expired[version.dot] = write.version
        nodes[index].known[key] = max(version, nodes[index].known[key] ?? version)
    }

    private func deliverPackets() throws {
        for index in nodes.indices where busyUntil[index] <= now && random.oneIn(15) {
            busyUntil[index] = now + 1 + random.below(20)
        }
        var due = wire.filter { $0.due <= now && busyUntil[$0.to] <= now }
        wire.removeAll { $0.due <= now && busyUntil[$0.to] <= now }
        due.shuffle(using: &random)
        due.removeAll { groups[$0.from] != groups[$0.to] }
        // A node merges the packets that arrived while it was busy as one batch.
        for index in nodes.indices where busyUntil[index] == now {
            let operations = due.compactMap { $0.to == index ? $0.content.operation : nil }
            guard operations.count > 1 else { continue }
            due.removeAll { $0.to == index && $0.content.operation != nil }
            batchesMerged += 1
            try merge(operations, at: index)
        }
        for packet in due {
            switch packet.content {
            case .operation(let operation): try merge([operation], at: packet.to)
            case .claim(let origin, let sequence):
                nodes[packet.to].registry.state.withLock {
                    $0.core.context.setAll(origin: origin, through: sequence)
                }
            }
        }
    }
}
