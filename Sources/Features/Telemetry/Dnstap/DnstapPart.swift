import Basics
import DNSServer
import Logging
package import Metrics
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization

/// Sends every DNS query to a dnstap collector or file (`--dnstap`).
///
/// While the collector is unreachable or slow, queries wait in the ring buffers of `QueryTap` and are dropped once
/// those are full.
package final class DnstapPart: Service, ServerPart {
    /// The interval between batches, which is short enough that a flood does not fill the ring buffers.
    private static let batchInterval: Duration = .milliseconds(20)

    let tap = QueryTap(.all, of: .messages)
    private let destination: DnstapDestination
    /// Nil if the destination is a collector.
    private let file: DnstapFile?
    private let frames: DnstapFrames
    private let logger: Logger
    private let written = Atomic<Int>(0)
    /// The number of queries in batches whose write failed. The collector may or may not have received them.
    private let lost = Atomic<Int>(0)
    /// The reason why output is currently failing.
    private let problem = Mutex<String?>("is not connected yet")

    /// Returns nil if dnstap is disabled. Throws if the file cannot be written.
    package init?(_ configuration: TelemetryConfiguration, context: ServerContext) throws(UserError) {
        destination = configuration.dnstap
        switch destination {
        case .off: return nil
        case .file(let path): file = try DnstapFile(path)
        case .socket, .network: file = nil
        }
        logger = context.logs.logger("dnstap")
        frames = DnstapFrames(identity: context.node, version: "regdns \(BuildInfo.version)")
        if file != nil { problem.withLock { $0 = nil } }
    }

    package func run() async throws {
        if let file { await write(to: file) } else { await streamToCollector() }
    }

    /// Drains the tap and returns its queries encoded as frames.
    private func batch() -> (frames: [UInt8], queries: Int) {
        var bytes: [UInt8] = []
        var queries = 0
        tap.take { query in
            frames.append(query, to: &bytes)
            queries += 1
        }
        return (bytes, queries)
    }

    /// Sleeps for `time`, or until graceful shutdown.
    private func sleepUnlessStopping(_ time: Duration) async {
        await cancelWhenGracefulShutdown { _ = try? await Task.sleep(for: time) }
    }

    private var isStopping: Bool { Task.isShuttingDownGracefully || Task.isCancelled }

    /// Records the current problem, or nil for none, and logs it if it has changed.
    private func setProblem(_ reason: String?) {
        let isNew = problem.withLock { problem in
            defer { problem = reason }
            return problem != reason
        }
        guard isNew else { return }
        if let reason {
            logger.warning("dnstap output \(destination) \(reason); messages are dropped once the buffer is full")
        } else {
            logger.notice("sending dnstap messages to \(destination)")
        }
    }

    // MARK: File output

    private func write(to file: DnstapFile) async {
        while !isStopping {
            await writeBatch(to: file)
            await sleepUnlessStopping(Self.batchInterval)
        }
        await writeBatch(to: file)
        await file.end()
    }

    private func writeBatch(to file: DnstapFile) async {
        let (frames, queries) = batch()
        guard !frames.isEmpty else { return }
        if let reason = await file.append(frames) {
            lost.add(queries, ordering: .relaxed)
            setProblem("cannot be written: \(reason)")
        } else {
            written.add(queries, ordering: .relaxed)
            setProblem(nil)
        }
    }

    // MARK: Collector output

    private func streamToCollector() async {
        var backoff = RetryBackoff()
        var random = SystemRandomNumberGenerator()
        while !isStopping {
            let start = ContinuousClock.now
            do {
                try await runConnection()
            } catch {
                setProblem(FrameStreamConnection.reason(of: error))
                let pause = backoff.next(afterUse: start.duration(to: .now).wholeMilliseconds, random: &random)
                await sleepUnlessStopping(.milliseconds(pause))
            }
        }
    }

    /// Connects to the collector and sends batches until the connection fails or the server stops.
    private func runConnection() async throws {
        let connection = try await FrameStreamConnection.open(destination)
        defer { connection.close() }
        setProblem(nil)
        while !isStopping {
            try await sendBatch(connection)
            await sleepUnlessStopping(Self.batchInterval)
        }
        try await sendBatch(connection)
        try await connection.finish()
    }

    private func sendBatch(_ connection: FrameStreamConnection) async throws {
        guard connection.isOpen else { throw FrameStreamConnection.Closed() }
        let (frames, queries) = batch()
        guard !frames.isEmpty else { return }
        do {
            try await connection.send(frames)
            written.add(queries, ordering: .relaxed)
        } catch {
            lost.add(queries, ordering: .relaxed)
            throw error
        }
    }

    // MARK: Status and metrics

    package var degradations: [Degradation] {
        problem.withLock { $0 }.map { [.init(what: "dnstap", why: "\(destination) \($0)")] } ?? []
    }

    package func metrics() -> [MetricFamily] {
        [
            .gauge(
                "regdns_dnstap_connected", "1 if the --dnstap collector or file is accepting messages, otherwise 0.",
                problem.withLock { $0 } == nil ? 1 : 0),
            .counter(
                "regdns_dnstap_written_total", "DNS queries written to dnstap, including queries sent upstream.",
                written.load(ordering: .relaxed)),
            .counter(
                "regdns_dnstap_left_out_total",
                "DNS queries not written to dnstap because the buffer was full or the connection failed.",
                tap.droppedCount + lost.load(ordering: .relaxed)),
        ]
    }
}
