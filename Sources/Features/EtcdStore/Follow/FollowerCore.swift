import Basics
import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// The state machine that mirrors an etcd cluster's keys under one prefix: connect, list, watch, and back off on
/// failure.
///
/// It performs no I/O. It takes inputs, the time and a random number generator, and returns effects. Each input carries
/// the epoch of the effect that caused it, and inputs from older epochs are ignored. The last listed content stays in
/// use in every phase.
///
/// A *list* is a paginated read of all mirrored keys. An *audit* is a list that runs alongside the watch to find
/// changes that the watch missed. It runs periodically, and whenever a watch resumes on a new connection.
struct FollowerCore {
    enum Phase: String, Sendable {
        case idle, connecting, listing, opening, watching, backingOff
    }

    enum Input {
        case start
        case connected(epoch: Int)
        /// The connection or the watch failed or could not be established.
        case failed(GRPCStatus, epoch: Int)
        case page(EtcdRangeResponse, isAudit: Bool, epoch: Int)
        case listFailed(GRPCStatus, isAudit: Bool, epoch: Int)
        case watched(EtcdWatchResponse, epoch: Int)
        /// Complete revisions that follow `position`, which a recovery has read on the new connection.
        case missed([EtcdEvent], epoch: Int)
        /// Time has passed.
        case tick
    }

    enum Effect {
        /// Connects to the endpoint at this index and authenticates.
        case connect(endpoint: Int, epoch: Int)
        case disconnect
        /// Discards the token, which the cluster has rejected.
        case forgetToken
        case list(EtcdRangeRequest, isAudit: Bool, epoch: Int)
        case watch(EtcdWatchCreateRequest, epoch: Int)
        case endWatch
        case requestProgress
        /// Replaces the whole content. `restarts` is true for the first list and after the cluster's history has
        /// changed.
        case replace([MirroredValue], revision: Int64, restarts: Bool)
        case apply([Batch])
        /// Compares an audit list with the registry and repairs the differences, except for keys deleted since the list
        /// started.
        case repair([MirroredValue], revision: Int64, deletedSince: [[UInt8]: Int64])
        /// Requests a `tick` after this delay.
        case wake(milliseconds: Int64)
        case note(Note)
    }

    /// The changes of one revision of the cluster.
    struct Batch {
        let revision: Int64
        let changes: [MirrorChange]
    }

    /// An event to log or count.
    enum Note: Equatable {
        case live
        case lost(String, retryMilliseconds: Int64)
        case compacted(Int64)
        case relisting(String)
        /// The cluster was replaced or restored to an earlier state. Logged as critical.
        case historyChanged(String)
        case staleList
        case auditFailed(String)
        case sizeLimitExceeded
    }

    let endpoints: Int
    let range: KeyRange
    /// The parts of `range` whose keys are ignored.
    var skippedRanges: [KeyRange] = []
    let timings: FollowerTimings
    /// The limits on the size of a list.
    var maxKeys = Int.max
    var maxBytes = Int.max

    private(set) var phase = Phase.idle
    /// Incremented whenever pending calls are abandoned: on connecting, on failure and on restarting a list.
    private(set) var epoch = 0
    /// The index of the current endpoint, below the count in `endpoints`.
    private(set) var endpoint: Int
    /// The last revision whose events have all been applied.
    private(set) var position: Int64 = 0
    private(set) var hasContent = false
    private(set) var clusterID: UInt64 = 0
    var raftTerm: UInt64 = 0

    var startedAt: Int64 = 0
    private var pauses: RetryBackoff
    private var wakeAt: Int64 = 0
    /// Whether a list is required before the next watch.
    var needsList = true
    /// The revision for the next list, or 0 for the latest.
    var listRevision: Int64 = 0
    /// Whether the next list belongs to a different history than the mirrored content.
    var historyChanged = false
    var listing: Listing?
    var pageLimit: Int64 = 1000
    /// Whether the watch continues from a list on the same connection, so that the member is known to have that
    /// revision.
    private var isConfirmed = false
    /// Whether the last list was read from one member without a quorum, and may be stale.
    var lastListWasSerializable = false
    private var watchSince: Int64 = 0
    private var lastMessage: Int64 = 0
    private var nextProgress: Int64 = 0
    var nextAudit: Int64 = 0
    /// The latest revision at which a key or a list did not fit, or nil if the mirror is complete.
    var lackedRoomAt: Int64?
    /// The events of a fragmented response that is not complete yet.
    private var fragments: [EtcdEvent] = []

    /// The maximum number of events in one response. Above it, the follower lists again instead.
    static let maxFragmentEvents = 200_000

