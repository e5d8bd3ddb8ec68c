import ArgumentParser
import Basics
import JSON
import ServerRuntime
import Settings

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
