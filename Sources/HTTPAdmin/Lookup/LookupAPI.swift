package import APISupport
package import HTTPServer
package import JSON
package import RegistryStore

/// `GET /api/v1/lookup`: explains how the DNS server answers a query.
package struct LookupAPI: Sendable {
    package typealias Failure = APIError

    /// Returns the explanation for a name and record type as the client wrote them, given the namespace and the
    /// client's address. A nil type means address records.
    package typealias Explain =
        @Sendable (_ name: String, _ type: String?, _ namespace: Namespace, _ client: String?) async throws(Failure)
        -> JSONValue

    private let explain: Explain

    /// The error message for a failed lookup.
    package static let failure = "Failed to look up the name"

    /// - Parameter explain: Queries the DNS server.
    package init(explain: @escaping Explain) { self.explain = explain }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        routes.add(
            .get, "/api/v1/lookup",
            Operation("Lookup", access: .tenant) { invocation throws(APIError) in
                let question = try Self.question(invocation.call.query)
                let client = invocation.call.origin.peer
                return .json(.ok, try await explain(question.name, question.type, invocation.namespace, client))
            }.operational.alsoForScopedTokens)
    }

    private static func question(_ query: String?) throws(APIError) -> (name: String, type: String?) {
        guard let items = URLText.queryItems(query ?? "") else {
            throw badRequest("query: \(URLText.invalidEncodingDetail)")
        }
        var name: String?
        var type: String?
        for item in items {
            switch item.name {
            case "name" where name == nil: name = item.value
            case "type" where type == nil: type = item.value
            case "name", "type": throw badRequest("\(item.name): specified more than once")
            default: throw badRequest("unknown parameter \"\(item.name)\"; expected name or type")
            }
        }
        guard let name, !name.isEmpty else { throw badRequest("name: expected a name like web.skydns.local") }
        return (name, type)
    }

    private static func badRequest(_ detail: String) -> APIError { APIError(.badRequest, failure, detail: detail) }
}
