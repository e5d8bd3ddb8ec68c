import Backup
import Files
import Settings
import Transfer

/// A backup that has been read completely and verified. It is held in memory, so the file cannot change afterwards.
struct BackupFile {
    let header: BackupHeader
    /// One for each namespace, with the file's entries added.
    let plans: [RestorePlan]

    /// - Parameter path: `-` for standard input.
    init(path: String, prunes: Bool) async throws {
        let name = path == "-" ? "standard input" : path
        var decoder = BackupDecoder()
        var entries: [(namespace: Int, number: Int, line: [UInt8])] = []
        let summary: BackupDecoder.Summary
        do {
            var reader = LineReader(path == "-" ? .standardInput : try StreamFile.reading(path))
            while let line = try await reader.next() {
                // An oversized line is treated as empty, which the checksum then rejects.
                let text = line.text ?? []
                if let namespace = try decoder.decode(text) { entries.append((namespace, line.number, text)) }
            }
            summary = try decoder.finish()
        } catch let error as BackupFormatError {
            throw UserError(error, file: name)
        } catch let error as StreamFile.Failure {
            throw UserError(what: name, why: "cannot be read: \(error.why)", remedy: "check the path and permissions")
        }
        var plans = summary.namespaces.map { RestorePlan(namespace: $0, prunes: prunes) }
        for entry in entries {
            do throws(TransferEntry.ParseError) {
                let id = try BackupEntry(line: entry.line).id
                guard plans[entry.namespace].add(id, line: entry.line) else { throw .expected("each entry only once") }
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
