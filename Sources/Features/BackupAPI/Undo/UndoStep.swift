import History
import JSON
import RegistryStore

/// The net effect of a history entry on one instance, drain, policy or record, and the result of reverting it.
struct UndoStep: Sendable {
    enum Status: String, Sendable {
        case ok
        /// It is already as it was before the entry.
        case unchanged
        /// It has changed since the entry.
        case conflict
        case failed
    }

    /// The order in which steps are reverted.
    enum Phase: CaseIterable, Sendable {
        /// Consul nodes and drains, which decide whether a restored instance resolves.
        case context
        case writes
        /// These come last, so that a service whose instances were replaced is never left without one.
        case deletions
    }

    let before: RecordedState?
    var lastRecord: HistoryRecord
    /// The state that names the target.
    let state: RecordedState
    var status: Status = .ok
    var reason: String?

    var after: RecordedState? { lastRecord.after }
    var phase: Phase { before == nil ? .deletions : state.kind == .node || state.kind == .drain ? .context : .writes }
    /// The service, if the target is a part of its routing policy.
    var policyService: String? { state.kind == .policy ? RoutingPolicy.service(ofKey: state.key) : nil }

    static func steps(of records: [HistoryRecord]) -> [UndoStep] {
        var steps: [UndoStep] = []
        var positions: [[UInt8]: Int] = [:]
        for record in records where record.isUndoable {
            let state: RecordedState = record.before ?? record.state
            // An instance that moves to another service is deleted and created under one ID.
            let target: [UInt8] = state.registeredID.map { [.max] + $0.utf8 } ?? [state.kind.rawValue] + state.key
            if let position = positions[target] {
                steps[position].lastRecord = record
            } else {
                positions[target] = steps.count
                steps.append(UndoStep(before: record.before, lastRecord: record, state: state))
            }
        }
        return steps
    }

    func with(_ status: Status, _ reason: String? = nil) -> UndoStep {
        UndoStep(before: before, lastRecord: lastRecord, state: state, status: status, reason: reason)
    }

    var json: JSONValue {
        let fields: [(String, JSONValue)] = [
            ("kind", .string("\(state.kind)")), ("name", .string(state.displayName)),
            ("action", before == nil ? "delete" : after == nil ? "restore" : "revert"),
            ("status", .string(status.rawValue)),
        ]
        return .object(fields + (reason.map { [("reason", .string($0))] } ?? []))
    }
}

extension RecordedState {
    /// The ID of an instance that was not written as a key.
    var registeredID: String? { value == nil ? instance?.id : nil }
}
