import Files
import Logging
import SQLite
import Synchronization

/// Syncing and checkpointing of SQLite's write-ahead log (WAL). A group is a `CommitGroup`.
extension RegistryPersister {
    /// Checkpoints the WAL if it has grown past the threshold. Only writes that arrive meanwhile are delayed.
    func checkpointLog() {
        let failure = disk.withLock { disk -> SQLiteError? in
            guard let file = disk.file, file.logGrowth > settings.checkpointThreshold else { return nil }
            do throws(SQLiteError) {
                try disk.file?.checkpointLog(truncating: false)
                disk.isCheckpointBlocked = false
                recordCheckpoint(&disk)
                return nil
            } catch {
                // Another program is checkpointing. The rest is checkpointed after the next group.
                guard error.kind != .busy else { return nil }
                // On a full disk, groups can still fit in the WAL's file, and each of them retries the checkpoint.
                if error.kind == .full, exchange(&disk.isCheckpointBlocked, with: true) { return nil }
                logger.warning("failed to checkpoint the write-ahead log", metadata: ["reason": "\(error)"])
                // After an I/O error, the next checkpoint would wrongly assume that these pages reached the disk.
                return error.kind == .full ? nil : error
            }
        }
        if let failure { fail(failure, needsFullRewrite: true) }
    }

    /// Records checkpoint statistics, and warns once if the WAL keeps growing because an external reader prevents it
    /// from being reset.
    private func recordCheckpoint(_ disk: inout Disk) {
        let bytes = disk.file?.logBytes ?? 0
        state.withLock { state in
            state.counts.checkpoints += 1
            state.counts.logBytes = bytes
        }
        let isLong = bytes > settings.checkpointThreshold * Self.longLogFactor
        if isLong, !disk.hasWarnedOfLog {
            logger.warning(
                "write-ahead log keeps growing because another program is reading the database",
                metadata: ["file": "\(directory.file)", "octets": "\(bytes)"])
        }
        disk.hasWarnedOfLog = isLong
    }

    /// A WAL this many times larger than the checkpoint threshold is evidently not being reset.
    private static let longLogFactor = 4

    /// Syncs the WAL to disk. Used with `Sync.interval`.
    func syncLog() {
        // Sync outside the lock, so that groups can be written meanwhile.
        guard let log = disk.withLock({ $0.log }) else { return }
        let isDue = state.withLock { state in
            defer { state.hasUnsynced = false }
            return state.hasUnsynced
        }
        guard isDue else { return }
        if log.sync() {
            state.withLock { $0.counts.syncs += 1 }
        } else {
            fail(Self.unsynced, needsFullRewrite: true)
        }
    }
}
