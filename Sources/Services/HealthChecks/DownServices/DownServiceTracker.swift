import Basics
import RegistryStore

/// Follows the changes of instances, and finds the services that may have gone down or returned. It runs under the
/// store's lock, so `DownServiceMonitor` checks whether they have other instances.
struct DownServiceTracker: Sendable {
    /// The loss of an instance that may have been the last of its service.
    struct Loss: Sendable {
        let record: DownService
        /// The hybrid timestamp of the instance's last write.
        let written: UInt64
        /// Whether this node removed the instance, or an earlier one of the same service.
        let isLocal: Bool
        /// Whether the store shows only a delete, so that no other node knows of the loss.
        let isReported: Bool
        /// In monotonic milliseconds, like all times here except `since`.
        let noticed: Int64
        var due: Int64
    }

    struct Stored: Sendable {
        let entry: Entry
        let service: String
        let since: Int64
    }

    /// A peer's record, and the one that it replaced here.
    struct Arrival: Sendable {
        let entry: Entry
        let replaced: Entry?
    }

    /// How long changes on other nodes may take to arrive.
    static let replicationMilliseconds: Int64 = 5_000
    /// How long the node that made a change has to act on it before the others do.
    private static let peerDelay: ClosedRange<Int64> = 1_000...3_000

    private let origin: UInt64
    private let isMirror: Bool
    private let maxPending: Int
    private var random: SplitMix64
    /// By tenant and service name, like `losses`, `arrivals`, `returns`, `localDeletes` and `remoteDeletes`.
    private(set) var records: [EntryKey: Stored] = [:]
    private var losses: [EntryKey: Loss] = [:]
    private var arrivals: [EntryKey: Arrival] = [:]
    /// When to remove each record whose service has returned.
    private var returns: [EntryKey: Int64] = [:]
    /// When a client deleted an instance through this node. A peer's earlier record may still be on its way.
    private var localDeletes: [EntryKey: Moment] = [:]
    /// When a peer's delete arrived, or in a mirror anyone's. A sync does not show whether it came before or after a
    /// peer's expiry, and another mirror may have lacked the evidence for it.
    private var remoteDeletes: [EntryKey: Int64] = [:]
    /// The losses and records that were dropped because of a limit or a rejected write.
    var dropped: Int = 0

    init(origin: UInt64, isMirror: Bool, maxPending: Int) {
        self.origin = origin
        self.isMirror = isMirror
        self.maxPending = maxPending
        random = SplitMix64(seed: origin)
    }

    var hasWork: Bool { !losses.isEmpty || !returns.isEmpty || !arrivals.isEmpty }

    static func key(_ name: String, in namespace: Namespace) -> EntryKey { EntryKey(namespace, Array(name.utf8)) }

    // MARK: Following changes

    /// Whether `take` could have an effect. False for most changes, which then need no clock.
    func concerns(_ change: borrowing Change, isBulk: Bool) -> Bool {
        if isMirror || !records.isEmpty || !losses.isEmpty { return change.contentChanged }
        return change.current?.isDownRecord ?? (!isBulk || change.kind == .expiry || change.version.origin != origin)
    }

    /// - Parameter isRequested: In a mirror, whether this node asked for the change.
    mutating func take(_ change: Change, isRequested: Bool = false, now: Moment) {
        if let entry = change.current ?? change.previous, entry.isDownRecord {
            return take(record: entry, isRemoved: change.current == nil, arrivingBy: change, now: now)
        }
        guard change.previous?.indexedService != change.current?.indexedService else { return }
        if let entry = change.previous, let service = entry.indexedService {
            let key: EntryKey = Self.key(service, in: entry.namespace)
            if change.kind == .expiry {
                take(expiryOf: entry, at: key, change, now: now)
            } else if change.removalCause != .missed {
                let isLocal: Bool = isMirror ? isRequested : change.version.origin == origin
                take(deleteOf: entry, at: key, change.version, isLocal: isLocal, now: now)
            }
        }
        if let entry = change.current, let service = entry.indexedService {
            let key: EntryKey = Self.key(service, in: entry.namespace)
            remoteDeletes[key] = nil
            outdateRecord(at: key, by: change.version, now: now)
        }
    }

    mutating func take(record entry: Entry, isRemoved: Bool = false, arrivingBy change: Change? = nil, now: Moment) {
        guard let record = DownService(entry) else { return }
        let key: EntryKey = Self.key(record.service, in: record.namespace)
        let isFromPeer: Bool = !isRemoved && change != nil && entry.version.origin != origin
        let replaced: Entry? = returns[key] == nil ? arrivals[key]?.replaced ?? change?.previous : nil
        arrivals[key] = isFromPeer && record.expiredWrite != nil ? Arrival(entry: entry, replaced: replaced) : nil
        returns[key] = nil
        records[key] = isRemoved ? nil : Stored(entry: entry, service: record.service, since: record.since)
        if let loss = losses[key], isCovered(loss, by: entry) { losses[key] = nil }
        let wasDeleted: Bool = isMirror && record.cause == .expired && Self.isRecent(remoteDeletes[key], now: now)
        let wasRetired: Bool = localDeletes[key].map { $0.unix > record.since } ?? false
        if !isRemoved, wasDeleted || wasRetired { returns[key] = now.monotonic }
    }

    /// Whether a record makes another one unnecessary. Never on the one node that is responsible for the loss, because
    /// a peer may be removing that record.
    func isCovered(_ loss: Loss, by record: Entry) -> Bool {
        !loss.isReported && (isMirror || !loss.isLocal) && loss.written < record.version.hlc
    }

