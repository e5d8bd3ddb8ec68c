import APISupport
import Metrics
import RegistryStore
import ServerRuntime
import ServiceLifecycle
import Settings
import Synchronization

/// Runs all sources, which discover services that do not register themselves.
final class DiscoveryPart: Service, ServerPart {
    private let added = Mutex<[RunningSource]>([])

    private var sources: [RunningSource] { added.withLock { $0 } }

    /// Adds a source. Call this before `run`.
    func add(_ source: RunningSource) { added.withLock { $0.append(source) } }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for source in self.sources { group.addTask { await source.follower.run() } }
            }
        }
    }

    func reload() async { for source in sources { await source.reload() } }

    // MARK: Status and metrics

    private var statuses: [(source: RunningSource, status: SourceStatus)] {
        sources.map { ($0, $0.follower.status) }
    }

    var notReady: String? {
        let names = statuses.filter { !$0.status.isSettled }.map(\.status.source)
        return names.isEmpty ? nil : "waiting for the first listing from \(names.joined(separator: ", "))"
    }

    var statusFields: [StatusField] {
        statuses.map { _, status in
            (name: "catalog_\(status.source)", value: "\(status.state), \(status.entries) instances")
        }
    }

    var degradations: [Degradation] {
        statuses.flatMap { source, status in
            let what = "catalog \(status.source)"
            let problem = status.problem.isEmpty ? [] : ["\(status.problem); keeping the last known instances"]
            let unread = status.awaitsInitialLoad ? ["no node has read it yet, so missing names get SERVFAIL"] : []
            return (problem + unread + Self.truncated(source.warnings() + status.warnings)).map {
                Degradation(what: what, why: $0, isForOperators: true)
            }
        }
    }

    var credentials: [ExpiringCredential] { sources.flatMap { $0.credentials() } }

    /// The status of each source, for `/api/v1/sources`.
    var summaries: [SourceSummary] {
        statuses.map { source, status in
            SourceSummary(
                source: status.source, location: source.location, state: status.state, problem: status.problem,
                isWriter: status.isWriter, listedAt: status.listedAt, objectCount: status.sourceObjects,
                registrations: status.registrations, entries: status.entries,
                warnings: Self.truncated(status.warnings),
                counters: status.counters.map { ($0.name, $0.value) })
        }
    }

    private static let maxShownWarnings = 20

    private static func truncated(_ warnings: [String]) -> [String] {
        let more = warnings.count - maxShownWarnings
        return warnings.prefix(maxShownWarnings) + (more > 0 ? ["\(more) more"] : [])
    }

    func metrics() -> [MetricFamily] {
        let statuses = statuses.map(\.status)
        func family(
            _ name: String, _ kind: MetricFamily.Kind, _ help: String, _ value: (SourceStatus) -> Int?
        ) -> MetricFamily {
            let samples = statuses.compactMap { status in
                value(status).map { MetricSample($0, labels: [("source", status.source)]) }
            }
            return MetricFamily("regdns_catalog_\(name)", kind, help: help, samples: samples)
        }
        let gauges = [
            family("connected", .gauge, "1 if the source is connected, otherwise 0.") {
                $0.state == "connected" ? 1 : 0
            },
            family("writer", .gauge, "1 if this node writes the source's instances, otherwise 0.") {
                $0.isWriter ? 1 : 0
            },
            family("last_list_timestamp_seconds", .gauge, "Unix time of the last full listing.") {
                $0.listedAt.map { Int($0 / 1000) }
            },
            family("things", .gauge, "Objects in the source, such as files or containers.") { $0.sourceObjects },
            family("registrations", .gauge, "Instances derived from the source's objects.") { $0.registrations },
            family("entries", .gauge, "Registry entries that this node holds for the source.") { $0.entries },
            family("complaints", .gauge, "Warnings about skipped, rejected or overridden instances.") {
                $0.warnings.count
            },
        ]
        let counters = (statuses.first?.counters ?? []).map { counter in
            family("\(counter.name)_total", .counter, counter.help) { status in
                status.counters.first { $0.name == counter.name }?.value
            }
        }
        return gauges + counters + sources.flatMap { $0.metrics() }
    }
}
