import DNSServer
import DNSWire
import Dispatch
import FoundationEssentials
import Logging
package import Metrics
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization

/// Writes the query log (`--query-log`) in batches, a few times a second.
///
/// Writes run on a dispatch queue because they may block. Meanwhile, queries wait in the bounded buffers of `QueryTap`.
package final class QueryLogWriter: Service, ServerPart {
    private static let batchInterval: Duration = .milliseconds(250)
    /// How many times shutdown polls for a pending write, at intervals of 25 ms.
    private static let shutdownPolls = 20

    let tap: QueryTap
    private let logs: LogFactory
    /// The log file, or nil to write to standard error.
    private let file: Mutex<RotatingFile?>
    private let logger: Logger
    private let queue = DispatchQueue(label: "queries")
    private let isWriting = Atomic<Bool>(false)
    private let total = Atomic<Int>(0)
    /// The number of queries lost to write errors.
    private let lost = Atomic<Int>(0)
    /// The number of queries lost to a full buffer that have already been logged.
    private let reportedDrops = Atomic<Int>(0)
    /// Whether the last write failed, so that a run of failures is logged only once.
    private let hasFailed = Atomic<Bool>(false)

    /// Throws if the file cannot be written.
    package init(_ configuration: TelemetryConfiguration, context: ServerContext) throws(UserError) {
        tap = QueryTap(configuration.queryLog)
        logs = context.logs
        logger = logs.logger("queries")
        file = Mutex(try Self.open(configuration))
    }

    /// Returns the log file, or nil if the query log is disabled or goes to standard error.
    private static func open(_ configuration: TelemetryConfiguration) throws(UserError) -> RotatingFile? {
        guard configuration.queryLog != nil, let path = configuration.queryLogFile else { return nil }
        let file = RotatingFile(path: path)
        do {
            try file.append([])
            return file
        } catch {
            throw UserError(
                what: "--query-log-file \(path)", why: "cannot write to the file",
                remedy: "use a path in an existing, writable directory")
        }
    }

    /// The number of queries written, and the number dropped because the buffer was full or a write failed.
    var counts: (written: Int, dropped: Int) {
        (total.load(ordering: .relaxed), tap.droppedCount + lost.load(ordering: .relaxed))
    }

    /// Switches to the new query log settings for subsequent queries.
    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(TelemetrySettings.queryLog.spec, TelemetrySettings.queryLogFile.spec) else { return nil }
        let configuration = TelemetryConfiguration(change.values)
        let next = try Self.open(configuration)
        return {
            self.file.withLock { $0 = next }
            self.tap.use(configuration.queryLog)
        }
    }

    package func metrics() -> [MetricFamily] {
        guard tap.isOn || counts.written > 0 else { return [] }
        return [
            .counter(
                "regdns_dns_query_log_written_total", "DNS queries written to the query log.",
                counts.written),
            .counter(
                "regdns_dns_query_log_left_out_total",
                "DNS queries dropped from the query log because the buffer was full or the write failed.",
                counts.dropped),
        ]
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: Self.batchInterval)) != nil { self.write() }
        }
        for _ in 0..<Self.shutdownPolls where isWriting.load(ordering: .acquiring) {
            try? await Task.sleep(for: .milliseconds(25))
        }
        write()
        for _ in 0..<Self.shutdownPolls where isWriting.load(ordering: .acquiring) {
            try? await Task.sleep(for: .milliseconds(25))
        }
    }

    /// Starts writing the buffered queries, unless the previous batch is still being written.
    private func write() {
        guard !isWriting.exchange(true, ordering: .acquiring) else { return }
        queue.async {
            self.writeNow()
            self.isWriting.store(false, ordering: .releasing)
        }
    }

    private func writeNow() {
        let (file, format) = (file.withLock { $0 }, logs.format)
        // Journal priority prefixes only belong on standard error.
        func priorityPrefix(_ level: Logger.Level) -> [UInt8] { file == nil ? JournalPriority.mark(level) : [] }
        let queryPrefix = priorityPrefix(.info)
        var lines: [UInt8] = []
        var queries = 0
        tap.take { query in
            lines += queryPrefix + Self.line(query, format)
            queries += 1
        }
        let totalDropped = tap.droppedCount
        let dropped = totalDropped - reportedDrops.exchange(totalDropped, ordering: .relaxed)
        guard queries > 0 || dropped > 0 else { return }
        if dropped > 0 {
            lines += priorityPrefix(.warning)
            lines += LogLine.bytes(
                format, time: .now, level: .warning, module: "queries",
                message: "dropped query log entries: buffer full",
                metadata: [("count", "\(dropped)")])
        }
        guard let file else {
            StandardStreams.error(lines)
            total.add(queries, ordering: .relaxed)
            return
        }
        do {
            try file.append(lines)
            total.add(queries, ordering: .relaxed)
            hasFailed.store(false, ordering: .relaxed)
        } catch {
            lost.add(queries, ordering: .relaxed)
            if !hasFailed.exchange(true, ordering: .relaxed) {
                logger.warning(
                    "failed to write the query log", metadata: ["file": "\(file.path)", "reason": "\(error)"])
            }
        }
    }

    /// Formats a query as a log line.
    static func line(_ entry: TappedQuery, _ format: LogFormat) -> [UInt8] {
        let question = entry.question
        var fields = [
            ("name", question.map { "\($0.name)" } ?? "unreadable"), ("type", question?.type.name ?? "unreadable"),
            ("rcode", entry.rcode.name), ("answers", "\(entry.answers)"), ("octets", "\(entry.octets)"),
            ("client", "\(entry.client)"), ("transport", entry.transportName),
        ]
        if entry.isTruncated { fields.append(("truncated", "true")) }
        return LogLine.bytes(
            format, time: Date(timeIntervalSince1970: Double(entry.time) / 1000), level: .info, module: "queries",
            message: "query", metadata: fields.map { (key: $0.0, value: $0.1) })
    }
}
