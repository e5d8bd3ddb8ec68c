/// The result of one attempt at a transaction: either it ran, or something must be done before retrying.
enum TransactionAttempt: Sendable {
    case done([StepReading], Receipt)
    /// The history index had not caught up. It has made progress; retry.
    case again
    /// The conditions cover too many keys to evaluate under the lock. Evaluate them on this snapshot and retry.
    case evaluate(ConditionSnapshot)
}

/// The result of a step, whose ranges may still have to be read from a snapshot.
enum StepReading: Sendable {
    case changes([Change])
    case range(RangeReading)
    case branch(Bool, [StepReading])

    var result: StepResult {
        switch self {
        case .changes(let changes): .changes(changes)
        case .range(let reading): .range(reading.result)
        case .branch(let succeeded, let steps): .branch(succeeded: succeeded, steps.map(\.result))
        }
    }
}

extension StoreCore {
    /// Runs steps as one atomic batch.
    ///
    /// - Parameter findings: Condition results from an earlier evaluation outside the lock.
    mutating func transact(
        _ steps: [Step], _ conditionResults: ConditionResults, now: Moment
    ) throws(RegistryError) -> (attempt: TransactionAttempt, outcome: Outcome?) {
        var usage = TransactionUsage(conditionResults: conditionResults)
        guard let plan = try plan(steps, &usage) else {
            return (usage.isHistoryIndexBehind ? .again : .evaluate(conditionSnapshot(at: steps)), nil)
        }
        let intents = Self.intents(of: plan)
        var batch = beginBatch(of: intents)
        let results: [StepReading]
        do throws(RegistryError) {
            var intentIndex = 0
            results = try run(plan, &intentIndex, &usage, &batch, now: now)
            try checkFence(batch)
            try checkPersistence(batch)
        } catch {
            rollBack(batch, now: now)
            for intent in intents { dropEmpty(intent.namespace) }
            throw error
        }
        if batch.hasRemovals || batch.changes.isEmpty { for intent in intents { dropEmpty(intent.namespace) } }
        let outcome = commit(batch, now: now)
        return (.done(results, outcome.receipt), outcome)
    }

    /// A step whose conditions have been evaluated.
    private enum Planned {
        case intent(Intent)
        /// A read of the current state: the namespace, the lower and upper bounds, and the limit.
        case range(Namespace, [UInt8], [UInt8]?, Int)
        /// A historical read, prepared before the first step runs.
        case historicalRange(RangeReading)
        case branch(Bool, [Planned])
    }

    /// The work that a transaction has done so far, for enforcing its limits.
    private struct TransactionUsage {
        let conditionResults: ConditionResults
        var steps = 0
        var writes = 0
        /// The number of entries read or scheduled to be read.
        var reads = 0
        /// The remaining number of entries and changes that may be examined under the lock. Reads from a snapshot do
        /// not count.
        var shortReads = 800
        /// The remaining number of bytes that conditions may examine under the lock.
        var shortBytes = 4 << 20
        /// Whether planning stopped because the history index had not caught up.
        var isHistoryIndexBehind = false

        mutating func countShortRead(_ entries: Int) { shortReads = max(0, shortReads - entries) }
    }

    /// Evaluates conditions and selects branches. Returns nil if conditions must first be evaluated outside the lock,
    /// or if the history index is behind.
    private mutating func plan(_ steps: [Step], _ usage: inout TransactionUsage) throws(RegistryError) -> [Planned]? {
        var planned: [Planned] = []
        for step in steps {
            try countStep(&usage)
            switch step {
            case .intent(let intent):
                usage.writes += 1
                try Validation.checkLimit("transaction_writes", usage.writes, limits.maxWritesPerTransaction)
                planned.append(.intent(intent))
            case .range(let namespace, let lower, let upper, let limit, nil):
                try count(namespace, lower, upper, limit: limit, &usage)
                planned.append(.range(namespace, lower, upper, limit))
            case .range(let namespace, let lower, let upper, let limit, let readRevision?):
                let reading = try read(
                    namespace, lower: lower, upper: upper, limit: limit, at: readRevision,
                    maxImmediateCount: min(Self.shortRead, usage.shortReads))
                guard let reading else {
                    usage.isHistoryIndexBehind = true
                    return nil
                }
                if case .read(let result) = reading { usage.countShortRead(result.entries.count) }
                try count(namespace, lower, upper, limit: limit, &usage)
                if case .open(let read) = reading { usage.reads += read.historyScanCount / Self.changesPerRead }
                planned.append(.historicalRange(reading))
            case .branch(let conditions, let then, let otherwise):
                guard let holds = try conditionsHold(conditions, &usage),
                    let inner = try plan(holds ? then : otherwise, &usage)
                else { return nil }
                planned.append(.branch(holds, inner))
            }
        }
        return planned
    }

