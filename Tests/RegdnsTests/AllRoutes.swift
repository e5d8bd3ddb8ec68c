import APISupport
import ConsulAPI
import DNSServer
import DNSWire
import Dashboard
import EtcdAPI
import EurekaAPI
import FeatureAPI
import HTTPAdmin
import HTTPServer
import HealthChecks
import History
import JSON
import Logging
import RegistryStore
import Settings

@testable import AccessControl
@testable import BackupAPI
@testable import NodeSetup
@testable import SSDPSource
@testable import Sites
@testable import Traffic
@testable import Webhooks
@testable import regdns

/// Builds a route table with every API on the HTTP port.
enum AllRoutes {
    static func table(_ registry: Registry, _ clock: RegistryClock) throws -> RouteTable<APISupport.Operation> {
        let counters = HTTPCounters()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let writer = ScopedWriter(registry)
        let health = HealthService(registry: registry, writer: writer, clock: clock)
        var table = RouteTable<APISupport.Operation>()
        InstancesAPI(
            registry: registry, writer: writer, leases: LeasePolicy(),
            feed: EventFeed(registry: registry, counters: counters), health: health
        ).addRoutes(to: &table)
        HealthAPI(registry: registry, writer: writer, health: health).addRoutes(to: &table)
        PoliciesAPI(registry: registry, writer: writer).addRoutes(to: &table)
        PrometheusAPI(registry: registry, writer: writer, cache: ResponseCache(registry: registry)).addRoutes(
            to: &table)
        RecordsAPI(registry: registry, writer: writer).addRoutes(to: &table)
        DefinitionsAPI(registry: registry, writer: writer).addRoutes(to: &table)
        OperationsAPI(registry: registry, build: .init(version: "1"), providers: .init()).addRoutes(to: &table)
        // The explanations themselves are covered by the DNS server's `ExplanationTests`.
        LookupAPI { query, namespace, _ in
            .object([("name", .string(query.name)), ("of", .string(namespace.tenant))])
        }.addRoutes(to: &table)
        let tenant = Tenant(.default, domain: try OwnerName("skydns.local"))
        let view = DNSView(configuration: ViewConfiguration(tenant), layout: registry.layout)
        ExportAPI(site: "east", patterns: ["*"], registry: registry, view: view, logger: logger)
            .addRoutes(to: &table)
        WebhooksAPI(node: "n", clock: clock) { [] }.addRoutes(to: &table)
        let recorder = TrafficRecorder(
            registry: registry, budget: TrafficBudget(bytes: 1 << 20, filters: 1), recordsExternalNames: false,
            clock: clock)
        TrafficAPI(reporter: NodeReporter(recorder: recorder, ownAddresses: [])) { [] }.addRoutes(to: &table)
        OpenAPIHandler().addRoutes(to: &table)
        ClusterAPI(control: NoCluster(), counters: counters).addRoutes(to: &table)
        EurekaAPI(
            registry: registry, writer: writer, leases: LeasePolicy(), dialect: Amalgam8Dialect(clock: clock),
            clock: clock
        ).addRoutes(to: &table)
        let consul = ConsulAPI(
            registry: registry, writer: writer,
            agent: ConsulAgent(node: "n", address: "10.2.2.2", version: "1"),
            dialect: Amalgam8Dialect(clock: clock), requiresTokens: true)
        consul.addRoutes(to: &table)
        let backups = BackupAPI(
            registry: registry, writer: writer, health: health, leases: LeasePolicy(), clock: clock, isOpen: false,
            sections: [.consul: consul])
        backups.addRoutes(to: &table)
        ApplyAPI(api: backups).addRoutes(to: &table)
        let history = ChangeHistory(
            of: registry, limits: HistoryLimits(directory: nil, maxBytes: 1 << 20, memoryBytes: 16 << 20), clock: clock,
            logger: logger, ticketKey: .shared)
        history.addRoutes(to: &table)
        UndoAPI(api: backups, history: history).addRoutes(to: &table)
        SSDPAPI(list: try SSDPURNList(file: nil, registry: registry), registry: registry, writer: writer)
            .addRoutes(to: &table)
        RevocationAPI(
            registry: registry, writer: writer, list: RevocationList(clock: clock), tokens: nil, cluster: nil,
            clock: clock, logger: logger
        ).addRoutes(to: &table)
        let values = try SettingValues(.server, flags: [:], environment: [:])
        let node = InvitingNode(values, plan: try ServerPlan(values, hostName: "n"), cluster: nil)
        let invitations = InvitationStore(directory: nil, clock: clock, logger: logger)
        InvitationAPI(node: node, store: invitations, clock: clock, logger: logger) { [:] }.addRoutes(to: &table)
        AdmissionAPI(node: node, store: invitations, clock: clock, logger: logger).addRoutes(to: &table)
        DashboardAPI(
            registry: registry, api: InternalDispatcher(table), statusEditors: [],
            dialect: DashboardDialect(requiresTokens: true), history: history
        )
        .addRoutes(to: &table)
        EtcdTenants(EtcdHTTPHandler(keyspace: Keyspace(registry: registry, clock: clock)))
            .addRoutes(to: &table, requiresTokens: true)
        return table
    }

    /// The source files that add routes, used to check that `table` omits none.
    static let sourceFiles: Set<String> = [
        "InstancesAPI.swift", "ClusterAPI.swift", "ConsulAPI.swift", "DashboardAPI.swift", "DefinitionsAPI.swift",
        "OpenAPIHandler.swift", "EtcdTenants+HTTP.swift", "EurekaAPI.swift", "LookupAPI.swift", "OperationsAPI.swift",
        "SSDPAPI.swift", "BackupAPI.swift", "HealthAPI.swift", "PoliciesAPI.swift",
        "RecordsAPI.swift", "InstanceLists.swift", "PrometheusAPI.swift", "RevocationAPI.swift", "ServicesAPI.swift",
        "ChangeHistory+Routes.swift", "UndoAPI.swift", "ExportAPI.swift", "ApplyAPI.swift", "WebhooksAPI.swift",
        "InvitationAPI.swift", "AdmissionAPI.swift", "TrafficAPI.swift",
    ]
}
