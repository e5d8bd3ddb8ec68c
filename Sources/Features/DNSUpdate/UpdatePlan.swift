import DNSWire
import RegistryStore

/// The outcome of evaluating an update: either its changes, or the reason why it has none.
struct UpdatePlan {
    private(set) var rejection: UpdateRejection?
    /// The dynamic records of every name in the message, after the update.
    private(set) var records: [OwnerName: [DynamicRecord]]
    private(set) var changes: [OwnerName: NameState.Changes] = [:]

    /// - Parameter states: The state of every name in the message.
    init(_ message: UpdateMessage, states: [OwnerName: NameState], author: NameState.Author) {
        records = states.mapValues(\.storedRecords)
        var states = states
        do throws(UpdateRejection) {
            for (name, condition) in message.prerequisites { try states[name]?.check(condition) }
            for (name, operation) in message.operations { try states[name]?.apply(operation, by: author) }
            var changes: [OwnerName: NameState.Changes] = [:]
            for (name, state) in states { changes[name] = try state.changes() }
            self.changes = changes
            records = states.mapValues(\.records)
        } catch {
            rejection = error
        }
    }

    var rcode: RCODE { rejection?.rcode ?? .noError }
    var written: [DynamicRecord] { changes.values.flatMap(\.written) }
    var removed: [DynamicRecord] { changes.values.flatMap(\.removed) }

    /// Returns the writes. Deletes come first, so that a replacement fits into a namespace that is at its capacity.
    func intents(in tenant: Namespace) -> [Intent] {
        (removed + changes.values.flatMap(\.unseen)).map { $0.delete(in: tenant) } + written.map { $0.put(in: tenant) }
    }
}