    private func countStep(_ usage: inout TransactionUsage) throws(RegistryError) {
        usage.steps += 1
        steps.add()
        try Validation.checkLimit("transaction_steps", usage.steps, limits.maxStepsPerTransaction)
    }

    private func conditionsHold(_ conditions: [StepCondition], _ usage: inout TransactionUsage) throws(RegistryError)
        -> Bool?
    {
        for condition in conditions {
            try countStep(&usage)
            let (namespace, lower, upper) = (condition.namespace, condition.lower, condition.upper)
            let count = try count(namespace, lower, upper, limit: .max, &usage)
            if let entries = shortRead(condition, count, &usage) {
                if !condition.holds(entries) { return false }
            } else {
                guard let earlierResult = usage.conditionResults[condition.identity],
                    let holds = holds(condition, earlierResult, &usage.shortReads)
                else { return nil }
                if !holds { return false }
            }
        }
        return true
    }

    /// Returns the entries that a condition covers, or nil if they are too many or too large to examine under the lock.
    private func shortRead(_ condition: StepCondition, _ count: Int, _ usage: inout TransactionUsage) -> [Entry]? {
        // Decide an empty range now, because an earlier result may rest on entries that no longer exist.
        guard count > 0 else { return [] }
        guard count <= usage.shortReads else { return nil }
        usage.shortReads -= count
        let entries = range(condition.namespace, lower: condition.lower, upper: condition.upper, limit: .max).entries
        usage.shortBytes -= entries.reduce(0) { $0 + $1.cost }
        return usage.shortBytes >= 0 ? entries : nil
    }

    /// The number of historical changes that cost as much to scan as one entry costs to read.
    private static let changesPerRead = 16

    /// Charges a range's size against the transaction's read limit before it is read, and returns that size.
    @discardableResult
    private func count(
        _ namespace: Namespace, _ lower: [UInt8], _ upper: [UInt8]?, limit: Int, _ usage: inout TransactionUsage
    ) throws(RegistryError) -> Int {
        let count = min(namespaces[namespace]?.byKey.count(from: lower, to: upper) ?? 0, max(limit, 0))
        usage.reads += count
        try Validation.checkLimit("transaction_reads", usage.reads, limits.maxReadsPerTransaction)
        return count
    }

    private static func intents(of plan: [Planned]) -> [Intent] {
        plan.flatMap { step -> [Intent] in
            switch step {
            case .intent(let intent): [intent]
            case .range, .historicalRange: []
            case .branch(_, let steps): intents(of: steps)
            }
        }
    }

    private mutating func run(
        _ plan: [Planned], _ intentIndex: inout Int, _ usage: inout TransactionUsage, _ batch: inout Batch, now: Moment
    ) throws(RegistryError) -> [StepReading] {
        var results: [StepReading] = []
        for step in plan {
            switch step {
            case .intent(let intent):
                let before = batch.changes.count
                try perform(intent, at: intentIndex, &batch, now: now)
                intentIndex += 1
                results.append(.changes(Self.requestedChanges(Array(batch.changes[before...]))))
            case .range(let namespace, let lower, let upper, let limit):
                let reading = read(
                    namespace, lower: lower, upper: upper, limit: limit,
                    maxImmediateCount: min(Self.shortRead, usage.shortReads))
                if case .read(let result) = reading { usage.countShortRead(result.entries.count) }
                results.append(.range(reading))
            case .historicalRange(let reading): results.append(.range(reading))
            case .branch(let holds, let steps):
                results.append(.branch(holds, try run(steps, &intentIndex, &usage, &batch, now: now)))
            }
        }
        return results
    }
}
