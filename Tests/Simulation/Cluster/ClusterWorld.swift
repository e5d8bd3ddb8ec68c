import Basics
import ConsulAPI
import DNSWire
import HealthChecks
import Memberlist
import RegdnsTestKit
import RegistryStore
import Replication

/// A scheduled event in the simulation.
enum SimulationEvent {
    /// The timer of a process's membership core fires.
    case wake(node: Int, boot: Int, at: Milliseconds)
    /// An injected message arrives.
    case message(node: Int, boot: Int, [UInt8])
    case tick(node: Int, boot: Int)
    case packet(from: Int, to: Int, [UInt8])
    /// A membership stream's request, response or failure.
    case request(stream: UInt64, [UInt8])
    case reply(stream: UInt64, [UInt8])
    case streamFails(UInt64)
    /// A pull's want, page or result.
    case want(pull: UInt64, [UInt8])
    case page(pull: UInt64, [UInt8])
    case pullEnds(pull: UInt64, PullOutcome)
    /// The stall timeout of a pull.
    case pullStalls(pull: UInt64, since: Int64)
    case fault(Int)
    case faultEnds(Int)
    /// A graceful leave has finished or timed out.
    case left(node: Int, boot: Int)
    case heartbeat(client: Int)
    case action
    case startWrites
    case write(writer: Int, value: Int?)
    /// Backends fail or recover, and every node corrects the stored health.
    case health
    /// The shared source changes, and every node follows it.
    case source
    case babble(Int)
    case sample
    case flush
}

