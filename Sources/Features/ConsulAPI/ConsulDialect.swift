import APISupport
import HTTPServer
import RegistryStore

/// Consul's HTTP conventions: errors are one line of text, the token is in `X-Consul-Token`, `Authorization` or
/// `?token=`, and the content type is ignored.
struct ConsulDialect: APIDialect {
    var apiName: String { "consul" }
    let base: any APIDialect
    /// If false, tokens are ignored, as in a Consul without ACLs.
    let requiresTokens: Bool

    /// The errors whose body is exactly Consul's. Their detail is only in the `Error-Detail` header.
    private static let exactMessages: Set = [
        "No path to datacenter", "Invalid wait time", "Invalid index", "Invalid Cache-Control header.",
    ]

    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
        guard requiresTokens else { return .none }
        if let token = call.headers[.consulToken], !token.isEmpty { return .token(token) }
        let bearer = call.headers[.authorization] == nil ? .none : Credentials.bearer(in: call.headers)
        if case .token = bearer { return bearer }
        // Another scheme in `Authorization` is meant for a proxy.
        let items = call.query.flatMap(URLText.queryItems) ?? []
        return items.last { $0.name == "token" && !$0.value.isEmpty }.map { .token($0.value) } ?? bearer
    }

    func accepts(contentType: String?) -> Bool { true }

    func error(for rejection: RequestRejection) -> APIError {
        switch rejection {
        case .noRoute: APIError(.notFound, "Invalid URL path: not a recognized HTTP API endpoint", detail: "")
        case .noCredentials: APIError(.forbidden, "Permission denied", detail: "the request has no token")
        case .malformedCredentials, .refusedCredentials:
            APIError(.forbidden, "Permission denied", detail: "the token is not valid")
        case .wrongMethod(let allowed): APIError(methods: ([.options] + allowed).map(\.text).joined(separator: ","))
        default: base.error(for: rejection)
        }
    }

    func response(for error: APIError) -> HTTPResponse {
        var response = base.response(for: error)
        response.headers[.contentType] = "text/plain; charset=utf-8"
        let text =
            error.detail.isEmpty || Self.exactMessages.contains(error.message)
            ? error.message : "\(error.message): \(error.detail)"
        response.body = .bytes(Array(text.utf8))
        if error.detail.isEmpty { response.headers[.errorDetail] = nil }
        return response
    }

    func complete(_ response: inout HTTPResponse, to call: HTTPCall) {
        // Consul cleans the path before it looks for an endpoint or checks the method.
        let isUnrouted = response.status == .methodNotAllowed || response.status == ConsulPath.notClean.status
        if isUnrouted, let target = ConsulPath.cleanedTarget(of: call) {
            response = ConsulPath.redirect(call, to: target)
        } else if response.status == .methodNotAllowed, call.method == .options {
            response = HTTPResponse(status: .ok, headers: [.allow: response.headers[.allow] ?? ""])
        } else if response.status == .methodNotAllowed {
            response.body = .bytes(Array("method \(call.method) not allowed".utf8))
        } else if response.headers[.contentType] == "application/json" {
            completeJSON(&response, to: call)
        }
        let isUntyped = response.headers[.contentType] == nil
        base.complete(&response, to: call)
        if isUnrouted, isUntyped { response.headers[.contentType] = nil }
    }

    /// Adds what the query options change in a JSON response.
    private func completeJSON(_ response: inout HTTPResponse, to call: HTTPCall) {
        let options = QueryOptions(items: call.query.flatMap(URLText.queryItems) ?? [], headers: call.headers)
        let endpoint = EndpointTraits(call)
        if endpoint.reportsConsistency { response.headers[.effectiveConsistency] = options.consistency }
        if endpoint.hasCache, options.has("cached"), response.headers[.cacheResult] == nil {
            response.headers[.cacheResult] = "MISS"
        }
        if options.has("pretty") { response.body = .bytes(response.bytes + [UInt8(ascii: "\n")]) }
    }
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
    static let effectiveConsistency = HeaderName("X-Consul-Effective-Consistency")
    static let cacheResult = HeaderName("X-Cache")
    static let age = HeaderName("Age")
    static let knownLeader = HeaderName("X-Consul-KnownLeader")
    static let lastContact = HeaderName("X-Consul-LastContact")
}
