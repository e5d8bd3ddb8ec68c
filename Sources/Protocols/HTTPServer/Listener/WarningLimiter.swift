package import Logging
import Synchronization

/// Logs each kind of warning at most once per interval, with a count of suppressed ones, so that bad requests cannot
/// flood the log.
package final class WarningLimiter: Sendable {
    private struct Window {
        var start: Int64
        var suppressed: Int
    }

    private let intervalMilliseconds: Int64
    private let now: @Sendable () -> Int64
    private let windows = Mutex<[String: Window]>([:])

    /// - Parameter now: monotonic milliseconds.
    package init(intervalMilliseconds: Int64 = 10_000, now: @escaping @Sendable () -> Int64) {
        self.intervalMilliseconds = intervalMilliseconds
        self.now = now
    }

    /// Logs at warning level unless the same kind was logged within the interval. `kind` must be one of a fixed few.
    package func warn(_ logger: Logger, _ kind: StaticString, _ message: @autoclosure () -> String) {
        guard let suppressed = admit("\(kind)") else { return }
        let more = suppressed > 0 ? " (\(suppressed) similar suppressed)" : ""
        logger.warning("\(message())\(more)")
    }

    /// Returns the number of warnings suppressed since the last one logged, or nil if this one is suppressed too.
    func admit(_ kind: String) -> Int? {
        let time = now()
        return windows.withLock { windows in
            if var window = windows[kind], time - window.start < intervalMilliseconds {
                window.suppressed += 1
                windows[kind] = window
                return nil
            }
            let suppressed = windows[kind]?.suppressed ?? 0
            windows[kind] = Window(start: time, suppressed: 0)
            return suppressed
        }
    }
}
