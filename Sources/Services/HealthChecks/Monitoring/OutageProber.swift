import RegistryStore
import Synchronization

/// Keeps the health in this node's responses current while its external store is down or refuses writes.
///
/// It shows the results of this node's own checks, and probes the instances of other nodes too. No other node can
/// confirm a failure, so silence counts only with evidence that this node's network is not the cause. An agent's checks
/// may be meant to pass only from its own machine, so their failures always need that evidence.
struct OutageProber {
    private static let stepMilliseconds: Int64 = 500
    /// A shorter outage is not worth every node probing every instance.
    private static let delayMilliseconds: Int64 = 2_000
    /// How long the runners may need to confirm and store their results after an outage.
    private static let catchUpMilliseconds: Int64 = PresenceMonitor.settlingMilliseconds + 7_000

    private let service: HealthService
    private var registry: Registry { service.registry }
    private var bridges: ContainerBridges
    /// The monotonic time since which the store has been down.
    private var downSince: Int64?
    /// The monotonic time until which other nodes' instances are probed.
    private var probesUntil: Int64 = .min
    /// Those instances, and the registry's revision when they were listed.
    private var probed: [EntryKey: Entry] = [:]
    private var listedRevision: Int64?
    /// This node's own instances whose results are shown.
    private var shown: Set<InstanceID> = []
    /// The TTL checks whose reports ran out in a full store, and the registry's revision when they were found.
    private var expired: [InstanceID: [CheckResult]] = [:]
    private var expiredRevision: Int64?

    init(_ service: HealthService) {
        self.service = service
        bridges = ContainerBridges(list: service.listBridges)
    }

    /// Runs until the task is cancelled.
    mutating func run() async {
        while (try? await Task.sleep(for: .milliseconds(Self.stepMilliseconds))) != nil { await step() }
    }

    mutating func step() async {
        let now = service.clock.now
        let isDown: Bool = service.isStoreCurrent?() == false || service.store?.status.writeProblem != nil
        if downSince != nil, !isDown { service.statistics.recordStoreRecovery() }
        downSince = isDown ? downSince ?? now.monotonic : nil
        if let downSince, now.monotonic - downSince >= Self.delayMilliseconds {
            probesUntil = now.monotonic + Self.catchUpMilliseconds
        }
        let isProbing: Bool = now.monotonic < probesUntil
        await updateProbes(isProbing: isProbing, now: now)
        let own = ownResults(includingNew: isDown || isProbing || service.statistics.writeProblem != nil)
        await updateExpired(isFull: service.store?.status.stillRenews == true)
        let results = own.merging(otherResults()) { own, _ in own }
        service.unstoredResults.set(results.merging(expired, uniquingKeysWith: +), for: .outage)
    }

    /// Finds the expiries that no runner can store. Each stays until its runner has, or a report has arrived.
    private mutating func updateExpired(isFull: Bool) async {
        let revision: Int64? = isFull || !expired.isEmpty ? registry.revision : nil
        guard revision != expiredRevision else { return }
        expiredRevision = revision
        var found: [InstanceID: [CheckResult]] = [:]
        let (registry, known, now) = (registry, expired, service.clock.now.unix)
        for namespace in registry.namespaces() where revision != nil && namespace.kind == .registrations {
            await registry.scan(namespace) { chunk in
                for entry in chunk where entry.storedValue == nil {
                    guard let id = entry.indexedID.map({ InstanceID(namespace, $0) }), isFull || known[id] != nil
                    else { continue }
                    let results = CheckReport.results(of: entry, in: registry, detectsExpiry: true, now: now).values
                    let news = results.filter { !$0.state.isHealthy && Self.contradicts($0, entry) }
                    if !news.isEmpty { found[id] = news.sorted { $0.id < $1.id } }
                }
            }
        }
        expired = found
    }

    /// Returns the results of this node's checks that contradict the stored health. Each stays until the store has it.
    private mutating func ownResults(includingNew: Bool) -> [InstanceID: [CheckResult]] {
        guard includingNew || !shown.isEmpty else { return [:] }
        var found: [InstanceID: [CheckResult]] = [:]
        for (instance, results) in service.checks.resultsByInstance where includingNew || shown.contains(instance) {
            guard let entry = registry.entry(namespace: instance.namespace, id: instance.id) else { continue }
            let news = results.filter { Self.contradicts($0, entry) }
            if !news.isEmpty { found[instance] = news }
        }
        shown = Set(found.keys)
        return found
    }

