import Files
package import RegistryStore
import SQLite

/// Copies of entries that replication discards.
extension DataDirectory {
    /// Saves entries as a new data directory `discarded/<time>` inside this one, which a standalone server can open.
    /// The copy is on disk when the call returns.
    ///
    /// - Returns: the path of the new directory.
    package func saveDiscarded(_ entries: [DurableEntry]) throws(DataDirectoryError) -> String {
        let parent = path + "/discarded"
        let partial = parent + "/partial"
        let remedy = "free some disk space and check the permissions of \(path)"
        func failure(_ step: String) -> DataDirectoryError {
            DataDirectoryError(path: parent, reason: "cannot \(step): \(OpenFile.reason)", remedy: remedy)
        }
        guard FileOperations.makeDirectory(partial) else { throw failure("create the directory") }
        var content = DurableContent()
        content.entries = entries.enumerated().map { number, entry in
            // Each leased entry gets a lease of its own, owned by the server that opens the copy.
            let lease = entry.ownLease.map {
                DurableLease(
                    id: LeaseID(Int64(number + 1)), milliseconds: $0.milliseconds, isShared: false,
                    isSuspended: $0.isSuspended, ownerNode: nil)
            }
            return DurableEntry(
                namespace: entry.namespace, key: entry.key, value: entry.value, version: entry.version,
                registeredAt: entry.registeredAt, lease: lease?.id, ownLease: lease)
        }
        let file = partial + "/registry.db"
        // Left over from an attempt that failed.
        for suffix in ["", "-journal"] { FileOperations.remove(file + suffix) }
        do throws(SQLiteError) {
            try RegistryFile.create(path: file, content: content, metadata: DatabaseMetadata())
        } catch {
            throw DataDirectoryError(path: file, reason: "cannot be written: \(error)", remedy: remedy)
        }
        let copy = unusedName(parent + "/" + Self.timeText())
        guard FileOperations.move(partial, to: copy) else { throw failure("rename the copy") }
        for directory in [copy, parent, path] where OpenFile(directory, creating: false)?.sync() != true {
            throw failure("sync the directory")
        }
        return copy
    }
}
