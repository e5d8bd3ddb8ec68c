import Basics
import JSON

/// What an import would change, from a first pass over its input.
struct ImportPreview {
    /// What the history would record about an entry that the import replaces.
    struct Replaced {
        let bytes: Int
        let hasHistory: Bool
    }

    /// How much of a pipe is held in memory for that pass.
    private static let maxPipeBytes: Int = 16 << 20
    private static let maxListedKeys: Int = 20

    private(set) var coverage = UndoCoverage()
    private(set) var sharedKeyCount: Int = 0
    /// The names of the first shared keys.
    private(set) var sharedKeys: [String] = []
    /// The hashes of the IDs of the instances that the import overwrites.
    private var overwritten: Set<Int> = []
    /// False if a pipe has more lines than the pass has seen.
    private(set) var isComplete: Bool = true

    /// - Parameters:
    ///   - lines: The input after its header. It returns the same lines afterwards.
    ///   - existing: The entries on the server, by the hash of their ID.
    init(of importer: RegistryImport, reading lines: inout LineReader, over existing: [Int: Replaced]) async throws {
        guard let keySpace = importer.keySpace else { return }
        var pass: LineReader
        (pass, isComplete) = try await lines.preview(maxBytes: Self.maxPipeBytes)
        var dryRun: RegistryImport = importer
        dryRun.isDryRun = true
        var (coverage, sharedKeys): (UndoCoverage, [String]) = (UndoCoverage(), [])
        var overwritten: Set<Int> = []
        try await dryRun.run(
            &pass,
            onEntry: { outcome, entry in
                guard outcome != .unchanged, outcome != .skipped else { return }
                if keySpace.shares(entry.id), sharedKeys.count < Self.maxListedKeys { sharedKeys.append(entry.name) }
                if outcome != .new, entry.id.kind == .instance { overwritten.insert(entry.id.hashValue) }
                guard outcome != .renewed else { return }
                let replaced: Replaced? = existing[entry.id.hashValue]
                coverage.add(
                    entry.id.kind, bytes: entry.line.count + (replaced?.bytes ?? 0),
                    hasHistory: keySpace.hasHistory(entry) && replaced?.hasHistory != false)
                if replaced != nil, entry.hasConsulChecks { coverage.addCheckResults() }
            })
        (self.coverage, self.sharedKeys, sharedKeyCount) = (coverage, sharedKeys, dryRun.summary.sharedKeys)
        self.overwritten = overwritten
    }

    /// Counts the overwritten instances that belong to a source, because an undo cannot give them back.
    mutating func findDiscoveredInstances(on server: BackupClient) async throws {
        guard !overwritten.isEmpty else { return }
        var discovered: Set<Int> = overwritten
        _ = try await server.export(includesSources: false) { discovered.remove($0.id.hashValue) }
        coverage.discoveredCount = discovered.count
    }
}

extension SavedEntry {
    /// Unlike other lines, those of Consul services and nodes include the results of their checks.
    fileprivate var hasConsulChecks: Bool {
        switch kind {
        case .instance(_, let details): details?.extra?.contains(text: #""Checks":[{"#) == true
        case .apiRecord(_, let value): !value.elements("Checks").isEmpty
        default: false
        }
    }
}