/// A simulated cluster: membership cores, replicators and registries on machines with their own clocks and disks, a
/// faulty network, and clients that know the expected state. The scenario determines the whole run.
package final class ClusterWorld {
    package let scenario: ClusterScenario
    let bug: ClusterBug?
    let hooks: ClusterHooks
    let layout: KeyLayout
    let limits: RegistryLimits
    /// Microseconds since the start of the run.
    var now: Int64 = 0
    var heap = EventHeap<SimulationEvent>()
    var nodes: [ClusterNode] = []
    var numbers: [GossipAddress: Int] = [:]
    var network = ClusterNetwork()
    var streams: [UInt64: ClusterStream] = [:]
    var pulls: [UInt64: ClusterPull] = [:]
    var lastStream: UInt64 = 0
    /// The indices of the active faults in the scenario.
    var active: Set<Int> = []
    var ledger: ClusterLedger
    var clients: [ClusterClient] = []
    var writers: [ClusterWriter] = []
    var health = ClusterHealth()
    var consul = ConsulClients()
    var source = SharedSource()
    var watch = InvariantChecker()
    var timeline = ClusterTimeline()
    package var figures = ClusterStatistics()
    /// A hash of everything that was delivered.
    package var trace: UInt64 { delivered.value }
    var delivered = FNV1a()
    var violation: ClusterViolation?

    // Separate generators, so that adding a fault does not change what clients do.
    var networkRandom: SeededRandom
    var coreRandom: SeededRandom
    var clientRandom: SeededRandom
    var writerRandom: SeededRandom
    var healthRandom: SeededRandom
    var sourceRandom: SeededRandom
    var planted: BugInjector

    package init(_ scenario: ClusterScenario, bug: ClusterBug? = nil, hooks: ClusterHooks = ClusterHooks()) throws {
        self.scenario = scenario
        self.bug = bug
        self.hooks = hooks
        planted = BugInjector(bug)
        var seeds = SeededRandom(seed: scenario.seed ^ 0x5eed_c105_7e12)
        networkRandom = SeededRandom(seed: seeds.next())
        coreRandom = SeededRandom(seed: seeds.next())
        clientRandom = SeededRandom(seed: seeds.next())
        writerRandom = SeededRandom(seed: seeds.next())
        healthRandom = SeededRandom(seed: seeds.next())
        sourceRandom = SeededRandom(seed: seeds.next())
        layout = KeyLayout(prefix: "skydns", domain: try OwnerName("skydns.local"))
        var limits = RegistryLimits()
        if scenario.hasConsulChecks { limits.apis = [.consul] }
        limits.maxLeases = 1_000
        limits.feedEvents = 1_000
        limits.maxOrigins = scenario.origins
        limits.tombstoneMilliseconds = scenario.tombstones * 1_000
        if scenario.hasShortRetention { limits.permanentTombstoneMilliseconds = limits.tombstoneMilliseconds }
        self.limits = limits
        ledger = ClusterLedger(nodes: scenario.nodes, tombstoneMilliseconds: limits.tombstoneMilliseconds)
        for number in 0..<scenario.nodes {
            let node = ClusterNode(number: number)
            numbers[node.address] = number
            nodes.append(node)
        }
        makeClients()
        makeWriters()
        makeHealthWriters()
    }

    // MARK: Running

    /// Runs the scenario to its end, checking the invariants.
    ///
    /// - Returns: The first violation, if any.
    package func run() async -> ClusterViolation? {
        for (index, fault) in scenario.faults.enumerated() {
            if fault.kind == .offset || fault.kind == .drift {
                set(fault)
            } else {
                heap.insert(.fault(index), at: fault.at * 1_000)
                heap.insert(.faultEnds(index), at: fault.end * 1_000)
            }
        }
        for node in nodes { boot(node, from: nil) }
        for client in clients.indices {
            heap.insert(.heartbeat(client: client), at: 2_000_000 + Int64(clientRandom.below(3_000_000)))
        }
        if scenario.actions > 0 { heap.insert(.action, at: 6_000_000) }
        if !writers.isEmpty { heap.insert(.startWrites, at: 3_000_000) }
        if scenario.checked > 0 { heap.insert(.health, at: 3_000_000) }
        if scenario.sourced > 0 { heap.insert(.source, at: 3_000_000) }
        heap.insert(.sample, at: 500_000)
        if scenario.hasDisk { heap.insert(.flush, at: Self.flushInterval) }
        while violation == nil, !watch.isOver, let (time, event) = heap.removeFirst() {
            now = max(now, time)
            figures.events += 1
            await happen(event)
        }
        figures.finish(self)
        return violation
    }

    func fail(_ invariant: ClusterViolation.Invariant, _ text: String) {
        if violation == nil { violation = ledger.violation(invariant, now, text) }
    }

    /// Writes a line to the event log, if there is one.
    func log(_ text: @autoclosure () -> String) { hooks.log?("\(now / 1_000) \(text())") }

    func check(_ body: () throws(ClusterViolation) -> Void) {
        do throws(ClusterViolation) { try body() } catch { if violation == nil { violation = error } }
    }

    private func happen(_ event: SimulationEvent) async {
        switch event {
        case .wake(let number, let boot, let time): wake(nodes[number], boot, time)
        case .message(let number, let boot, let bytes):
            if nodes[number].process?.boot == boot { give(.message(bytes), to: nodes[number]) }
        case .tick(let number, let boot): tick(nodes[number], boot)
        case .packet(let from, let to, let bytes): deliver(from: from, to: to, bytes)
        case .request(let stream, let bytes): deliverRequest(stream, bytes)
        case .reply(let stream, let bytes): deliverReply(stream, bytes)
        case .streamFails(let stream): finish(stream, with: nil)
        case .want(let pull, let bytes): deliverWant(pull, bytes)
        case .page(let pull, let bytes): deliverPage(pull, bytes)
        case .pullEnds(let pull, let outcome): deliverEnd(pull, outcome)
        case .pullStalls(let pull, let since): stall(pull, since)
        case .fault(let index): begin(index)
        case .faultEnds(let index): end(index)
        case .left(let number, let boot):
            if nodes[number].process?.boot == boot { endProcess(nodes[number], gracefully: true) }
        case .heartbeat(let client): await heartbeat(client)
        case .action: await act()
        case .startWrites: await startWrites()
        case .write(let writer, let value): await write(value, as: writer)
        case .health: await stepHealth()
        case .source: await stepSource()
        case .babble(let index): babble(index)
        case .sample:
            sample()
            await checkAcknowledgedWrites()
        case .flush:
            for node in nodes { flush(node) }
            heap.insert(.flush, at: now + Self.flushInterval)
        }
    }

    // MARK: Processes

    /// Starts a process on a machine, optionally from persisted state.
    func boot(_ node: ClusterNode, from content: DurableContent?) {
        changeIdentityIfDue(node)
        node.boots += 1
        node.isPaused = false
        node.isLeaving = false
        node.inbox = []
        node.setClock(now)
        let origin = planted.origin(for: node, fresh: coreRandom.next())
        let registry = Registry(
            layout: layout, node: node.name, origin: origin, limits: limits, clock: node.registryClock)
        hooks.made(registry, bug)
        let observer = ClusterObserver()
        if let content { restore(content, into: registry, on: node) }
        node.disk.nodeName = node.name
        if scenario.hasDisk { registry.startJournal(maxCount: 100_000, isFullSnapshot: true) }
        var core = CoreSettings(
            name: NodeName(node.name), address: node.address, meta: metadata(origin: origin),
            dialect: scenario.isSerf ? .serf : .plain, timing: scenario.timing.gossip)
        core.reclaimAfter = core.timing.gossipToDead
        core.followsAddresses = true
        core.leaveTimeout = 2_000
        let member = SimulatedNode(settings: core, security: security)
        var settings = ReplicatorSettings(node: node.name, expectsPeers: true)
        settings.maxQueuedBytes = scenario.queue
        settings.announcedBytesPerSecond = scenario.rate
        settings.preservation = planted.rules(scenario.rules)
        let replicator = Replicator(settings, registry: registry, now: node.moment)
        let process = ClusterProcess(
            member: member, replicator: replicator, registry: registry, observer: observer, boot: node.boots,
            startedAt: now, adoptions: node.disk.adoptions)
        if scenario.usesAPIs || scenario.hasConsulChecks {
            let apis = ClusterAPIServer(
                registry, on: node, membership: scenario.hasConsulChecks ? process.membership : nil)
            (process.apis, process.agent) = (apis, scenario.hasConsulChecks ? AgentStepper(apis.consul) : nil)
        }
        startHealthMonitor(of: process, on: node)
        if scenario.sourced > 0 { process.source = SourceConnection(registry, clock: node.registryClock, bug: bug) }
        node.process = process
        ledger.begin(node.number, boot: node.boots, registry, isEmpty: content == nil)
        registry.addObserver(observer)
        _ = observer.take()
        give(.start, to: node)
        give(.join(nodes.prefix(scenario.seeds).filter { $0 !== node }.map(\.address)), to: node)
        heap.insert(
            .tick(node: node.number, boot: node.boots),
            at: now + Int64(coreRandom.below(Int(scenario.tick) * 1_000)))
    }

    /// Returns metadata of the scenario's size. Like a server's tags, it is different for each process.
    private func metadata(origin: UInt64) -> [UInt8] {
        let text = "o=\(String(origin, radix: 16)),role=regdns,rd=1-1,v=0.2.0,c=1,h=1,r=1,a=8080,m=128,k=5f3a9c01,"
        return Array(repeatElement(text.utf8, count: CoreSettings.maxMetaBytes / 64).joined().prefix(scenario.metadata))
    }

    private var security: GossipSecurity {
        guard scenario.isSealed, let key = GossipKey(bytes: Array(0..<16)) else { return GossipSecurity() }
        return GossipSecurity(keys: KeyRing([key])) ?? GossipSecurity()
    }

    /// Terminates a machine's process and everything it had in progress.
    func endProcess(_ node: ClusterNode, gracefully: Bool) {
        if gracefully { flush(node) }
        drain(node)
        if !gracefully { node.crashedBoots.insert(node.boots) }
        if let ledger = node.process?.membership.adoptions {
            node.disk.adoptions =
                ledger.rows.isEmpty ? nil : .init(formerNode: ledger.formerNode, resuming: ledger.rows)
        }
        node.process = nil
        node.isPaused = false
        node.isLeaving = false
        node.inbox = []
        breakPulls(of: node.number)
    }

    /// The microseconds between journal writes.
    static let flushInterval: Int64 = 100_000

    func flush(_ node: ClusterNode) {
        guard scenario.hasDisk, let process = node.running else { return }
        node.setClock(now)
        if let group = process.registry.takeCommitGroup(),
            group.isFullSnapshot || group.changeCount > 0 || now % 1_000_000 == 0
        {
            node.disk.write(group, now: now)
        }
    }

    // MARK: Driving a process

    private func wake(_ node: ClusterNode, _ boot: Int, _ time: Milliseconds) {
        guard let process = node.running, process.boot == boot, process.wake == time else { return }
        node.setClock(now)
        // A timer never fires before the machine's own clock, which may run slow, has reached its time.
        guard node.clock.now >= time else {
            return heap.insert(.wake(node: node.number, boot: boot, at: time), at: now + 1_000)
        }
        give(.timer, to: node)
    }

    private func tick(_ node: ClusterNode, _ boot: Int) {
        guard let process = node.process, process.boot == boot else { return }
        guard !node.isPaused else {
            node.hasMissedTick = true
            return
        }
        let late = node.late > 0 ? Int64(networkRandom.below(Int(node.late) * 1_000)) : 0
        heap.insert(.tick(node: node.number, boot: boot), at: now + scenario.tick * 1_000 + late)
        step(node)
    }

    /// Runs one tick of the replicator without scheduling the next.
    func step(_ node: ClusterNode) {
        guard let process = node.running else { return }
        if !scenario.hasEqualClocks { reportWritablePeers(to: node, process) }
        if let rules = scenario.rules {
            node.setClock(now)
            process.keeping.beforeTick(process.registry)
            give(.tick, to: node)
            checkPreservation(of: node, process, rules)
        } else {
            give(.tick, to: node)
        }
        if let pause = process.replicator.unsyncedPause {
            process.registry.markCurrent(at: node.moment.monotonic, unsyncedPause: pause)
        }
    }

    /// Feeds an event to the membership core and performs its effects.
    func give(_ event: CoreEvent, to node: ClusterNode) {
        guard let process = node.running else { return }
        node.setClock(now)
        let effects = process.member.core.step(planted.heard(event, at: node), now: node.clock.now, random: &coreRandom)
        var hasSeenMembers = false
        for effect in effects where node.process === process {
            switch effect {
            case .notify(.joined), .notify(.updated), .notify(.left), .notify(.failed):
                // One push/pull can change hundreds of members, and the core already has all the changes.
                if !hasSeenMembers { lookAtMembers(of: node, process) }
                hasSeenMembers = true
            case .notify(.reachableByStreamOnly(let name)): give(.packetsLost(peer: "\(name)"), to: node)
            case .notify(.standingChanged(let standing)): give(.standing(standing), to: node)
            default: perform(effect, of: node, process)
            }
        }
    }

    private func perform(_ effect: CoreEffect, of node: ClusterNode, _ process: ClusterProcess) {
        switch effect {
        case .send(let packet): send(packet, from: node)
        case .dialPing(let dial, let address, let ping, let deadline):
            open(.ping(ping), ping: ping, dial: dial, from: node, to: address, deadline: deadline)
        case .dialPushPull(let dial, let address, let state, let deadline):
            open(.pushPull(state), ping: nil, dial: dial, from: node, to: address, deadline: deadline)
        case .answer(let stream, let message): answer(stream, message, from: node)
        case .close(let stream): heap.insert(.streamFails(stream), at: now + latency(0, 0))
        case .notify(let notice): take(notice, of: node, process)
        case .wake(let time):
            process.wake = time
            let pause = max(0, time - node.clock.now) * 1_000
            heap.insert(.wake(node: node.number, boot: process.boot, at: time), at: now + pause)
        }
    }

    private func take(_ notice: CoreNotification, of node: ClusterNode, _ process: ClusterProcess) {
        switch notice {
        case .userMessage(let bytes, _): receive(bytes, at: node)
        case .leaveDone: heap.insert(.left(node: node.number, boot: process.boot), at: now)
        default: break
        }
    }

    private func lookAtMembers(of node: ClusterNode, _ process: ClusterProcess) {
        var names: [String] = []
        let own = NodeName(node.name)
        for member in process.member.core.members where !member.state.isDeadOrLeft && member.name != own {
            names.append(member.name.description)
        }
        guard names != process.peers else { return }
        let removed = Set(process.peers).subtracting(names)
        for name in removed { process.removedAt[name] = now }
        planted.left(removed, process)
        process.peers = names
        log("n\(node.number) sees \(names)")
        let heard = planted.peers(names, of: node, process)
        if let rules = scenario.rules {
            node.setClock(now)
            process.keeping.sawPeers(heard, rules, now: node.moment.monotonic)
        }
        give(.peers(heard), to: node)
    }

    /// Feeds an event to the replicator and performs its effects.
    func give(_ event: ReplicatorEvent, to node: ClusterNode) {
        guard let process = node.running else { return }
        node.setClock(now)
        let effects = process.replicator.step(event, now: node.moment, random: &coreRandom)
        if process.readyAt == nil, process.isReady { planted.becameReady(process) }
        drain(node)
        checkReadiness(of: node)
        for effect in effects where node.process === process {
            switch effect {
            case .send(let bytes, let name):
                for bytes in planted.outgoing(bytes, from: node, to: name, self) {
                    give(.send(bytes, to: NodeName(name)), to: node)
                }
                if process.member.core.counters.messagesTooLong > 0 {
                    fail(.bounds, "n\(node.number) dropped its own frame of \(bytes.count) bytes")
                }
            case .pull(let id, let peer, let isRepair):
                log("n\(node.number) pulls from \(peer)")
                beginPull(id, at: node, from: peer, isRepair: isRepair)
            }
        }
    }

    private func receive(_ bytes: [UInt8], at node: ClusterNode) {
        if bug != .oldBatches || Self.isRenew(bytes) { network.record(bytes, to: node.number) }
        for bytes in planted.incoming(bytes, at: node, self) { give(.message(bytes), to: node) }
    }

    /// Whether a frame carries heartbeats.
    private static func isRenew(_ bytes: [UInt8]) -> Bool { bytes.count > 2 && bytes[2] == 4 }

    /// Checks and records the registry's changes since the last call.
    func drain(_ node: ClusterNode, isRequested: Bool = false) {
        guard let process = node.process else { return }
        let batches = process.observer.take()
        let records = batches.flatMap(\.changes).filter { $0.namespace.kind == .health }
        let newDrains = records.compactMap { DrainRecord.Target(key: $0.key) }
        for batch in batches {
            for change in batch.changes where change.contentChanged || change.hasNewVersion {
                let key = String(decoding: change.key, as: UTF8.self)
                log("n\(node.number) \(key) \(change.version.brief)\(change.healthText)")
                checkHealth(after: change, at: node, process, newDrains: newDrains, isRequested: isRequested)
                checkHealing(after: change, at: node, process)
                checkSource(after: change, at: node)
                if change.kind == .expiry {
                    noteExpiry(of: change.previous)
                    if change.version.origin == process.origin {
                        if scenario.preservation > 0, let expired = change.previous, expired.lease != nil {
                            process.keeping.expired.append(expired)
                        }
                        checkExpiry(of: change.key, change.previous?.version, by: node, process)
                    } else {
                        checkGivenUp(change, by: node, process)
                        if change.previous?.version.isSameClientWrite(as: change.version) == false {
                            process.supersededAt[change.key] = now
                        }
                    }
                }
                check { () throws(ClusterViolation) in
                    try ledger.note(
                        change, at: node.number, boot: process.boot, origin: process.origin, isRequested: isRequested,
                        now: now)
                }
            }
        }
    }
}
