import Basics
import CommandSupport
import JSON
import ServerRuntime

/// Tells an operator who takes a service away that it has clients.
enum RecentClients {
    private static let maxNamed: Int = 3

    /// Prints one line on standard error if clients are known, or if some nodes or sites could not be asked. It prints
    /// nothing if no server records clients.
    static func mention(of service: String, with api: APIClient, _ options: ClientOptions) async {
        guard let (reports, failures) = try? await api.clientReports(of: service, deadline: .seconds(5)) else { return }
        let rows: [JSONValue] = reports.flatMap { $0.elements("clients") }.sorted {
            $0.text("last_seen") > $1.text("last_seen")
        }
        var known: Set<[String]> = []
        let clients: [String] = rows.filter { known.insert([$0.text("address"), $0.text("node")]).inserted }.map {
            $0.text("address") + ($0.strings("services").isEmpty ? "" : " (\(list($0.strings("services"))))")
        }
        let absent: [String] =
            failures.map(\.node) + reports.flatMap { $0.elements("unavailable") }.map { $0.text("node") }
            + (reports.contains { $0.member("exported") == true } ? ["other sites"] : [])
        var clauses: [String] = clients.isEmpty ? [] : ["\(service) was recently looked up by \(list(clients))"]
        if !absent.isEmpty { clauses.append("the lookups of \(service) at \(list(absent)) are unknown") }
        guard !clauses.isEmpty else { return }
        if api.http.clients.count == 1, reports.first?.text("scope") == "node" {
            clauses.append("other servers may know more clients")
        }
        let command: [String] = ["regdns", "clients", ShellWord.quoted(service)] + options.repeatedArguments
        clauses.append("for details: " + command.joined(separator: " "))
        StandardStreams.printError("regdns: " + PlainText.oneLine(clauses.joined(separator: "; ")))
    }

    private static func list(_ items: [String]) -> String {
        items.prefix(maxNamed).joined(separator: ", ")
            + (items.count > maxNamed ? " and \(items.count - maxNamed) more" : "")
    }
}
