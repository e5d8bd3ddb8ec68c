import Settings

/// Writes entries to a server with concurrent requests.
///
/// Unchanged entries without a lease are skipped, so resuming an interrupted import is fast.
struct RegistryImport {
    /// What happened to an entry, or would happen in a dry run.
    enum Outcome: String, CaseIterable {
        case new
        case replaced
        /// The server has an identical entry, and its lease restarts.
        case renewed
        case unchanged
        /// The key may belong to another application.
        case skipped
        case refused
    }

    struct Rejection: Sendable {
        /// The line number in the file.
        let line: Int
        /// The entry's name, or nil if the line could not be parsed.
        var name: String?
        let why: String
    }

    struct Summary {
        var counts: [Outcome: Int] = [:]
        /// The first `maxRejections` rejections.
        var rejections: [Rejection] = []
        /// The first `maxRejections` fields that were ignored.
        var warnings: [(line: Int, text: String)] = []
        /// The number of entries that expire unless they are renewed.
        var leases = 0
        /// The number of new drains that follow a new instance or key.
        var lateDrains: Int = 0
        /// The number of changed keys that may belong to other applications.
        var sharedKeys: Int = 0

        /// The limit on stored rejections. `counts` still includes all of them.
        static let maxRejections = 1000

        mutating func add(_ rejection: Rejection) {
            counts[.refused, default: 0] += 1
            if rejections.count < Self.maxRejections { rejections.append(rejection) }
        }
    }

    /// The limit on concurrent requests.
    static let maxConcurrentRequests = 16

    var upload: EntryUpload
    /// Nil if the server runs an earlier release.
    let keySpace: KeySpace?
    let skipsSharedKeys: Bool
    /// The content hash of each entry on the server, keyed by the hash of its ID.
    var existing: [Int: Int]
    /// The lease that replaces the leases in the file, or nil to keep them.
    let lease: SavedEntry.Lease?
    /// Whether this is a dry run, which sends nothing.
    var isDryRun: Bool
    var summary = Summary()

    /// The result of uploading one entry. `rejection` is nil if the server accepted it.
    private typealias UploadResult = (id: EntryID, outcome: Outcome, rejection: Rejection?)

    /// Writes all entries of a file whose header has already been read.
    ///
    /// - Parameters:
    ///   - progress: Called after each line with the number of bytes read.
    ///   - onEntry: Called for every accepted entry of a dry run.
    mutating func run(
        _ lines: inout LineReader, progress: (Int) -> Void = { _ in }, onEntry: (Outcome, SavedEntry) -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: UploadResult.self) { group in
            // The instance ID that each request in flight claims, by the ID of its entry.
            var inFlight: [EntryID: String?] = [:]
            var (lastKind, wasLarge): (EntryID.Kind?, Bool) = (nil, false)
            var hasNewInstances: Bool = false
            while let line = try await lines.next() {
                progress(lines.bytesRead)
                guard let entry = read(line) else { continue }
                let id: EntryID = entry.id
                // Entries depend on those of earlier kinds, such as a lock on its session. A large one is sent alone,
                // because it may need all of the server's buffers.
                let isLarge = line.text?.count ?? 0 > SavedEntry.largeBytes
                let limit = id.kind == lastKind && !isLarge && !wasLarge ? Self.maxConcurrentRequests : 1
                (lastKind, wasLarge) = (id.kind, isLarge)
                // Lines for the same entry or the same instance ID are written in order, so that the later one wins.
                let claim = entry.claimedID
                while inFlight.count >= limit || inFlight.keys.contains(id)
                    || (claim != nil && inFlight.values.contains(claim))
                {
                    guard let result = try await group.next() else { break }
                    inFlight.removeValue(forKey: result.id)
                    record(result)
                }
                if let why = upload.rejectionReason(of: entry, isDryRun: isDryRun) {
                    summary.add(Rejection(line: line.number, name: entry.name, why: why))
                    continue
                }
                let outcome = replaceExisting(by: entry)
                if outcome == .new, id.kind == .instance || id.kind == .key { hasNewInstances = true }
                if outcome == .new, id.kind == .drain, hasNewInstances { summary.lateDrains += 1 }
                if entry.lease.expires, outcome != .skipped { summary.leases += 1 }
                guard outcome != .unchanged, outcome != .skipped, !isDryRun else {
                    record((id, outcome, nil))
                    if isDryRun { onEntry(outcome, entry) }
                    continue
                }
                inFlight.updateValue(claim, forKey: id)
                group.addTask { [upload] in
                    let why: String? = try await upload.send(entry)
                    return (id, outcome, why.map { Rejection(line: line.number, name: entry.name, why: $0) })
                }
            }
            while let result = try await group.next() { record(result) }
        }
    }

    /// Writes the drains that follow the instances, as in the export of a scoped token, so that those never resolve.
    /// `run` writes them again, and reports any that are invalid or refused.
    func sendLateDrains(_ lines: inout LineReader) async throws(UserError) {
        var followsInstances: Bool = false
        while let line = try await lines.next() {
            guard let text = line.text else { continue }
            if text.starts(with: #"{"instance""#.utf8) || text.starts(with: #"{"key"#.utf8) { followsInstances = true }
            guard followsInstances, text.starts(with: #"{"drain""#.utf8), let entry = try? SavedEntry(line: text),
                entry.id.kind == .drain, existing[entry.id.hashValue] == nil
            else { continue }
            _ = try await upload.send(entry)
        }
    }

    /// Parses a line. Returns nil if it has no entry, or if it is invalid and was recorded as a rejection.
    private mutating func read(_ line: LineReader.Line) -> SavedEntry? {
        guard let text = line.text else {
            summary.add(Rejection(line: line.number, why: "the line is longer than \(LineReader.maxLineBytes) bytes"))
            return nil
        }
        if text == ExportFormat.endLine { return nil }
        do throws(SavedEntry.ParseError) {
            var entry = try SavedEntry(line: text)
            summary.warnings += entry.warnings.prefix(Summary.maxRejections - summary.warnings.count).map {
                (line.number, "\(entry.name): \($0)")
            }
            if entry.lease.expires, let lease { entry.replaceLease(with: lease) }
            return entry
        } catch {
            summary.add(Rejection(line: line.number, why: error.why))
            return nil
        }
    }

    private mutating func replaceExisting(by entry: SavedEntry) -> Outcome {
        let content: Int = entry.contentHash
        let previous: Int? = existing.updateValue(content, forKey: entry.id.hashValue)
        if previous == content, !entry.lease.expires { return .unchanged }
        if keySpace?.shares(entry.id) == true {
            guard !skipsSharedKeys else { return .skipped }
            summary.sharedKeys += 1
        }
        return previous == nil ? .new : previous == content ? .renewed : .replaced
    }

    private mutating func record(_ result: UploadResult) {
        guard let rejection = result.rejection else { return summary.counts[result.outcome, default: 0] += 1 }
        summary.add(rejection)
    }
}
