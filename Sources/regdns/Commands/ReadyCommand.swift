import ArgumentParser
import Basics
import CommandSupport
import HTTPClient
import JSON
import NIOHTTP1
import ServerRuntime
import Settings

/// `regdns ready`: checks whether a server is ready for traffic. The container images use it as their health check.
struct ReadyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ready", abstract: "Check whether a node is ready, or wait until it is.",
        usage: "regdns ready [<options>]",
        discussion: CommandHelp.discussion(
            """
            Exits with status 0 if the node is ready, 1 if it is not, and 3 if it is unreachable. In a container \
            whose first process is the server, --server is not needed. Of the servers in client.yaml, only the first \
            is checked.
            """,
            examples: "regdns ready --wait 30s", "regdns ready --server https://10.0.0.2:8080 --cacert ca.pem"))

    @Option(help: ArgumentHelp("How long to keep trying (default: 0s, which checks once).", valueName: "DURATION"))
    var wait: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    private static let retryInterval: Duration = .milliseconds(200)

    func run() async throws {
        guard let timeout = ValueParser.duration.read(wait ?? "0s") else {
            throw UserError(
                what: "--wait", why: "\(PlainText.quoted(wait ?? "")) is not a valid duration",
                remedy: "use a value such as 30s")
        }
        var client: ClientOptions = try client.withoutListedPeers()
        if !client.namesServers {
            switch try ContainerServer.find() {
            case .at(let url): client.servers = [url]
            case ContainerServer.none?: return StandardStreams.print("no server runs in this container")
            case nil: break
            }
        }
        let api = try client.nodeAPI(command: "ready")
        let deadline = ContinuousClock.now + timeout
        while true {
            do throws(UserError) {
                return client.format.print(["ready"], json: try await api.readiness())
            } catch {
                guard .now + Self.retryInterval < deadline else { throw error }
                try await Task.sleep(for: Self.retryInterval)
            }
        }
    }
}

extension APIClient {
    /// Returns the readiness report of a ready server. Otherwise throws an error that lists why it is not ready.
    func readiness() async throws(UserError) -> JSONValue {
        let reply = try await http.send(.GET, "/readyz")
        let report = try? JSONValue.parse(reply.body)
        if reply.status == 200, let report, report.member("ready")?.boolValue == true { return report }
        // Any other response comes from a TLS listener, a proxy or another program, and says nothing about readiness.
        guard reply.status == 503 || report?.member("ready") != nil else {
            throw unexpected(try accepted(reply), "is not a readiness report")
        }
        let reasons = report?.member("reasons")?.arrayValue?.compactMap(\.stringValue) ?? []
        throw UserError(
            .refused, what: "server \(http.server)",
            why: "is not ready: " + (reasons.isEmpty ? "status \(reply.status)" : reasons.joined(separator: ", ")),
            remedy: "wait, or check the server's log")
    }
}
