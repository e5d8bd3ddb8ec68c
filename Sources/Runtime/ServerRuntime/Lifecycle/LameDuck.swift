import Basics
package import Logging
import ServiceLifecycle
import Settings
import Synchronization

/// On shutdown, immediately reports the node as not ready but keeps it serving for the lame duck period.
///
/// This is the last part added and so the first to stop. The listeners keep running until it has finished.
package final class LameDuck: Service, ServerPart {
    private let time: Mutex<Duration>
    private let readiness: Readiness
    private let logger: Logger

    package init(time: Duration, readiness: Readiness, logger: Logger) {
        self.time = Mutex(time)
        self.readiness = readiness
        self.logger = logger
    }

    package var shutdownTime: Duration { time.withLock { $0 } }

    package func run() async throws {
        try? await gracefulShutdown()
        readiness.stopping()
        let time = shutdownTime
        guard time > .zero else { return }
        logger.notice("entering lame duck mode before shutdown", metadata: ["duration_ms": "\(time.wholeMilliseconds)"])
        try? await Task.sleep(for: time)
    }

    package func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard change.concerns(RuntimeSettings.lameDuck.spec) else { return nil }
        let time = change.values.value(RuntimeSettings.lameDuck) ?? .zero
        return { self.time.withLock { $0 = time } }
    }
}
