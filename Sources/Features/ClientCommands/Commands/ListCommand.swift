import ArgumentParser
import Basics
import CommandSupport
import ServerRuntime

/// `regdns list`: lists all services or all instances.
struct ListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List services with their tags and instance counts.",
        usage: "regdns list [<options>]",
        discussion: CommandHelp.discussion(
            """
            NAME is the DNS name that resolves to the instances that are UP.
            """,
            examples: "regdns list", "regdns list --instances",
            "regdns list --token-file operator.token --namespace team"))

    @Flag(help: "List instances instead of services.") var instances = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let all = try await client.api().instances()
        if instances {
            InstanceReport.print(all, client.format)
        } else {
            ServiceReport.print(ServiceReport.services(of: all), client.format)
        }
        if all.isEmpty, client.format == .table {
            let scope = client.namespace.map { "namespace \(PlainText.quoted($0))" } ?? "this namespace"
            StandardStreams.printError(
                "regdns: no services are registered in \(scope); add one with 'regdns add SERVICE HOST:PORT'")
        }
    }
}
