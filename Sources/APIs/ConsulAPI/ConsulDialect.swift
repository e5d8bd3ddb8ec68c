import APISupport
import HTTPServer
import RegistryStore

/// Consul's HTTP conventions: errors are one line of text, the token is in `X-Consul-Token`, `Authorization` or
/// `?token=`, and the content type is ignored.
struct ConsulDialect: APIDialect {
    let base: any APIDialect
    /// If false, tokens are ignored, as in a Consul without ACLs.
    let requiresTokens: Bool

    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        guard requiresTokens else { return .none }
        if let token = call.headers[.consulToken], !token.isEmpty { return .token(token) }
        if call.headers[.authorization] != nil { return Credentials.bearer(in: call.headers) }
        let items = call.query.flatMap(URLText.queryItems) ?? []
        return items.last { $0.name == "token" && !$0.value.isEmpty }.map { .token($0.value) } ?? .none
    }

    func accepts(contentType: String?) -> Bool { true }

    func error(for rejection: RequestRejection) -> APIError {
        switch rejection {
        case .noRoute: APIError(.notFound, "Invalid URL path: not a recognized HTTP API endpoint", detail: "")
        case .noCredentials: APIError(.forbidden, "Permission denied", detail: "the request has no token")
        case .malformedCredentials, .refusedCredentials:
            APIError(.forbidden, "Permission denied", detail: "the token is not valid")
        default: base.error(for: rejection)
        }
    }

    func response(for error: APIError) -> HTTPResponse {
        var response = base.response(for: error)
        response.headers[.contentType] = "text/plain; charset=utf-8"
        let text = error.detail.isEmpty ? error.message : "\(error.message): \(error.detail)"
        response.body = .bytes(Array(text.utf8))
        if error.detail.isEmpty { response.headers[.errorDetail] = nil }
        return response
    }

    func complete(_ response: inout HTTPResponse, to call: HTTPCall) { base.complete(&response, to: call) }
}

extension APIError {
    /// Converts a store error for Consul clients, without mentioning etcd keys or leases.
    init(ofConsul error: RegistryError, failing message: String) {
        guard case .invalid(field: "store", value: let store, expected: _) = error else {
            self.init(error, failing: message)
            return
        }
        self.init(
            .badRequest, message,
            detail: "this server uses --store \(store), which stores only services with HTTP, TCP or GRPC"
                + " checks; TTL checks, nodes, keys and sessions need --store etcd or memory")
    }
}

extension HeaderName {
    static let consulToken = HeaderName("X-Consul-Token")
    static let consulIndex = HeaderName("X-Consul-Index")
    static let contentHash = HeaderName("X-Consul-ContentHash")
    static let knownLeader = HeaderName("X-Consul-KnownLeader")
    static let lastContact = HeaderName("X-Consul-LastContact")
}
