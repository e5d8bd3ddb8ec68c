import ArgumentParser
import Basics
import CommandSupport
import RegistryClient
import ServerRuntime
import Settings

/// `regdns list`: lists all services or all instances.
struct ListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List services with their tags and instance counts.",
        usage: "regdns list [<options>]",
        discussion: CommandHelp.discussion(
            """
            NAME is the DNS name that resolves to the instances that are UP. FAILED OVER TO is the site that it \
            resolves to instead.

            --down lists the services that have no healthy instance. That includes those whose last instance expired, \
            was removed by a check or crashed under 'regdns run' in the past 24 hours.
            """,
            examples: "regdns list", "regdns list --instances", "regdns list --down",
            "regdns list --token-file operator.token --namespace team"))

    @Flag(help: "List instances instead of services.") var instances = false
    @Flag(help: "List the services that are down, with the cause.") var down: Bool = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        if down { return try await listDown() }
        let api: APIClient = try client.api()
        let all: [ServiceInstance] = try await api.instances()
        let failovers: [String: String] = instances ? [:] : await PolicyStates(of: nil, api).failoverSites
        if instances {
            InstanceReport.print(all, client.format)
        } else {
            ServiceReport.print(ServiceReport.services(of: all), failoverSites: failovers, client.format)
        }
        if all.isEmpty, failovers.isEmpty, client.format == .table {
            let scope = client.namespace.map { "namespace \(PlainText.quoted($0))" } ?? "this namespace"
            StandardStreams.printError(
                "regdns: no services are registered in \(scope); add one with 'regdns add SERVICE HOST:PORT'")
        }
    }

    private func listDown() async throws(UserError) {
        guard !instances else {
            throw UserError(what: "--down", why: "conflicts with --instances", remedy: "use only one of them")
        }
        let services = try await client.api().call { client throws(RegdnsError) in try await client.downServices() }
        let columns: [TextTable.Column] = [
            .init(title: "SERVICE", cut: .end), .init(title: "CAUSE"), .init(title: "SINCE"),
            .init(title: "ENDPOINT", cut: .middle, dropPriority: 1), .init(title: "REASON", cut: .middle),
        ]
        let rows: [[TextTable.Cell]] = services.map { service in
            [
                .init(service.text("service_name")), .init(service.text("cause"), .down),
                HealthReport.time(service.member("since")?.stringValue), .init(service.text("endpoint")),
                HealthReport.text(service.text("reason")),
            ]
        }
        client.format.print(table: TextTable(columns: columns, rows: rows), json: .array(services))
    }
}