    private mutating func take(expiryOf entry: Entry, at key: EntryKey, _ change: Change, now: Moment) {
        let isLocal: Bool = change.version.origin == origin
        guard isLocal || !Self.isRecent(remoteDeletes[key], now: now) else { return }
        if isMirror { (remoteDeletes[key], returns[key]) = (nil, nil) }
        if change.removalCause == .lost {
            return add(lossOf: entry, cause: .lost, detail: "", isLocal: isLocal, isReported: false, now: now)
        }
        if let crash = entry.health?.crash {
            return add(
                lossOf: entry, cause: .crashed, detail: crash.output, isLocal: isLocal, isReported: false, now: now)
        }
        // An API that stores results without their checks has no heartbeats, and expires only failing instances.
        let isByCheck: Bool = entry.health.map { $0.checks.isEmpty && !$0.results.isEmpty } ?? false
        let cause: DownService.Cause = isByCheck && !entry.isFromSource ? .check : .expired
        add(lossOf: entry, cause: cause, isLocal: isLocal, isReported: false, now: now)
    }

    private mutating func take(deleteOf entry: Entry, at key: EntryKey, _ version: Version, isLocal: Bool, now: Moment)
    {
        if let loss = losses[key] {
            // This delete carries out a reported loss.
            if loss.isReported, loss.written == entry.version.hlc { return }
            // A peer's earlier delete may have been a crash too, which that peer leaves to this node.
            if !loss.isLocal || version.origin == origin || version.milliseconds > loss.record.since {
                losses[key] = nil
            }
        }
        if isLocal, localDeletes.count < maxPending { localDeletes[key] = now }
        if isMirror || !isLocal, remoteDeletes.count < maxPending { remoteDeletes[key] = now.monotonic }
        // A mirror can see the removal that a record describes after the record.
        if !isMirror { outdateRecord(at: key, by: version, now: now) }
    }

    private mutating func outdateRecord(at key: EntryKey, by version: Version, now: Moment) {
        guard let stored = records[key], stored.entry.version.hlc < version.hlc else { return }
        let due: Int64 = now.monotonic + delay(isLocal: version.origin == origin)
        returns[key] = min(returns[key] ?? due, due)
    }

    mutating func add(
        lossOf entry: Entry, cause: DownService.Cause, detail: String? = nil, isLocal: Bool, isReported: Bool,
        now: Moment
    ) {
        guard var record = DownService(losing: entry, cause: cause, detail: detail, at: now.unix) else { return }
        if !isReported, !isMirror { record.expiredWrite = DownService.ExpiredWrite(entry) }
        let key: EntryKey = Self.key(record.service, in: record.namespace)
        guard losses.count < maxPending || losses[key] != nil else {
            dropped += 1
            return
        }
        let isLocal: Bool = isLocal || losses[key]?.isLocal == true
        losses[key] = Loss(
            record: record, written: entry.version.hlc, isLocal: isLocal, isReported: isReported,
            noticed: now.monotonic,
            due: now.monotonic + (isReported ? 0 : delay(isLocal: isLocal)))
        localDeletes[key] = nil
    }

    private static func isRecent(_ time: Int64?, now: Moment) -> Bool {
        time.map { now.monotonic - $0 < replicationMilliseconds } ?? false
    }

    /// All changes of a mirror look local, so its nodes spread their writes to avoid repeating them.
    private mutating func delay(isLocal: Bool) -> Int64 {
        isLocal && !isMirror ? 0 : Int64.random(in: isMirror ? 0...300 : Self.peerDelay, using: &random)
    }

    // MARK: Work for the monitor

    /// Returns up to `limit` losses and as many outdated records. They are due again after a second, unless they have
    /// been handled by then.
    mutating func takeDue(limit: Int, now: Moment) -> (losses: [EntryKey: Loss], outdated: [EntryKey: Entry]) {
        var due: (losses: [EntryKey: Loss], outdated: [EntryKey: Entry]) = ([:], [:])
        for (key, loss) in losses.lazy.filter({ $0.value.due <= now.monotonic }).prefix(limit) {
            due.losses[key] = loss
        }
        for (key, _) in returns.lazy.filter({ $0.value <= now.monotonic }).prefix(limit) {
            due.outdated[key] = records[key]?.entry
        }
        for key in due.losses.keys { losses[key]?.due = now.monotonic + 1_000 }
        for key in due.outdated.keys { returns[key] = now.monotonic + 1_000 }
        return due
    }

    mutating func takeArrivals() -> [EntryKey: Arrival] { exchange(&arrivals, with: [:]) }

    /// Schedules the write of the record that a peer's mistaken one has replaced.
    mutating func restore(_ record: DownService, over entry: Entry, at key: EntryKey, now: Moment) {
        guard records[key]?.entry === entry, losses[key] == nil else { return }
        var record: DownService = record
        // Otherwise two nodes could reject each other's records forever.
        record.expiredWrite = nil
        losses[key] = Loss(
            record: record, written: entry.version.hlc, isLocal: true, isReported: true, noticed: now.monotonic,
            due: now.monotonic)
    }

    /// Forgets the loss of a service. With `loss`, only if no newer one has replaced it.
    mutating func forgetLoss(at key: EntryKey, ifStill loss: Loss? = nil) {
        if loss == nil || losses[key]?.record == loss?.record { losses[key] = nil }
    }

    /// Schedules the removal of a record. Returns false if it has been replaced, or is already scheduled.
    @discardableResult
    mutating func remove(_ entry: Entry, at key: EntryKey, now: Moment) -> Bool {
        guard records[key]?.entry === entry, returns[key] == nil else { return false }
        returns[key] = now.monotonic
        return true
    }

    mutating func forgetOldDeletes(now: Moment) {
        localDeletes = localDeletes.filter { Self.isRecent($0.value.monotonic, now: now) }
        remoteDeletes = remoteDeletes.filter { Self.isRecent($0.value, now: now) }
    }
}
