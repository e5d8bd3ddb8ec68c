/// The persistence layer as the APIs see it. They respond to a write only once it is durable.
package protocol RegistryDurability: Sendable {
    /// A counter that increases with every write that must be persisted. If it is unchanged across a call, the call
    /// wrote nothing.
    var position: Int { get }

    /// Whether every applied write is durable.
    ///
    /// If not, even a write that changes nothing must wait, because the existing value may come from an earlier write
    /// that could not be persisted.
    var isSettled: Bool { get }

    /// Whether a write may be applied without `waitForRoom`.
    var hasRoom: Bool { get }

    /// Waits until the backlog of unpersisted writes is within its limit. Throws `unavailable` if persistence is
    /// failing.
    func waitForRoom() async throws(RegistryError)

    /// Calls `done` once, from any thread, when all writes applied before this call are durable.
    ///
    /// Passes `unavailable` if they cannot be persisted; they remain in effect in memory. Unlike `settle`, this needs
    /// no task, which suits callers that handle many writes.
    func whenSettled(_ done: @escaping @Sendable (RegistryError?) -> Void)

    /// Persists an API-specific note about a key that the registry has no field for, replacing any earlier note. Nil
    /// deletes it. A note stored before a call to `whenSettled` is durable when that calls back.
    func persist(note: [UInt8]?, of key: [UInt8])

    /// The notes that were persisted before the last restart.
    var persistedNotes: [[UInt8]: [UInt8]] { get }
}

extension RegistryDurability {
    /// Waits until all writes applied before this call are durable. Throws `unavailable` if they cannot be persisted.
    package func settle() async throws(RegistryError) {
        let error = await withCheckedContinuation { (continuation: CheckedContinuation<RegistryError?, Never>) in
            whenSettled { continuation.resume(returning: $0) }
        }
        if let error { throw error }
    }

    package func persist(note: [UInt8]?, of key: [UInt8]) {}
    package var persistedNotes: [[UInt8]: [UInt8]] { [:] }
}

/// The state of an operation that may have to wait for persistence.
package enum DurableOutcome<Value: Sendable>: Sendable {
    /// The operation is complete and need not wait.
    case done(Value)
    /// The operation was applied. Respond only once it is durable.
    case written(Value)
    /// The operation has not run yet because the persistence backlog is full.
    case waiting(@Sendable () -> Value)
}

extension RegistryDurability {
    /// Runs an operation that may write, or defers it if the persistence backlog is full.
    ///
    /// - Parameter isRefusal: Returns whether a result is a rejection. A rejection that wrote nothing does not wait for
    ///   persistence.
    package func run<Value: Sendable>(
        _ body: @escaping @Sendable () -> Value, isRefusal: (Value) -> Bool
    ) -> DurableOutcome<Value> {
        guard hasRoom else { return .waiting(body) }
        let before = position
        let value = body()
        return isSettled || position == before && isRefusal(value) ? .done(value) : .written(value)
    }

    /// Returns the outcome's value once its writes are durable, first running the operation if it was deferred.
    package func value<Value: Sendable>(of outcome: DurableOutcome<Value>) async throws(RegistryError) -> Value {
        switch outcome {
        case .done(let value): return value
        case .written(let value):
            try await settle()
            return value
        case .waiting(let body):
            try await waitForRoom()
            let value = body()
            try await settle()
            return value
        }
    }
}
