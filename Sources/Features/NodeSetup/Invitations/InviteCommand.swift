import ArgumentParser
import Basics
import CommandSupport
import HTTPClient
import JSON
import NIOHTTP1
import ServerRuntime
import Settings

/// `regdns invite`: creates an invitation for `regdns join`, or lists or cancels invitations.
struct InviteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "invite", abstract: "Invite another machine to join the cluster.",
        usage: "regdns invite [<options>] [--list | --cancel <ID>]",
        discussion: CommandHelp.discussion(
            """
            Prints the command to run on the new machine. Its token gives full access to the cluster, so handle it \
            like a password. Only the node that issued an invitation accepts it, so that node must be running when \
            the machine joins.

            The command needs the operator token. It prints JSON only with --output json.
            """,
            examples: "regdns invite", "regdns invite --uses 100 --expires 30d --out join.token",
            "regdns invite --list", "regdns invite --cancel 3fa2c1d9"))

    @Option(help: ArgumentHelp("How many machines may join (default: 1).", valueName: "N"))
    var uses: Int?

    @Option(help: ArgumentHelp("Lifetime, such as 10m, 24h or 30d (default: 1h).", valueName: "DURATION"))
    var expires: String?

    @Option(
        help: ArgumentHelp(
            "Where the new machine reaches the node's HTTP port (default: the node's own address).",
            valueName: "HOST:PORT"))
    var address: String?

    @Option(
        help: ArgumentHelp("Write only the token, to a new file with mode 0600.", valueName: "FILE"),
        completion: .file())
    var out: String?

    @Flag(help: "List the open invitations of all nodes.") var list: Bool = false

    @Option(help: ArgumentHelp("Cancel this invitation.", valueName: "ID"))
    var cancel: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    private var format: OutputFormat { client.output ?? .table }

    func run() async throws {
        let creates: Bool = uses != nil || expires != nil || address != nil || out != nil
        guard [creates, list, cancel != nil].count(where: { $0 }) <= 1 else {
            throw UserError(
                what: list ? "--list" : "--cancel", why: "cannot be combined with the options of another action",
                remedy: "create, list and cancel invitations in separate commands")
        }
        let api: APIClient = try client.nodeAPI(command: "invite")
        if list { return try await printList(api) }
        if let cancel { return try await self.cancel(cancel, api) }
        try await create(api)
    }

    private func create(_ api: APIClient) async throws(UserError) {
        let reply: HTTPReply = try await api.http.send(.POST, InvitationAPI.path, json: try body().serialized())
        let invitation: JSONValue = try document(reply, api, remedy: "see the production cluster guide")
        let (id, token): (String, String) = (invitation.text("id"), invitation.text("token"))
        if let out {
            do throws(UserError) {
                try SecretOutput.write(token, to: out, replacing: false)
            } catch {
                // The token was never shown, so a failed cancellation does no harm.
                _ = try? await api.http.send(.DELETE, InvitationAPI.path + "/" + id)
                throw error
            }
        }
        if out == nil {
            format.print(["regdns join \(token)"], json: invitation)
        } else if format != .table {
            format.print([], json: .object((invitation.objectValue ?? []).filter { $0.0 != "token" }))
        }
        var warnings: [String] = invitation.strings("warnings")
        if ["127.0.0.1:", "[::1]:"].contains(where: invitation.text("address").hasPrefix) {
            warnings.append("other machines cannot reach \(invitation.text("address")); see --address")
        }
        for warning in warnings { StandardStreams.printError(PlainText.oneLine("regdns: warning: \(warning)")) }
        guard format == .table else { return }
        let count: Int = uses ?? 1
        StandardStreams.printError(
            PlainText.oneLine(
                "regdns: invitation \(id) of \(invitation.text("node")) admits \(count) "
                    + "\(count == 1 ? "machine" : "machines") until \(invitation.text("expires"))"))
    }

    private func body() throws(UserError) -> JSONValue {
        guard (1...Invitation.maxUses).contains(uses ?? 1) else {
            throw UserError(
                what: "--uses", why: "\(uses ?? 1) is out of range", remedy: "use 1 to \(Invitation.maxUses)")
        }
        let seconds: Int64? = expires.map { DurationText.seconds(orDays: $0) } ?? InvitationAPI.defaultLifetimeSeconds
        guard let seconds, (1...Invitation.maxLifetimeSeconds).contains(seconds) else {
            throw UserError(
                what: "--expires", why: "\(PlainText.quoted(expires ?? "")) is not a valid lifetime",
                remedy: "use a duration from 1s to 365d, such as 10m, 24h or 30d")
        }
        return .object(
            [("uses", .integer(uses ?? 1)), ("lifetime_seconds", .integer(Int(seconds)))]
                + (address.map { [("address", .string($0))] } ?? []))
    }

    private func printList(_ api: APIClient) async throws(UserError) {
        let response: JSONValue = try document(await api.http.send(.GET, InvitationAPI.path), api, remedy: nil)
        let rows: [[TextTable.Cell]] = response.elements("invitations").map { invitation in
            let guests: [String] = invitation.elements("admitted").map { $0.text("node") }
            return [
                invitation.text("id"), invitation.text("node"), "\(invitation.member("uses_left")?.int64Value ?? 0)",
                invitation.text("expires"), guests.isEmpty ? "-" : guests.joined(separator: ", "),
            ].map { TextTable.Cell($0) }
        }
        let columns: [TextTable.Column] = [
            .init(title: "ID"), .init(title: "NODE"), .init(title: "USES LEFT", isNumber: true),
            .init(title: "EXPIRES"), .init(title: "ADMITTED", cut: .end),
        ]
        format.print(table: TextTable(columns: columns, rows: rows), json: response)
        for node in response.strings("unreachable_nodes") {
            let warning: String = "could not list the invitations of \(node), which is down or runs an earlier release"
            StandardStreams.printError(PlainText.oneLine("regdns: warning: \(warning)"))
        }
    }

    private func cancel(_ id: String, _ api: APIClient) async throws(UserError) {
        let remedy: String = "use an ID that 'regdns invite --list' shows"
        guard id.utf8.count == 8, HexText.decode(Array(id.utf8)) != nil else {
            throw UserError(what: "--cancel", why: "is not the ID of an invitation", remedy: remedy)
        }
        let reply: HTTPReply = try await api.http.send(.DELETE, InvitationAPI.path + "/" + id.lowercased())
        format.print(["cancelled invitation \(id)"], json: try document(reply, api, remedy: remedy))
    }

    /// - Parameter remedy: The advice for a request that the node has understood and rejected.
    private func document(_ reply: HTTPReply, _ api: APIClient, remedy: String?) throws(UserError) -> JSONValue {
        do throws(UserError) {
            return try api.document(reply)
        } catch {
            if reply.status == 404, !error.why.contains("Invitation not found") {
                throw error.with(remedy: "upgrade the server, or select an upgraded node with --server")
            }
            throw [404, 409].contains(reply.status) ? error.with(remedy: remedy ?? error.remedy) : error
        }
    }
}
