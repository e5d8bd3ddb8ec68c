import Basics
package import Logging
import ServiceLifecycle
import Settings
import Synchronization

/// On shutdown, immediately reports the node as not ready but keeps it serving for the lame duck period.
///
/// This is the last part added and so the first to stop. The listeners keep running until it has finished.
package final class LameDuck: Service, ServerPart {
    private let duration: Mutex<Duration>
    private let readiness: Readiness
    private let logger: Logger

    package init(duration: Duration, readiness: Readiness, logger: Logger) {
        self.duration = Mutex(duration)
        self.readiness = readiness
        self.logger = logger
    }

    package var shutdownTime: Duration { duration.withLock { $0 } }

    package func run() async throws {
        try? await gracefulShutdown()
        readiness.stopping()
        let duration = shutdownTime
        guard duration > .zero else { return }
        logger.notice(
            "entering lame duck mode before shutdown", metadata: ["duration_ms": "\(duration.wholeMilliseconds)"])
        try? await Task.sleep(for: duration)
    }

    package func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard change.concerns(RuntimeSettings.lameDuck.spec) else { return nil }
        let duration = change.values.value(RuntimeSettings.lameDuck) ?? .zero
        return { self.duration.withLock { $0 = duration } }
    }
}
