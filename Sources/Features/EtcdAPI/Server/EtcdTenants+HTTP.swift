package import APISupport
import HTTPServer
import JSON
import RegistryStore

/// Serves the etcd v2 API on the HTTP port, next to the native HTTP API. Each request sees only the keys of its
/// namespace.
extension EtcdTenants {
    /// - Parameter requiresTokens: Whether the request's credentials select its namespace.
    package func addRoutes(to routes: inout RouteTable<Operation>, requiresTokens: Bool) {
        let dialect = EtcdDialect(requiresTokens: requiresTokens)
        let operation = Operation("Etcd", access: .tenant, dialect: dialect) { invocation in
            // Always use a task, even for quick requests, because this port's event loops must never wait for the
            // store.
            .longPoll { .success(await self.respond(to: invocation.call, of: invocation.namespace)) }
        }.with(scopedTokens: .admittedWithAnyMethod)
        // The handler checks the node's completeness itself, because it knows which paths are keys.
        let route = operation.operational.forOperators { EtcdHTTPHandler.needsOperator($0) }
        for path in ["/v2", "/v2/{path...}", "/version", "/health"] { routes.add(nil, path, route) }
    }
}

/// Parses credentials, and formats the errors that the router generates, in the way etcd clients expect.
private struct EtcdDialect: APIDialect {
    var apiName: String { "etcd" }
    /// Whether credentials are checked. Like etcd with authentication disabled, an open server ignores them.
    let requiresTokens: Bool

    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        guard requiresTokens else { return .none }
        let password = Credentials.basic(in: call.headers)
        return password == .malformed ? Credentials.bearer(in: call.headers) : password
    }

    func accepts(contentType: String?) -> Bool { true }

    func error(for rejection: RequestRejection) -> APIError {
        switch rejection {
        case .issuerUnavailable: APIError(.serviceUnavailable, "etcdserver: request timed out", detail: "")
        case .operatorsOnly: APIError(.forbidden, "Insufficient credentials", detail: "")
        case .namespaceRejected(let error): APIError(error.status, "\(error.message): \(error.detail)", detail: "")
        case .quotaExceeded(let seconds):
            APIError(.tooManyRequests, "Too many requests", detail: "", retryAfterSeconds: seconds)
        default: APIError(.unauthorized, "Insufficient credentials", detail: "")
        }
    }

    func response(for error: APIError) -> HTTPResponse {
        var response = HTTPResponse.json(error.status) { $0.member("message", error.message) }
        if let seconds = error.retryAfterSeconds { response.headers[.retryAfter] = "\(seconds)" }
        return response
    }

    func complete(_ response: inout HTTPResponse, to call: HTTPCall) {}
}
