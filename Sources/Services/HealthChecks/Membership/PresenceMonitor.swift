import RegistryStore

/// Detects node failure among nodes that share an external store and do not gossip. Each node that runs checks renews
/// a leased record, and a node whose record expires has failed.
struct PresenceMonitor {
    static let leaseMilliseconds: Int64 = 10_000
    static let renewalMilliseconds: Int64 = 3_000
    /// How long the store must be reachable before a missing record counts. After an outage, all records may have
    /// expired, and the other nodes need this time to write theirs again.
    static let settlingMilliseconds: Int64 = 8_000

    let registry: Registry
    let writer: any RegistryWriter
    let membership: NodeMembership
    let clock: RegistryClock
    /// Whether the mirror is up to date.
    let isStoreCurrent: @Sendable () -> Bool
    let onFailure: @Sendable (RegistryError) -> Void

    /// The monotonic time since which this node has been in contact with the store.
    var reachableSince: Int64?
    /// The monotonic time of the last renewal, or nil if this node has no record.
    var renewedAt: Int64?
    /// Whether the store denied the last write, as it does for a user that was set up for an earlier version.
    var isDenied = false

    /// Runs until the task is cancelled.
    mutating func run() async {
        for await _ in membership.demandChanges {
            while membership.isInUse || membership.needsPresence {
                await step()
                guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
            }
            await withdraw()
            reachableSince = nil
        }
    }

    /// Tells the other nodes that this one is shutting down cleanly. The record is left to expire, so that a quick
    /// restart moves no checks.
    func announceShutdown() async {
        guard isStoreCurrent(), PresenceRecord.exists(for: membership.localNode, in: registry) else { return }
        _ = await writer.failure(applying: [put(PresenceRecord.leaving)])
    }

    /// Stops renewing the record. The other nodes must not report its expiry as a failure.
    private mutating func withdraw() async {
        if renewedAt.take() != nil { await announceShutdown() }
    }

    private func put(_ value: [UInt8]) -> Intent {
        .put(
            namespace: PresenceRecord.namespace, key: PresenceRecord.key(of: membership.localNode),
            value: .bytes(value), lease: .own(milliseconds: Self.leaseMilliseconds))
    }

    /// Renews this node's record if that is due, and updates the membership.
    mutating func step() async {
        let key = PresenceRecord.key(of: membership.localNode)
        var isReachable = isStoreCurrent()
        if !membership.needsPresence {
            await withdraw()
        } else if isDenied, canSkipRecord {
            // No other node can write its record either, so a missing one does not show a failure.
            isReachable = false
        } else if isReachable {
            let exists = registry.entry(namespace: PresenceRecord.namespace, key: key) != nil
            // If this node's record was lost, those of other live nodes may have been lost too.
            if !exists, renewedAt != nil { reachableSince = nil }
            let now = clock.monotonicMilliseconds()
            if !exists || renewedAt.map({ now - $0 >= Self.renewalMilliseconds }) ?? true {
                isReachable = await renew(key, exists: exists && renewedAt != nil)
                if isReachable { renewedAt = now }
            }
        }
        let now = clock.now
        reachableSince = isReachable ? reachableSince ?? now.monotonic : nil
        let isSettled = now.monotonic - (reachableSince ?? now.monotonic) >= Self.settlingMilliseconds
        membership.update(isReachable ? memberList : nil, isSettled: isSettled, now: now)
    }

    /// Whether nothing requires this node's record. Any health record shows that another node has the permission, and
    /// that node would consider this one failed.
    private var canSkipRecord: Bool {
        membership.isPresenceOptional && !registry.namespaces().contains { $0.kind == .health }
    }

    private mutating func renew(_ key: [UInt8], exists: Bool) async -> Bool {
        isDenied = false
        // A renewal adds no revision to the store's history, unlike a put.
        if exists, (try? await writer.apply([.renew(namespace: PresenceRecord.namespace, key: key)])) != nil {
            return true
        }
        do {
            try await writer.apply([put(PresenceRecord.running)])
            return true
        } catch {
            isDenied = error.storeDenial != nil
            if !isDenied || !canSkipRecord { onFailure(error) }
            return false
        }
    }

    private var memberList: MemberList {
        let range = KeyRange(prefix: PresenceRecord.keyPrefix)
        let records = registry.range(
            namespace: PresenceRecord.namespace, lower: range.lower, upper: range.upper,
            limit: MembershipTracker.maxNodes)
        var list = MemberList()
        for record in records.entries {
            let name = KeyLayout.decode(record.key.dropFirst(PresenceRecord.keyPrefix.count))
            list.nodes[name] = .alive
            list.successors.append(name)
            if record.storedValue == PresenceRecord.running { list.witnesses.append(name) }
            if record.storedValue == PresenceRecord.leaving { list.leaving.insert(name) }
        }
        return list
    }
}
