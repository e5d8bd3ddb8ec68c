/// The result of evaluating a transaction condition outside the store's lock.
struct ConditionFinding: Sendable {
    /// The store revision at which the condition was evaluated.
    let revision: Int64
    let holds: Bool
    /// A key whose entry alone makes the condition false, or nil if none is known.
    var witness: [UInt8]?
}

/// Condition results, keyed by `StepCondition.identity`.
typealias ConditionFindings = [ObjectIdentifier: ConditionFinding]

/// A snapshot of the key indexes, for evaluating conditions over many keys without holding the store's lock.
struct ConditionLook: Sendable {
    let keys: [Namespace: OrderedTree<KeyOrder>]
    let revision: Int64
    /// The maximum number of entries to read (the `transaction_reads` limit).
    let readsMax: Int

    /// The number of entries passed to a condition per call.
    private static let pageEntries = 512

    /// Evaluates the conditions on the branches that `steps` would take.
    func findings(for steps: [Step]) throws(RegistryError) -> ConditionFindings {
        var findings: ConditionFindings = [:]
        var reads = 0
        try look(at: steps, &findings, &reads)
        return findings
    }

    private func look(
        at steps: [Step], _ findings: inout ConditionFindings, _ reads: inout Int
    ) throws(RegistryError) {
        for case .branch(let conditions, let then, let otherwise) in steps {
            var holds = true
            for condition in conditions where holds {
                let finding = try look(at: condition, &reads)
                findings[condition.identity] = finding
                holds = finding.holds
            }
            try look(at: holds ? then : otherwise, &findings, &reads)
        }
    }

    private func look(at condition: StepCondition, _ reads: inout Int) throws(RegistryError) -> ConditionFinding {
        let keys = keys[condition.namespace] ?? OrderedTree()
        var lower = condition.lower
        repeat {
            let page = keys.range(lower, condition.upper, limit: Self.pageEntries, revision: revision)
            reads += page.entries.count
            try Validation.bound("transaction_reads", reads, readsMax)
            if !condition.holds(page.entries) {
                let witness = page.entries.first { !condition.holds([$0]) }
                return ConditionFinding(revision: revision, holds: false, witness: witness?.key)
            }
            guard page.more, let last = page.entries.last else { break }
            lower = last.key + [0]
        } while true
        return ConditionFinding(revision: revision, holds: true)
    }
}

extension StoreCore {
    /// Takes a snapshot for evaluating the conditions in `steps`.
    func conditionLook(at steps: [Step]) -> ConditionLook {
        var keys: [Namespace: OrderedTree<KeyOrder>] = [:]
        for namespace in Self.namespacesOfConditions(in: steps) { keys[namespace] = namespaces[namespace]?.byKey }
        return ConditionLook(keys: keys, revision: revision, readsMax: limits.maxReadsPerTransaction)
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
    func holds(_ condition: StepCondition, _ finding: ConditionFinding, _ stepsLeft: inout Int) -> Bool? {
        guard finding.revision != revision else { return finding.holds }
        guard finding.holds else {
            guard let key = finding.witness, let entry = entry(condition.namespace, key: key),
                !condition.holds([entry])
            else { return nil }
            return false
        }
        guard finding.revision >= feed.compactedRevision,
            let changes = feed.changes(after: finding.revision, max: stepsLeft)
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
