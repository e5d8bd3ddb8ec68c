import APISupport
import Basics
import DNSServer
import FeatureAPI
import HTTPServer
import Logging
import Metrics
import RegistryStore
import ServerRuntime
import ServiceLifecycle
import Settings
import Synchronization

/// Streams this site's exports to the nodes of other sites.
final class ExportAPI: ServerPart, Service {
    private static let maxStreams: Int = 256
    private static let chunkBytes: Int = 64 << 10
    /// Changes are combined for this long, because each commit makes a follower copy its table of services.
    private static let pause: Duration = .milliseconds(50)
    private static let failure: String = "Failed to export services"

    /// Nil without `--site`.
    private let site: String?
    private let patterns: Mutex<[String]>
    private let registry: Registry
    private let view: DNSView
    private let logger: Logger
    private let warnings: WarningLimiter
    private let makeDetails: @Sendable () -> (any ExportDetails)?
    /// Returns why other nodes of this site may have newer data.
    private let isolationReason: @Sendable () -> String?
    /// The last monotonic time at which this node was not isolated. Nil if it has been isolated since it started, and
    /// so for an unknown time.
    private let inSyncAt = Mutex<Int64?>(nil)
    /// Separate from those of the event streams, so that local clients cannot lock other sites out.
    private let streams = HTTPCounters()
    private let openStreams = Atomic<Int>(0)
    private let sentBytes = Atomic<Int>(0)
    private let oversizedInstances = Atomic<Int>(0)

    init(
        site: String?, patterns: [String], registry: Registry, view: DNSView, logger: Logger,
        makeDetails: @escaping @Sendable () -> (any ExportDetails)? = { nil },
        isolationReason: @escaping @Sendable () -> String? = { nil }
    ) {
        self.isolationReason = isolationReason
        self.makeDetails = makeDetails
        self.site = site
        self.patterns = Mutex(patterns)
        self.registry = registry
        self.view = view
        self.logger = logger
        warnings = WarningLimiter(now: view.clock.monotonicMilliseconds)
    }

    func exports(_ service: String) -> Bool {
        let scope = TokenScope(services: patterns.withLock { $0 }, keyPrefixes: [], isReadOnly: true)
        return site != nil && scope.includes(service: service.lowercased())
    }

    func addRoutes(to routes: inout RouteTable<Operation>) {
        let operation = Operation("FollowSite", access: .tenant) { [self] invocation async throws(APIError) in
            try open(for: invocation.namespace, maxIsolation: Self.maxIsolation(invocation.call))
        }
        routes.add(.get, ExportMessage.path, operation.with(scopedTokens: .sitePeers))
    }

    /// Returns for how many milliseconds this node may have been isolated, or nil if it must not be.
    private static func maxIsolation(_ call: HTTPCall) throws(APIError) -> Int64? {
        let name: String = ExportMessage.maxIsolation
        guard let text = call.query.flatMap(URLText.queryItems)?.first(where: { $0.name == name })?.value else {
            return nil
        }
        guard let value = Int64(text), value >= 0 else {
            throw APIError(.badRequest, failure, detail: "\(name): \"\(text.prefix(64))\", expected 0 or more")
        }
        return value
    }

    private func open(for namespace: Namespace, maxIsolation: Int64?) throws(APIError) -> HTTPResponse {
        guard namespace == .default else {
            throw APIError(.forbidden, Self.failure, detail: "use a token from 'regdns token --site-peer'")
        }
        guard let site else { throw APIError(.conflict, Self.failure, detail: "this node runs without --site") }
        let isolation: Int64 = inSyncAt.withLock { $0 }.map { view.clock.monotonicMilliseconds() - $0 } ?? .max
        let allowsIsolated: Bool = maxIsolation.map { isolation <= $0 } ?? false
        try checkState(allowsIsolated: allowsIsolated)
        let slot = try StreamSlot(streams, limit: Self.maxStreams)
        return HTTPResponse(
            status: .ok, headers: [.contentType: "application/x-ndjson", .cacheControl: "no-store"],
            body: .stream { [self] send in
                openStreams.add(1, ordering: .relaxed)
                defer { openStreams.subtract(1, ordering: .relaxed) }
                let start: ContinuousClock.Instant = .now
                while !Task.isCancelled {
                    try await export(site, since: start) { chunk in
                        try self.checkState(allowsIsolated: allowsIsolated)
                        try await send(chunk)
                    }
                }
                withExtendedLifetime(slot) {}
            })
    }

