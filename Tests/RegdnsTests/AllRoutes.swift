import APISupport
import ConsulAPI
import DNSWire
import Dashboard
import EtcdAPI
import EurekaAPI
import HTTPAdmin
import HTTPServer
import HealthChecks
import JSON
import RegistryStore

@testable import SSDPSource
@testable import Transfer
@testable import regdns

/// Builds a route table with every API on the HTTP port.
enum AllRoutes {
    static func table(_ registry: Registry, _ clock: RegistryClock) throws -> RouteTable<APISupport.Operation> {
        let counters = HTTPCounters()
        let health = HealthService(registry: registry, writer: registry, clock: clock)
        var table = RouteTable<APISupport.Operation>()
        Amalgam8API(
            registry: registry, writer: registry, leases: LeasePolicy(),
            feed: EventFeed(registry: registry, counters: counters), health: health
        ).addRoutes(to: &table)
        HealthAPI(registry: registry, writer: registry, health: health).addRoutes(to: &table)
        PoliciesAPI(registry: registry, writer: registry).addRoutes(to: &table)
        RecordsAPI(registry: registry, writer: registry).addRoutes(to: &table)
        DefinitionsAPI(registry: registry, writer: registry).addRoutes(to: &table)
        OperationsAPI(registry: registry, build: .init(version: "1"), providers: .init()).addRoutes(to: &table)
        // The explanations themselves are covered by the DNS server's `ExplanationTests`.
        LookupAPI { name, _, namespace, _ in
            .object([("name", .string(name)), ("of", .string(namespace.tenant))])
        }.addRoutes(to: &table)
        OpenAPIHandler().addRoutes(to: &table)
        ClusterAPI(control: NoCluster(), counters: counters).addRoutes(to: &table)
        EurekaAPI(
            registry: registry, writer: registry, leases: LeasePolicy(), dialect: Amalgam8Dialect(clock: clock),
            clock: clock
        ).addRoutes(to: &table)
        let consul = ConsulAPI(
            registry: registry, writer: registry,
            agent: ConsulAgent(node: "n", address: "10.2.2.2", version: "1"),
            dialect: Amalgam8Dialect(clock: clock), requiresTokens: true)
        consul.addRoutes(to: &table)
        let transfer = TransferAPI(
            registry: registry, writer: registry, fullKeyspace: nil, consul: consul, health: health,
            leases: LeasePolicy(), clock: clock)
        transfer.addRoutes(to: &table)
        BackupAPI(transfer: transfer, isOpen: false).addRoutes(to: &table)
        SSDPAPI(list: try SSDPURNList(file: nil, registry: registry), registry: registry, writer: registry)
            .addRoutes(to: &table)
        DashboardAPI(
            registry: registry, api: InternalDispatcher(table), statusEditors: [],
            dialect: DashboardDialect(requiresTokens: true)
        )
        .addRoutes(to: &table)
        EtcdTenants(EtcdHTTPHandler(keyspace: Keyspace(registry: registry, clock: clock)))
            .addRoutes(to: &table, requiresTokens: true)
        return table
    }

    /// The source files that add routes, used to check that `table` omits none.
    static let doors: Set<String> = [
        "Amalgam8API.swift", "ClusterAPI.swift", "ConsulAPI.swift", "DashboardAPI.swift", "DefinitionsAPI.swift",
        "OpenAPIHandler.swift", "EtcdTenants+HTTP.swift", "EurekaAPI.swift", "LookupAPI.swift", "OperationsAPI.swift",
        "SSDPAPI.swift", "TransferAPI.swift", "BackupAPI.swift", "HealthAPI.swift", "PoliciesAPI.swift",
        "RecordsAPI.swift",
        // Forwards the routes of its sources.
        "CatalogsPart.swift",
    ]
}
