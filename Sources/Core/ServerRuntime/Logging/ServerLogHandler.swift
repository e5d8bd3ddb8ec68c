import FoundationEssentials
import Logging

/// Writes log events to standard error, one line per event, one write per line.
struct ServerLogHandler: LogHandler {
    var metadata: Logger.Metadata = [:]
    var metadataProvider: Logger.MetadataProvider?

    private let module: String
    private let configuration: LogConfiguration
    /// Overrides the shared log level for this logger, if not nil.
    private var ownLevel: Logger.Level?
    /// The lowest level that this logger writes, regardless of the shared level.
    private let minLevel: Logger.Level
    private let write: @Sendable ([UInt8]) -> Void

    /// - Parameter write: Writes one line. Tests replace it to capture the output.
    init(
        module: String, _ configuration: LogConfiguration, minLevel: Logger.Level = .trace,
        write: @escaping @Sendable ([UInt8]) -> Void = StandardStreams.error
    ) {
        self.module = module
        self.configuration = configuration
        self.minLevel = minLevel
        self.write = write
    }

    var logLevel: Logger.Level {
        get { max(ownLevel ?? configuration.level, minLevel) }
        set { ownLevel = newValue }
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var fields = metadata
        if let provided = metadataProvider?.get() { fields.merge(provided) { _, new in new } }
        if let eventFields = event.metadata { fields.merge(eventFields) { _, new in new } }
        let sorted = fields.sorted { $0.key < $1.key }.map { (key: $0.key, value: "\($0.value)") }
        write(
            JournalPriority.mark(event.level)
                + LogLine.bytes(
                    configuration.format, time: .now, level: event.level, module: module,
                    message: event.message.description,
                    metadata: sorted))
    }
}
