import Catalogs
import HTTPAdmin
import HTTPServer
import RegistryStore
import ServiceLifecycle

/// The server component that runs all sources, which discover services that do not register themselves.
struct CatalogsPart: Service, ServerPart {
    /// One configured source.
    struct Source: Sendable {
        let follower: CatalogFollower
        /// The source's location for display, such as a directory or a URL.
        let place: String
        /// Runs the health checks of the source's instances, if it has any.
        var checks: ContainerChecks?
        /// Called on SIGHUP.
        var reload: @Sendable () async -> Void = {}
        /// Configuration problems to show in the status, in addition to those the follower reports.
        var warnings: @Sendable () -> [String] = { [] }
        /// Metrics that are specific to this source.
        var metrics: @Sendable () -> [MetricFamily] = { [] }
        /// Adds the HTTP routes with which operators manage the source.
        var addRoutes: @Sendable (inout RouteTable<HTTPServer.Operation>) -> Void = { _ in }
    }

    let sources: [Source]

    /// Returns nil if no source is configured.
    init?(_ sources: [Source]) {
        guard !sources.isEmpty else { return nil }
        self.sources = sources
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for source in sources { group.addTask { await source.follower.run() } }
            }
        }
    }

    func addRoutes(to routes: inout RouteTable<HTTPServer.Operation>) {
        for source in sources { source.addRoutes(&routes) }
    }

    func reload() async { for source in sources { await source.reload() } }

    // MARK: Status and metrics

    private var accounts: [(source: Source, account: CatalogStatus)] { sources.map { ($0, $0.follower.account) } }

    var notReady: String? {
        let names = accounts.filter { !$0.account.isSettled }.map(\.account.source)
        return names.isEmpty ? nil : "waiting for the first listing from \(names.joined(separator: ", "))"
    }

    var statusFields: [StatusField] {
        accounts.map { _, account in
            (name: "catalog_\(account.source)", value: "\(account.state), \(account.entries) instances")
        }
    }

    var degradations: [Degradation] {
        accounts.flatMap { source, account in
            let what = "catalog \(account.source)"
            let problem = account.problem.isEmpty ? [] : ["\(account.problem); keeping the last known instances"]
            let unread = account.awaitsInitialLoad ? ["no node has read it yet, so missing names get SERVFAIL"] : []
            return (problem + unread + Self.shown(source.warnings() + account.complaints)).map {
                Degradation(what: what, why: $0)
            }
        }
    }

    var catalogs: [OperationsAPI.Catalog] {
        accounts.map { source, account in
            OperationsAPI.Catalog(
                source: account.source, place: source.place, state: account.state, problem: account.problem,
                isWriter: account.isWriter, listedAt: account.listedAt, things: account.things,
                registrations: account.registrations, entries: account.entries,
                complaints: Self.shown(account.complaints),
                counters: account.counters.map { ($0.name, $0.value) })
        }
    }

    private static let maxShownWarnings = 20

    private static func shown(_ complaints: [String]) -> [String] {
        let more = complaints.count - maxShownWarnings
        return complaints.prefix(maxShownWarnings) + (more > 0 ? ["\(more) more"] : [])
    }

    func metrics() -> [MetricFamily] {
        let accounts = accounts.map(\.account)
        func family(
            _ name: String, _ kind: MetricFamily.Kind, _ help: String, _ value: (CatalogStatus) -> Int?
        ) -> MetricFamily {
            let samples = accounts.compactMap { account in
                value(account).map { MetricSample($0, labels: [("source", account.source)]) }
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
            family("things", .gauge, "Objects in the source, such as files or containers.") { $0.things },
            family("registrations", .gauge, "Instances derived from the source's objects.") { $0.registrations },
            family("entries", .gauge, "Registry entries that this node holds for the source.") { $0.entries },
            family("complaints", .gauge, "Warnings about skipped, rejected or overridden instances.") {
                $0.complaints.count
            },
        ]
        let counters = (accounts.first?.counters ?? []).map { counter in
            family("\(counter.name)_total", .counter, counter.help) { account in
                account.counters.first { $0.name == counter.name }?.value
            }
        }
        return gauges + counters + sources.flatMap { $0.metrics() }
    }
}
