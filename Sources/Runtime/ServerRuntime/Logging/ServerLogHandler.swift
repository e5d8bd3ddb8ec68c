import Dispatch
import FoundationEssentials
import Logging
import Synchronization
import SystemPackage

/// Writes log events to standard error, one line per event, one write per line.
struct ServerLogHandler: LogHandler {
    var metadata: Logger.Metadata = [:]
    var metadataProvider: Logger.MetadataProvider?

    private let module: String
    private let rules: LogConfiguration
    /// Overrides the shared log level for this logger, if not nil.
    private var ownLevel: Logger.Level?
    /// The lowest level that this logger writes, regardless of the shared level.
    private let least: Logger.Level
    private let write: @Sendable ([UInt8]) -> Void

    /// - Parameter write: Writes one line. Tests replace it to capture the output.
    init(
        module: String, _ rules: LogConfiguration, least: Logger.Level = .trace,
        write: @escaping @Sendable ([UInt8]) -> Void = StandardStreams.error
    ) {
        self.module = module
        self.rules = rules
        self.least = least
        self.write = write
    }

    var logLevel: Logger.Level {
        get { max(ownLevel ?? rules.level, least) }
        set { ownLevel = newValue }
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var fields = metadata
        if let provided = metadataProvider?.get() { fields.merge(provided) { _, new in new } }
        if let given = event.metadata { fields.merge(given) { _, new in new } }
        let sorted = fields.sorted { $0.key < $1.key }.map { (key: $0.key, value: "\($0.value)") }
        write(
            JournalPriority.mark(event.level)
                + LogLine.bytes(
                    rules.format, time: .now, level: event.level, module: module, message: event.message.description,
                    metadata: sorted))
    }
}

/// The process's output streams.
enum StandardStreams {
    /// Writes to standard output, ignoring errors such as a closed pipe.
    @Sendable static func output(_ bytes: [UInt8]) { _ = try? FileDescriptor.standardOutput.writeAll(bytes) }

    /// Writes to standard error, ignoring errors such as a closed pipe.
    @Sendable static func error(_ bytes: [UInt8]) { _ = try? FileDescriptor.standardError.writeAll(bytes) }

    /// Writes to standard error on a background queue. Drops the line if `maxQueuedLines` lines are already queued.
    @Sendable static func enqueueError(_ bytes: [UInt8]) {
        guard queuedLines.add(1, ordering: .relaxed).newValue <= maxQueuedLines else {
            queuedLines.subtract(1, ordering: .relaxed)
            return
        }
        queue.async {
            error(bytes)
            queuedLines.subtract(1, ordering: .relaxed)
        }
    }

    private static let queue = DispatchQueue(label: "log")
    private static let queuedLines = Atomic<Int>(0)
    private static let maxQueuedLines = 1000

    /// Writes one line to standard output.
    static func print(_ line: String) { output(Array((line + "\n").utf8)) }

    /// Writes one line to standard error, with a journal priority if the line is an error or a warning.
    static func printError(_ line: String) {
        let level: Logger.Level? =
            line.hasPrefix("regdns: warning: ") ? .warning : line.hasPrefix("regdns: ") ? .error : nil
        error((level.map(JournalPriority.mark) ?? []) + Array((line + "\n").utf8))
    }
}
