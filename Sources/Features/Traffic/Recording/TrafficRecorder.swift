import APISupport
import DNSServer
import DNSWire
import Metrics
import RegistryStore
import ServerRuntime
import ServiceLifecycle
import Synchronization

/// Aggregates what the DNS threads and the HTTP port have counted.
final class TrafficRecorder: Service, ServerPart {
    struct State: Sendable {
        var tables: TrafficTables
        fileprivate var readers: [FilterReader] = []
        fileprivate var view: DNSView?
        fileprivate var resolveAlias: ServiceRead.AliasResolver = { _, _ in [] }
        /// The number of lookups that were not recorded, and when it last grew.
        fileprivate(set) var dropped: (count: Int, time: Int64?) = (0, nil)
    }

    private static let tick: Duration = .milliseconds(250)

    let registry: Registry
    let clock: RegistryClock
    let reads: ServiceReads
    /// In Unix milliseconds.
    let startedAt: Int64
    let recordsExternalNames: Bool
    private let budget: TrafficBudget
    private let state: Mutex<State>

    init(registry: Registry, budget: TrafficBudget, recordsExternalNames: Bool, clock: RegistryClock) {
        self.registry = registry
        self.budget = budget
        self.recordsExternalNames = recordsExternalNames
        self.clock = clock
        reads = ServiceReads(limit: budget.pendingReads)
        startedAt = clock.unixMilliseconds()
        var tables = TrafficTables(budget, recordsExternalNames: recordsExternalNames)
        tables.interval = startedAt / RateSeries.step
        state = Mutex(State(tables: tables))
    }

    func makeFilter() -> LookupFilter {
        let filter = LookupFilter(
            slotCount: budget.slotCount, ringBytes: budget.ringBytes, countsExternalNames: recordsExternalNames,
            seed: .random(in: 0 ... .max))
        state.withLock { $0.readers.append(FilterReader(filter)) }
        return filter
    }

    /// Call this before the DNS server starts.
    func attach(to view: DNSView, resolveAlias: @escaping ServiceRead.AliasResolver = { _, _ in [] }) {
        state.withLock { ($0.view, $0.resolveAlias) = (view, resolveAlias) }
    }

    func run() async throws {
        await cancelWhenGracefulShutdown { [self] in
            var counted: Int64 = 0
            while (try? await Task.sleep(for: Self.tick)) != nil {
                let round: Int64 = clock.unixMilliseconds() / RateSeries.step
                guard exchange(&counted, with: round) != round else {
                    state.withLock { takeNew(&$0) }
                    continue
                }
                read { state, now in if round % 6 == 0 { state.tables.expire(now: now) } }
            }
        }
    }

    /// Calls `body` with tables that include every lookup so far, and the time in monotonic milliseconds.
    func read<Result: Sendable>(_ body: (inout State, _ now: Int64) -> Result) -> Result {
        state.withLock { state in
            takeNew(&state)
            for index in state.readers.indices { state.readers[index].takeCounts(into: &state.tables) }
            state.tables.interval = clock.unixMilliseconds() / RateSeries.step
            return body(&state, clock.monotonicMilliseconds())
        }
    }

    private func takeNew(_ state: inout State) {
        guard let view = state.view else { return }
        let now: Int64 = clock.monotonicMilliseconds()
        lazy var classifier = NameClassifier(view: view, registry: registry)
        var dropped: Int = reads.droppedCount
        for index in state.readers.indices {
            state.readers[index].takeReports(into: &state.tables, classifier: classifier)
            dropped += state.readers[index].filter.unreportedCount
        }
        if dropped != state.dropped.count { state.dropped = (dropped, now) }
        for (read, count) in reads.take() { add(count, of: read, to: &state, now: now) }
    }

    private func add(_ count: Int, of read: ServiceReads.Read, to state: inout State, now: Int64) {
        let services: [String] = read.isAlias ? state.resolveAlias(read.service, read.namespace) : []
        for label in Set((services.isEmpty ? [read.service] : services).map { KeyLayout.dnsLabel($0) }) {
            let pair = CallerTable.Pair(
                service: ServiceID(label: label, in: read.namespace), caller: read.caller, traits: read.traits,
                isKnown: !registry.serviceNames(namespace: read.namespace, withLabel: label).isEmpty)
            let key: Int = state.tables.callers.insert(pair, at: now)
            state.tables.callers.pairs.add(count, to: key, at: now)
        }
    }

    func metrics() -> [MetricFamily] {
        typealias Figures = (table: String, rows: Int, limit: Int, evictions: Int)
        func figures<Detail>(_ name: String, _ table: ActivityTable<Detail>) -> Figures {
            (name, table.rows.count, table.limit, table.evictions)
        }
        let (all, dropped): ([Figures], Int) = state.withLock { state in
            let all: [Figures] = [
                figures("service_clients", state.tables.callers.pairs),
                figures("services", state.tables.callers.services), figures("names", state.tables.names),
                figures("missing_names", state.tables.missingNames), figures("clients", state.tables.clients),
            ]
            return (all, state.dropped.count)
        }
        return [
            .gauge(
                "regdns_traffic_rows", "Rows of the traffic statistics.", by: "table", all.map { ($0.table, $0.rows) }),
            .gauge(
                "regdns_traffic_rows_limit", "The most rows of a table.", by: "table",
                all.map { ($0.table, $0.limit) }),
            .counter(
                "regdns_traffic_evicted_rows_total", "Rows that were evicted from a full table.", by: "table",
                all.map { ($0.table, $0.evictions) }),
            .counter(
                "regdns_traffic_dropped_lookups_total",
                "Lookups that were not recorded, because too many new names or clients arrived at one time.", dropped),
        ]
    }
}
