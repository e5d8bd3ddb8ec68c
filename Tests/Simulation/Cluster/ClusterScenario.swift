package import Memberlist
import RegdnsTestKit
import RegistryStore
package import Replication

/// The complete input of a run. `draw` generates one from a seed, and `text` serialises it for replay.
package struct ClusterScenario: Hashable, Sendable {
    package enum Timing: String, CaseIterable, Sendable {
        case lan, fast, local

        package var gossip: GossipTiming {
            switch self {
            case .lan: .lan
            case .fast: .fast
            case .local: .local
            }
        }
    }

    package var seed: UInt64
    package var nodes = 3
    /// The number of nodes, from the first, that every node joins.
    package var seeds = 64
    /// The size in bytes of each node's gossip metadata, which affects only the traffic.
    package var metadata = 0
    package var timing = Timing.fast
    package var isSerf = false
    package var isSealed = false
    /// Milliseconds between ticks.
    package var tick: Int64 = 100
    /// The median one-way latency in microseconds.
    package var latency: Int64 = 500
    /// The standard deviation of the latency's logarithm, in hundredths.
    package var jitter: Int64 = 50
    /// The durations of the fault-free start and of the fault phase, in milliseconds.
    package var warmUp: Int64 = 8_000
    package var chaos: Int64 = 60_000
    /// The tombstone retention time in seconds.
    package var tombstones: Int64 = 86_400
    /// The limit on the origins in a causal context.
    package var origins = RegistryLimits().maxOrigins
    /// Whether nodes persist their state.
    package var hasDisk = true
    /// The number of operations per sync page.
    package var page = 64
    /// The announcement queue limit in bytes, and the announcement rate limit in bytes per second.
    package var queue = 8 << 20
    package var rate = 65_536
    /// The numbers of clients with one instance that renew by heartbeat, and by repeating the put.
    package var renewing = 4
    package var putting = 3
    /// The numbers of keys without a lease, granted leases with three keys each, and keys written concurrently at
    /// several nodes.
    package var permanent = 3
    package var granted = 1
    package var contested = 1
    /// Clients that each write one resource through one API at random nodes. With any of them, the clients above use
    /// the APIs too.
    package var writers = 0
    /// The number of instances with a health check. With any of them, there are drains too.
    package var checked = 0
    /// Whether backends also hang, have paths that stall, are on a container bridge, and are registered repeatedly.
    package var hasVariedBackends = false
    /// Whether a run with checked instances also has a Consul TTL check and a node check.
    package var hasConsulChecks = false
    /// The number of objects in a source that all nodes follow.
    package var sourced = 0
    /// The lease duration in milliseconds.
    package var lease: Int64 = 9_000
    /// The number of client actions per minute, excluding heartbeats.
    package var actions = 60
    /// The preservation window in milliseconds. 0 turns preservation off.
    package var preservation: Int64 = 0
    /// The maximum preservation time in milliseconds, after which leases expire gradually.
    package var preservedMax: Int64 = 20_000
    package var faults: [ClusterFault] = []

    package init(seed: UInt64) { self.seed = seed }

    /// When the fault phase ends.
    package var calmAt: Int64 { warmUp + chaos }

    /// Whether all clocks show the same time.
    package var hasEqualClocks: Bool { !faults.contains { [.offset, .drift, .jump].contains($0.kind) } }

    /// An upper limit, in milliseconds, of the difference between any two clocks during a run.
    var clockSkew: Int64 {
        faults.reduce(2) { sum, fault in
            switch fault.kind {
            case .offset, .jump: sum + abs(fault.amount)
            case .drift: sum + abs(fault.amount) * calmAt / 1_000_000 + 1
            default: sum
            }
        }
    }

    var usesAPIs: Bool { writers > 0 }

    /// Whether tombstones expire within a run. Permanent entries then have the same retention as leased ones.
    var hasShortRetention: Bool { tombstones < 1_000 }

    /// The preservation rules, if enabled, with thresholds lowered for the small number of leases.
    package var rules: Preservation? {
        guard preservation > 0 else { return nil }
        var rules = Preservation()
        rules.window = preservation
        rules.max = preservedMax
        rules.minLeases = 1
        rules.minInstances = 2
        return rules
    }

    // MARK: Generating

    /// Generates a scenario with a random subset of the faults.
    package static func draw(seed: UInt64) -> ClusterScenario {
        var drawn = drawWithoutAPIs(seed: seed)
        var random = SeededRandom(seed: seed ^ 0xa915_01dd_15c5)
        drawn.writers = ClusterResource.API.allCases.count
        if drawn.hasDisk, random.oneIn(3) { drawn.drawOldDisks(&random) }
        if !random.oneIn(3) { (drawn.checked, drawn.hasVariedBackends) = (SimulatedBackend.Kind.allCases.count, true) }
        if drawn.checked > 0, random.oneIn(4) { drawn.drawRollingRestart(&random) }
        if random.oneIn(2) { drawn.drawIdentityChanges(.readdress, &random) }
        if drawn.hasDisk, random.oneIn(4) { drawn.drawClone(&random) }
        if random.oneIn(3) { drawn.drawIdentityChanges(.rename, &random) }
        if drawn.preservation == 0, !random.oneIn(3) { drawn.sourced = 4 }
        // Preservation would retain an expired heartbeat.
        drawn.hasConsulChecks = drawn.checked > 0 && drawn.preservation == 0
        return drawn
    }

    /// The same scenario without writers, checks and old disks, in which clients call the store directly.
    package static func drawWithoutAPIs(seed: UInt64) -> ClusterScenario {
        var random = SeededRandom(seed: seed)
        var drawn = ClusterScenario(seed: seed)
        drawn.nodes = random.oneIn(40) ? 8 + random.below(9) : 3 + [0, 0, 0, 1, 1, 2, 2, 3, 4][random.below(9)]
        drawn.timing = [.lan, .fast, .fast, .local][random.below(4)]
        drawn.isSerf = random.oneIn(8)
        drawn.isSealed = random.oneIn(4)
        drawn.tick = Int64([50, 75, 100, 100][random.below(4)])
        drawn.latency = Int64([150, 500, 2_000, 10_000, 40_000][random.below(5)])
        drawn.jitter = Int64([10, 50, 100][random.below(3)])
        drawn.warmUp = 6_000
        drawn.chaos = 30_000 + Int64(random.below(31)) * 1_000
        drawn.tombstones = random.oneIn(3) ? 20 + Int64(random.below(30)) : 86_400
        drawn.hasDisk = !random.oneIn(4)
        drawn.page = [1, 3, 16, 1_024][random.below(4)]
        if random.oneIn(6) { drawn.queue = 1_500 }
        if random.oneIn(6) { drawn.rate = 3_000 }
        drawn.renewing = 1 + random.below(6)
        drawn.putting = random.below(5)
        drawn.permanent = random.below(5)
        drawn.granted = random.below(3)
        drawn.contested = random.below(3)
        drawn.lease = Int64([6_000, 9_000, 15_000][random.below(3)])
        drawn.actions = [10, 30, 60, 150][random.below(4)]
        if drawn.hasShortRetention {
            // Make tombstones expire while faults are active.
            drawn.chaos += 30_000
            drawn.actions = max(drawn.actions, 60)
        }
        drawn.drawFaults(&random)
        drawn.drawPreservation()
        return drawn
    }

    /// Enables preservation in half of the runs. It uses its own generator, so the rest of the scenario is unchanged
    /// except for the tombstone retention.
    ///
    /// The retention must be long because the quiet phase is. After a quiet minute, digests go to a random peer only
    /// every 10 s, and a node with a 30 s retention would wrongly conclude that it had been isolated.
    private mutating func drawPreservation() {
        var random = SeededRandom(seed: seed ^ 0x9e5e_4e_71)
        guard random.oneIn(2) else { return }
        tombstones = 86_400
        preservation = [2_000, 4_000, 6_000][random.below(3)]
        preservedMax = [8_000, 15_000, 20_000][random.below(3)]
        renewing += random.below(5)
        putting += random.below(4)
        for _ in 0..<random.below(3) {
            let length = lease + Int64(random.below(20_000))
            let at = warmUp + Int64(random.below(Int(max(1, chaos - length))))
            faults.append(
                ClusterFault(
                    .silence, at: at, length: min(length, calmAt - at), node: random.below(nodes),
                    amount: Int64(random.below(2))))
        }
        sortFaults()
    }

    /// One old node among current ones, all nodes old, or one old node that empty ones join later.
    private mutating func drawOldDisks(_ random: inout SeededRandom) {
        let at = warmUp + 4_000 + Int64(random.below(Int(chaos) - 24_000))
        let node = random.below(nodes)
        let variant = random.below(3)
        if variant == 0 {
            faults.append(ClusterFault(.oldDisk, at: at, length: 1_000 + Int64(random.below(19_000)), node: node))
        } else {
            faults.append(ClusterFault(.outage, at: at, length: 3_000))
        }
        for empty in 0..<nodes where variant == 2 && empty != node {
            faults.append(ClusterFault(.crash, at: at - 1, length: 3_000 + Int64(random.below(16_000)), node: empty))
        }
        sortFaults()
    }

    /// Restarts one node after another cleanly, until the fault phase ends.
    private mutating func drawRollingRestart(_ random: inout SeededRandom) {
        let (downtime, pause) = (3_000 + Int64(random.below(6_000)), 2_000 + Int64(random.below(8_000)))
        var at = calmAt - downtime
        for node in Array(0..<nodes).shuffled(using: &random) where at >= warmUp {
            faults.append(ClusterFault(.leave, at: at, length: downtime, node: node))
            at -= downtime + pause
        }
        sortFaults()
    }

    mutating func sortFaults() { faults.sort { ($0.at, $0.text) < ($1.at, $1.text) } }

    private mutating func drawFaults(_ random: inout SeededRandom) {
        // One run in twelve has no faults, so the limits for a healthy cluster are checked from the start.
        guard !random.oneIn(12) else { return }
        // These are drawn separately.
        let all = ClusterFault.Kind.allCases.filter {
            ![.silence, .oldDisk, .outage, .readdress, .rename, .clone].contains($0)
        }
        var kinds = all.filter { _ in random.oneIn(4) }
        if kinds.isEmpty { kinds = [all[random.below(all.count)]] }
        for kind in kinds {
            switch kind {
            case .loss, .duplicate, .flip, .babble: drawNetworkFault(kind, &random)
            case .gone:
                // Only larger clusters lose a node for good, so that enough remain.
                if nodes > 3 { drawTimedFault(kind, &random) }
            case .offset, .drift:
                for node in 0..<nodes where random.oneIn(2) { drawClock(kind, of: node, &random) }
            default:
                for _ in 0..<1 + random.below(3) { drawTimedFault(kind, &random) }
            }
        }
        sortFaults()
    }

    /// Generates a network fault that lasts until the fault phase ends.
    private mutating func drawNetworkFault(_ kind: ClusterFault.Kind, _ random: inout SeededRandom) {
        var fault = ClusterFault(kind, at: 0, length: calmAt)
        switch kind {
        case .loss: fault.amount = Int64([5, 10, 20, 30, 40][random.below(5)])
        case .duplicate: fault.amount = 5 + Int64(random.below(30))
        case .flip: fault.amount = 1 + Int64(random.below(5))
        default:
            fault.amount = 5
            fault.length += 60_000
        }
        faults.append(fault)
    }

    private mutating func drawClock(_ kind: ClusterFault.Kind, of node: Int, _ random: inout SeededRandom) {
        let amount: Int64
        if kind == .drift {
            amount = Int64(random.below(1_001)) - 500
        } else {
            // Usually below the skew at which writes are fenced.
            amount = random.oneIn(6) ? Int64(random.below(180_001)) - 90_000 : Int64(random.below(6_001)) - 3_000
        }
        faults.append(ClusterFault(kind, at: 0, length: calmAt, node: node, amount: amount))
    }

    private mutating func drawTimedFault(_ kind: ClusterFault.Kind, _ random: inout SeededRandom) {
        // Usually shorter than the tombstone retention, beyond which a node has to rejoin.
        let longest = hasShortRetention && !random.oneIn(4) ? tombstones * 500 : 30_000
        let length = Int64(100 + random.below(Int(random.oneIn(3) ? 3_000 : longest)))
        let at = warmUp + Int64(random.below(Int(chaos - min(length, chaos - 1_000))))
        let node = random.below(nodes)
        let other = (node + 1 + random.below(nodes - 1)) % nodes
        var fault = ClusterFault(kind, at: at, length: length, node: node, other: other)
        switch kind {
        case .split: fault.amount = Int64(1 + random.below((1 << nodes) - 2))
        case .slow: fault.amount = Int64(50 + random.below(450))
        case .stop: fault.amount = Int64(random.below(2))
        case .late: fault.amount = Int64(100 + random.below(2_000))
        case .jump:
            let amount = Int64([400, 2_000, 90_000, 3_600_000][random.below(4)])
            fault.amount = random.oneIn(2) ? amount : -amount
        default: break
        }
        faults.append(fault)
    }
}

