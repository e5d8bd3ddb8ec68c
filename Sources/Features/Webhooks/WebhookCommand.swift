import ArgumentParser
import CommandSupport
import HTTPClient
import JSON
import Settings

/// `regdns webhook`: works with a node's webhooks.
struct WebhookCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "webhook", abstract: "Test a node's webhooks.",
        discussion: CommandHelp.discussion(examples: "regdns webhook test"), subcommands: [TestWebhooks.self])

    /// `regdns webhook test`: makes a node send a test message.
    struct TestWebhooks: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "test", abstract: "Send a test message to a node's webhooks.",
            usage: "regdns webhook test [<options>]",
            discussion: CommandHelp.discussion(
                """
                The node posts one message to each URL of its --webhook and --webhook-file settings. The command fails \
                unless all of them accept it. Select the node with --server. With --auth, the command needs the \
                operator token.
                """,
                examples: "regdns webhook test"))

        @OptionGroup(title: "Server") var client: ClientOptions

        func run() async throws {
            let api: APIClient = try client.nodeAPI(command: "webhook test")
            let reply: HTTPReply = try await api.post(WebhooksAPI.testPath)
            guard reply.status != 404 else {
                throw UserError(
                    .refused, what: "webhook test", why: "the server has no support for webhooks",
                    remedy: "upgrade it, or use a build with the Webhooks trait")
            }
            let result: JSONValue = try api.document(reply)
            guard let webhooks = result.member("webhooks")?.arrayValue else {
                throw api.unexpected(reply, "has no 'webhooks' field")
            }
            let errors: [String?] = webhooks.map { $0.member("error")?.stringValue }
            let lines: [String] = webhooks.indices.map {
                "webhook \($0 + 1) at \(webhooks[$0].text("origin")) \(errors[$0] ?? "accepted the message")"
            }
            client.format.print(lines, json: result)
            let node: String = "node \(result.text("node"))"
            guard !webhooks.isEmpty else {
                throw UserError(.refused, what: node, why: "has no webhook", remedy: "set --webhook or --webhook-file")
            }
            guard errors.allSatisfy({ $0 == nil }) else {
                throw UserError(
                    .refused, what: node, why: "could not deliver the message to every webhook",
                    remedy: "check the URL, and that the node can reach it")
            }
        }
    }
}