    init(endpoints: Int, firstEndpoint: Int = 0, range: KeyRange, timings: FollowerTimings = .init()) {
        self.endpoints = max(1, endpoints)
        self.range = range
        self.timings = timings
        endpoint = firstEndpoint
        pauses = RetryBackoff(
            first: timings.minBackoff, longest: timings.maxBackoff, resetThreshold: timings.goodWatch)
    }

    /// Whether the watch is running.
    var isLive: Bool { phase == .watching }

    /// Whether the mirror is up to date. This includes the moment between a list and its watch, when a node that has
    /// just started is already serving.
    var isCurrent: Bool { isLive || phase == .opening && isConfirmed && !lastListWasSerializable }

    mutating func handle(
        _ input: Input, now: Int64, random: inout some RandomNumberGenerator
    ) -> [Effect] {
        switch input {
        case .start:
            guard phase == .idle else { return [] }
            startedAt = now
            return connect()
        case .connected(let epoch):
            guard epoch == self.epoch, phase == .connecting else { return [] }
            return needsList ? startList(now: now) : openWatch(now: now, confirmed: false)
        case .failed(let status, let epoch):
            guard epoch == self.epoch, phase != .backingOff else { return [] }
            return fail(status, now: now, random: &random)
        case .page(let page, let isAudit, let epoch):
            guard epoch == self.epoch else { return [] }
            return take(page, isAudit: isAudit, now: now, random: &random)
        case .listFailed(let status, let isAudit, let epoch):
            guard epoch == self.epoch else { return [] }
            return listFailed(status, isAudit: isAudit, now: now, random: &random)
        case .watched(let response, let epoch):
            guard epoch == self.epoch, phase == .opening || phase == .watching else { return [] }
            return take(response, now: now, random: &random)
        case .missed(let events, let epoch):
            guard epoch == self.epoch, phase == .connecting else { return [] }
            return [.apply(batches(of: events))]
        case .tick:
            return tick(now: now, random: &random)
        }
    }

    // MARK: Connecting

    private mutating func connect() -> [Effect] {
        epoch += 1
        phase = .connecting
        listing = nil
        fragments = []
        return [.connect(endpoint: endpoint, epoch: epoch)]
    }

    /// Drops the connection and schedules an attempt at the next endpoint after a backoff.
    mutating func fail(
        _ status: GRPCStatus, now: Int64, random: inout some RandomNumberGenerator
    ) -> [Effect] {
        var pause = pauses.next(afterUse: phase == .watching ? now - watchSince : 0, random: &random)
        if hasContent, status.meansNoResponse, phase == .connecting { pause %= timings.maxReconnectDelay }
        epoch += 1
        phase = .backingOff
        wakeAt = now + pause
        endpoint = (endpoint + 1) % endpoints
        listing = nil
        fragments = []
        var effects: [Effect] = [.note(.lost("\(status)", retryMilliseconds: pause)), .disconnect]
        if Self.isAboutAuthentication(status) { effects.append(.forgetToken) }
        return effects + [.wake(milliseconds: pause)]
    }

    static func isAboutAuthentication(_ status: GRPCStatus) -> Bool {
        status.code == .unauthenticated || status.message.contains("invalid auth token")
            || status.message.contains("user name is empty") || status.message.contains("revision of auth store")
    }

    // MARK: Watching

    mutating func openWatch(now: Int64, confirmed: Bool) -> [Effect] {
        phase = .opening
        isConfirmed = confirmed
        watchSince = now
        lastMessage = now
        fragments = []
        var request = EtcdWatchCreateRequest()
        request.key = Data(range.requestKey)
        request.rangeEnd = Data(range.requestEnd)
        request.startRevision = position &+ 1
        request.progressNotify = true
        request.fragment = true
        return [.watch(request, epoch: epoch)]
    }

    private mutating func take(
        _ response: EtcdWatchResponse, now: Int64, random: inout some RandomNumberGenerator
    ) -> [Effect] {
        lastMessage = now
        if let historyChangeReason = historyChangeReason(about: response.header) {
            return relist(historyChangeReason, now: now)
        }
        if response.canceled {
            guard response.compactRevision == 0 else {
                return [.note(.compacted(response.compactRevision))] + restartList(now: now)
            }
            let reason = response.cancelReason.isEmpty ? "no reason given" : response.cancelReason
            return fail(GRPCStatus(.unavailable, "the watch was cancelled: \(reason)"), now: now, random: &random)
        }
        var effects: [Effect] = []
        if phase == .opening, response.created {
            phase = .watching
            watchSince = now
            nextProgress = now + timings.progress
            // A cluster that was restored while this node was disconnected may have passed `position` again. Only its
            // content then shows that its history has changed.
            if isConfirmed {
                scheduleAudit(now: now, random: &random)
            } else {
                nextAudit = now + Int64.random(in: 0...timings.auditAfterResume, using: &random)
            }
            effects.append(.note(.live))
        }
        fragments += response.events
        guard fragments.count <= Self.maxFragmentEvents else {
            return relist("more than \(Self.maxFragmentEvents) changes in one response", now: now)
        }
        if response.fragment { return effects }
        let batches = batches(of: fragments)
        fragments = []
        if !batches.isEmpty { effects.append(.apply(batches)) }
        return effects
    }