// MARK: Text

extension ClusterScenario {
    /// A one-line form that `init(text:)` parses.
    package var text: String {
        var words = numbers.map { "\($0.name)=\(self[keyPath: $0.path])" }
        words += ["timing=\(timing.rawValue)", "serf=\(isSerf)", "sealed=\(isSealed)", "disk=\(hasDisk)"]
        words += ["varied=\(hasVariedBackends)", "consul=\(hasConsulChecks)"]
        words.append("faults=" + faults.map(\.text).joined(separator: ";"))
        return "seed=\(seed) " + words.joined(separator: " ")
    }

    /// Returns nil if the text is not a valid scenario.
    package init?(text: String) {
        self.init(seed: 0)
        for word in text.split(separator: " ") {
            let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map { String($0) }
            guard parts.count == 2, read(parts[0], parts[1]) else { return nil }
        }
        guard (2...1_000).contains(nodes), seeds > 0, origins > 0, (0...CoreSettings.maxMetaBytes).contains(metadata),
            tick > 0,
            lease > 0, page > 0, latency > 0, chaos >= 0, warmUp >= 0,
            writers >= 0, checked >= 0, sourced >= 0, preservation >= 0, preservedMax >= 0,
            faults.allSatisfy({ $0.node < nodes && $0.other < nodes })
        else { return nil }
    }

