/// The result of evaluating a transaction condition outside the store's lock.
struct ConditionResult: Sendable {
    /// The store revision at which the condition was evaluated.
    let revision: Int64
    let holds: Bool
    /// A key whose entry alone makes the condition false, or nil if none is known.
    var counterexample: [UInt8]?
}

/// Condition results, keyed by `StepCondition.identity`.
typealias ConditionResults = [ObjectIdentifier: ConditionResult]

/// A snapshot of the key indexes, for evaluating conditions over many keys without holding the store's lock.
struct ConditionSnapshot: Sendable {
    let keys: [Namespace: OrderedTree<KeyOrder>]
    let revision: Int64
    /// The maximum number of entries to read (the `transaction_reads` limit).
    let maxReads: Int

    /// The number of entries passed to a condition per call.
    private static let pageEntries = 512

    /// Evaluates the conditions on the branches that `steps` would take.
    func conditionResults(for steps: [Step]) throws(RegistryError) -> ConditionResults {
        var conditionResults: ConditionResults = [:]
        var reads = 0
        try evaluate(at: steps, &conditionResults, &reads)
        return conditionResults
    }

    private func evaluate(
        at steps: [Step], _ conditionResults: inout ConditionResults, _ reads: inout Int
    ) throws(RegistryError) {
        for case .branch(let conditions, let then, let otherwise) in steps {
            var holds = true
            for condition in conditions where holds {
                let result = try evaluate(at: condition, &reads)
                conditionResults[condition.identity] = result
                holds = result.holds
            }
            try evaluate(at: holds ? then : otherwise, &conditionResults, &reads)
        }
    }

    private func evaluate(at condition: StepCondition, _ reads: inout Int) throws(RegistryError) -> ConditionResult {
        let keys = keys[condition.namespace] ?? OrderedTree()
        var lower = condition.lower
        repeat {
            let page = keys.range(lower, condition.upper, limit: Self.pageEntries, revision: revision)
            reads += page.entries.count
            try Validation.checkLimit("transaction_reads", reads, maxReads)
            if !condition.holds(page.entries) {
                let counterexample = page.entries.first { !condition.holds([$0]) }
                return ConditionResult(revision: revision, holds: false, counterexample: counterexample?.key)
            }
            guard page.more, let last = page.entries.last else { break }
            lower = last.key + [0]
        } while true
        return ConditionResult(revision: revision, holds: true)
    }
}

extension StoreCore {
    /// Takes a snapshot for evaluating the conditions in `steps`.
    func conditionSnapshot(at steps: [Step]) -> ConditionSnapshot {
        var keys: [Namespace: OrderedTree<KeyOrder>] = [:]
        for namespace in Self.namespacesOfConditions(in: steps) { keys[namespace] = namespaces[namespace]?.byKey }
        return ConditionSnapshot(keys: keys, revision: revision, maxReads: limits.maxReadsPerTransaction)
    }

    private static func namespacesOfConditions(in steps: [Step]) -> Set<Namespace> {
        var found: Set<Namespace> = []
        for case .branch(let conditions, let then, let otherwise) in steps {
            found.formUnion(conditions.map(\.namespace))
            found.formUnion(namespacesOfConditions(in: then))
            found.formUnion(namespacesOfConditions(in: otherwise))
        }
        return found
    }

    /// Revalidates an earlier result against the current state. Returns whether the condition holds now, or nil if it
    /// must be evaluated again.
    ///
    /// - Parameter stepsLeft: The remaining number of changes that may be examined.
    func holds(_ condition: StepCondition, _ earlierResult: ConditionResult, _ stepsLeft: inout Int) -> Bool? {
        guard earlierResult.revision != revision else { return earlierResult.holds }
        guard earlierResult.holds else {
            guard let key = earlierResult.counterexample, let entry = entry(condition.namespace, key: key),
                !condition.holds([entry])
            else { return nil }
            return false
        }
        guard earlierResult.revision >= feed.compactedRevision,
            let changes = feed.changes(after: earlierResult.revision, max: stepsLeft)
        else { return nil }
        steps.add(changes.count)
        stepsLeft -= changes.count
        let keys = KeyRange(lower: condition.lower, upper: condition.upper)
        return changes.allSatisfy { change in
            guard change.namespace == condition.namespace, keys.contains(change.key),
                let entry = entry(condition.namespace, key: change.key)
            else { return true }
            return condition.holds([entry])
        }
    }
}
