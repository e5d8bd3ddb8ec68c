import APISupport
import ArgumentParser
import Basics
import CommandSupport
import JSON
import ServerRuntime
import Settings

/// `regdns clients`: lists who has looked a service up.
struct ClientsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clients", abstract: "Show who has looked a service up in the last day.",
        usage: "regdns clients [<options>] <SERVICE>",
        discussion: CommandHelp.discussion(
            """
            Lists the addresses that have resolved the service or read it over HTTP, with the services that are \
            registered there. A client that caches the addresses for longer is missing, so an empty list does not \
            prove that the service has no clients. With etcd or Redis, each server knows only its own lookups, so \
            name all of them with --server.
            """,
            examples: "regdns clients web"))

    @Argument(help: ArgumentHelp("A service name. The service need not exist any more.", valueName: "SERVICE"))
    var service: String

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        guard !service.isEmpty else { throw UserError(what: "SERVICE", why: "is empty", remedy: "name a service") }
        let api: APIClient = try client.api()
        let (documents, failures) = try await api.clientReports(
            of: service, deadline: api.http.clients.count > 1 ? .seconds(10) : nil)
        let reports: [ClientReport] = documents.compactMap(ClientReport.init)
        guard var report = reports.first else {
            throw UserError(
                .refused, what: "\(api.http.server)", why: "sent no list of clients", remedy: "check --server")
        }
        for other in reports.dropFirst() { report.merge(other, limit: ClientReport.maxLimit) }
        report.coverage.unavailable += failures
        if client.format != .table || !report.clients.isEmpty {
            client.format.print(table: Self.table(of: report), json: report.json)
        }
        for warning in report.coverage.warnings { StandardStreams.printError("regdns: " + PlainText.oneLine(warning)) }
        if !report.isRegistered {
            StandardStreams.printError("regdns: No service named \(PlainText.quoted(service)) is registered now.")
        }
        if report.isTruncated {
            StandardStreams.printError("regdns: Only the \(ClientReport.maxLimit) most recent clients are listed.")
        }
        if !report.coverage.isWholeCluster, api.http.clients.count == 1 {
            StandardStreams.printError("For the lookups at other servers, name them all with --server.")
        }
        guard client.format == .table else { return }
        let since: String = Coverage.text(report.coverage.observedSince)
        StandardStreams.printError(
            (report.clients.isEmpty ? "No lookup of \(PlainText.oneLine(service)) was seen" : "Observed")
                + " since \(since). Clients that still use a cached address are not seen.")
    }

    static func table(of report: ClientReport) -> TextTable {
        let hasSubjects: Bool = report.clients.contains { $0.subject != nil }
        let rows: [[String]] = report.clients.map { row in
            let notes: [String?] = [
                row.services.count > 1 ? "shared address" : nil,
                row.traits.contains(.hidesClients)
                    ? (row.traits.contains(.dns) ? "resolver" : "proxy") + ", hides its clients" : nil,
            ]
            return [
                row.address + (row.node.map { " on \($0)" } ?? ""),
                row.services.isEmpty ? "-" : row.services.joined(separator: ","),
            ] + (hasSubjects ? [row.subject ?? "-"] : []) + [
                row.via.joined(separator: ","),
                row.isWatching && row.usage.lookups < 2
                    ? "-" : RateText.format(perSecond: row.usage.rate, lookups: row.usage.lookups),
                row.isWatching ? "watching" : Coverage.text(row.usage.lastSeen),
                notes.compactMap(\.self).joined(separator: "; "),
            ]
        }
        let columns: [TextTable.Column] =
            [.init(title: "ADDRESS"), .init(title: "SERVICES", cut: .end)]
            + (hasSubjects ? [.init(title: "SUBJECT")] : [])
            + [.init(title: "VIA"), .init(title: "RATE"), .init(title: "LAST SEEN"), .init(title: "NOTE")]
        return TextTable(columns: columns, rows: rows.map { $0.map { TextTable.Cell($0) } })
    }
}
