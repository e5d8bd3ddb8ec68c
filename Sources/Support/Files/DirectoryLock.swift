import Glibc

/// Keeps two commands from writing to one directory at the same time.
package struct DirectoryLock {
    private var created: FileTransaction = FileTransaction()
    private let directory: OpenFile?

    /// Creates the directory if it is missing, and locks it. Returns nil if another process holds the lock.
    ///
    /// A directory that cannot be created or locked is not an error here. Writing to it reports the cause.
    package init?(_ path: String, mode: UInt32) {
        try? created.makeDirectory(path, mode: mode)
        directory = OpenFile(path, creating: false)
        if directory?.lock() == false, errno == EWOULDBLOCK { return nil }
    }

    /// Removes the directories that the lock has created, if they are still empty. Call it when the work has ended.
    package mutating func removeIfEmpty() { withExtendedLifetime(directory) { created.rollBack() } }
}
