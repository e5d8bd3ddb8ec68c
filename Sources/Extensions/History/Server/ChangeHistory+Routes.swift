package import APISupport
import HTTPServer
import JSON
import RegistryStore

extension ChangeHistory {
    package func addRoutes(to routes: inout RouteTable<Operation>) {
        let list = Operation("ListHistory", access: .tenant) { [self] invocation async throws(APIError) in
            guard let items = URLText.queryItems(invocation.call.query ?? "") else {
                throw APIError(
                    .badRequest, "Failed to read the history", detail: "query: expected valid percent-encoding")
            }
            let query = try HistoryQuery(items, in: invocation.namespace, now: clock.unixMilliseconds())
            let scope: JSONValue = registry.isMirror ? "node" : "cluster"
            return .json(.ok, .object(try await page(query).fields + [("authors", scope)]))
        }
        routes.add(.get, "/api/v1/history", list.cancelOnDisconnect.alsoForScopedTokens)
        let start = Operation("BeginHistoryEntry", access: .tenant, handle: begin)
        routes.add(.post, "/api/v1/history", start.alsoForScopedTokens)
    }
}
