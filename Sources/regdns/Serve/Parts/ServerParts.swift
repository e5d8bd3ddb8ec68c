import DNSServer
import HTTPAdmin
import HTTPServer
import Logging
import ServiceLifecycle
import Synchronization
import UnixSignals

/// All parts of the server, in the order of the start: each ends when those added after it have ended.
///
/// Whoever asks how the server is asks here, and the answer is put together from all parts.
final class ServerParts: Sendable {
    /// Whether the server as a whole is starting or stopping.
    let readiness = Readiness()
    private let parts = Mutex<[any ServerPart]>([])

    /// Adds a part at the end; nil, for one that the settings leave out, adds nothing.
    func add(_ part: (any ServerPart)?) {
        if let part { parts.withLock { $0.append(part) } }
    }

    private var all: [any ServerPart] { parts.withLock { $0 } }

    // MARK: The run

    /// Runs the parts until the server is told to stop, or one fails: then the others end as well.
    ///
    /// - Parameters:
    ///   - signals: those that tell it to stop.
    ///   - drainTime: how long requests under way may take at the end.
    ///   - whenStopping: called when the end begins, before any part is told, with the time that it may take. What is
    ///     left of the parts then is cancelled.
    func run(
        until signals: [UnixSignal], drainTime: Duration, logger: Logger,
        whenStopping: @escaping @Sendable (Duration) -> Void = { _ in }
    ) async throws {
        let parts = all
        let (ends, end) = AsyncStream<Duration>.makeStream()
        let first = FirstToEnd {
            // Settings may have changed it since the start.
            let time = parts.map(\.endTime).reduce(drainTime, +)
            whenStopping(time)
            end.yield(time)
        }
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: (parts.compactMap(\.service) + [first]).map { .init(service: NamedService(service: $0)) },
                gracefulShutdownSignals: signals, logger: logger))
        try await withThrowingTaskGroup(of: Bool.self) { tasks in
            tasks.addTask {
                try await group.run()
                return false
            }
            tasks.addTask {
                for await time in ends { return (try? await Task.sleep(for: time)) != nil }
                return false
            }
            // Whichever comes first, the end of the parts or that of their time, ends the other.
            let isLate = try await tasks.next() ?? false
            tasks.cancelAll()
            do {
                try await tasks.waitForAll()
            } catch is CancellationError where isLate {
                logger.warning("shutdown timed out; cancelled the remaining work")
            }
        }
    }

    /// A service that says its name at once. The group asks all of them at the start, and would have Swift look for how
    /// each can be printed.
    private struct NamedService: Service, CustomStringConvertible {
        let service: any Service

        var description: String { _typeName(type(of: service), qualified: false) }

        func run() async throws { try await service.run() }
    }

    /// The last service, which is told of the end before all others.
    private struct FirstToEnd: Service {
        let tell: @Sendable () -> Void

        func run() async throws {
            // Where the server ends by a failure nobody is told.
            guard (try? await gracefulShutdown()) != nil else { return }
            tell()
        }
    }

    /// Returns when all parts are ready, or the task is cancelled. Says why it has to wait.
    func waitUntilReady(_ logger: Logger) async {
        for part in all {
            guard let reason = part.notReady else { continue }
            logger.notice("listening, but not ready yet", metadata: ["reason": "\(reason)"])
            await part.waitUntilReady()
        }
    }

    /// Has all parts take other settings, or none when one of them cannot.
    func take(_ change: SettingChange) throws(UserError) {
        var steps: [SettingChange.Step] = []
        for part in all {
            if let step = try part.prepare(change) { steps.append(step) }
        }
        // A setting that nobody follows would seem to be in force.
        if let name = change.left.first {
            throw UserError(
                what: "--\(name)", why: "cannot be changed while the server is running", remedy: "restart the server")
        }
        for step in steps { step() }
    }

    /// SIGHUP. No part waits for another one's files.
    func reload() async {
        await withDiscardingTaskGroup { group in
            for part in all { group.addTask { await part.reload() } }
        }
    }

    // MARK: What the server says of itself

    /// Why the node should get no traffic; empty when it may have it.
    var notReady: [String] { readiness.notReady + all.compactMap(\.notReady) + notAlive }

    /// What only a restart is sure to mend. Waits for nothing that may hang.
    var notAlive: [String] { all.flatMap(\.notAlive) }

    var signsOfLife: [LifeSign] { all.flatMap(\.signsOfLife) }

    var facts: [Fact] { ReleasedOrder.facts.sort(all).flatMap(\.facts) }

    var degradations: [OperationsDoor.Degradation] { all.flatMap(\.degradations) }

    func metrics() -> [MetricFamily] {
        ProcessMetrics.families(notReady: notReady) + ReleasedOrder.metrics.sort(all).flatMap { $0.metrics() }
    }

    /// Fills in where the parts listen.
    func complete(_ line: inout StartLine) {
        for part in all { part.add(to: &line) }
    }

    /// The same for the pages of the HTTP port.
    func providers(warnings: @escaping @Sendable () -> [String]) -> OperationsDoor.Providers {
        var providers = OperationsDoor.Providers()
        providers.notReady = { self.notReady }
        providers.notAlive = { self.notAlive }
        providers.facts = { self.facts }
        providers.degradations = { self.degradations }
        providers.warnings = warnings
        providers.figures = { self.all.flatMap(\.figures) }
        providers.catalogs = { self.all.flatMap(\.catalogs) }
        providers.metrics = [{ self.metrics() }]
        return providers
    }
}

/// The order in which parts stand in outputs that programs read, and which is not that of the start.
///
/// A part that is not named here follows the others, in the order of the start.
struct ReleasedOrder {
    private let places: [ObjectIdentifier: Int]

    private init(_ types: [any ServerPart.Type]) {
        places = Dictionary(uniqueKeysWithValues: types.enumerated().map { (ObjectIdentifier($1), $0) })
    }

    static let facts = ReleasedOrder([
        RegistryReport.self, ZoneFiles.self, LoneNode.self, GossipService.self, ReplicationDoor.self,
        DataService.self, DNSPart.self,
    ])
    static let metrics = ReleasedOrder([
        RegistryReport.self, HTTPPart.self, DNSPart.self, QueryLogWriter.self, ForwardingPart.self, EtcdDoor.self,
        ExternalStoreService.self, DataService.self, GossipService.self, Listeners.self, ReplicationDoor.self,
    ])

    func sort(_ parts: [any ServerPart]) -> [any ServerPart] {
        parts.enumerated().map { (place: places[ObjectIdentifier(type(of: $1))] ?? .max, number: $0, part: $1) }
            .sorted { ($0.place, $0.number) < ($1.place, $1.number) }.map(\.part)
    }
}
