package import APISupport
package import HTTPAdmin
import HTTPServer
package import Metrics
import RegistryStore
package import ServerRuntime
import ServiceLifecycle
package import Settings

/// The server component that runs all sources, which discover services that do not register themselves.
package struct CatalogsPart: Service, ServerPart {
    private let sources: [RunningSource]

    /// Returns nil if no source is configured.
    package init?(_ configuration: DiscoveryConfiguration, context: SourceContext) throws(UserError) {
        guard !configuration.sources.isEmpty else { return nil }
        sources = try configuration.sources.map { source throws(UserError) in try source.makeSource(context) }
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for source in sources { group.addTask { await source.follower.run() } }
            }
        }
    }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        for source in sources { source.addRoutes(&routes) }
    }

    /// Lets the sources wrap the Consul API operation at the route `pattern`, to handle some of its requests.
    package func intercepting(_ operation: Operation, at pattern: String) -> Operation {
        sources.reduce(operation) { $1.intercept($0, pattern) }
    }

    package func reload() async { for source in sources { await source.reload() } }

    // MARK: Status and metrics

    private var accounts: [(source: RunningSource, account: CatalogStatus)] {
        sources.map { ($0, $0.follower.account) }
    }

    package var notReady: String? {
        let names = accounts.filter { !$0.account.isSettled }.map(\.account.source)
        return names.isEmpty ? nil : "waiting for the first listing from \(names.joined(separator: ", "))"
    }

    package var statusFields: [StatusField] {
        accounts.map { _, account in
            (name: "catalog_\(account.source)", value: "\(account.state), \(account.entries) instances")
        }
    }

    package var degradations: [Degradation] {
        accounts.flatMap { source, account in
            let what = "catalog \(account.source)"
            let problem = account.problem.isEmpty ? [] : ["\(account.problem); keeping the last known instances"]
            let unread = account.awaitsInitialLoad ? ["no node has read it yet, so missing names get SERVFAIL"] : []
            return (problem + unread + Self.shown(source.warnings() + account.complaints)).map {
                Degradation(what: what, why: $0)
            }
        }
    }

    /// The status of each source, for `/api/v1/sources`.
    package var sourceStatuses: [OperationsAPI.Catalog] {
        accounts.map { source, account in
            OperationsAPI.Catalog(
                source: account.source, place: source.location, state: account.state, problem: account.problem,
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

    package func metrics() -> [MetricFamily] {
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
