import ArgumentParser
import Basics
import CommandSupport
import DNSClient
import DNSWire
import HTTPClient
import JSON
import NIOHTTP1
import ServerRuntime
import Settings

/// `regdns cache`: manages the cache of forwarded responses.
struct CacheCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cache", abstract: "Manage a node's cache of forwarded DNS responses.",
        discussion: CommandHelp.discussion(examples: "regdns cache flush example.com"),
        subcommands: [FlushCache.self])

    /// `regdns cache flush`: removes responses from the cache.
    struct FlushCache: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "flush", abstract: "Remove forwarded responses from a node's cache.",
            usage: "regdns cache flush [<options>] [<NAME>]",
            discussion: CommandHelp.discussion(
                """
                Removes the cached responses and failures for NAME and all names below it, and for aliases that lead \
                to them. Without NAME, it removes everything. Each node of a cluster has its own cache; select the \
                node with --server. With --auth, the command needs the operator token.
                """,
                examples: "regdns cache flush", "regdns cache flush example.com"))

        @Argument(help: ArgumentHelp("Domain name, or an IP address for its reverse name.", valueName: "NAME"))
        var name: String?

        @OptionGroup(title: "Server") var client: ClientOptions

        func run() async throws {
            let query = try name.map { "?name=" + PercentEncoding.part(try Self.domainName($0).description) } ?? ""
            let api = try client.nodeAPI(command: "cache flush")
            let reply = try await api.http.send(.DELETE, "/api/v1/cache" + query)
            let result = try api.document(reply)
            guard let count = result.member("flushed")?.int64Value else {
                throw api.unexpected(reply, "has no 'flushed' field")
            }
            let flushed = result.member("name")?.stringValue ?? "."
            let scope = flushed == "." ? "" : " at or below \(flushed)"
            client.format.print(["flushed \(count) cached response\(count == 1 ? "" : "s")\(scope)"], json: result)
        }

        private static func domainName(_ text: String) throws(UserError) -> DomainName {
            let remedy = "use a name such as example.com, or omit NAME to flush all names"
            guard !text.isEmpty else { throw UserError(what: "NAME", why: "is empty", remedy: remedy) }
            do {
                return try Question(text, type: nil).name
            } catch {
                throw UserError(what: "NAME", why: error.why, remedy: remedy)
            }
        }
    }
}
