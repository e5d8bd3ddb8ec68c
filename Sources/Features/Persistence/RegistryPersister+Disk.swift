import Files
import RegistryStore

extension RegistryPersister {
    /// The database and the state needed to write to it.
    struct Disk: Sendable {
        /// Nil after a failure, until it can be opened again.
        var file: RegistryFile?
        /// The WAL, opened separately for syncing.
        var log: OpenFile?
        /// The identity of the file.
        var fileStatus: FileStatus?
        /// A group that could not be written.
        var unwritten: CommitGroup?
        /// Whether a sync has failed. Linux may then mark pages clean that never reached the disk, so nothing written
        /// earlier can be trusted.
        var needsFullRewrite = false
        /// Whether the warning about an oversized WAL has been logged.
        var hasWarnedOfLog = false
        /// Whether the last checkpoint failed because the disk is full.
        var isCheckpointBlocked = false
        var metadata: DatabaseMetadata
    }
}
