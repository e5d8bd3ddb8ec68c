import ArgumentParser
import CommandSupport
import RegistryClient

/// `regdns delete`: deregisters one instance or every instance of a service.
struct DeleteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Deregister one instance or a whole service.",
        usage: "regdns delete [<options>] <SERVICE[/ID]>",
        discussion: CommandHelp.discussion(examples: "regdns delete web/web-1", "regdns delete web"))

    @Argument(help: ArgumentHelp("A service name, optionally followed by an instance ID.", valueName: "SERVICE[/ID]"))
    var target: String

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try client.api()
        let target = try await InstanceTarget(target).resolved(with: api)
        let service = target.service
        let instances = try await target.candidates(with: api)
        var deleted: [String] = []
        for instance in target.matches(among: instances) where try await api.deregister(instance.id) {
            deleted.append(instance.id)
        }
        client.format.print(deleted.map { "deleted \(service)/\($0)" }, json: ["deleted": .texts(deleted)])
        if deleted.isEmpty { throw target.notRegistered(among: instances) }
    }
}
