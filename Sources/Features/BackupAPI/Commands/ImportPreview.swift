/// What an import would change, from a first pass over its input.
struct ImportPreview {
    /// How much of a pipe is held in memory for that pass.
    private static let maxPipeBytes: Int = 16 << 20
    private static let maxListedKeys: Int = 20

    private(set) var coverage = UndoCoverage()
    private(set) var sharedKeyCount: Int = 0
    /// The names of the first shared keys.
    private(set) var sharedKeys: [String] = []
    /// False if a pipe has more lines than the pass has seen.
    private(set) var isComplete: Bool = true

    /// - Parameter lines: The input after its header. It returns the same lines afterwards.
    init(of importer: RegistryImport, reading lines: inout LineReader) async throws {
        guard let keySpace = importer.keySpace else { return }
        var pass: LineReader
        (pass, isComplete) = try await lines.preview(maxBytes: Self.maxPipeBytes)
        var dryRun: RegistryImport = importer
        dryRun.isDryRun = true
        var (coverage, sharedKeys): (UndoCoverage, [String]) = (UndoCoverage(), [])
        try await dryRun.run(
            &pass,
            onEntry: { outcome, entry in
                guard outcome != .unchanged, outcome != .skipped else { return }
                if keySpace.shares(entry.id), sharedKeys.count < Self.maxListedKeys { sharedKeys.append(entry.name) }
                guard outcome != .renewed else { return }
                let bytes: Int = entry.line.count * (outcome == .new ? 1 : 2)
                coverage.add(entry.id.kind, bytes: bytes, hasHistory: keySpace.hasHistory(entry))
            })
        (self.coverage, self.sharedKeys, sharedKeyCount) = (coverage, sharedKeys, dryRun.summary.sharedKeys)
    }
}
