package import HTTPServer
package import RegistryStore

/// Calls operations in-process, for an API that builds on other APIs' responses. The caller is responsible for
/// authentication and authorization.
package struct InternalDispatcher: Sendable {
    private let routes: RouteTable<Operation>

    /// - Parameter routes: The routes that can be called. The table is copied, so routes added later are not visible.
    package init(_ routes: RouteTable<Operation>) { self.routes = routes }

    /// Returns the operation's response, without the headers that the dialect and the listener add.
    ///
    /// - Parameters:
    ///   - origin: The connection of the outer request, for operations that depend on it.
    ///   - visibility: That of the outer request, for operations that admit operators.
    package func send(
        _ method: RequestMethod, _ target: String, in namespace: Namespace, headers: HTTPFields = [:],
        body: [UInt8] = [], from origin: HTTPCall.Origin = HTTPCall.Origin(),
        visibility: Invocation.Visibility = .tenant
    ) async throws(APIError) -> HTTPResponse {
        let call = HTTPCall(method: method, target: target, headers: headers, body: body, origin: origin)
        guard case .found(let operation, let parameters) = routes.match(method, path: call.path) else {
            throw APIError(.notFound, "Resource not found", detail: "\(method) \(call.path): no such route")
        }
        let invocation = Invocation(call: call, namespace: namespace, parameters: parameters, visibility: visibility)
        switch operation.handler(invocation) {
        case .now(let outcome): return try outcome.get()
        case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait): return try await wait().get()
        }
    }
}
