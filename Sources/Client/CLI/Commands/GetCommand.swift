import ArgumentParser
import Basics
import Settings

/// `regdns get`: shows the instances of a service.
struct GetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Show the instances of a service.",
        usage: "regdns get [<options>] <SERVICE>",
        discussion: CommandHelp.discussion(
            """
            If instances have health checks or are drained, a second table shows each check with its output, and each \
            drain with its reason.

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
        completion: .list(["ALL", "UP", "DOWN", "STARTING", "OUT_OF_SERVICE"]))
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
