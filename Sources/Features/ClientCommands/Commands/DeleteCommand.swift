import ArgumentParser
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
        var change: UndoableChange?
        if target.id == nil {
            change = try await begin(deleting: service, api)
            if let change, try await delete(service: service, with: change.api, as: change) {
                return await RecentClients.mention(of: service, with: api, client)
            }
        }
        let instances = try await target.candidates(with: api)
        let matches: [ServiceInstance] = target.matches(among: instances)
        if matches.isEmpty, target.id != nil, try await isEmptyService(target.text, api),
            try await delete(service: target.text, with: api)
        {
            return
        }
        var deleted: [String] = []
        var entry: String?
        if change == nil, !matches.isEmpty { change = try await begin(deleting: nil, api) }
        for instance in matches {
            let result = try await (change?.api ?? api).call { client throws(RegdnsError) in
                try await client.delete(instance.id)
            }
            if result.existed { deleted.append(instance.id) }
            entry = matches.count == 1 ? result.historyID : nil
        }
        client.format.print(deleted.map { "deleted \(service)/\($0)" }, json: ["deleted": .texts(deleted)])
        guard !deleted.isEmpty else { throw target.notRegistered(among: instances) }
        await change?.offerUndo(requestEntry: entry)
        if target.id == nil { await RecentClients.mention(of: service, with: api, client) }
    }

    /// - Parameter service: Nil for one instance.
    private func begin(deleting service: String?, _ api: APIClient) async throws(UserError) -> UndoableChange {
        try await UndoableChange(
            "delete", .init(changes: 1, deleting: service), isOneRequest: true, with: api,
            arguments: client.repeatedArguments)
    }

    /// Returns false if the server deleted nothing, which may be because it runs an earlier release.
    private func delete(service: String, with api: APIClient, as change: UndoableChange? = nil)
        async throws(UserError) -> Bool
    {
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
        if !result.deleted.isEmpty { await change?.offerUndo(requestEntry: result.historyID) }
        return true
    }

    /// Whether an argument with a slash can only be the name of a service that is down.
    private func isEmptyService(_ name: String, _ api: APIClient) async throws(UserError) -> Bool {
        try await api.instances(service: name).isEmpty
    }
}
