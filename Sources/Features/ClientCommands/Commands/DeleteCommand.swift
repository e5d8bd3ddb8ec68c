import ArgumentParser
import Basics
import CommandSupport
import RegistryClient
import ServerRuntime
import Settings

/// `regdns delete`: deregisters one instance or every instance of a service.
struct DeleteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Deregister one instance or a whole service.",
        usage: "regdns delete [<options>] <SERVICE[/ID]>",
        discussion: CommandHelp.discussion(
            """
            Deleting a service that is down removes it from the metrics, the dashboard and 'regdns list --down'. \
            Instances from a source can be removed only there.
            """,
            examples: "regdns delete web/web-1", "regdns delete web"))

    @Argument(help: ArgumentHelp("A service name, optionally followed by an instance ID.", valueName: "SERVICE[/ID]"))
    var target: String

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try client.api()
        let target = try await InstanceTarget(target).resolved(with: api)
        let service = target.service
        if target.id == nil, try await delete(service: service, with: api) { return }
        let instances = try await target.candidates(with: api)
        var deleted: [String] = []
        var historyIDs: [String?] = []
        defer { historyIDs.forEach(printUndo) }
        for instance in target.matches(among: instances) {
            let result = try await api.call { client throws(RegdnsError) in try await client.delete(instance.id) }
            if result.existed { deleted.append(instance.id) }
            historyIDs.append(result.historyID)
        }
        if deleted.isEmpty, target.id != nil, try await isEmptyService(target.text, api),
            try await delete(service: target.text, with: api)
        {
            return
        }
        client.format.print(deleted.map { "deleted \(service)/\($0)" }, json: ["deleted": .texts(deleted)])
        if deleted.isEmpty { throw target.notRegistered(among: instances) }
    }

    /// Returns false if the server deleted nothing, which may be because it runs an earlier release.
    private func delete(service: String, with api: APIClient) async throws(UserError) -> Bool {
        let result = try await api.call { client throws(RegdnsError) in try await client.deleteService(service) }
        guard let result else { return false }
        var fields: [(String, JSONValue)] = [("deleted", .texts(result.deleted))]
        if result.wasDown { fields.append(("was_down", true)) }
        let lines: [String] = result.deleted.map { "deleted \(service)/\($0)" }
        client.format.print(result.wasDown ? ["deleted \(service), which was down"] : lines, json: .object(fields))
        if result.remaining > 0 {
            let notice = UserError(what: service, why: "still has instances from a source", remedy: "remove them there")
            StandardStreams.printError(notice.description)
        }
        if !result.deleted.isEmpty { printUndo(result.historyID) }
        return true
    }

    private func printUndo(_ historyID: String?) {
        guard let historyID else { return }
        let command: String = (["regdns", "undo", historyID] + client.repeatedArguments).joined(separator: " ")
        StandardStreams.printError(PlainText.oneLine("To undo: \(command)"))
    }

    /// Whether an argument with a slash can only be the name of a service that is down.
    private func isEmptyService(_ name: String, _ api: APIClient) async throws(UserError) -> Bool {
        try await api.instances(service: name).isEmpty
    }
}
