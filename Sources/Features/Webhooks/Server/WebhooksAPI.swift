import APISupport
import Basics
import HTTPServer
import JSON
import RegistryStore

/// The route that sends a test message.
struct WebhooksAPI: Sendable {
    static let testPath: String = "/api/v1/webhooks/test"

    private let node: String
    private let clock: RegistryClock
    private let webhooks: @Sendable () -> [Webhook]
    /// Limits each webhook to one connection for tests.
    private let oneTest = AsyncSemaphore(1)

    init(node: String, clock: RegistryClock, webhooks: @escaping @Sendable () -> [Webhook]) {
        self.node = node
        self.clock = clock
        self.webhooks = webhooks
    }

    func addRoutes(to routes: inout RouteTable<Operation>) {
        let test = Operation("TestWebhooks", access: .tenant) { _ in await oneTest.take { await sendTest() } }
        routes.add(.post, Self.testPath, test.forOperators.operational)
    }

    private func sendTest() async -> HTTPResponse {
        let body: [UInt8] = Message.test(node: node, time: clock.unixMilliseconds()).body
        let results: [JSONValue] = await webhooks().concurrentMap { webhook in
            let failure: String? = await webhook.post(body)
            return .object(
                [("origin", .string(webhook.origin)), ("delivered", .bool(failure == nil))]
                    + (failure.map { [("error", .string($0))] } ?? []))
        }
        return .json(.ok) { json in
            json.member("node", node)
            json.member("webhooks", json: .array(results))
        }
    }
}
