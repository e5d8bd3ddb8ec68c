import Dispatch
import Logging
import Synchronization
import SystemPackage

/// The process's output streams.
package enum StandardStreams {
    /// Writes to standard output, ignoring errors such as a closed pipe.
    @Sendable package static func output(_ bytes: [UInt8]) { _ = try? FileDescriptor.standardOutput.writeAll(bytes) }

    /// Writes to standard error, ignoring errors such as a closed pipe.
    @Sendable package static func error(_ bytes: [UInt8]) { _ = try? FileDescriptor.standardError.writeAll(bytes) }

    /// Writes to standard error on a background queue. Drops the line if `maxQueuedLines` lines are already queued.
    @Sendable static func enqueueError(_ bytes: [UInt8]) {
        guard queuedLines.add(1, ordering: .relaxed).newValue <= maxQueuedLines else {
            queuedLines.subtract(1, ordering: .relaxed)
            return
        }
        queue.async {
            error(bytes)
            queuedLines.subtract(1, ordering: .relaxed)
        }
    }

    private static let queue = DispatchQueue(label: "log")
    private static let queuedLines = Atomic<Int>(0)
    private static let maxQueuedLines = 1000

    /// Writes one line to standard output.
    package static func print(_ line: String) { output(Array((line + "\n").utf8)) }

    /// Writes one line to standard error, with a journal priority if the line is an error or a warning.
    package static func printError(_ line: String) {
        let level: Logger.Level? =
            line.hasPrefix("regdns: warning: ") ? .warning : line.hasPrefix("regdns: ") ? .error : nil
        error((level.map(JournalPriority.mark) ?? []) + Array((line + "\n").utf8))
    }
}
