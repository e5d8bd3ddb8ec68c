import HTTPClient
import Settings
import Transfer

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
        /// The number of entries that expire unless they are renewed.
        var leases = 0

        /// The limit on stored rejections. `counts` still includes all of them.
        static let maxRejections = 1000

        mutating func add(_ rejection: Rejection) {
            counts[.refused, default: 0] += 1
            if rejections.count < Self.maxRejections { rejections.append(rejection) }
        }
    }

    /// The limit on concurrent requests.
    static let maxConcurrentRequests = 16

    let upload: EntryUpload
    /// The content hash of each entry on the server, keyed by identity hash.
    var existing: [Int: Int] = [:]
    /// The lease that replaces the leases in the file, or nil to keep them.
    let lease: TransferEntry.Lease?
    /// Whether this is a dry run, which sends nothing.
    let isDryRun: Bool
    /// Called for each entry before it is sent, or for every accepted entry in a dry run.
    let onEntry: (Outcome, TransferEntry) -> Void
    private(set) var summary = Summary()

    init(
        upload: EntryUpload, lease: TransferEntry.Lease?, isDryRun: Bool,
        onEntry: @escaping (Outcome, TransferEntry) -> Void = { _, _ in }
    ) {
        self.upload = upload
        self.lease = lease
        self.isDryRun = isDryRun
        self.onEntry = onEntry
    }

    /// The result of uploading one entry. `identity` is the entry's identity hash.
    private struct UploadResult: Sendable {
        let identity: Int
        let line: Int
        let name: String
        let outcome: Outcome
        /// Why the server refused the entry, or nil if it was accepted.
        var rejection: String?
        /// An error that aborts the whole import.
        var failure: UserError?
    }

    /// Writes all entries of a file whose header has already been read.
    ///
    /// - Parameter progress: Called after each line with the number of bytes read.
    mutating func run(_ lines: inout LineReader, progress: (Int) -> Void) async throws {
        try await withThrowingTaskGroup(of: UploadResult.self) { group in
            // The instance ID that each request in flight claims, by the identity of its entry.
            var inFlight: [Int: String?] = [:]
            var lastKind = ""
            while let line = try await lines.next() {
                progress(lines.bytesRead)
                guard let entry = read(line) else { continue }
                let fingerprint = entry.fingerprint
                // Entries depend on those of earlier kinds, such as a lock on its session.
                let limit = entry.identity.kind == lastKind ? Self.maxConcurrentRequests : 1
                lastKind = entry.identity.kind
                // Lines for the same entry or the same instance ID are written in order, so that the later one wins.
                let claim = entry.claimedID
                while inFlight.count >= limit || inFlight.keys.contains(fingerprint.identity)
                    || (claim != nil && inFlight.values.contains(claim))
                {
                    guard let result = try await group.next() else { break }
                    inFlight.removeValue(forKey: result.identity)
                    try record(result)
                }
                if let why = upload.rejectionReason(of: entry, isDryRun: isDryRun) {
                    summary.add(Rejection(line: line.number, name: entry.name, why: why))
                    continue
                }
                let outcome = outcome(of: entry, fingerprint)
                existing[fingerprint.identity] = fingerprint.content
                if entry.lease.expires { summary.leases += 1 }
                guard outcome != .unchanged, !isDryRun else {
                    count(outcome, entry)
                    continue
                }
                onEntry(outcome, entry)
                inFlight.updateValue(claim, forKey: fingerprint.identity)
                let upload = upload
                group.addTask { await Self.send(entry, by: upload, fingerprint.identity, line.number, outcome) }
            }
            while let result = try await group.next() { try record(result) }
        }
    }

    /// Parses a line. Returns nil if it has no entry, or if it is invalid and was recorded as a rejection.
    private mutating func read(_ line: LineReader.Line) -> TransferEntry? {
        guard let text = line.text else {
            summary.add(Rejection(line: line.number, why: "the line is longer than \(LineReader.maxLineBytes) bytes"))
            return nil
        }
        if line.isBlank || text == TransferAPI.endLine { return nil }
        do throws(TransferEntry.ParseError) {
            var entry = try TransferEntry(line: text)
            if entry.lease.expires, let lease { entry.replaceLease(with: lease) }
            return entry
        } catch {
            summary.add(Rejection(line: line.number, why: error.why))
            return nil
        }
    }

    private func outcome(of entry: TransferEntry, _ fingerprint: TransferEntry.Fingerprint) -> Outcome {
        guard let content = existing[fingerprint.identity] else { return .new }
        return content != fingerprint.content ? .replaced : entry.lease.expires ? .renewed : .unchanged
    }

    private mutating func count(_ outcome: Outcome, _ entry: TransferEntry) {
        summary.counts[outcome, default: 0] += 1
        if isDryRun { onEntry(outcome, entry) }
    }

    private mutating func record(_ result: UploadResult) throws(UserError) {
        if let failure = result.failure { throw failure }
        if let why = result.rejection {
            summary.add(Rejection(line: result.line, name: result.name, why: why))
        } else {
            summary.counts[result.outcome, default: 0] += 1
        }
    }

    // MARK: One entry

    private static func send(
        _ entry: TransferEntry, by upload: EntryUpload, _ identity: Int, _ line: Int, _ outcome: Outcome
    ) async -> UploadResult {
        var result = UploadResult(identity: identity, line: line, name: entry.name, outcome: outcome)
        do throws(UserError) {
            let reply = try await upload.send(entry)
            do throws(UserError) {
                try upload.server.accept(reply)
            } catch {
                // An authentication failure or an unavailable server would affect every later entry too.
                if reply.status == 401 || reply.status == 503 {
                    result.failure = error
                } else {
                    result.rejection = error.why
                }
            }
        } catch {
            result.failure = error
        }
        return result
    }
}
