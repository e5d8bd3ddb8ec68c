import ConsulAPI
import DNSWire
import HealthChecks
import Memberlist
import RegdnsTestKit
import RegistryStore
import Replication
import Synchronization

/// A simulated machine with its clocks, disk and process.
final class ClusterNode {
    let number: Int
    var name: String
    var address: GossipAddress
    let clock = VirtualClock()
    let registryClock: RegistryClock
    /// How fast the clocks run, in parts per million above nominal.
    var drift: Int64 = 0
    var process: ClusterProcess?
    var boots = 0
    var disk = ClusterDisk()
    var isPaused = false
    var hasMissedTick = false
    /// When the process last resumed from a pause, in microseconds.
    var resumedAt: Int64 = 0
    /// The input that arrived while the process was paused.
    var inbox: [SimulationEvent] = []
    /// The maximum tick delay in milliseconds.
    var late: Int64 = 0
    var isLeaving = false
    /// The index of the last fault that stopped or paused the process.
    var trouble: Int?
    /// The persisted state of a stopped process.
    var persisted: DurableContent?
    /// The boot numbers of the processes that crashed.
    var crashedBoots: Set<Int> = []

    init(number: Int) {
        self.number = number
        name = "n\(number)"
        address = GossipNetwork.address(number)
        registryClock = clock.registryClock
    }

    /// The time on this machine's clocks.
    var moment: Moment {
        Moment(monotonic: registryClock.monotonicMilliseconds(), unix: registryClock.unixMilliseconds())
    }

    /// Advances the clocks to match a simulation time in microseconds.
    func setClock(_ now: Int64) {
        let local = 1_000_000 + (now + now / 1_000 * drift / 1_000) / 1_000
        if local > clock.now { clock.advance(milliseconds: local - clock.now) }
    }

    /// The process, if it exists and is not paused.
    var running: ClusterProcess? { isPaused ? nil : process }
}

/// A regdns process without sockets.
final class ClusterProcess {
    /// The membership core and its codec.
    var member: SimulatedNode
    var replicator: Replicator
    let registry: Registry
    let observer: ClusterObserver
    let membership: NodeMembership
    let probes = SimulatedProbes()
    /// Nil unless the scenario has checked instances.
    var monitor: HealthMonitor?
    /// Nil unless the scenario has Consul checks.
    var agent: AgentStepper?
    /// Nil unless the scenario has a shared source.
    var source: SourceConnection?
    /// When its health monitor last saw each peer as failed or left, in microseconds.
    var missedAt: [String: Int64] = [:]
    /// When gossip last removed each peer. The peer can be back before the health monitor's next step.
    var removedAt: [String: Int64] = [:]
    /// Nil unless the scenario uses the APIs.
    var apis: ClusterAPIServer?
    /// The boot number on its machine, starting at 1.
    let boot: Int
    let origin: UInt64
    var peers: [String] = []
    var wake: Milliseconds?
    /// When it started and became ready, in microseconds.
    let startedAt: Int64
    var readyAt: Int64?
    /// Each peer's causal context when it first served this node during bootstrap.
    private(set) var snapshots: [(node: String, boot: Int, context: CausalContext)] = []
    /// When it last read its peers' tags, and since when it has been fenced with no writable peer, in microseconds.
    var tagsReadAt: Int64 = 0
    var strandedSince: Int64?
    /// When an entry was last removed here by the expiry of a later write that this process never received.
    var supersededAt: [[UInt8]: Int64] = [:]
    /// The model that checks its lease preservation.
    var keeping = PreservationModel()

    init(
        member: SimulatedNode, replicator: Replicator, registry: Registry, observer: ClusterObserver, boot: Int,
        startedAt: Int64, adoptions: AdoptionLedger?
    ) {
        self.member = member
        self.replicator = replicator
        self.registry = registry
        self.observer = observer
        self.boot = boot
        self.startedAt = startedAt
        origin = registry.origin
        membership = .shared(by: registry, resuming: adoptions)
    }

    deinit { registry.removeObservers() }

    var isReady: Bool { replicator.phase == .ready }

    /// Records a peer's causal context when it first serves this process during bootstrap.
    func note(_ process: ClusterProcess, of other: ClusterNode) {
        guard readyAt == nil else { return }
        if let position = snapshots.firstIndex(where: { $0.node == other.name }) {
            guard snapshots[position].boot != process.boot else { return }
            snapshots.remove(at: position)
        }
        snapshots.append((other.name, process.boot, process.registry.context()))
    }

    var isFenced: Bool { if case .fence = replicator.clockVerdict { true } else { false } }

    /// What the process advertises to its peers.
    var capabilities: NodeCapabilities {
        var capabilities = NodeCapabilities()
        capabilities.isReady = isReady
        capabilities.isFenced = isFenced
        return capabilities
    }

