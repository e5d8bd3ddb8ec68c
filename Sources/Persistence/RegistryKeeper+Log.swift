import Logging
import Synchronization

/// SQLite's log: when it is synced, and when it is copied into the file.
extension RegistryKeeper {
    /// Copies a long log into the file. Nobody waits then but who comes meanwhile.
    func shortenLog() {
        let failure = disk.withLock { disk -> SQLiteError? in
            guard let file = disk.file, file.logGrowth > settings.logBytesMax else { return nil }
            do throws(SQLiteError) {
                try disk.file?.shortenLog(truncating: false)
                lookAtLog(&disk)
                return nil
            } catch {
                // Another program is copying it. What is left is copied after the next group.
                guard error.kind != .busy else { return nil }
                logger.warning("failed to checkpoint the write-ahead log", metadata: ["reason": "\(error)"])
                // The next copy would believe that the disk has what this one could not bring there.
                return error.kind == .full ? nil : error
            }
        }
        if let failure { fail(failure, isDoubtful: true) }
    }

    /// A log that begins anew is used from its start again, which no other program that reads the file lets happen.
    private func lookAtLog(_ disk: inout Disk) {
        let bytes = disk.file?.logBytes ?? 0
        state.withLock { state in
            state.counts.checkpoints += 1
            state.counts.logBytes = bytes
        }
        let isLong = bytes > settings.logBytesMax * Self.longLogFactor
        if isLong, !disk.hasWarnedOfLog {
            logger.warning(
                "write-ahead log keeps growing because another program is reading the database",
                metadata: ["file": "\(directory.file)", "octets": "\(bytes)"])
        }
        disk.hasWarnedOfLog = isLong
    }

    /// So many times the bytes from which on it is copied is a log that does not begin anew.
    private static let longLogFactor = 4

    /// Has the disk take the log; for `Sync.interval`.
    func syncLog() {
        // Groups go on while the disk works.
        guard let log = disk.withLock({ $0.log }) else { return }
        let isDue = state.withLock { state in
            defer { state.hasUnsynced = false }
            return state.hasUnsynced
        }
        guard isDue else { return }
        if log.sync() {
            state.withLock { $0.counts.syncs += 1 }
        } else {
            fail(Self.unsynced, isDoubtful: true)
        }
    }
}