    /// Returns a reason to suspect that the cluster's history has changed, or nil. A lower revision or term can also
    /// come from a lagging member, which a list then distinguishes.
    private mutating func historyChangeReason(about header: EtcdResponseHeader) -> String? {
        if clusterID != 0, header.clusterID != clusterID {
            historyChanged = true
            return "the cluster ID changed from \(clusterID) to \(header.clusterID)"
        }
        guard phase == .opening, !isConfirmed else {
            raftTerm = max(raftTerm, header.raftTerm)
            return nil
        }
        if header.revision < position { return "the revision went back from \(position) to \(header.revision)" }
        if header.raftTerm < raftTerm { return "the Raft term went back from \(raftTerm) to \(header.raftTerm)" }
        raftTerm = header.raftTerm
        return nil
    }

    private mutating func relist(_ reason: String, now: Int64) -> [Effect] {
        [.note(historyChanged ? .historyChanged(reason) : .relisting(reason))] + restartList(now: now)
    }

    /// Lists again on the current connection, and then watches from that revision.
    mutating func restartList(now: Int64) -> [Effect] {
        epoch += 1
        needsList = true
        fragments = []
        return [.endWatch] + startList(now: now)
    }

    /// Groups events by revision, dropping those that were already applied.
    private mutating func batches(of events: [EtcdEvent]) -> [Batch] {
        var batches: [Batch] = []
        var changes: [MirrorChange] = []
        var revision = position
        var hasPut: Bool = false
        func close() {
            let batch = Batch(revision: revision, changes: changes)
            // A batch of skipped keys has no changes, but advances the revision. An expiry never puts a key.
            if revision > position { batches.append(hasPut ? batch.explained(by: .deleted) : batch) }
            (changes, hasPut) = ([], false)
        }
        for event in events where event.kv.modRevision > position {
            if event.kv.modRevision != revision {
                // Revisions never decrease within a watch, so a lower one is a duplicate.
                guard event.kv.modRevision > revision else { continue }
                close()
                revision = event.kv.modRevision
            }
            if event.type != .delete { hasPut = true }
            let key = Array(event.kv.key)
            guard skippedRange(of: event.kv.key) == nil else { continue }
            switch event.type {
            case .delete:
                listing?.deletions[key] = revision
                changes.append(.delete(key: key))
            case .put, .UNRECOGNIZED: changes.append(.put(MirroredValue(event.kv)))
            }
        }
        close()
        position = revision
        return batches
    }

    // MARK: Content

    /// Records that the mirror now holds a complete list, read at revision `position`.
    mutating func adopt(_ header: EtcdResponseHeader, position: Int64) {
        clusterID = header.clusterID
        raftTerm = header.raftTerm
        self.position = position
        hasContent = true
        needsList = false
        historyChanged = false
    }

    /// Whether a header comes from a different cluster than the mirrored one.
    func isForeign(_ header: EtcdResponseHeader) -> Bool { clusterID != 0 && header.clusterID != clusterID }

    mutating func enterListing() { phase = .listing }

    // MARK: Time

    private mutating func tick(now: Int64, random: inout some RandomNumberGenerator) -> [Effect] {
        switch phase {
        case .backingOff:
            return now >= wakeAt ? connect() : []
        case .opening:
            guard now - lastMessage > timings.watchCreation else { return [] }
            return fail(GRPCStatus(.unavailable, "timed out creating the watch"), now: now, random: &random)
        case .watching:
            guard now - lastMessage <= timings.idleTimeout else {
                return fail(GRPCStatus(.unavailable, "the watch stopped responding"), now: now, random: &random)
            }
            var effects = audit(now: now, random: &random)
            if now >= nextProgress {
                nextProgress = now + timings.progress
                effects.append(.requestProgress)
            }
            return effects
        case .idle, .connecting, .listing:
            return []
        }
    }
}
