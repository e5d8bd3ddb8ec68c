package import HTTPServer
package import JSON
package import RegistryStore

/// What the DNS answers to a question, and why.
package struct LookupDoor: Sendable {
    /// Gives the document of a name and a type, each as it was written, for a namespace and the address of who asks.
    /// Without a type it is that of addresses.
    package typealias Explain =
        @Sendable (_ name: String, _ type: String?, _ namespace: Namespace, _ client: String?) async throws(APIError)
        -> JSONValue

    private let explain: Explain

    /// The message of a refusal.
    package static let failure = "Failed to look up the name"

    /// - Parameter explain: asks the DNS, which this module does not know.
    package init(explain: @escaping Explain) { self.explain = explain }

    package func addRoutes(to routes: inout RouteTable<Operation>) {
        routes.add(
            .get, "/api/v1/lookup",
            Operation("Lookup", access: .tenant) { invocation throws(APIError) in
                let question = try Self.question(invocation.call.query)
                let client = invocation.call.origin.peer
                return .json(.ok, try await explain(question.name, question.type, invocation.namespace, client))
            }.operational)
    }

    private static func question(_ query: String?) throws(APIError) -> (name: String, type: String?) {
        guard let items = URLText.queryItems(query ?? "") else { throw refusal("query: \(URLText.fault)") }
        var name: String?
        var type: String?
        for item in items {
            switch item.name {
            case "name" where name == nil: name = item.value
            case "type" where type == nil: type = item.value
            case "name", "type": throw refusal("\(item.name): specified more than once")
            default: throw refusal("unknown parameter \"\(item.name)\"; expected name or type")
            }
        }
        guard let name, !name.isEmpty else { throw refusal("name: expected a name like web.skydns.local") }
        return (name, type)
    }

    private static func refusal(_ detail: String) -> APIError { APIError(.badRequest, failure, detail: detail) }
}
