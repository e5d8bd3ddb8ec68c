import ArgumentParser
import JSON
import ServerRuntime

/// `regdns members`: lists the members of a server's cluster.
struct MembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "List the members of the cluster.",
        usage: "regdns members [<options>]",
        discussion: CommandHelp.discussion(
            """
            RTT is the round-trip time of the server's last probe of the member. READY is the readiness that the \
            member reports. A suspect member has stopped responding, and is declared dead unless it responds soon.
            """,
            examples: "regdns members --server http://10.0.0.2:8080"))

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let members = try await client.nodeAPI(command: "members").members()
        switch client.format {
        case .table: StandardStreams.print(MemberReport.table(members).text(on: .standardOutput))
        case .json: StandardStreams.print(JSONValue.array(members).line)
        }
    }
}
