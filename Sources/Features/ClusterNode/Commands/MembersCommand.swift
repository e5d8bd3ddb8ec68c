import ArgumentParser
import Basics
import CommandSupport
import HTTPClient
import JSON
import NIOHTTP1
import ServerRuntime
import Settings

/// `regdns members`: lists the members of a server's cluster, or removes a failed one.
struct MembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "List the members of the cluster, or remove a failed one.",
        usage: "regdns members [<options>]",
        discussion: CommandHelp.discussion(
            """
            RTT is the round-trip time of the server's last probe of the member. READY is the readiness that the \
            member reports. A suspect member has stopped responding, and is declared dead unless it responds soon. \
            DIFFERS IN appears if a setting that must match, such as the JWT secret, differs from the server's.

            With --remove, the services that the member registered as a Consul agent are deleted, and each server in \
            --server stops trying to reach it. The member can still rejoin.
            """,
            examples: "regdns members --server http://10.0.0.2:8080", "regdns members --remove n3"))

    @Flag(help: "Declare that the server has all of the cluster's data, although no peer has confirmed that.")
    var declareComplete = false

    @Option(help: ArgumentHelp("Remove this failed member from the cluster.", valueName: "NAME"))
    var remove: String?

    @OptionGroup(title: "Server") var client: ClientOptions

    func run() async throws {
        let api = try (declareComplete ? client.withoutListedPeers() : client).nodeAPI(command: "members")
        if declareComplete {
            // Failing over could declare a node that the operator did not mean.
            guard api.http.clients.count == 1 else {
                throw UserError(what: "--declare-complete", why: "applies to one node", remedy: "name one in --server")
            }
            _ = try api.accepted(await api.http.send(.POST, "/api/v1/cluster/complete"))
            StandardStreams.printError("regdns: declared \(api.http.server.address) complete")
        }
        if let remove { return try await self.remove(remove, api) }
        let members = try await api.members()
        client.format.print(table: MemberReport.table(members), json: .array(members))
    }

    /// Removes the member on every server, because memberlist's protocol has no message that spreads a removal.
    private func remove(_ name: String, _ api: APIClient) async throws(UserError) {
        var isRemoved = false
        var unreachable: [UserError] = []
        for server in api.http.clients {
            do throws(UserError) {
                if try await Self.remove(name, on: APIClient(http: ServerPool(server))) { isRemoved = true }
            } catch {
                // The failed member is often one of the servers.
                guard error.status == .unreachable else { throw error }
                unreachable.append(error)
            }
        }
        if let error = unreachable.first, unreachable.count == api.http.clients.count { throw error }
        for error in unreachable {
            StandardStreams.printError(error.with(remedy: "skipping it").description)
        }
        guard isRemoved else {
            throw UserError(
                .refused, what: PlainText.quoted(name), why: "is not a member of the cluster", remedy: Self.listRemedy)
        }
        client.format.print(["removed \(name)"], json: ["removed": .string(name)])
    }

    /// Returns false if the server does not know the member.
    private static func remove(_ name: String, on api: APIClient) async throws(UserError) -> Bool {
        func isAccepted(_ reply: HTTPReply) throws(UserError) -> Bool {
            do throws(UserError) {
                _ = try api.accepted(reply)
                return true
            } catch {
                guard reply.status == 409 else { throw error }
                throw UserError(.refused, what: error.what, why: error.why, remedy: listRemedy)
            }
        }
        // The Consul route deletes the member's services, and also knows the nodes of an external store.
        let agent = try await api.http.send(.PUT, "/v1/agent/force-leave/" + PercentEncoding.part(name))
        let isUnknown = agent.status == 404 || agent.body.starts(with: "agent: No node found".utf8)
        let isAgent = isUnknown ? false : try isAccepted(agent)
        // The native route also knows members that are not regdns nodes.
        let member = try await api.http.send(.POST, "/api/v1/cluster/force-leave/" + PercentEncoding.part(name))
        return isAgent || member.status == 404 ? isAgent : try isAccepted(member)
    }

    private static let listRemedy = "run 'regdns members' to see each member and its state"
}
