/// The changes that restore one namespace, found by comparing a backup with the server's permanent entries.
struct RestorePlan: Sendable {
    /// The raw values are the field names in the output of `regdns restore`.
    enum Outcome: String, CaseIterable, Sendable {
        case created, updated
        /// The server has the same content. The entry is still written, so that it wins over a change or a deletion
        /// that has not reached this node yet.
        case unchanged
        case deleted, skipped, failed
    }

    struct Step: Sendable {
        let id: EntryID
        let operation: RestoreOperation
        fileprivate var intended: Outcome
        fileprivate var isSent: Bool = true
        /// The server's line for an entry that is updated or deleted.
        fileprivate var replacedLine: [UInt8] = []
        /// The server's latest response for this step.
        fileprivate(set) var result = RestoreResult(.ok)

        var outcome: Outcome {
            switch result.status {
            case .ok: intended
            case .skipped: .skipped
            case .failed: .failed
            }
        }

        /// Whether the server was left without the backup's version of the entry.
        var isOmitted: Bool { outcome == .skipped && (intended == .created || intended == .updated) }

        fileprivate func hasContent(of other: [UInt8]) -> Bool {
            guard case .put(let line) = operation else { return false }
            guard line != other, id.kind == .instance || id.kind == .drain else { return line == other }
            // A line that cannot be parsed counts as different.
            let hashes: [Int] = [line, other].compactMap { try? SavedEntry(line: $0).contentHash }
            return hashes.count == 2 && hashes[0] == hashes[1]
        }
    }

    /// The writes come first, so that a service whose instances are replaced is never left without one.
    enum Phase: CaseIterable, Sendable {
        case write, prune
    }

    /// The most bytes of lines in a batch of more than one step.
    static let batchBytes = 512 << 10

    let namespace: String
    private let prunes: Bool
    /// Nil before the comparison, and if the server runs an earlier release.
    var keySpace: KeySpace?
    /// Set if only one service is restored.
    private(set) var selection: ServiceSelection?
    /// The writes in file order, then the deletions.
    private(set) var steps: [Step] = []
    private var indexOfWrite: [EntryID: Int] = [:]
    /// With a `selection`, all drains of the backup. An older file does not show which of them are the service's.
    private var savedDrains: Set<EntryID> = []
    /// The types of the backup's records, by owner name.
    private var recordTypes: [[UInt8]: Set<[UInt8]>] = [:]

    /// - Parameter prunes: whether to delete the entries that are not in the backup.
    init(namespace: String, prunes: Bool) {
        self.namespace = namespace
        self.prunes = prunes
    }

    /// Adds an entry of the backup. Add all of them before the first call of `compare`.
    ///
    /// - Returns: false if the backup already has an entry with this ID.
    mutating func add(_ id: EntryID, line: [UInt8]) -> Bool {
        guard indexOfWrite[id] == nil else { return false }
        indexOfWrite[id] = steps.count
        if let (owner, type) = id.recordSet { recordTypes[owner, default: []].insert(type) }
        steps.append(Step(id: id, operation: .put(line: line), intended: .created))
        return true
    }

    /// Returns a plan with only the entries of one service. Call it before `compare`.
    func limited(to service: String) -> RestorePlan {
        let saved = steps.lazy.compactMap { step -> (entry: SavedEntry, line: [UInt8])? in
            guard case .put(let line) = step.operation, step.id.kind != .instance || step.id.isNamed(after: service)
            else { return nil }
            return (try? SavedEntry(backupLine: line)).map { ($0, line) }
        }
        var plan = RestorePlan(namespace: namespace, prunes: prunes)
        let selection = ServiceSelection(service, in: saved.map(\.entry))
        plan.selection = selection
        plan.savedDrains = Set(steps.lazy.map(\.id).filter { $0.kind == .drain })
        for (entry, line) in saved where selection.includes(entry) { _ = plan.add(entry.id, line: line) }
        return plan
    }

    /// Compares a permanent entry that the server has now with the backup.
    mutating func compare(_ id: EntryID, line: [UInt8]) {
        if selection != nil, id.kind == .consulNode {
            // Other services share the node, so it is restored only if it is missing.
            guard let index = indexOfWrite[id] else { return }
            steps[index].intended = .unchanged
            steps[index].isSent = false
        } else if let index = indexOfWrite[id] {
            let isSame: Bool = steps[index].hasContent(of: line)
            (steps[index].intended, steps[index].replacedLine) = isSame ? (.unchanged, []) : (.updated, line)
        } else if prunes && !savedDrains.contains(id) || isReplaced(id) {
            steps.append(Step(id: id, operation: .delete(id), intended: .deleted, replacedLine: line))
        }
    }

    /// Whether the backup has the record's set, or a set that cannot coexist with it: a CNAME excludes every other type
    /// at its name (RFC 2181 §10.1).
    private func isReplaced(_ id: EntryID) -> Bool {
        guard let (owner, type) = id.recordSet, let saved = recordTypes[owner] else { return false }
        let alias = Array("CNAME".utf8)
        return saved.contains(type) || type == alias || saved == [alias]
    }

    /// The indexes of a phase's steps, split into requests.
    ///
    /// - Parameter isIncluded: selects the steps to send.
    func batches(_ phase: Phase, where isIncluded: (Step) -> Bool = { _ in true }) -> [[Int]] {
        let writeCount = indexOfWrite.count
        // Deletions run in reverse file order, which removes keys before directories and services before nodes.
        let indexes = phase == .write ? Array(0..<writeCount) : Array((writeCount..<steps.count).reversed())
        var batches: [[Int]] = []
        var bytes = 0
        for index in indexes where steps[index].isSent && isIncluded(steps[index]) {
            let size = steps[index].operation.lineBytes
            if batches.isEmpty || batches.last?.count == RestoreOperation.batchLimit || bytes + size > Self.batchBytes {
                batches.append([])
                bytes = 0
            }
            batches[batches.count - 1].append(index)
            bytes += size
        }
        return batches
    }

    /// Records the server's results for a batch.
    mutating func record(_ results: [RestoreResult], for batch: [Int]) {
        for (index, result) in zip(batch, results) { steps[index].result = result }
    }

    /// Returns what an undo of the steps would revert.
    func coverage() -> UndoCoverage? {
        guard let keySpace else { return nil }
        var coverage = UndoCoverage()
        for step in steps where [.created, .updated, .deleted].contains(step.outcome) {
            let line: [UInt8] = if case .put(let line) = step.operation { line } else { [] }
            let hasHistory: Bool =
                step.id.kind == .instance
                || [line, step.replacedLine].allSatisfy {
                    (try? SavedEntry(line: $0)).map(keySpace.hasHistory) != false
                }
            coverage.add(
                step.id.kind, bytes: step.operation.lineBytes + step.replacedLine.count, hasHistory: hasHistory)
        }
        return coverage
    }

    func count(_ outcome: Outcome) -> Int { steps.count { $0.outcome == outcome } }
}
