import Files
import FoundationEssentials
import HealthChecks
import Logging
import RegistryStore

/// Persists the `AdoptionLedger` in the data directory. The file exists only while the ledger has rows, and older
/// releases ignore it.
struct AdoptionFile: Sendable {
    private struct Content: Codable {
        let formerNode: String
        let formerOrigin: UInt64?
        let entries: [StoredRow]
    }

    private struct StoredRow: Codable {
        let kind: String
        let namespace: String
        let key: Data
        let id: String?
        let hlc: UInt64
        let origin: UInt64
        let sequence: UInt64
    }

    private let path: String
    private let logger: Logger

    init(_ directory: String, logger: Logger) {
        path = directory + "/adoptions.json"
        self.logger = logger
    }

    private var exists: Bool { FileManager.default.fileExists(atPath: path) }

    /// Returns nil if the file is missing or damaged, in which case the node retains what it has adopted.
    func load() -> AdoptionLedger? {
        guard exists else { return nil }
        do {
            let content: Content = try JSONDecoder().decode(Content.self, from: Data(contentsOf: URL(filePath: path)))
            var rows: [EntryKey: AdoptionLedger.Row] = [:]
            for row in content.entries {
                let version = Version(hlc: row.hlc, kind: .write, origin: row.origin, sequence: row.sequence)
                rows[EntryKey(Namespace(text: row.namespace), Array(row.key))] = AdoptionLedger.Kind(rawValue: row.kind)
                    .map { .init(kind: $0, version: version, instanceID: row.id) }
            }
            return AdoptionLedger(
                formerNode: .init(name: content.formerNode, origin: content.formerOrigin), resuming: rows)
        } catch {
            logger.warning(
                "cannot read what this node adopted from its former name, so it gives nothing back",
                metadata: ["file": "\(path)", "reason": "\(error)"])
            return nil
        }
    }

    /// Saves the ledger now and after each change, until the task is cancelled.
    func follow(_ ledger: AdoptionLedger) async {
        guard let former = ledger.formerNode else { return }
        await saveWithRetry(ledger, from: former)
        for await _ in ledger.changes {
            // Adoptions come in bursts, and each save rewrites the file.
            try? await Task.sleep(for: .milliseconds(250))
            await saveWithRetry(ledger, from: former)
        }
        await saveWithRetry(ledger, from: former)
    }

    private func saveWithRetry(_ ledger: AdoptionLedger, from former: AdoptionLedger.FormerNode) async {
        var level: Logger.Level = .error
        repeat {
            do {
                return try save(ledger.rows, from: former)
            } catch {
                logger.log(
                    level: level, "failed to save what this node adopted from its former name",
                    metadata: ["file": "\(path)", "reason": "\(error)"])
                level = .debug
            }
        } while (try? await Task.sleep(for: GossipService.pause)) != nil
    }

    private func save(_ rows: [EntryKey: AdoptionLedger.Row], from former: AdoptionLedger.FormerNode) throws {
        guard !rows.isEmpty else {
            if exists { try FileManager.default.removeItem(atPath: path) }
            return
        }
        let entries: [StoredRow] = rows.map { key, row in
            StoredRow(
                kind: row.kind.rawValue, namespace: key.namespace.text, key: Data(key.key), id: row.instanceID,
                hlc: row.version.hlc, origin: row.version.origin, sequence: row.version.sequence)
        }
        let content = Content(formerNode: former.name, formerOrigin: former.origin, entries: entries)
        if !exists { try Data().write(to: URL(filePath: path)) }
        try DurableFile.replace(path, with: Array(JSONEncoder().encode(content)))
    }
}
