import Basics
import RegistryStore

/// The state machine that tracks a discovery source (a *catalog*, such as Docker or Kubernetes) and decides what to
/// write. It does no I/O: events, store errors, time and randomness are inputs. `SourceFollower` drives it.
///
/// The *writer* is the node that writes the source's instances to the registry (see `SourceScope`).
struct SourceCore: Sendable {
    enum Phase: String, Sendable {
        /// The first listing has not arrived yet.
        case connecting
        case connected
        /// The source is unreachable. Its entries stay in the registry.
        case lost
    }

    struct Counters: Sendable {
        var lists = 0
        var events = 0
        var losses = 0
        /// Entries written and deleted, excluding renewals.
        var writes = 0
        var refusals = 0
        /// Batches that lost a race with a concurrent write.
        var races = 0
    }

    /// An instance that the store rejected. It is retried when it changes, or at `until` (monotonic milliseconds).
    private struct Rejection {
        let item: SourceItem
        let reason: String
        let until: Int64
    }

    let rules: SourceRules
    private(set) var phase = Phase.connecting
    /// Why the source is unreachable; empty if it is connected.
    private(set) var problem = ""
    /// Why the store rejects writes; empty if it accepts them.
    var storeProblem = ""
    /// The registrations and warnings of each object of the source, by object ID.
    private(set) var sourceObjects: [String: SourceReading] = [:]
    /// Unix milliseconds; nil before the first list.
    private(set) var listedAt: Int64?
    /// The desired registrations; nil before the first listing.
    private(set) var wanted: [SourceKey: SourceItem]?
    /// The services whose `SourceReading.unready` instances are wanted too.
    private(set) var minLocalServices: Set<String> = []
    /// The keys that several items had in the last full computation of `wanted`.
    private var contested: Set<SourceKey> = []
    /// The `eventCount` at which an event added each instance that has not been written yet. Nodes that share a store
    /// get the same events but write at different times, so they agree on new IDs only if they follow this order.
    private(set) var arrivals: [SourceKey: Int] = [:]
    /// Instances that changed in the source and have not been written yet.
    private(set) var fresh: Set<SourceKey> = []
    /// Instances that the source does not list, but whose entries stay (`SourceReading.retainedIDs`).
    private var retained: Set<SourceKey> = []
    /// Instances that left the list and may still be in the registry. Tracked only while this node is the writer.
    private var removed: Set<SourceKey> = []
    /// Registrations whose IDs are in use by a client or another source.
    private(set) var taken: [SourceKey] = []
    private(set) var warnings: [String] = []
    private var rejections: [SourceKey: Rejection] = [:]
    /// The delays between attempts to reconnect to the source.
    private var pauses: RetryBackoff
    private var connectedAt: Int64?
    /// When an established connection to the source was last lost.
    private var lostAt: Int64?
    /// The current session. Each call of `SourceFeed.follow` is one session; `listedSession` produced the latest
    /// listing.
    private var session = 0
    private var listedSession = 0
    /// The latest session during which other nodes may have written. Its listing may be older than their writes.
    private var foreignSession = -1
    /// The latest session whose list has been written to the registry completely.
    private var writtenSession: Int?
    /// Whether other nodes can take over the writing.
    private var isClustered = false
    /// When the first of the current run of failed probes was sent.
    private var probesFailingSince: Int64?
    /// Whether probes have been failing for `SourceRules.breakTime`.
    private(set) var isUnreachable = false
    /// When this node last checked which nodes have the source.
    private var lastMemberCheck: Int64?
    /// Whether this node is the writer; nil until that is determined.
    private(set) var isWriter: Bool?
    private var nextRenewal = Int64.min
    /// Incremented by every listing and event.
    private var eventCount = 0
    /// The registry's change count and `eventCount` when the difference was last empty.
    private var lastInSync: (catalogChanges: Int, eventCount: Int)?
    var counters = Counters()

    init(_ rules: SourceRules) {
        self.rules = rules
        pauses = rules.pauses
    }