    /// Returns whether the DNS server would resolve the entry.
    func answers(_ key: [UInt8], now: Int64) -> Bool {
        guard let entry = registry.entry(namespace: .default, key: key) else { return false }
        guard entry.lease != nil else { return true }
        let deadline = registry.deadlines.deadline(entry.deadlineSlot)
        return deadline < 0 || deadline > now
    }
}

/// Buffers a registry's changes until the simulator drains them.
final class ClusterObserver: RegistryObserver {
    private let batches = Mutex<[ChangeBatch]>([])

    func registryDidChange(_ batch: ChangeBatch) { batches.withLock { $0.append(batch) } }

    func registryDidRestamp(_ changes: [Change]) { registryDidChange(ChangeBatch(revision: 0, changes: changes)) }

    func take() -> [ChangeBatch] {
        batches.withLock { batches in
            guard !batches.isEmpty else { return [] }
            defer { batches = [] }
            return batches
        }
    }
}

/// A simulated data directory.
struct ClusterDisk {
    private struct Row {
        var entry: DurableEntry?
        var tombstone: DurableTombstone?
    }

    /// The name of the node that last started on it.
    var nodeName: String?
    /// What the last process had adopted from a former name, like the server's `AdoptionFile`.
    var adoptions: AdoptionLedger?
    private var rows: [EntryKey: Row] = [:]
    private var leases: [LeaseID: DurableLease] = [:]
    private var origins: [UInt64: DurableOrigin] = [:]
    private var repeatedWrites: [EntryKey: UInt64] = [:]
    private var bases: [Dot: Dot] = [:]
    private var clock: DurableClock?
    /// The writes that are not yet synced, oldest first.
    private var waiting: [(at: Int64, group: CommitGroup)] = []

    /// The microseconds until a write is synced.
    static let syncInterval: Int64 = 1_000_000

    mutating func write(_ group: CommitGroup, now: Int64) {
        waiting.append((now, group))
        sync(before: now - Self.syncInterval)
    }

    private mutating func sync(before time: Int64) {
        let count = waiting.prefix { $0.at < time }.count
        for (_, group) in waiting.prefix(count) { fill(group) }
        waiting.removeFirst(count)
    }

    private mutating func fill(_ group: CommitGroup) {
        if group.isFullSnapshot { (rows, leases, repeatedWrites, bases) = ([:], [:], [:], [:]) }
        for (dot, base) in group.bases { bases[dot] = base }
        for (key, time) in group.repeatedWrites { repeatedWrites[key] = time == 0 ? nil : time }
        var notes: [EntryKey: JournalRecord] = [:]
        for note in group.notes { notes[EntryKey(note.entry.namespace, note.entry.key)] = note }
        var tombstones: [EntryKey: Tombstone] = [:]
        for tombstone in group.tombstones { tombstones[EntryKey(tombstone.namespace, tombstone.key)] = tombstone }
        for (key, note) in notes { rows[key] = row(note, tombstones[key], group.now) }
        for (key, tombstone) in tombstones where notes[key] == nil { rows[key] = row(nil, tombstone, group.now) }
        for tombstone in group.forgotten {
            let key = EntryKey(tombstone.namespace, tombstone.key)
            if rows[key]?.tombstone?.version == tombstone.version { rows[key] = nil }
        }
        for lease in group.leases { leases[lease.id] = lease }
        for id in group.endedLeases { leases[id] = nil }
        origins = [:]
        for origin in Set(group.context.origins.keys).union(group.floors.keys) {
            let known = group.context.origins[origin]
            origins[origin] = DurableOrigin(
                head: known?.head ?? 0, gaps: known?.gaps ?? [], floor: group.floors[origin] ?? 0)
        }
        clock = group.clock
    }

    private func row(_ note: JournalRecord?, _ tombstone: Tombstone?, _ now: Moment) -> Row? {
        if case .put(let entry, let lease)? = note { return Row(entry: DurableEntry(entry, ownLease: lease)) }
        guard let tombstone, tombstone.version >= note?.entry.version ?? tombstone.version else { return nil }
        let retained = DurableTombstone(
            namespace: tombstone.namespace, key: tombstone.key, version: tombstone.version,
            removedAt: now.unix - max(0, now.monotonic - tombstone.removedAt), wasLeased: tombstone.wasLeased)
        return Row(tombstone: retained)
    }

    /// Returns what a restarted process reads. After a power loss, unsynced writes are gone.
    mutating func read(losesPower: Bool, now: Int64) -> DurableContent {
        sync(before: losesPower ? now - Self.syncInterval : .max)
        waiting = []
        var content = DurableContent()
        let sorted = rows.sorted { a, b in
            a.key.namespace == b.key.namespace
                ? a.key.key.lexicographicallyPrecedes(b.key.key) : a.key.namespace < b.key.namespace
        }
        content.entries = sorted.compactMap(\.value.entry)
        content.tombstones = sorted.compactMap(\.value.tombstone)
        content.leases = leases.values.sorted { $0.id < $1.id }
        content.repeatedWrites = repeatedWrites
        content.bases = bases
        content.origins = origins
        content.clock = clock
        return content
    }
}