    private mutating func read(_ name: String, _ value: String) -> Bool {
        if let number = numbers.first(where: { $0.name == name }) {
            guard let read = Int64(value) else { return false }
            self[keyPath: number.path] = read
            return true
        }
        switch name {
        case "seed": return UInt64(value).map { seed = $0 } != nil
        case "timing": return Timing(rawValue: value).map { timing = $0 } != nil
        case "serf": return Bool(value).map { isSerf = $0 } != nil
        case "sealed": return Bool(value).map { isSealed = $0 } != nil
        case "disk": return Bool(value).map { hasDisk = $0 } != nil
        case "varied": return Bool(value).map { hasVariedBackends = $0 } != nil
        case "consul": return Bool(value).map { hasConsulChecks = $0 } != nil
        case "faults":
            let read = value.split(separator: ";").map { ClusterFault(text: String($0)) }
            faults = read.compactMap { $0 }
            return faults.count == read.count
        default: return false
        }
    }

    private typealias Number = (name: String, path: WritableKeyPath<ClusterScenario, Int64>)

    private var numbers: [Number] {
        [
            ("nodes", \.nodes.wide), ("tick", \.tick), ("latency", \.latency), ("jitter", \.jitter),
            ("warmup", \.warmUp), ("chaos", \.chaos), ("tombstones", \.tombstones), ("page", \.page.wide),
            ("queue", \.queue.wide), ("rate", \.rate.wide), ("renewing", \.renewing.wide),
            ("putting", \.putting.wide), ("permanent", \.permanent.wide), ("granted", \.granted.wide),
            ("contested", \.contested.wide), ("lease", \.lease), ("actions", \.actions.wide),
            ("writers", \.writers.wide), ("preservation", \.preservation), ("preservedmax", \.preservedMax),
            ("checked", \.checked.wide), ("seeds", \.seeds.wide), ("metadata", \.metadata.wide),
            ("origins", \.origins.wide), ("sourced", \.sourced.wide),
        ]
    }
}

extension Int {
    /// Lets all numeric fields share one key path type.
    fileprivate var wide: Int64 {
        get { Int64(self) }
        set { self = Int(clamping: newValue) }
    }
}