    // MARK: The source

    /// Applies a full listing or a change from the source.
    mutating func take(_ event: SourceEvent<SourceReading>, now: Moment) {
        switch event {
        case .all(let all):
            sourceObjects = all
            counters.lists += 1
            listedAt = now.unix
            listedSession = session
            if phase != .connected { connectedAt = now.monotonic }
            phase = .connected
            problem = ""
        case .one(let id, let object):
            counters.events += 1
            // Ignore events before the first listing, which will include them.
            guard wanted != nil else { return }
            let previous = sourceObjects[id]
            sourceObjects[id] = object
            if updateWanted(from: previous ?? SourceReading(), to: object ?? SourceReading()) { return }
        }
        recomputeWanted()
    }

    /// Records that the source failed. Returns the retry delay in milliseconds.
    mutating func lose(_ error: SourceError, now: Moment, random: inout some RandomNumberGenerator) -> Int64 {
        let connectedTime = connectedAt.map { now.monotonic - $0 } ?? 0
        connectedAt = nil
        if phase == .connected { lostAt = now.monotonic }
        phase = .lost
        problem = error.reason
        counters.losses += 1
        // Other nodes may delete entries that this node's list still has.
        if rules.sharesStore { markListOutdated() }
        return max(error.pause, pauses.next(afterUse: connectedTime, random: &random))
    }

    /// Returns the milliseconds until the next full listing, with jitter so that nodes do not list at the same time.
    func relistTime(random: inout some RandomNumberGenerator) -> Int64 {
        let tenth = rules.relist / 10
        return rules.relist + Int64.random(in: -tenth...tenth, using: &random)
    }

    // MARK: Instances that are not ready

    /// The services whose policy may change `wanted`.
    var policyDependentServices: Set<String> {
        minLocalServices.union(sourceObjects.values.lazy.flatMap(\.unready).map(\.service))
    }

    /// Records which of `policyDependentServices` have min-local.
    mutating func take(minLocalServices services: Set<String>) {
        guard services != minLocalServices else { return }
        minLocalServices = services
        recomputeWanted()
    }

    private func wantedItems(of reading: SourceReading) -> [SourceItem] {
        let unready: [SourceItem] = reading.unready.filter { minLocalServices.contains($0.service) }
        return unready.isEmpty ? reading.items : reading.items + unready
    }

    // MARK: Shared sources

    /// Records that a new full listing was requested.
    mutating func beginSession() { session += 1 }

    /// Whether this node can reach the source. Short outages are ignored so that the writer does not change after each
    /// one.
    func hasSource(now: Int64) -> Bool {
        guard !isUnreachable else { return false }
        return phase == .connected || lostAt.map { phase == .lost && now - $0 < rules.breakTime } ?? false
    }

    /// Whether other nodes may write the entries of this source.
    var hasOtherWriters: Bool { isClustered || rules.sharesStore }

    var needsProbes: Bool { hasOtherWriters && phase != .connecting }

    /// Records the result of a probe of the source.
    mutating func recordProbe(succeeded: Bool, sentAt: Int64, now: Int64) {
        let wasUnreachable = isUnreachable
        probesFailingSince = succeeded ? nil : probesFailingSince ?? sentAt
        isUnreachable = probesFailingSince.map { now - $0 >= rules.breakTime } ?? false
        // The connections that deliver changes may be dead even if the next probe succeeds.
        if isUnreachable, !wasUnreachable { markListOutdated() }
    }

    /// Records that the node is running. After a long stall another node may have taken over in the meantime, and the
    /// events that are waiting in the sockets are old.
    mutating func recordMemberCheck(now: Int64) {
        if isClustered, let lastMemberCheck, now - lastMemberCheck > rules.breakTime { markListOutdated() }
        lastMemberCheck = now
    }

