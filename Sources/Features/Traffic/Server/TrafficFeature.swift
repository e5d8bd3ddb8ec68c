import APISupport
package import CommandSupport
import DNSServer
package import FeatureAPI
import NIOCore
import ServerRuntime
package import Settings

/// Records who looks up which service, and the most frequent names and clients.
package struct TrafficFeature: Feature {
    static let mode = Setting(
        "traffic-stats", "services|all|off", .oneOf("services", "all", "off"), default: "services",
        help:
            "Which lookups are recorded in memory, for 'regdns clients' and the dashboard: those of this server's own "
            + "names, also forwarded and blocked names, or none.")
    package static let settings: [SettingHeading: [SettingSpec]] = [.operations: [mode.spec]]
    package static let subcommands: Subcommands = [.monitoring: [ClientsCommand.self]]

    private let mode: String?
    private var recorder: TrafficRecorder?

    package init(_ values: SettingValues, plan: inout ServerPlan) {
        mode = values.value(Self.mode)
        plan.hasTrafficStats = mode != "off"
    }

    package mutating func prepare(_ server: Server) {
        guard mode != "off" else { return }
        let dns: DNSConfiguration = server.plan.dns
        // Each UDP thread and each event loop has a filter, and the deferred queries share one.
        let filters: Int = (dns.threads ?? System.coreCount) * (dns.listen.count + dns.xdp.count) + System.coreCount + 1
        let recorder = TrafficRecorder(
            registry: server.registry,
            budget: TrafficBudget(bytes: server.context.memory.trafficBytes, filters: filters),
            recordsExternalNames: mode == "all", clock: server.clock)
        self.recorder = recorder
        server.lookupFilters = { recorder.makeFilter() }
        server.http.serviceReads = recorder.reads
    }

    package func start(_ server: Server, _ services: SharedServices) {
        recorder?.attach(to: services.dns.view, resolveAlias: server.http.resolveServiceAlias)
        let reporter: NodeReporter? = recorder.map {
            NodeReporter(recorder: $0, ownAddresses: server.plan.ownAddresses, isExported: server.isExported)
        }
        let api = TrafficAPI(reporter: reporter) { [cluster = server.cluster] in await cluster?.requestPeers() ?? [] }
        if reporter != nil { server.cluster?.serve(TrafficAPI.topic) { api.respond(toPeer: $0) } }
        api.addRoutes(to: &server.http.routes)
        server.add(recorder)
    }
}
