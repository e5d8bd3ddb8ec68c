import Basics
import Glibc
import ServerRuntime
import Settings
import Synchronization

/// A single progress line on standard error that is overwritten in place. It prints only to a terminal.
package final class ProgressLine: Sendable {
    private struct State {
        var shownAt: ContinuousClock.Instant?
        var isShown = false
    }

    /// The minimum interval between updates.
    private static let minUpdateInterval: Duration = .milliseconds(100)

    private let isEnabled: Bool
    private let state = Mutex(State())

    package init(environment: [String: String] = ProcessEnvironment.environment) {
        isEnabled = TerminalDevice.isTerminal(STDERR_FILENO) && environment["TERM"] != "dumb"
    }

    /// Replaces the line's text, at most ten times per second.
    ///
    /// - Parameter always: Whether to bypass the rate limit.
    package func show(always: Bool = false, _ text: @autoclosure () -> String) {
        guard isEnabled else { return }
        state.withLock { state in
            let now = ContinuousClock.now
            if !always, let before = state.shownAt, now - before < Self.minUpdateInterval { return }
            state = State(shownAt: now, isShown: true)
            let columns = TerminalDevice.size(STDERR_FILENO)?.columns ?? 80
            write("\r\u{1B}[K" + TextWidth.cut(PlainText.oneLine(text()), to: columns - 1))
        }
    }

    /// Erases the line. Call this before printing anything else.
    package func clear() {
        state.withLock { state in
            guard state.isShown else { return }
            state.isShown = false
            write("\r\u{1B}[K")
        }
    }

    /// Writes to standard error. Callers start with `\r ESC [K`, which erases the current line.
    private func write(_ text: String) { StandardStreams.error(Array(text.utf8)) }
}