    /// Sends a snapshot and then the changes. Returns when a new snapshot is needed.
    private func export(_ site: String, since start: ContinuousClock.Instant, through send: HTTPResponse.Send)
        async throws
    {
        var settings: (patterns: [String], version: UInt64) { (patterns.withLock { $0 }, view.configurationCount) }
        let initial: (patterns: [String], version: UInt64) = settings
        var cursor = ExportCursor(registry: registry, view: view, patterns: initial.patterns, details: makeDetails())
        try await commit(cursor.snapshot(), after: .snapshot(site: site), since: start, through: send)
        var deadline: ContinuousClock.Instant = .now + ExportMessage.commitInterval
        while true {
            try await Task.sleep(for: Self.pause)
            await waitForChange(after: cursor.revision, until: deadline)
            guard settings == initial, let messages = cursor.advance() else { return }
            guard !messages.isEmpty || deadline <= .now else { continue }
            try await commit(messages, since: start, through: send)
            deadline = .now + ExportMessage.commitInterval
        }
    }

    private func commit(
        _ messages: some Sequence<ExportMessage>, after first: ExportMessage? = nil,
        since start: ContinuousClock.Instant,
        through send: HTTPResponse.Send
    ) async throws {
        let elapsed: Int64 = start.duration(to: .now).wholeMilliseconds
        var chunk: [UInt8] = first?.line ?? []
        func flush() async throws {
            sentBytes.add(chunk.count, ordering: .relaxed)
            try await send(exchange(&chunk, with: []))
        }
        for message in messages {
            let line: (bytes: [UInt8], isReduced: Bool) = message.fittedLine()
            if line.isReduced { reportOversized(message) }
            chunk += line.bytes
            if chunk.count >= Self.chunkBytes { try await flush() }
        }
        chunk += ExportMessage.commit(elapsed: elapsed).line
        try await flush()
    }

    private func reportOversized(_ message: ExportMessage) {
        oversizedInstances.add(1, ordering: .relaxed)
        guard case .put(let instance) = message else { return }
        let name: String = PlainText.quoted("\(instance.key.service)/\(instance.key.id)", limit: 200)
        warnings.warn(
            logger, "oversized",
            "cannot export all of the instance \(name): it exceeds \(ExportMessage.maxBytes) bytes; shorten its text "
                + "or metadata")
    }

    /// A follower replaces its copy with what it receives, so any gap must send it to another node.
    private func checkState(allowsIsolated: Bool) throws(APIError) {
        let gap: Completeness.Gap? = Completeness.Gap.allCases.first(where: registry.completeness.has)
        // A sole survivor counts as isolated instead.
        if let gap, gap != .soleSurvivor { throw APIError(gap) }
        guard view.isFilled, view.isRegistryCurrent(now: view.clock.monotonicMilliseconds()) else {
            throw APIError(.loading)
        }
        if !allowsIsolated, let reason = isolationReason() {
            throw APIError(.serviceUnavailable, Self.failure, detail: reason)
        }
    }

    /// Returns at once if the store has too many waiters, which makes the stream poll.
    private func waitForChange(after revision: Int64, until deadline: ContinuousClock.Instant) async {
        await withTaskGroup(of: Void.self) { [registry] group in
            group.addTask { _ = try? await registry.waitForChange(after: revision) }
            group.addTask { try? await Task.sleep(until: deadline) }
            await group.next()
            group.cancelAll()
        }
    }

    // MARK: ServerPart

    var service: (any Service)? { site == nil ? nil : self }

    func run() async {
        await cancelWhenGracefulShutdown { [self] in
            while (try? await Task.sleep(for: ExportMessage.commitInterval)) != nil {
                guard (try? checkState(allowsIsolated: false)) != nil else { continue }
                inSyncAt.withLock { $0 = view.clock.monotonicMilliseconds() }
            }
        }
    }

    var statusFields: [StatusField] { site.map { [("site", $0)] } ?? [] }

    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        guard change.concerns(SiteSettings.export.spec) else { return nil }
        return { [self] in patterns.withLock { $0 = change.values.list(SiteSettings.export) } }
    }

    func metrics() -> [MetricFamily] {
        guard site != nil else { return [] }
        return [
            .gauge(
                "regdns_site_followers", "Nodes of other sites that follow this one.",
                openStreams.load(ordering: .relaxed)),
            .counter("regdns_site_sent_bytes_total", "Bytes sent to other sites.", sentBytes.load(ordering: .relaxed)),
            .counter(
                "regdns_site_oversized_instances_total", "Times that an instance was too large to be exported whole.",
                oversizedInstances.load(ordering: .relaxed)),
        ]
    }
}
