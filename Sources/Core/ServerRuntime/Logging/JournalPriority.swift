package import Logging
import Settings

/// The log level prefixes that the systemd journal parses and strips from each line (sd-daemon(3)).
package enum JournalPriority {
    /// Whether standard error is connected to the journal.
    ///
    /// `JOURNAL_STREAM` identifies the journal's stream. It must match standard error, because a process whose output
    /// is redirected may still inherit the variable.
    private static let isConnectedToJournal: Bool = {
        guard let stream = ProcessEnvironment.environment["JOURNAL_STREAM"] else { return false }
        return stream == ServiceManagerSyscalls.identity(of: 2)
    }()

    /// Returns the prefix for a line on standard error, which is empty unless the journal reads that stream.
    package static func mark(_ level: Logger.Level) -> [UInt8] {
        isConnectedToJournal ? Array("<\(number(level))>".utf8) : []
    }

    /// Returns the syslog(3) priority for `level`.
    package static func number(_ level: Logger.Level) -> Int {
        switch level {
        case .critical: 2
        case .error: 3
        case .warning: 4
        case .notice: 5
        case .info: 6
        case .debug, .trace: 7
        }
    }
}
