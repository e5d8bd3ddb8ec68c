import Logging
import ServiceLifecycle
import Synchronization

/// After the signal to stop: not ready at once, but answering for the lame duck time. It is the last part, hence the
/// first one to be stopped; the listeners go on until it has ended.
final class LameDuck: Service, ServerPart {
    private let time: Mutex<Duration>
    private let readiness: Readiness
    private let logger: Logger

    init(time: Duration, readiness: Readiness, logger: Logger) {
        self.time = Mutex(time)
        self.readiness = readiness
        self.logger = logger
    }

    var endTime: Duration { time.withLock { $0 } }

    func run() async throws {
        try? await gracefulShutdown()
        readiness.stopping()
        let time = endTime
        guard time > .zero else { return }
        logger.notice("entering lame duck mode before shutdown", metadata: ["duration_ms": "\(time.wholeMilliseconds)"])
        try? await Task.sleep(for: time)
    }

    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard change.concerns(OperationSettings.lameDuck.spec) else { return nil }
        return { self.time.withLock { $0 = change.settings.lameDuck } }
    }
}
