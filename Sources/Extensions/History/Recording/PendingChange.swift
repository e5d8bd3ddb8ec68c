import RegistryStore

/// A change as it is captured under the store's lock. Comparing and encoding it is left to the history's thread.
struct PendingChange: Sendable {
    let id: HistoryID
    let change: Change
    let dot: Dot
    let leases: (previous: LeaseTerms?, current: LeaseTerms?)
    let author: WriteAuthor?
    /// Whether this node made the change. Otherwise its record is a copy, without an author.
    let isOwn: Bool
    /// Whether a client has deleted something, or changed a drain, a policy or a maintenance mode.
    let isAudited: Bool
    /// Whether this node wrote the previous entry.
    let replacesOwn: Bool

    /// Whether the change is more important than routine writes, when the queue or the file is full.
    var isDeliberate: Bool { isAudited || author?.isCommand == true }

    /// A peer that returns may never see that this node declared it failed, so the recovery counts as this node's too.
    func countsAsOwn(_ record: HistoryRecord) -> Bool {
        func hasFailedNode(_ state: RecordedState?) -> Bool {
            state?.health.results.contains { $0.type == CheckResult.nodeType } == true
        }
        return isOwn
            || replacesOwn && record.cause == .check && hasFailedNode(record.before) && !hasFailedNode(record.state)
    }

    /// The memory that only the queue retains. The current entry is in the registry, or is a later change's previous.
    var byteCount: Int { Self.baseBytes + (change.previous?.cost ?? 0) }
    static let baseBytes: Int = 256

    /// Nil if users would notice no difference, as after the heartbeat of one of several holders.
    var record: HistoryRecord? {
        let before: RecordedState? = change.previous.flatMap { RecordedState($0, lease: leases.previous) }
        let after: RecordedState? = change.current.flatMap { RecordedState($0, lease: leases.current) }
        guard var record = HistoryRecord(id: id, dot: dot, cause: .request, before: before, after: after),
            before == nil || after == nil || !ChangeEvent.events(of: record).isEmpty
        else { return nil }
        guard let author else {
            record.cause = cause(of: record)
            if change.revertsExpiry { record.note = "it had not expired on another node" }
            return record
        }
        record.api = author.api
        record.subject = author.subject
        record.client = author.client
        record.note = author.note
        return record
    }

    private func cause(of record: HistoryRecord) -> HistoryRecord.Cause {
        let state: RecordedState = record.state
        if change.kind == .expiry, state.kind == .instance {
            return !state.hasChosenLease && state.health.isFailing ? .check : .expiry
        }
        if record.before?.health.drain == state.health.drain, !record.changesDefinition { return .check }
        return state.source != nil ? .source : isOwn ? .server : .remote
    }
}