    /// Whether a difference would undo another node's writes: the list has been written before, and nothing that the
    /// source has reported since then explains one of the changes. This happens after a network partition, during which
    /// each side had a writer.
    func undoesOtherWriter(_ difference: SourceDifference) -> Bool {
        guard isClustered, writtenSession == listedSession else { return false }
        let retried = Set(taken).union(rejections.keys)
        let removed = Set(removed.flatMap { [$0.short, $0.suffixed] })
        return difference.changes.contains { change in
            !change.isRenewal && !fresh.contains(change.key) && !removed.contains(change.key)
                && !retried.contains(change.key)
        }
    }

    /// Allows only renewals until the source has been listed again. A list that is being fetched is not interrupted.
    mutating func markListOutdated() { if wanted != nil { foreignSession = max(foreignSession, listedSession) } }

    /// Whether this node gains or loses the writer role if `members` are the nodes that can reach the source.
    func isChange(_ members: [String]) -> Bool { isWriter != rules.scope.isWriter(rules.node, among: members) }

    /// Updates the writer role from the nodes that can reach the source.
    mutating func take(_ members: [String]) {
        let isFirst = isWriter == nil
        let isWriter = rules.scope.isWriter(rules.node, among: members)
        let isAlone = rules.scope == .node || members.allSatisfy { $0 == rules.node }
        if !isWriter || isFirst && !isAlone { foreignSession = session }
        self.isWriter = isWriter
        if !members.isEmpty { isClustered = true }
        if !isWriter { removed = [] }
    }

    /// Whether other nodes may have written newer data than this node's listing. A new writer must list again before it
    /// changes anything, or it would briefly undo the previous writer's last changes.
    var isOutdated: Bool { listedSession <= foreignSession }

    /// Whether a new listing is needed immediately.
    var needsList: Bool { isWriter == true && session <= foreignSession }

    /// Applies the change of one object without visiting the others. Returns false, and changes nothing, if the result
    /// may depend on other objects.
    private mutating func updateWanted(from old: SourceReading, to new: SourceReading) -> Bool {
        let items: [SourceItem] = wantedItems(of: new)
        let (oldKeys, newKeys) = (Set(wantedItems(of: old).map(old.key)), Set(items.map(new.key)))
        guard old.warnings == new.warnings, old.retainedIDs == new.retainedIDs, newKeys.count == items.count,
            (wanted?.count ?? 0) + newKeys.count < rules.maxItems, !oldKeys.contains(where: contested.contains),
            newKeys.subtracting(oldKeys).allSatisfy({ wanted?[$0] == nil })
        else { return false }
        eventCount += 1
        for key in oldKeys.subtracting(newKeys) {
            wanted?[key] = nil
            fresh.remove(key)
            arrivals[key] = nil
            if isWriter == true, !retained.contains(key) { removed.insert(key) }
        }
        for item in items {
            let key: SourceKey = new.key(of: item)
            let previous: SourceItem? = wanted?.updateValue(item, forKey: key)
            if previous != item { fresh.insert(key) }
            if previous == nil, rules.sharesStore, rules.hasIDSuffixes { arrivals[key] = eventCount }
            removed.remove(key)
        }
        return true
    }

    /// Recomputes `wanted`, the warnings and the pending changes from `sourceObjects`.
    private mutating func recomputeWanted() {
        eventCount += 1
        let before = wanted ?? [:]
        var items = [SourceKey: (item: SourceItem, object: String)](minimumCapacity: before.count)
        contested = []
        var warnings: [String] = []
        var skipped = 0
        for (id, object) in sourceObjects.sorted(by: { $0.key < $1.key }) {
            warnings += object.warnings
            for item in wantedItems(of: object) {
                let key: SourceKey = object.key(of: item)
                if let other = items[key] {
                    contested.insert(key)
                    guard other.item != item else { continue }
                    warnings.append(
                        "\(id): \(item.service)/\(item.id) is also defined in \(other.object), which takes precedence"
                    )
                } else if items.count < rules.maxItems {
                    items[key] = (item, id)
                } else {
                    skipped += 1
                }
            }
        }
        if skipped > 0 { warnings.append("skipped \(skipped) instances over the limit of \(rules.maxItems)") }
        self.warnings = warnings
        let now = items.mapValues(\.item)
        fresh = fresh.filter { now[$0] != nil }
        for (key, item) in now where before[key] != item { fresh.insert(key) }
        wanted = now
        let wasRetained = retained
        retained = Set(sourceObjects.values.lazy.flatMap(\.retainedIDs).map { SourceKey(namespace: .default, id: $0) })
        guard isWriter == true else { return }
        removed.formUnion(before.keys.lazy.filter { now[$0] == nil })
        removed.formUnion(wasRetained.subtracting(retained))
        removed = removed.filter { now[$0] == nil && !retained.contains($0) }
    }

