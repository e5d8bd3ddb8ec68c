import Files
import RegistryStore
import SQLite
package import Settings

extension DataDirectory {
    /// Counts the entries in a data directory without locking it, so a server may be running on it.
    package static func countEntries(in directory: String) throws(UserError) -> Int {
        let file: String = directory + "/registry.db"
        guard FileStatus(file) != nil else { return 0 }
        do {
            // Without a WAL there is no server, and the file must stay as it is, or its seal would break.
            let database: SQLiteDatabase =
                FileStatus(file + "-wal") == nil ? try .readingInPlace(file) : try .init(path: file, creating: false)
            return Int(
                try database.integer("SELECT count(*) FROM entries WHERE kind=\(OperationKind.write.rawValue)") ?? 0)
        } catch {
            throw UserError(
                .refused, what: file, why: "may have data, and cannot be read: \(error)",
                remedy: "stop the server, and empty the directory")
        }
    }
}
