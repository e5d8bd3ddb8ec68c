import ArgumentParser
import Basics
import CommandSupport
import HTTPClient
import History
import JSON
import NIOHTTP1
import Settings

/// `regdns undo`: reverts one entry of the history.
struct UndoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "undo", abstract: "Revert one entry of the history.", usage: "regdns undo [<options>] <ID>",
        discussion: CommandHelp.discussion(
            """
            Restores what the entry deleted or changed, and deletes what it created. Nothing is written unless all of \
            it can be reverted, so a later change by a client blocks the undo. An undo has its own entry in the \
            history, and is safe to repeat.
            """,
            examples: "regdns undo 1a2d1c0f3b84c21e --dry-run", "regdns undo 1a2d1c0f3b84c21e"))

    @Argument(help: ArgumentHelp("The entry's ID, as 'regdns history' shows it.", valueName: "ID"))
    var id: String

    @Flag(help: "Show what would be undone, without changing anything.")
    var dryRun: Bool = false

    @Flag(help: "Skip what has changed since or cannot be reverted, and undo the rest.")
    var skipChanged: Bool = false

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        guard let entry = HistoryID(id) else {
            throw UserError(
                what: "ID", why: "\(PlainText.quoted(id)) is not a valid history ID",
                remedy: "use one that 'regdns history' shows")
        }
        let json: JSONValue = try await send(
            "/api/v1/history/\(entry)/undo?dry_run=\(dryRun)&skip_changed=\(skipChanged)")
        let changes: [JSONValue] = json.elements("changes")
        // Each part of a policy is a change of its own, with the same result.
        var policies: Set<String> = []
        let listed: [JSONValue] = changes.filter {
            $0.text("kind") != "policy" || policies.insert($0.text("name")).inserted
        }
        client.format.print(listed.map { line($0, among: changes) }, json: json)
        let statuses = Set(changes.map { $0.text("status") })
        if statuses.contains("failed") {
            throw UserError(.refused, what: id, why: "some writes failed", remedy: "fix the cause and repeat the undo")
        }
        if statuses.contains("conflict"), !skipChanged {
            throw UserError(.refused, what: id, why: "has parts that have changed since", remedy: Self.skipRemedy)
        }
        if let warning = json.strings("warnings").first {
            let remedy: String = skipChanged ? "check the result, and restore the rest from a backup" : Self.partRemedy
            throw UserError(.refused, what: id, why: warning, remedy: remedy)
        }
    }

    private static let searchRemedy: String =
        "look for the change in 'regdns history'; with etcd or Redis, list every server in --server"
    private static let skipRemedy: String = "undo the later entries first, or add --skip-changed to undo the rest"
    private static let partRemedy: String = "add --skip-changed to undo as much as possible"

    /// With an external store, only the server that recorded the entry knows it.
    private func send(_ path: String) async throws(UserError) -> JSONValue {
        let pool: APIClient = try client.api()
        try await pool.selectServer()
        var api: APIClient = Self.pinned(pool.http.current)
        var reply: HTTPReply = try await api.post(path)
        for server in pool.http.clients where [404, 501].contains(reply.status) && server.server != pool.http.server {
            guard (try? await APIClient(http: ServerPool(server)).selectServer()) != nil else { continue }
            let other: APIClient = Self.pinned(server)
            let theirs: HTTPReply = try await other.post(path)
            if ![404, 501].contains(theirs.status) { (api, reply) = (other, theirs) }
        }
        let detail: String = reply.headers.first(name: "Error-Detail") ?? ""
        if reply.status == 404 {
            guard reply.body.contains(text: "History entry") else { throw .noHistory(on: api) }
            throw UserError(.refused, what: id, why: detail, remedy: Self.searchRemedy)
        }
        if reply.status == 403, detail.contains("loopback check") {
            throw UserError(.refused, what: id, why: detail, remedy: "use the ID that 'regdns history' shows there")
        }
        if reply.status == 409 {
            // The detail of a conflict starts with a quoted name.
            let skip: String = detail.hasPrefix("\"") ? Self.skipRemedy : Self.partRemedy
            let remedy: String = detail.hasSuffix("undone") ? skip : "choose another entry"
            throw UserError(.refused, what: id, why: detail, remedy: remedy)
        }
        return try api.document(reply)
    }

    /// A large undo takes a while, and must not start again on another server meanwhile.
    private static func pinned(_ server: ServerClient) -> APIClient {
        var server: ServerClient = server
        server.deadline = .seconds(600)
        return APIClient(http: ServerPool(server))
    }

    private func line(_ change: JSONValue, among changes: [JSONValue]) -> String {
        let kind: String = change.text("kind")
        let parts: [JSONValue] =
            kind == "policy" ? changes.filter { $0.text("kind") == kind && $0.text("name") == change.text("name") } : []
        let action: String = Set(parts.map { $0.text("action") }).count > 1 ? "revert" : change.text("action")
        let name: String =
            (kind == "instance" ? "" : kind == "node" ? "the node " : "the \(kind) of ") + change.text("name")
        let reason: String = change.member("reason")?.stringValue.map { ": \($0)" } ?? ""
        return switch change.text("status") {
        case "ok": (dryRun ? "would \(action)" : action + (action.hasSuffix("e") ? "d" : "ed")) + " \(name)\(reason)"
        case "unchanged": "\(name) is already as it was before"
        default: "cannot \(action) \(name)\(reason)"
        }
    }
}
