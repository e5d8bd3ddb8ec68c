import ArgumentParser
import CommandSupport
import HTTPClient
import JSON
import NIOHTTP1
import Settings

/// `regdns namespaces`: lists the namespaces that have data.
struct NamespacesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "namespaces", abstract: "List namespaces with their service and instance counts.",
        usage: "regdns namespaces [<options>]",
        discussion: CommandHelp.discussion(
            """
            Lists the default namespace, and every other one that has data of any kind. With --auth, the command \
            needs the operator token.
            """,
            examples: "regdns namespaces --token-file operator.token"))

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try client.nodeAPI(command: "namespaces")
        let reply = try await api.http.send(.GET, "/api/v1/namespaces")
        guard reply.status != 404 else {
            throw UserError(
                .refused, what: "server \(api.http.server)", why: "cannot list namespaces",
                remedy: "upgrade the server, or select an upgraded node with --server")
        }
        guard let namespaces = try api.document(reply).member("namespaces")?.arrayValue else {
            throw api.unexpected(reply, "has no 'namespaces' field")
        }
        let table = TextTable(
            columns: [
                .init(title: "NAMESPACE", cut: .middle), .init(title: "SERVICES", isNumber: true),
                .init(title: "INSTANCES", isNumber: true),
            ],
            rows: namespaces.map { namespace in
                func count(_ field: String) -> TextTable.Cell { .init("\(namespace.member(field)?.int64Value ?? 0)") }
                return [.init(namespace.member("name")?.stringValue ?? ""), count("services"), count("instances")]
            })
        client.format.print(table: table, json: .array(namespaces))
    }
}