    private static func contradicts(_ result: CheckResult, _ entry: Entry) -> Bool {
        let stored = entry.health?.results.first { $0.id == result.id && $0.type != CheckResult.nodeType }
        guard let stored else { return !result.state.isHealthy && entry.isHealthy }
        return result.state.isHealthy != stored.state.isHealthy
    }

    // MARK: Other nodes' instances

    private mutating func updateProbes(isProbing: Bool, now: Moment) async {
        let revision: Int64? = isProbing ? registry.revision : nil
        guard revision != listedRevision else { return }
        listedRevision = revision
        let planner = HealthPlanner(view: service.membership.view, now: now.unix, machine: service.machine)
        var entries: [EntryKey: Entry] = [:]
        for namespace in registry.namespaces() where isProbing && namespace.kind == .registrations {
            await registry.scan(namespace) { chunk in
                for entry in chunk where Self.mayHaveRemoteProbes(entry, planner) {
                    entries[EntryKey(namespace, entry.key)] = entry
                }
            }
        }
        for key in probed.keys where entries[key] == nil { service.checks.remove(Self.group(key)) }
        for (key, entry) in entries where probed[key] !== entry { probe(entry, at: key, planner, now: now) }
        probed = entries
    }

    private static func mayHaveRemoteProbes(_ entry: Entry, _ planner: HealthPlanner) -> Bool {
        isCheckedByAgent(entry) || planner.isMovable(entry) && entry.health?.node != planner.view.localNode
    }

    private static func isCheckedByAgent(_ entry: Entry) -> Bool {
        entry.health.map { $0.checks.isEmpty && !$0.results.isEmpty } ?? false
    }

    private mutating func probe(_ entry: Entry, at key: EntryKey, _ planner: HealthPlanner, now: Moment) {
        guard let registration = entry.registration, let health = entry.health else { return }
        let isOfAgent: Bool = Self.isCheckedByAgent(entry)
        let stored: [RunningChecks.Definition] =
            isOfAgent
            ? service.agentChecks.withLock { $0 }?(entry) ?? []
            : health.checks.filter(\.isActive).map { check in
                RunningChecks.Definition(
                    ProbeTarget(check, of: registration, hasLocalRegistrant: false),
                    initial: health.result(of: check) ?? .pending(check, since: now.unix))
            }
        let definitions = stored.filter { !$0.target.needsLocalRegistrant }.map { definition in
            var target: ProbeTarget = definition.target
            target.reportsHistory = true
            if isOfAgent || !planner.isHome(of: health) {
                target.localBridges = bridges.networks(of: target.host, now: now.monotonic)
            }
            return RunningChecks.Definition(target, initial: definition.initial)
        }
        // A result that the runner has stored since is newer than this node's.
        let generation: [Int64] = [entry.createRevision] + health.results.map(\.since)
        service.checks.set(Self.group(key), to: definitions, instance: nil, generation: generation) {}
    }

    private func otherResults() -> [InstanceID: [CheckResult]] {
        let statuses = probed.map { (entry: $0.value, checks: service.checks.status(of: Self.group($0.key)).values) }
        func name(of entry: Entry) -> InstanceID { InstanceID(entry.namespace, entry.indexedService ?? "") }
        let reached = Set(statuses.filter { $0.checks.contains { $0.history.passes > 0 } }.map { name(of: $0.entry) })
        var found: [InstanceID: [CheckResult]] = [:]
        for (entry, checks) in statuses {
            let news = checks.filter { status in
                guard Self.contradicts(status.result, entry) else { return false }
                let hasReached: Bool = status.history.hasPassed || reached.contains(name(of: entry))
                return switch status.result.failure {
                case nil: true
                case .blocked: false
                case _ where Self.isCheckedByAgent(entry): hasReached
                case .response: true
                case .silence: hasReached || status.result.output.hasSuffix(ProbeOutcome.refusal)
                }
            }
            guard !news.isEmpty, let id = entry.indexedID else { continue }
            found[InstanceID(entry.namespace, id)] = news.map(\.result).sorted { $0.id < $1.id }
        }
        return found
    }

    private static func group(_ key: EntryKey) -> RunningChecks.Group {
        RunningChecks.Group(key.namespace, "outage " + String(decoding: key.key, as: UTF8.self))
    }
}
