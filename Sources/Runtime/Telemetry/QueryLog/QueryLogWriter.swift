import DNSServer
import DNSWire
import Dispatch
import FoundationEssentials
import Logging
import ServiceLifecycle
import Synchronization
import SystemPackage

/// Writes the query log (`--query-log`) in batches, a few times a second.
///
/// Writes run on a dispatch queue because they may block. Meanwhile, queries wait in the bounded buffers of `QueryTap`.
final class QueryLogWriter: Service {
    private static let pause: Duration = .milliseconds(250)
    /// How many times shutdown polls for a pending write, at intervals of 25 ms.
    private static let roundsAtEnd = 20

    let tap: QueryTap
    private let logs: LogFactory
    /// The log file, or nil to write to standard error.
    private let file: Mutex<RotatingFile?>
    private let logger: Logger
    private let queue = DispatchQueue(label: "queries")
    private let isWriting = Atomic<Bool>(false)
    private let total = Atomic<Int>(0)
    /// The number of queries lost to write errors. `reportedDrops` counts the buffer overflows that have already been
    /// logged.
    private let lost = Atomic<Int>(0)
    private let reportedDrops = Atomic<Int>(0)
    /// Whether the last write failed, so that a run of failures is logged only once.
    private let hasFailed = Atomic<Bool>(false)

    /// Throws if the file cannot be written.
    init(_ settings: ServeSettings, logs: LogFactory) throws(UserError) {
        tap = QueryTap(settings.queryLog)
        self.logs = logs
        logger = logs.logger("queries")
        file = Mutex(try Self.open(settings))
    }

    /// Returns the log file, or nil if the query log is disabled or goes to standard error.
    private static func open(_ settings: ServeSettings) throws(UserError) -> RotatingFile? {
        guard settings.queryLog != nil, let path = settings.queryLogFile else { return nil }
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
    var counts: (written: Int, leftOut: Int) {
        (total.load(ordering: .relaxed), tap.leftOut + lost.load(ordering: .relaxed))
    }

    /// Switches to the new query log settings for subsequent queries.
    func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(OperationSettings.queryLog.spec, OperationSettings.queryLogFile.spec) else { return nil }
        let next = try Self.open(change.settings)
        return {
            self.file.withLock { $0 = next }
            self.tap.use(change.settings.queryLog)
        }
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: Self.pause)) != nil { self.write() }
        }
        for _ in 0..<Self.roundsAtEnd where isWriting.load(ordering: .acquiring) {
            try? await Task.sleep(for: .milliseconds(25))
        }
        write()
        for _ in 0..<Self.roundsAtEnd where isWriting.load(ordering: .acquiring) {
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
        func mark(_ level: Logger.Level) -> [UInt8] { file == nil ? JournalPriority.mark(level) : [] }
        let queryPrefix = mark(.info)
        var lines: [UInt8] = []
        var questions = 0
        tap.take { question in
            lines += queryPrefix + Self.line(question, format)
            questions += 1
        }
        let totalDropped = tap.leftOut
        let leftOut = totalDropped - reportedDrops.exchange(totalDropped, ordering: .relaxed)
        guard questions > 0 || leftOut > 0 else { return }
        if leftOut > 0 {
            lines += mark(.warning)
            lines += LogLine.bytes(
                format, time: .now, level: .warning, module: "queries",
                message: "dropped query log entries: buffer full",
                metadata: [("count", "\(leftOut)")])
        }
        guard let file else {
            StandardStreams.error(lines)
            total.add(questions, ordering: .relaxed)
            return
        }
        do {
            try file.append(lines)
            total.add(questions, ordering: .relaxed)
            hasFailed.store(false, ordering: .relaxed)
        } catch {
            lost.add(questions, ordering: .relaxed)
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
            ("client", "\(entry.client)"), ("transport", entry.isTCP ? "tcp" : "udp"),
        ]
        if entry.isTruncated { fields.append(("truncated", "true")) }
        return LogLine.bytes(
            format, time: Date(timeIntervalSince1970: Double(entry.time) / 1000), level: .info, module: "queries",
            message: "query", metadata: fields.map { (key: $0.0, value: $0.1) })
    }
}

/// An append-only file that is rotated to `<path>.1` when it is full, so that at most twice the size limit is used.
struct RotatingFile: Sendable {
    let path: String
    var octetsMax: Int64 = 64 << 20

    /// Appends `bytes`. The file is opened for each call, so other programs may move or delete it.
    func append(_ bytes: [UInt8]) throws {
        var file = try open()
        defer { try? file.close() }
        // Pipes and other special files cannot seek, and never count as full.
        let size = (try? file.seek(offset: 0, from: .end)) ?? 0
        if size > 0, size + Int64(bytes.count) > octetsMax, !isSystemPath {
            try file.close()
            try makeRoom()
            file = try open()
        }
        _ = try file.writeAll(bytes)
    }

    /// Rotates the file to `<path>.1`, unless it is empty.
    func makeRoom() throws {
        guard !isSystemPath, FileManager.default.fileExists(atPath: path) else { return }
        let file = try open()
        let size = (try? file.seek(offset: 0, from: .end)) ?? 0
        try file.close()
        guard size > 0 else { return }
        let previous = path + ".1"
        if FileManager.default.fileExists(atPath: previous) { try FileManager.default.removeItem(atPath: previous) }
        try FileManager.default.moveItem(atPath: path, toPath: previous)
    }

    /// Whether the path is a system alias such as `/dev/stdout`, which must never be renamed.
    private var isSystemPath: Bool { path.hasPrefix("/dev/") || path.hasPrefix("/proc/") }

    func open() throws -> FileDescriptor {
        if !FileManager.default.fileExists(atPath: path) {
            guard
                FileManager.default.createFile(atPath: path, contents: nil, attributes: [.posixPermissions: 0o640])
            else { throw CocoaError(.fileWriteUnknown) }
        }
        return try FileDescriptor.open(FilePath(path), .writeOnly, options: .closeOnExec)
    }
}
