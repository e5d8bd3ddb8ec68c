package import Logging
import Synchronization

/// Creates the loggers for the server's components. The format and level can change while the loggers are in use.
package struct LogFactory: Sendable {
    private let rules: LogConfiguration
    /// Adds fields, such as the current trace ID, to every line.
    private let metadataProvider: Logger.MetadataProvider?

    package init(format: LogFormat, level: Logger.Level, metadataProvider: Logger.MetadataProvider? = nil) {
        rules = LogConfiguration(format: format, level: level)
        self.metadataProvider = metadataProvider
    }

    package var format: LogFormat { rules.format }

    /// Changes the format and level of all loggers, including existing ones.
    package func use(format: LogFormat, level: Logger.Level) { rules.use(format: format, level: level) }

    /// - Parameter module: The component name that appears in each line.
    package func logger(_ module: String) -> Logger {
        Logger(label: module) { withMetadata(ServerLogHandler(module: $0, rules)) }
    }

    /// Returns a logger that never blocks, for threads and event loops that must keep running if standard error is
    /// full.
    package func loggerForEventLoops(_ module: String) -> Logger {
        Logger(label: module) { withMetadata(ServerLogHandler(module: $0, rules, write: StandardStreams.enqueueError)) }
    }

    private func withMetadata(_ handler: ServerLogHandler) -> ServerLogHandler {
        var handler = handler
        handler.metadataProvider = metadataProvider
        return handler
    }

    /// Routes the logs of libraries that use swift-log through our handler, at warning level and above.
    package func bootstrap() {
        let rules = rules
        LoggingSystem.bootstrap { ServerLogHandler(module: $0, rules, minLevel: .warning) }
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

    private static func number<Word: CaseIterable & Equatable>(_ word: Word) -> Int {
        Array(Word.allCases).firstIndex(of: word) ?? 0
    }
}
