import APISupport
import HTTPServer
import RegistryStore

/// Authorizes the plain HTTP requests on the etcd port.
struct HTTPAuthorizer: Sendable {
    let authenticator: any EtcdAuthenticator

    enum Decision: Sendable {
        /// The request may proceed, and sees this tenant's keys.
        case admitted(Namespace, Identity? = nil)
        case refused(EtcdResponse)
    }

    /// Authorizes a request from its head, before the body is read.
    func decision(on head: HTTPCall) -> Deferred<Decision> {
        // The handler rejects a target that cannot be parsed.
        guard head.method.text != "OPTIONS", let path = RequestTarget(head.target)?.cleanPath else {
            return .now(.admitted(.default))
        }
        let requiredLevel = EtcdAccessLevel(path: path)
        switch requiredLevel {
        case .open: return .now(.admitted(.default))
        case .operators:
            let isOperator = authenticator.isOperator(peer: head.origin.peer ?? "") { head.headers[HeaderName($0)] }
            if isOperator { return .now(.admitted(.default)) }
        case .tenant: break
        }
        switch Credentials.basic(in: head.headers) {
        case .password(let user, let password):
            return .later { decision(await authenticator.admit(user: user, password: password), requiredLevel, path) }
        case .none: return .now(decision(authenticator.admit(token: nil), requiredLevel, path))
        case .malformed, .token:
            guard case .token(let token) = Credentials.bearer(in: head.headers) else {
                return .now(.refused(Self.unauthorized))
            }
            return .now(decision(authenticator.admit(token: token), requiredLevel, path))
        }
    }

    private func decision(_ admission: EtcdAdmission, _ requiredLevel: EtcdAccessLevel, _ path: [UInt8]) -> Decision {
        switch admission {
        case .admitted(let identity):
            guard let namespace = identity.namespace else { return .admitted(.default, identity) }
            guard case .tenant = requiredLevel else { return .refused(Self.unauthorized) }
            let keys = Array("/v2/keys".utf8)
            // The prefix `/a/` also covers the directory `/a` itself.
            if let scope = identity.scope, scope.isUser, path.starts(with: keys),
                !scope.includes(key: Array(path[keys.count...]) + "/".utf8)
            {
                return .refused(Self.unauthorized)
            }
            return .admitted(namespace, identity)
        case .refused: return .refused(Self.unauthorized)
        case .busy:
            var response = Self.errorResponse(429, "Too many requests")
            response.fields.append((.retryAfter, "1"))
            return .refused(response)
        }
    }

    /// Returns the validity of a request's credentials, or nil if its access does not depend on them.
    func validity(of head: HTTPCall) -> CredentialValidity? {
        guard let path = RequestTarget(head.target)?.cleanPath, head.method.text != "OPTIONS" else { return nil }
        switch EtcdAccessLevel(path: path) {
        case .open: return nil
        case .operators:
            if authenticator.isOperator(peer: head.origin.peer ?? "", field: { head.headers[HeaderName($0)] }) {
                return nil
            }
        case .tenant: break
        }
        return authenticator.openRequests?.validity(.authorization(in: head.headers))
    }

    /// Makes a request that waits or streams end when its credentials expire or are revoked.
    func revocable(
        _ result: Deferred<HTTPResponse>, _ call: HTTPCall, validity: @escaping @Sendable () -> CredentialValidity?
    ) -> Deferred<HTTPResponse> {
        if case .now(let response) = result, case .bytes = response.body { return result }
        guard let requests = authenticator.openRequests else { return result }
        let rejection: @Sendable () -> APIError = { APIError(.unauthorized, "", detail: "") }
        return requests.guarding(
            result.map { .success($0) }, method: call.method, rejection: rejection, validity: validity
        )
        .map { (try? $0.get()) ?? Self.unauthorized.reply.httpResponse }
    }

    /// The 401 response, with etcd 2's message.
    static let unauthorized = errorResponse(401, "Insufficient credentials")

    private static func errorResponse(_ status: Int, _ message: String) -> EtcdResponse {
        EtcdResponse(status: status, contentType: .json, body: Array("{\"message\":\"\(message)\"}".utf8))
    }
}
