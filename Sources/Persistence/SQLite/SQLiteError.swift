/// A call of SQLite that failed.
struct SQLiteError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The extended result code (sqlite.org/rescode.html).
    let code: Int32
    let message: String

    enum Kind: Sendable {
        /// The file is no database, or is damaged. SQLite has a code for what it notices itself; that a table or a
        /// column is not there (SQLITE_ERROR) says the same, since all statements are written for the tables of this
        /// file.
        case damaged
        /// There is no room on the disk.
        case full
        /// Another process has locked the file.
        case busy
        /// The file cannot be opened or written by this user.
        case denied
        case other
    }

    /// SQLITE_IOERR_SHMSIZE: there is no space for the WAL index, which SQLite creates even to read.
    private static let indexCannotGrow: Int32 = 4874

    var kind: Kind {
        if code == Self.indexCannotGrow { return .full }
        return switch code & 0xff {
        case 1, 11, 26: .damaged
        case 13: .full
        case 5, 6: .busy
        case 3, 8, 14, 23: .denied
        default: .other
        }
    }

    /// The disk has refused what the system had taken (SQLITE_IOERR_FSYNC, SQLITE_IOERR_DIR_FSYNC).
    var isUnsynced: Bool { code == 1034 || code == 1290 }

    static let diskFull = SQLiteError(code: 13, message: "database or disk is full")

    /// What was read is not what was written.
    static func damaged(_ message: String) -> SQLiteError { SQLiteError(code: 11, message: message) }

    var description: String {
        "\(code == Self.indexCannotGrow ? Self.diskFull.message : message) (SQLite \(code))"
    }
}
