import Synchronization

extension Registry {
    /// The most times that a transaction's conditions are evaluated outside the lock before it fails. Each retry means
    /// that a concurrent write invalidated the result.
    private static let maxEvaluations = 16

    /// Runs steps atomically in one revision, each seeing the effects of earlier steps. If no step changes anything, no
    /// revision is used.
    ///
    /// Only writes and small reads hold the lock. Large ranges and conditions over many keys are read from snapshots,
    /// and the conditions are revalidated against concurrent changes before the first step runs.
    package func transact(_ steps: [Step]) throws(RegistryError) -> (results: [StepResult], receipt: Receipt) {
        let values = LongValues(steps.lazy.flatMap(\.written), reader)
        var conditionResults: ConditionResults = [:]
        var evaluations = 0
        while true {
            let attempt = try perform(values) { (core, now) throws(RegistryError) in
                try core.transact(steps, conditionResults, now: now)
            }
            switch attempt {
            case .done(let readings, let receipt): return (readings.map(\.result), receipt)
            case .again: state.yieldToWaiters()
            case .evaluate(let snapshot):
                evaluations += 1
                guard evaluations <= Self.maxEvaluations else {
                    throw .limitExceeded(limit: "transaction_looks", value: evaluations, bound: Self.maxEvaluations)
                }
                conditionResults = try snapshot.conditionResults(for: steps)
            }
        }
    }

    /// Returns the entries with keys in `lower ..< upper` (nil for no upper bound) as of an earlier revision. Throws
    /// `compacted` if that history is no longer available, or `futureRevision`.
    package func range(
        namespace: Namespace, lower: [UInt8], upper: [UInt8]?, limit: Int = .max, at revision: Int64
    ) throws(RegistryError) -> RangeResult {
        while true {
            let reading = try locked { (state) throws(RegistryError) in
                try state.core.read(namespace, lower: lower, upper: upper, limit: limit, at: revision)
            }
            if let reading { return reading.result }
            state.yieldToWaiters()
        }
    }
}
