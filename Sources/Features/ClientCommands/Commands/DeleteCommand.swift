import ArgumentParser
import Basics
import JSON
import ServerRuntime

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
        let target = try InstanceTarget(target)
        let service = target.service
        let instances = try await api.instances(service: service)
        var deleted: [String] = []
        for instance in target.matches(among: instances) where try await api.deregister(instance.id) {
            deleted.append(instance.id)
        }
        switch client.format {
        case .table: for id in deleted { StandardStreams.print(PlainText.oneLine("deleted \(service)/\(id)")) }
        case .json: StandardStreams.print(JSONValue.object([("deleted", .texts(deleted))]).line)
        }
        if deleted.isEmpty { throw target.notRegistered(among: instances) }
    }
}
