import Settings

/// A backup that has been read completely and verified. It is held in memory, so the file cannot change afterwards.
struct BackupFile {
    let header: BackupHeader
    /// One for each namespace, with the file's entries added.
    let plans: [RestorePlan]

    /// - Parameter path: `-` for standard input.
    init(path: String, prunes: Bool) async throws {
        var reader = try LineReader(path: path)
        let name: String = reader.name
        var decoder = BackupDecoder()
        var entries: [(namespace: Int, number: Int, line: [UInt8])] = []
        let summary: BackupDecoder.Summary
        do {
            while let line = try await reader.next() {
                // An oversized line is treated as empty, which the checksum then rejects.
                let text = line.text ?? []
                if let namespace = try decoder.decode(text) { entries.append((namespace, line.number, text)) }
            }
            summary = try decoder.finish()
        } catch let error as BackupFormatError {
            throw UserError(error, file: name)
        }
        guard !prunes || !summary.header.isIncomplete else {
            throw UserError(
                what: name, why: "is an incomplete backup, so --prune would delete the entries that it lacks",
                remedy: "restore it without --prune")
        }
        var plans = summary.namespaces.map { RestorePlan(namespace: $0, prunes: prunes) }
        for entry in entries {
            do throws(SavedEntry.ParseError) {
                let parsed = try SavedEntry(backupLine: entry.line)
                guard plans[entry.namespace].add(parsed.id, line: parsed.compactLine(for: entry.line)) else {
                    throw .expected("each entry only once")
                }
            } catch {
                throw UserError(
                    what: "\(name):\(entry.number)", why: error.why,
                    remedy: "use the version of regdns that wrote the backup")
            }
        }
        header = summary.header
        self.plans = plans
    }
}
