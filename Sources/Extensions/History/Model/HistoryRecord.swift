package import RegistryStore

/// One change. The records with the same ID form an entry of the history.
package struct HistoryRecord: Sendable {
    /// The raw values are stored.
    enum Cause: UInt8, Sendable {
        case request, expiry, check, source
        /// regdns itself, as when it removes the drain of an instance that is long gone.
        case server
        /// Another node, or another client of the external store.
        case remote
    }

    /// The groups among which a tenant's space is divided. The raw values are stored.
    enum Lane: Int64, Sendable {
        case health, automatic, writes
        /// Deliberate deletes, the writes of commands, and all changes of drains and policies.
        case deletes
    }

    let id: HistoryID
    /// The operation, whose origin is the process that made it. In a mirror, the origin is 0 and the sequence number
    /// is the revision.
    let dot: Dot
    var cause: Cause
    var api: String = ""
    var subject: String = ""
    var client: String = ""
    var note: String = ""
    package let before: RecordedState?
    package let after: RecordedState?
    /// `after`, or `before` for a delete.
    package let state: RecordedState

    init?(id: HistoryID, dot: Dot, cause: Cause, before: RecordedState?, after: RecordedState?) {
        guard let state = after ?? before else { return nil }
        self.id = id
        self.dot = dot
        self.cause = cause
        self.before = before
        self.after = after
        self.state = state
    }

    /// False if only the health has changed, which follows from checks and drains.
    var changesDefinition: Bool {
        guard let before, let after else { return true }
        return after.differsInLeaseLength(from: before) || !RecordedState.haveSameDefinition(before, after)
    }

    package var isUndoable: Bool {
        state.kind != .outage && before?.source == nil && after?.source == nil && changesDefinition
    }

    /// Returns whether this change wrote an entry. That identifies an invalid value which has replaced an instance.
    package func wrote(_ entry: Entry) -> Bool {
        dot.origin == 0 ? entry.modRevision == dot.sequence : entry.version.dot == dot
    }

    var lane: Lane {
        guard cause != .check || after == nil, changesDefinition else { return .health }
        guard cause == .request || cause == .remote else { return .automatic }
        return after == nil || state.kind == .drain || state.kind == .policy ? .deletes : .writes
    }
}
