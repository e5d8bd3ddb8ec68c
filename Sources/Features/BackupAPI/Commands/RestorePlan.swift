/// The changes that restore one namespace, found by comparing a backup with the server's permanent entries.
package struct RestorePlan: Sendable {
    /// The raw values are the field names in the output of `regdns restore`.
    package enum Outcome: String, CaseIterable, Sendable {
        case created, updated
        /// The server has the same content. The entry is still written, so that it wins over a change or a deletion
        /// that has not reached this node yet.
        case unchanged
        case deleted, skipped, failed
    }

    package struct Step: Sendable {
        package let id: EntryID
        package let operation: RestoreOperation
        fileprivate var intended: Outcome
        /// The server's latest response for this step.
        package fileprivate(set) var result = RestoreResult(.ok)

        package var outcome: Outcome {
            switch result.status {
            case .ok: intended
            case .skipped: .skipped
            case .failed: .failed
            }
        }
    }

    /// The writes come first, so that a service whose instances are replaced is never left without one.
    package enum Phase: CaseIterable, Sendable {
        case write, prune
    }

    /// A batch is closed once its lines reach this size.
    static let batchBytes = 512 << 10

    package let namespace: String
    private let prunes: Bool
    /// The writes in file order, then the deletions.
    package private(set) var steps: [Step] = []
    private var indexOfWrite: [EntryID: Int] = [:]

    /// - Parameter prunes: whether to delete the entries that are not in the backup.
    package init(namespace: String, prunes: Bool) {
        self.namespace = namespace
        self.prunes = prunes
    }

    /// Adds an entry of the backup. Add all of them before the first call of `compare`.
    ///
    /// - Returns: false if the backup already has an entry with this ID.
    package mutating func add(_ id: EntryID, line: [UInt8]) -> Bool {
        guard indexOfWrite[id] == nil else { return false }
        indexOfWrite[id] = steps.count
        steps.append(Step(id: id, operation: .put(line: line), intended: .created))
        return true
    }

    /// Compares a permanent entry that the server has now with the backup.
    package mutating func compare(_ id: EntryID, line: [UInt8]) {
        if let index = indexOfWrite[id] {
            steps[index].intended = steps[index].operation == .put(line: line) ? .unchanged : .updated
        } else if prunes {
            steps.append(Step(id: id, operation: .delete(id), intended: .deleted))
        }
    }

    /// The indexes of a phase's steps, split into requests.
    ///
    /// - Parameter onlyFailed: whether to omit the steps that did not fail.
    package func batches(_ phase: Phase, onlyFailed: Bool = false) -> [[Int]] {
        let writeCount = indexOfWrite.count
        // Deletions run in reverse file order, which removes keys before directories and services before nodes.
        let indexes = phase == .write ? Array(0..<writeCount) : Array((writeCount..<steps.count).reversed())
        var batches: [[Int]] = []
        var bytes = 0
        for index in indexes where !onlyFailed || steps[index].outcome == .failed {
            if batches.isEmpty || batches.last?.count == RestoreOperation.batchLimit || bytes >= Self.batchBytes {
                batches.append([])
                bytes = 0
            }
            batches[batches.count - 1].append(index)
            if case .put(let line) = steps[index].operation { bytes += line.count }
        }
        return batches
    }

    /// Records the server's results for a batch.
    package mutating func record(_ results: [RestoreResult], for batch: [Int]) {
        for (index, result) in zip(batch, results) { steps[index].result = result }
    }

    package func count(_ outcome: Outcome) -> Int { steps.count { $0.outcome == outcome } }
}
