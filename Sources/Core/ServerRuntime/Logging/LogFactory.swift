package import Logging
import Synchronization

/// Creates the loggers for the server's components. The format and level can change while the loggers are in use.
package struct LogFactory: Sendable {
    private let configuration: LogConfiguration
    /// Adds fields, such as the current trace ID, to every line.
    private let metadataProvider: Logger.MetadataProvider?

    package init(format: LogFormat, level: Logger.Level, metadataProvider: Logger.MetadataProvider? = nil) {
        configuration = LogConfiguration(format: format, level: level)
        self.metadataProvider = metadataProvider
    }

    package var format: LogFormat { configuration.format }

    /// Changes the format and level of all loggers, including existing ones.
    package func use(format: LogFormat, level: Logger.Level) { configuration.use(format: format, level: level) }

    /// - Parameter module: The component name that appears in each line.
    package func logger(_ module: String) -> Logger {
        Logger(label: module) { withMetadata(ServerLogHandler(module: $0, configuration)) }
    }

    /// Returns a logger that never blocks, for threads and event loops that must keep running if standard error is
    /// full.
    package func loggerForEventLoops(_ module: String) -> Logger {
        Logger(label: module) {
            withMetadata(ServerLogHandler(module: $0, configuration, write: StandardStreams.enqueueError))
        }
    }

    private func withMetadata(_ handler: ServerLogHandler) -> ServerLogHandler {
        var handler = handler
        handler.metadataProvider = metadataProvider
        return handler
    }

    /// Routes the logs of libraries that use swift-log through our handler, at warning level and above.
    package func bootstrap() {
        let configuration = configuration
        LoggingSystem.bootstrap { ServerLogHandler(module: $0, configuration, minLevel: .warning) }
    }
}

/// The log format and level, shared by all loggers in the process.
final class LogConfiguration: Sendable {
    private let formatNumber: Atomic<Int>
    private let levelNumber: Atomic<Int>

    init(format: LogFormat, level: Logger.Level) {
        formatNumber = Atomic(Self.number(format))
        levelNumber = Atomic(Self.number(level))
    }

    var format: LogFormat { LogFormat.allCases[formatNumber.load(ordering: .relaxed)] }
    var level: Logger.Level { Logger.Level.allCases[levelNumber.load(ordering: .relaxed)] }

    func use(format: LogFormat, level: Logger.Level) {
        formatNumber.store(Self.number(format), ordering: .relaxed)
        levelNumber.store(Self.number(level), ordering: .relaxed)
    }

    private static func number<Value: CaseIterable & Equatable>(_ value: Value) -> Int {
        Array(Value.allCases).firstIndex(of: value) ?? 0
    }
}
