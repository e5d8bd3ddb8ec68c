/// An error returned by SQLite.
package struct SQLiteError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The extended result code (sqlite.org/rescode.html).
    package let code: Int32
    package let message: String

    package init(code: Int32, message: String) {
        self.code = code
        self.message = message
    }

    package enum Kind: Sendable {
        /// The file is corrupt or is not a database. A missing table or column (SQLITE_ERROR) also counts, because all
        /// statements are written for the known schema.
        case damaged
        /// The disk is full.
        case full
        /// Another process has locked the file.
        case busy
        /// The file cannot be opened or written by this user.
        case denied
        case other
    }

    /// SQLITE_IOERR_SHMSIZE: there is no space for the WAL index, which SQLite creates even to read.
    private static let indexCannotGrow: Int32 = 4874

    package var kind: Kind {
        if code == Self.indexCannotGrow { return .full }
        // The low byte is the primary result code. In order: ERROR, CORRUPT, NOTADB; FULL; BUSY, LOCKED; PERM,
        // READONLY, CANTOPEN, AUTH.
        return switch code & 0xff {
        case 1, 11, 26: .damaged
        case 13: .full
        case 5, 6: .busy
        case 3, 8, 14, 23: .denied
        default: .other
        }
    }

    /// Whether a sync failed (SQLITE_IOERR_FSYNC or SQLITE_IOERR_DIR_FSYNC).
    package var isUnsynced: Bool { code == 1034 || code == 1290 }

    package static let diskFull = SQLiteError(code: 13, message: "database or disk is full")

    /// Returns an SQLITE_CORRUPT error for damage that regdns detected itself.
    package static func damaged(_ message: String) -> SQLiteError { SQLiteError(code: 11, message: message) }

    package var description: String {
        "\(code == Self.indexCannotGrow ? Self.diskFull.message : message) (SQLite \(code))"
    }
}
