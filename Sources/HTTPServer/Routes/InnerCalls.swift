package import RegistryStore

/// Operations asked from within the server, by a door that shows what others answer. Who asks has been authenticated,
/// and whether he may ask is for that door to know.
package struct InnerCalls: Sendable {
    private let routes: RouteTable<Operation>

    /// - Parameter routes: those that are asked. They know nothing of later ones.
    package init(_ routes: RouteTable<Operation>) { self.routes = routes }

    /// The answer as its operation gives it, without what a listener or manners add.
    ///
    /// - Parameter origin: that of the request which this is for, where the answer depends on it.
    package func ask(
        _ method: RequestMethod, _ target: String, in namespace: Namespace, headers: HTTPFields = [:],
        body: [UInt8] = [], from origin: HTTPCall.Origin = HTTPCall.Origin()
    ) async throws(APIError) -> HTTPAnswer {
        let call = HTTPCall(method: method, target: target, headers: headers, body: body, origin: origin)
        guard case .found(let operation, let parameters) = routes.match(method, path: call.path) else {
            throw APIError(.notFound, "Resource not found", detail: "\(method) \(call.path): no such route")
        }
        let invocation = Invocation(call: call, namespace: namespace, parameters: parameters)
        switch operation.answer(invocation) {
        case .now(let outcome): return try outcome.get()
        case .later(let wait), .whileThere(let wait), .unlessGone(let wait): return try await wait().get()
        }
    }
}
