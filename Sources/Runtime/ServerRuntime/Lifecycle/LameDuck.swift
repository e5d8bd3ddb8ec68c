import Logging
import ServiceLifecycle
import Synchronization

/// On shutdown, immediately reports the node as not ready but keeps it serving for the lame duck period.
///
/// This is the last part added and so the first to stop. The listeners keep running until it has finished.
final class LameDuck: Service, ServerPart {
    private let time: Mutex<Duration>
    private let readiness: Readiness
    private let logger: Logger

    init(time: Duration, readiness: Readiness, logger: Logger) {
        self.time = Mutex(time)
        self.readiness = readiness
        self.logger = logger
    }

    var shutdownTime: Duration { time.withLock { $0 } }

    func run() async throws {
        try? await gracefulShutdown()
        readiness.stopping()
        let time = shutdownTime
        guard time > .zero else { return }
        logger.notice("entering lame duck mode before shutdown", metadata: ["duration_ms": "\(time.wholeMilliseconds)"])
        try? await Task.sleep(for: time)
    }

    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard change.concerns(OperationSettings.lameDuck.spec) else { return nil }
        return { self.time.withLock { $0 = change.settings.lameDuck } }
    }
}