    // MARK: The registry

    /// Whether the comparison can be skipped because nothing changed since the last empty difference.
    ///
    /// - Parameter catalogChanges: `Registry.catalogChanges`, read before the entries.
    func isUpToDate(_ catalogChanges: Int, now: Int64) -> Bool {
        // A conflicting ID may have become free, and a rejected instance may be due for a retry.
        guard let lastInSync, taken.isEmpty, rejections.isEmpty, now < nextRenewal else { return false }
        return lastInSync == (catalogChanges, eventCount)
    }

    /// Returns the changes to write now.
    ///
    /// - Parameter find: See `SourceDifference.compare`.
    func difference(
        _ layout: KeyLayout, owned: [Entry], drains: StickyIDs.Drains = [:], now: Int64,
        writesFullEntries: Bool = false, find: (SourceItem) -> Entry?
    ) -> SourceDifference {
        var difference = SourceDifference(rules: rules, layout: layout, writesFullEntries: writesFullEntries)
        let refused = rejections.filter { key, rejection in rejection.until > now && wanted?[key] == rejection.item }
        difference.unknown = Set(sourceObjects.values.compactMap(\.unknown))
        difference.retainedIDs = retained
        difference.compare(
            isOutdated ? nil : wanted, ids: StickyIDs(self, drains: drains), fresh: fresh, refused: Set(refused.keys),
            owned: owned, renews: now >= nextRenewal, find: find)
        return difference
    }

    /// Records that the difference computed from the snapshot `earlier` has been written, except for rejected changes.
    mutating func settled(
        _ difference: SourceDifference, of earlier: SourceCore, _ catalogChanges: Int, at time: Int64
    ) {
        lastInSync = difference.changes.isEmpty ? (catalogChanges, earlier.eventCount) : nil
        taken = difference.taken
        rejections = rejections.filter { key, rejection in wanted?[key] == rejection.item }
        if !earlier.isOutdated {
            fresh = fresh.filter { wanted?[$0] != earlier.wanted?[$0] }
            arrivals = arrivals.filter { fresh.contains($0.key) }
            removed.subtract(earlier.removed)
            if earlier.wanted != nil { writtenSession = earlier.listedSession }
        }
        if time >= nextRenewal { nextRenewal = time + rules.renewal }
    }

    /// Records a successful write.
    mutating func recordWrite(_ change: SourceDifference.Change) {
        storeProblem = ""
        rejections[change.key] = nil
        if !change.isRenewal { counters.writes += 1 }
    }

    /// Records that the store rejected a change for a reason that an immediate retry cannot fix.
    mutating func refused(_ item: SourceItem?, _ key: SourceKey, _ reason: String, now: Int64) {
        counters.refusals += 1
        guard let item else { return }
        rejections[key] = Rejection(item: item, reason: reason, until: now + rules.rejectionRetryDelay)
    }

    /// One warning for each rejected instance, with the reason.
    var rejectionWarnings: [String] {
        let present = rejections.filter { key, rejection in wanted?[key] == rejection.item }
        return present.sorted { $0.key < $1.key }.map { key, rejection in
            "failed to register \(rejection.item.service)/\(key.id): \(rejection.reason)"
        }
    }
}
