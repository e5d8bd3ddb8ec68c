package import Logging
import Synchronization

/// Logs warnings that any client can cause, at most 20 a minute. The metrics count all of them.
package final class RateLimitedLog: Sendable {
    private static let linesPerMinute = 20

    private let logger: Logger
    private let clock: TSIGClock
    private let window = Mutex<(minute: Int64, lines: Int)>((0, 0))

    package init(_ logger: Logger, clock: @escaping TSIGClock) {
        self.logger = logger
        self.clock = clock
    }

    package func warning(_ message: Logger.Message, metadata: @autoclosure () -> Logger.Metadata) {
        let minute = clock() / 60
        let isAllowed = window.withLock { window in
            if window.minute != minute { window = (minute, 0) }
            window.lines += 1
            return window.lines <= Self.linesPerMinute
        }
        if isAllowed { logger.warning(message, metadata: metadata()) }
    }
}
