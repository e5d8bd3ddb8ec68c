import RegistryStore

/// Delays expiry when too many leases are overdue at the same time, like Eureka's self-preservation. A network problem
/// between the clients and this node is then more likely than all of them dying.
struct LeasePreserver: Sendable {
    let rules: Preservation
    /// How many of this node's leases became overdue within the window, each counted once.
    private var overdueCounts: [(at: Int64, count: Int)] = []
    /// When preservation of this node's leases began.
    private var ownPreservedSince: Int64?
    /// The number of live members, including this node.
    private var alive = 1
    /// The members that disappeared within the window and have not returned.
    private var departed: [(at: Int64, name: String)] = []
    /// When preservation of absent owners' leases began, and the member count before that.
    private var orphans: (since: Int64, membersBefore: Int)?
    /// The expiry times of each service's instances within the window.
    private var expiryTimes: [ServiceName: [Int64]] = [:]

    private struct ServiceName: Hashable, Sendable {
        let namespace: Namespace
        let service: [UInt8]
    }

    init(_ rules: Preservation) { self.rules = rules }

    /// Whether leases are being preserved, either this node's or those of absent owners.
    var isPaused: Bool { ownPreservedSince != nil || orphans != nil }

    /// Updates the member list. Preservation for absent owners is decided now, when they disappear, and not when their
    /// leases come due.
    mutating func updateMembers(_ names: [String], departed newlyDeparted: [String], now: Int64) {
        prune(now)
        departed.removeAll { member in names.contains { sameName($0, member.name) } }
        departed += newlyDeparted.map { (now, $0) }
        alive = names.count
        if let orphans {
            // Preservation ends when enough members return or are replaced.
            let isEnough = alive * 100 >= orphans.membersBefore * (100 - rules.membersPercent)
            if alive > 1, isEnough { self.orphans = nil }
        } else if !departed.isEmpty {
            let before = alive + departed.count
            if alive <= 1 || departed.count * 100 > before * rules.membersPercent { orphans = (now, before) }
        }
    }

    /// Returns the leases that may expire now.
    ///
    /// - Parameter own: For this node's own leases, how many it owns and how many are preserved. Nil when it acts as a
    ///   successor.
    mutating func admit(_ due: [DueLease], own: (count: Int, preserved: Int)?, now: Int64) -> [LeaseID] {
        prune(now)
        let since = if let own { updateOwnPreservation(due, own, now: now) } else { orphans?.since }
        // After the maximum time, leases expire anyway, except for the last of each service.
        if let since, now &- since < rules.max { return [] }
        var admitted: [LeaseID] = []
        var expiringNow: [ServiceName: Int] = [:]
        for lease in due where mayExpire(lease, &expiringNow, isPaused: since != nil, now: now) {
            admitted.append(lease.id)
        }
        return admitted
    }

    /// Drops records older than the window, and ends preservation for absent owners after the maximum time.
    private mutating func prune(_ now: Int64) {
        overdueCounts.removeAll { now &- $0.at >= rules.window }
        departed.removeAll { now &- $0.at >= rules.window }
        if let orphans, now &- orphans.since >= rules.max { self.orphans = nil }
        for (service, times) in expiryTimes where times.first.map({ now &- $0 >= rules.window }) ?? true {
            let recentTimes = times.filter { now &- $0 < rules.window }
            expiryTimes[service] = recentTimes.isEmpty ? nil : recentTimes
        }
    }

    /// Starts or ends preservation of this node's leases. Returns when it began, or nil if it is not active.
    private mutating func updateOwnPreservation(_ due: [DueLease], _ own: (count: Int, preserved: Int), now: Int64)
        -> Int64?
    {
        // A preserved lease comes due repeatedly, but counts only once.
        let fresh = due.count { !$0.isPreserved }
        if fresh > 0 { overdueCounts.append((now, fresh)) }
        let overdueCount = overdueCounts.reduce(0) { $0 + $1.count }
        let threshold = max(rules.minLeases, own.count * rules.leasesPercent / 100)
        if ownPreservedSince == nil, overdueCount > threshold { ownPreservedSince = now }
        // Renewed leases are no longer overdue. Once few remain overdue, the clients are back.
        if ownPreservedSince != nil, overdueCount <= threshold, own.preserved + fresh <= threshold {
            ownPreservedSince = nil
        }
        return ownPreservedSince
    }

    /// - Parameter expiringNow: The instances already admitted in this pass, which `serviceCount` still includes.
    private mutating func mayExpire(
        _ lease: DueLease, _ expiringNow: inout [ServiceName: Int], isPaused: Bool, now: Int64
    ) -> Bool {
        guard let service = lease.service else { return true }
        let name = ServiceName(namespace: lease.namespace, service: Array(service.utf8))
        let alreadyExpiring = expiringNow[name] ?? 0
        if isPaused, lease.serviceCount - alreadyExpiring <= lease.instances { return false }
        // The percentage applies to the instance count before the expiries in this window.
        let recent = expiryTimes[name]?.count ?? 0
        let before = lease.serviceCount - alreadyExpiring + recent
        let maxExpiries = max(rules.minInstances, before * rules.instancesPercent / 100)
        // A lease expires as a whole, even if its instances alone exceed the allowance.
        guard recent == 0 || recent + lease.instances <= maxExpiries else { return false }
        expiryTimes[name, default: []] += [Int64](repeating: now, count: lease.instances)
        expiringNow[name] = alreadyExpiring + lease.instances
        return true
    }
}
