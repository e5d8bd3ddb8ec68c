import RegistryStore
import Replication

/// An independent model of what one process's lease preservation should do. Times are monotonic milliseconds on that
/// machine.
struct PreservationModel {
    /// The entries whose leases expired since the last tick began.
    var expired: [Entry] = []
    /// The leases that the process owned before the tick, and those of them that were overdue.
    private(set) var own: Set<LeaseID> = []
    private(set) var over: Set<LeaseID> = []
    /// Since when each unexpired lease has been overdue.
    private var overdue: [LeaseID: Int64] = [:]
    /// When owned leases became overdue, each counted once.
    private var lapses: [Int64] = []
    /// Whether owned leases must be preserved now, and the earliest time that preservation can have begun.
    private(set) var isPaused = false
    private(set) var pausedSince: Int64?
    private var peers: Set<String> = []
    private var gone: [String: Int64] = [:]
    /// When preservation of absent owners' leases began, and the member count before that.
    private(set) var orphans: (since: Int64, members: Int)?
    /// The expiry times of each service's instances.
    private var ends: [String: [Int64]] = [:]

    /// The tolerance for comparing timestamps, in milliseconds.
    static let slack: Int64 = 100

    mutating func beforeTick(_ registry: Registry) {
        let leases = registry.leases(ownedBy: registry.node)
        own = Set(leases.map(\.id))
        over = Set(leases.filter { $0.remainingMilliseconds == 0 }.map(\.id))
        expired = []
    }

    /// Updates the model after a tick.
    ///
    /// - Parameters:
    ///   - stillOver: The owned leases that are overdue after the tick.
    ///   - gone: The overdue leases that expired, including those without entries. Any others were extended and do not
    ///     count as lapsed.
    mutating func afterTick(stillOver: Set<LeaseID>, gone: Set<LeaseID>, _ rules: Preservation, now: Int64) {
        for id in over.intersection(stillOver.union(gone)).sorted() where overdue[id] == nil {
            overdue[id] = now
            lapses.append(now)
        }
        let many = max(rules.minLeases, own.count * rules.leasesPercent / 100)
        lapses.removeAll { now - $0 > rules.window + 1_000 }
        let present = overdue.count { over.contains($0.key) }
        pausedSince = lapses.count > many || present > many ? pausedSince ?? now : nil
        let recent = lapses.count { now - $0 < rules.window - 1_000 }
        isPaused = recent > many || isPaused && present > many
        overdue = overdue.filter { stillOver.contains($0.key) }
    }

    /// Records that instances of a service expired.
    ///
    /// - Returns: How many others expired within the window.
    mutating func noteEnds(of service: String, _ count: Int, _ rules: Preservation, now: Int64) -> Int {
        let recent = (ends[service] ?? []).filter { now - $0 < rules.window - Self.slack }
        ends[service] = recent + [Int64](repeating: now, count: count)
        return recent.count
    }

    mutating func sawPeers(_ names: [String], _ rules: Preservation, now: Int64) {
        for name in peers.subtracting(names) { gone[name] = now }
        for name in names { gone[name] = nil }
        gone = gone.filter { now - $0.value < rules.window }
        if let orphans, now - orphans.since >= rules.max { self.orphans = nil }
        peers = Set(names)
        let alive = names.count + 1
        if let orphans {
            let isBack = alive > 1 && alive * 100 >= orphans.members * (100 - rules.membersPercent)
            if isBack { self.orphans = nil }
        } else if !gone.isEmpty, alive == 1 || gone.count * 100 > (alive + gone.count) * rules.membersPercent {
            orphans = (now, alive + gone.count)
        }
    }
}

extension ClusterWorld {
    /// The longest that an overdue lease can be preserved, in microseconds: the maximum preservation time, then one
    /// window per lease.
    var preservedBound: Int64 {
        guard let rules = scenario.rules else { return 0 }
        let leases = Int64(clients.count { $0.isLeased })
        return (rules.max + rules.window * (leases + 2) + 2_000) * 1_000
    }

    /// Whether expiries have stopped and had time to spread. With preservation they can continue for a long time.
    var haveExpiriesSettled: Bool { scenario.preservation == 0 || now - ledger.lastMade > bound + 1_000_000 }

