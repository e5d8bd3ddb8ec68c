import Basics
import HTTPClient
package import HTTPServer
import JSON
import Logging
package import Metrics
import NIOHTTP1
import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization

/// Exports traces of HTTP requests to a collector (`--traces`) in batches, using OTLP/HTTP with JSON encoding.
///
/// Requests never wait for the collector. Traces are dropped while the queue is full.
package final class TraceExporter: Service, ServerPart, RequestTracer {
    /// The maximum number of queued requests.
    static let maxQueuedRequests = 8192
    /// The maximum number of requests in one export.
    private static let maxBatchSize = 512
    private static let exportInterval: Duration = .seconds(1)
    /// The timeout for one export request.
    private static let exportTimeout: Duration = .seconds(10)

    /// The result of exporting a batch.
    private enum Outcome {
        case accepted
        /// A permanent failure, so the batch is not retried.
        case refused(String)
        case retryLater(String)
    }

    private let configuration: TraceConfiguration
    private let agents: [(agent: HTTPAgent, server: RegistryAddresses.Server)]
    private let spans: TraceSpans
    private let logger: Logger
    private let queue = Mutex<[TraceSpans.Request]>([])
    private let exported = Atomic<Int>(0)
    private let dropped = Atomic<Int>(0)
    /// The number of exports that got no response. It selects the collector, so each such failure moves to the next.
    private let failures = Atomic<Int>(0)
    /// The reason why exporting is currently failing.
    private let problem = Mutex<String?>(nil)

    package init(_ configuration: TraceConfiguration, context: ServerContext) {
        self.configuration = configuration
        logger = context.logs.logger("traces")
        spans = TraceSpans(service: configuration.service, node: context.node)
        agents = configuration.addresses.servers.map { server in
            (
                HTTPAgent(
                    HTTPOrigin(host: server.host, port: server.port, isSecure: server.isSecure),
                    tls: configuration.addresses.tls?.side,
                    settings: .init(maxIdleConnections: 1, maxBodyBytes: 1 << 20)),
                server
            )
        }
    }

    // MARK: Requests

    package func begin(_ head: HTTPCall) -> RequestTrace {
        var random = SystemRandomNumberGenerator()
        let span = UInt64.random(in: 1 ... .max, using: &random)
        if let parent = head.headers[.traceParent].flatMap(TraceParent.init) {
            let state = head.headers[.traceState].flatMap { $0.utf8.count <= 512 ? $0 : nil }
            return RequestTrace(
                trace: parent.trace, span: span, parent: parent.span, state: state,
                isSampled: configuration.followsParent ? parent.isSampled : isSampled(parent.trace))
        }
        let trace = UInt128.random(in: 1 ... .max, using: &random)
        return RequestTrace(trace: trace, span: span, parent: nil, state: nil, isSampled: isSampled(trace))
    }

    /// Decides from the random bits of the trace ID, so that other ratio samplers choose the same traces.
    private func isSampled(_ trace: UInt128) -> Bool {
        // 53 bits fit a `Double` exactly, which gives a uniform value in [0, 1).
        Double(UInt64(truncatingIfNeeded: trace) >> 11) / Double(UInt64(1) << 53) < configuration.sample
    }

    package func end(_ request: TracedRequest) {
        let ended = TraceSpans.Request(request, end: SystemTime.unixNanoseconds())
        let isQueued = queue.withLock { queue in
            guard queue.count < Self.maxQueuedRequests else { return false }
            queue.append(ended)
            return true
        }
        if !isQueued { dropped.add(1, ordering: .relaxed) }
    }

    // MARK: Exporting

    package func run() async throws {
        var backoff = RetryBackoff(first: 1_000, longest: 30_000)
        var random = SystemRandomNumberGenerator()
        while !Task.isShuttingDownGracefully, !Task.isCancelled {
            configuration.addresses.tls?.reloadIfChanged(logger: logger)
            var pause = Self.exportInterval
            if await !exportAll() {
                pause = .milliseconds(1_000 + backoff.next(afterUse: 0, random: &random))
            } else {
                backoff = RetryBackoff(first: 1_000, longest: 30_000)
            }
            await cancelWhenGracefulShutdown { [pause] in _ = try? await Task.sleep(for: pause) }
        }
        _ = await exportAll()
    }

    package func reload() async { configuration.addresses.tls?.reload(logger) }
    package var credentials: [ExpiringCredential] { configuration.addresses.tls?.credentials ?? [] }

    /// Exports everything in the queue. Returns false if the collector is temporarily unavailable.
    private func exportAll() async -> Bool {
        while true {
            let batch = queue.withLock { Array($0.prefix(Self.maxBatchSize)) }
            guard !batch.isEmpty else { return true }
            let outcome = await export(batch)
            if case .retryLater(let reason) = outcome {
                setProblem(reason)
                return false
            }
            // Only this task removes elements, so the batch is still at the front.
            queue.withLock { $0.removeFirst(batch.count) }
            if case .refused(let reason) = outcome {
                dropped.add(batch.count, ordering: .relaxed)
                setProblem(reason)
            } else {
                exported.add(batch.count, ordering: .relaxed)
                setProblem(nil)
            }
        }
    }

    private func export(_ batch: [TraceSpans.Request]) async -> Outcome {
        let (agent, server) = agents[failures.load(ordering: .relaxed) % agents.count]
        let headers = ["Content-Type": "application/json", "User-Agent": "regdns/\(BuildInfo.version)"]
        var request = HTTPRequest(
            .POST, server.prefix + configuration.path, headers: .init(headers.map { ($0.key, $0.value) }),
            body: spans.document(batch).serialized())
        if let value = server.authorization { request.credentials = ["Authorization": value] }
        for (name, value) in configuration.headers { request.credentials.replaceOrAdd(name: name, value: value) }
        request.timeouts.total = Self.exportTimeout
        do {
            let reply = try await agent.send(request)
            switch reply.status {
            case 200..<300: return .accepted
            case 429, 502, 503, 504:
                return .retryLater("trace collector \(agent.origin) is unavailable (status \(reply.status))")
            default: return .refused("trace collector \(agent.origin) rejected the spans (status \(reply.status))")
            }
        } catch {
            // Try the next collector on the next attempt.
            failures.add(1, ordering: .relaxed)
            return .retryLater("\(error.server) \(error.why)")
        }
    }

    /// Records why exporting fails, or nil after a success, and logs only changes.
    private func setProblem(_ reason: String?) {
        let isNew = problem.withLock { problem in
            defer { problem = reason }
            return problem != reason
        }
        guard isNew else { return }
        if let reason { logger.warning("\(reason)") } else { logger.notice("trace export recovered") }
    }

    // MARK: Status and metrics

    package var degradations: [Degradation] {
        problem.withLock { $0 }.map { [.init(what: "traces", why: $0)] } ?? []
    }

    package func metrics() -> [MetricFamily] {
        [
            .counter(
                "regdns_traces_exported_total", "Traced HTTP requests exported to the --traces collector.",
                exported.load(ordering: .relaxed)),
            .counter(
                "regdns_traces_left_out_total",
                "Traced HTTP requests dropped because the queue was full or the collector rejected them.",
                dropped.load(ordering: .relaxed)),
            .gauge(
                "regdns_traces_waiting", "Traced HTTP requests waiting to be exported.", queue.withLock { $0.count }),
        ]
    }
}
