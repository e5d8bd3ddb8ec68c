import CommandSupport
import Glibc
import ServerRuntime
import Settings

/// Carries out the plans of a restore against one server, and shows the progress on standard error.
struct RestoreRun {
    /// The time between progress lines when standard error is not a terminal.
    private static let logInterval: Duration = .seconds(5)

    private let client: BackupClient
    private let skipsSharedKeys: Bool
    private let progress = ProgressLine()
    private var nextLogTime = ContinuousClock.now
    private(set) var plans: [RestorePlan]
    /// The history entries, by the index of their plan. Each namespace has its own history.
    private var changes: [Int: UndoableChange] = [:]

    init(client: BackupClient, plans: [RestorePlan], skipsSharedKeys: Bool) {
        self.skipsSharedKeys = skipsSharedKeys
        self.client = client
        self.plans = plans
    }

    func count(_ outcome: RestorePlan.Outcome) -> Int { plans.reduce(0) { $0 + $1.count(outcome) } }
    func count(where isIncluded: (RestorePlan.Step) -> Bool) -> Int {
        plans.reduce(0) { $0 + $1.steps.count(where: isIncluded) }
    }

    /// Compares the backup with the server and has the server validate every step. Changes nothing.
    mutating func prepare() async throws {
        defer { progress.clear() }
        let client = self.client
        for index in plans.indices {
            let namespace = plans[index].namespace
            var keySpace: KeySpace?
            defer { plans[index].keySpace = keySpace }
            try await client.download(namespace: namespace, opened: { keySpace = KeySpace($0) }) { line, isEntry in
                guard isEntry else { return }
                progress.show("comparing namespace \(namespace)")
                let entry = try BackupClient.entry(on: line)
                guard plans[index].selection?.includes(entry) != false else { return }
                plans[index].compare(entry.id, line: entry.compactLine(for: line))
            }
        }
        try await send(RestorePlan.Phase.allCases, isDryRun: true)
    }

    /// Reports what an undo will not cover, and makes the writes to each namespace one entry of its history.
    mutating func beginChanges(_ options: ClientOptions) async throws(UserError) {
        let coverages: [UndoCoverage?] = plans.map { $0.coverage() }
        // The namespaces share the history, so each entry must fit beside the others.
        var total = UndoableChange.Size()
        for size in coverages.compactMap(\.?.size) {
            (total.changes, total.bytes) = (total.changes + size.changes, total.bytes + size.bytes)
        }
        for (index, plan) in plans.enumerated() {
            let what: String = plans.count > 1 ? "restore of namespace \(plan.namespace)" : "restore"
            let coverage: UndoCoverage? = coverages[index]
            coverage?.warn(about: what)
            guard coverage.map({ $0.size.changes > 0 }) ?? (index == 0) else { continue }
            var selected: ClientOptions = options
            if plan.namespace != "default" || options.selectsTenant { selected.namespace = plan.namespace }
            changes[index] = try await UndoableChange(
                coverage == nil ? "restore" : what, total,
                with: client.api.selecting(namespace: coverage == nil ? nil : selected.namespace),
                arguments: selected.repeatedArguments)
        }
    }

    func offerUndo() async {
        for index in plans.indices { await changes[index]?.offerUndo() }
    }

    mutating func apply() async throws(UserError) {
        defer { progress.clear() }
        try await send(RestorePlan.Phase.allCases, isDryRun: false)
        // The deletions may have freed the quota that a write needed.
        if count(.failed) > 0, count(.deleted) > 0 {
            try await send([.write], isDryRun: false) { $0.outcome == .failed }
        }
        // With a file or a server of 0.3.0, a scoped token can drain an instance only once that is restored.
        try await send([.write], isDryRun: false) { $0.outcome == .skipped && $0.id.kind == .drain }
    }

    private mutating func send(
        _ phases: [RestorePlan.Phase], isDryRun: Bool, where isIncluded: (RestorePlan.Step) -> Bool = { _ in true }
    ) async throws(UserError) {
        var requests: [(plan: Int, batch: [Int])] = []
        for phase in phases {
            for index in plans.indices {
                requests += plans[index].batches(phase, where: isIncluded).map { (plan: index, batch: $0) }
            }
        }
        let total = requests.reduce(0) { $0 + $1.batch.count }
        var done = 0
        nextLogTime = .now + Self.logInterval
        for (index, batch) in requests {
            let operations = batch.map { plans[index].steps[$0].operation }
            do throws(UserError) {
                let results = try await client.send(
                    operations, to: plans[index].namespace, service: plans[index].selection?.service,
                    skipsSharedKeys: skipsSharedKeys, isDryRun: isDryRun, ticket: changes[index]?.ticket)
                plans[index].record(results, for: batch)
            } catch {
                guard !isDryRun else { throw error }
                throw error.with(
                    remedy: "the restore stopped after \(done) of \(total) entries, so fix the cause and run it again")
            }
            done += batch.count
            showProgress(done, of: total, isDryRun: isDryRun)
        }
    }

    private mutating func showProgress(_ done: Int, of total: Int, isDryRun: Bool) {
        let text = "\(isDryRun ? "validating" : "restoring"): \(done) of \(total) entries (\(done * 100 / total)%)"
        if TerminalDevice.isTerminal(STDERR_FILENO) {
            progress.show(always: done == total, text)
        } else if ContinuousClock.now >= nextLogTime || (done == total && !isDryRun) {
            nextLogTime = .now + Self.logInterval
            StandardStreams.printError(text)
        }
    }
}
