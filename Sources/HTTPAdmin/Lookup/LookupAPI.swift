package import APISupport
import DNSWire
package import HTTPServer
package import JSON
package import RegistryStore

/// `GET /api/v1/lookup`: explains how the DNS server answers a query.
package struct LookupAPI: Sendable {
    package typealias Failure = APIError

    /// The parameters as the caller wrote them.
    package struct Query: Sendable {
        /// A domain name, or an IP address for a reverse lookup.
        package let name: String
        /// A record type such as `A` or `TYPE65`. The default is `A`, or `PTR` for an address.
        let type: String?
        /// The address whose locality to assume. It grants no access.
        let client: String?
    }

    /// Returns the explanation, given the caller's namespace and address.
    package typealias Explain = @Sendable (Query, Namespace, _ peer: String?) async throws(Failure) -> JSONValue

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
                let client: String? = invocation.call.forwardedClient?.description ?? invocation.call.client
                return .json(.ok, try await explain(question, invocation.namespace, client))
            }.operational.alsoForScopedTokens)
    }

    private static func question(_ query: String?) throws(APIError) -> Query {
        guard let items = URLText.queryItems(query ?? "") else {
            throw badRequest("query: \(URLText.invalidEncodingDetail)")
        }
        var name: String?
        var type: String?
        var client: String?
        for item in items {
            switch item.name {
            case "name" where name == nil: name = item.value
            case "type" where type == nil: type = item.value
            case "client" where client == nil: client = item.value
            case "name", "type", "client": throw badRequest("\(item.name): specified more than once")
            default: throw badRequest("unknown parameter \"\(item.name)\"; expected name, type or client")
            }
        }
        guard let name, !name.isEmpty else { throw badRequest("name: expected a name like web.skydns.local") }
        return Query(name: name, type: type, client: client)
    }

    private static func badRequest(_ detail: String) -> APIError { APIError(.badRequest, failure, detail: detail) }
}