    /// Checks after a tick that every expiry was allowed and every remaining overdue lease is marked as preserved.
    func checkPreservation(of node: ClusterNode, _ process: ClusterProcess, _ rules: Preservation) {
        let registry = process.registry
        let time = node.moment.monotonic
        let stillOver = registry.leases(ownedBy: registry.node).filter { $0.remainingMilliseconds == 0 }.map(\.id)
        let gone = process.keeping.over.filter { registry.lease($0) == nil }
        process.keeping.afterTick(stillOver: Set(stillOver), gone: gone, rules, now: time)
        for id in stillOver {
            guard let entry = registry.keys(of: id).first, !registry.deadlines.isPreserved(entry.deadlineSlot) else {
                continue
            }
            fail(
                .preservation,
                "n\(node.number) neither ends nor preserves the lease of \(name(of: entry)), which is over")
        }
        var byLease: [(lease: LeaseID, entries: [Entry])] = []
        for entry in process.keeping.expired {
            guard let lease = entry.lease else { continue }
            if byLease.last?.lease == lease {
                byLease[byLease.count - 1].entries.append(entry)
            } else {
                byLease.append((lease, [entry]))
            }
        }
        for (lease, entries) in byLease { checkEnd(of: lease, entries, by: node, process, rules, now: time) }
        process.keeping.expired = []
    }

    private func checkEnd(
        of lease: LeaseID, _ entries: [Entry], by node: ClusterNode, _ process: ClusterProcess, _ rules: Preservation,
        now time: Int64
    ) {
        guard let entry = entries.first else { return }
        figures.preservationChecks += 1
        let keeping = process.keeping
        let isOwn = keeping.own.contains(lease)
        let since = isOwn ? (keeping.isPaused ? keeping.pausedSince : nil) : keeping.orphans?.since
        if let since, time - since < rules.max - PreservationModel.slack {
            fail(
                .preservation,
                "n\(node.number) ends the lease of \(name(of: entry)) \(time - since) ms after too many "
                    + (isOwn ? "leases were over" : "members went"))
        }
        guard let service = entry.indexedService else { return }
        let count = entries.count { $0.indexedService == service }
        let present = instances(of: service, process)
        if isOwn, keeping.isPaused, present == 0 {
            fail(
                .preservation,
                "n\(node.number) ends \(name(of: entry)), the last of its service, while leases are preserved")
        }
        let recent = process.keeping.noteEnds(of: service, count, rules, now: time)
        let share = max(rules.minInstances, (present + recent + count) * rules.instancesPercent / 100)
        if recent > 0, recent + count > share {
            fail(
                .preservation,
                "n\(node.number) ends \(recent + count) instances of \(service) within \(rules.window) ms; \(present) "
                    + "are left")
        }
    }

    /// Returns whether a stopped client's entry may remain indefinitely, as the last of its service on a node that is
    /// preserving leases.
    func mayStay(_ key: [UInt8]) -> Bool {
        guard let rules = scenario.rules else { return false }
        for node in nodes {
            guard let process = node.running, ownerNode(of: key, process) == node.name,
                let entry = process.registry.entry(namespace: .default, key: key), let lease = entry.lease,
                let service = entry.indexedService, process.registry.deadlines.isPreserved(entry.deadlineSlot)
            else { continue }
            let own = process.registry.ownLeases()
            let isPaused = own.preserved > max(rules.minLeases, own.counted * rules.leasesPercent / 100)
            let others = process.registry.keys(of: lease).count { $0.indexedService == service }
            return isPaused && instances(of: service, process) == others
        }
        return false
    }

    /// Checks that an owner does not mark a lease as overdue within one lease duration of acknowledging a heartbeat.
    func checkMarks(of client: ClusterClient, _ live: [(node: ClusterNode, process: ClusterProcess)]) {
        guard scenario.preservation > 0 else { return }
        for (node, process) in live {
            guard let last = client.acks[node.number], now - last < (scenario.lease - 100) * 1_000 else { continue }
            for key in client.keys where ownerNode(of: key, process) == node.name {
                guard let entry = process.registry.entry(namespace: .default, key: key),
                    process.registry.deadlines.isPreserved(entry.deadlineSlot)
                else { continue }
                fail(
                    .preservation,
                    "n\(node.number) takes \(client.name) for over, \((now - last) / 1_000) ms after a heartbeat there")
            }
        }
    }

    private func instances(of service: String, _ process: ClusterProcess) -> Int {
        ledger.keys.count { process.registry.entry($0)?.indexedService == service }
    }

    private func name(of entry: Entry) -> String { ledger.name(ledger.number(of: entry.key)) }
}
