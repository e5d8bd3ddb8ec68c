import ArgumentParser
import Basics
import JSON
import RegistryStore
import ServerRuntime
import Settings

/// `regdns get`: shows the instances of a service.
struct GetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Show the instances of a service.",
        usage: "regdns get [<options>] <SERVICE>",
        discussion: CommandHelp.discussion(
            """
            Exits with status 1 if no instance matches.
            """,
            examples: "regdns get web", "regdns get web --tag v2 --status UP"))

    @Argument(help: ArgumentHelp("Name of the service.", valueName: "SERVICE"))
    var service: String

    @Option(
        name: .customLong("tag"),
        help: ArgumentHelp("Show only instances with this tag. Can be repeated.", valueName: "TAG"))
    var tags: [String] = []

    @Option(
        help: ArgumentHelp("Show only instances with this status (default: ALL).", valueName: "STATUS"),
        completion: .list(["ALL", "UP", "STARTING", "OUT_OF_SERVICE"]))
    var status: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try client.api()
        let instances = try await api.instances(service: service, tags: tags, status: status)
        if !instances.isEmpty || client.format == .json {
            InstanceReport.print(instances, client.format, of: service)
        }
        guard instances.isEmpty else { return }
        throw try await notFoundError(api)
    }

    /// Returns the error for an empty result, with a suggestion such as a similar service name.
    private func notFoundError(_ api: APIClient) async throws(UserError) -> UserError {
        if !tags.isEmpty || status != nil {
            let all = try await api.instances(service: service)
            if !all.isEmpty {
                return UserError(
                    .refused, what: service, why: "has no matching instances",
                    remedy:
                        "run 'regdns get \(service)' to see "
                        + (all.count == 1 ? "its only instance" : "all \(all.count)")
                )
            }
        }
        let names = Set(try await api.instances().map(\.service))
        return UserError(
            .refused, what: service, why: "has no instances",
            remedy: EditDistance.suggestionText(service, among: names) + "run 'regdns list' to see what is registered")
    }
}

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

/// `regdns delete`: deregisters one instance or every instance of a service.
struct DeleteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Deregister one instance or a whole service.",
        usage: "regdns delete [<options>] <SERVICE[/ID]>",
        discussion: CommandHelp.discussion(
            examples: "regdns delete web/web-1", "regdns delete web"))

    @Argument(help: ArgumentHelp("A service name, optionally followed by an instance ID.", valueName: "SERVICE[/ID]"))
    var target: String

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try client.api()
        let parts = target.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let service = parts.first ?? ""
        guard !service.isEmpty, parts.count == 1 || !parts[1].isEmpty else {
            throw UserError(
                what: PlainText.quoted(target), why: "is not a service or instance", remedy: "use SERVICE or SERVICE/ID"
            )
        }
        var matches = try await api.instances(service: service)
        let ids = matches.map(\.id)
        if parts.count == 2 { matches.removeAll { $0.id != parts[1] } }
        var deleted: [String] = []
        for instance in matches where try await api.deregister(instance.id) { deleted.append(instance.id) }
        switch client.format {
        case .table: for id in deleted { StandardStreams.print(PlainText.oneLine("deleted \(service)/\(id)")) }
        case .json: StandardStreams.print(JSONValue.object([("deleted", .texts(deleted))]).line)
        }
        guard deleted.isEmpty else { return }
        let suggestionText =
            parts.count == 2 ? EditDistance.suggestionText(parts[1], among: ids) { "\(service)/\($0)" } : ""
        throw UserError(
            .refused, what: target, why: "is not registered",
            remedy: suggestionText + "run 'regdns list --instances' to see what is registered")
    }
}

/// `regdns status`: shows a node's health, configuration and counts.
struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show a node's health, configuration and counts.",
        usage: "regdns status [<options>]",
        discussion: CommandHelp.discussion(
            """
            Exits with status 1 if the node is not ready.
            """,
            examples: "regdns status", "regdns status --output json"))

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try client.nodeAPI(command: "status")
        let status = try await api.status()
        let screen = Screen.standardOutput
        switch client.format {
        case .json: StandardStreams.print(status.line)
        case .table where screen.isTerminal:
            StandardStreams.print(StatusReport.page(status, on: screen).joined(separator: "\n"))
        case .table: StandardStreams.print(StatusReport.table(status).text(on: screen))
        }
        guard status.member("ready")?.boolValue != true else { return }
        let reasons = status.member("not_ready")?.arrayValue?.compactMap(\.stringValue) ?? []
        throw UserError(
            .refused, what: "server \(api.http.server)",
            why: "is not ready: " + (reasons.isEmpty ? "no reason given" : reasons.joined(separator: ", ")),
            remedy: "wait, or check the server's log")
    }
}
