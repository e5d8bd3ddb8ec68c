/// Keeps web pages from using a listener: rejects cross-origin requests, and the foreign `Host` of DNS rebinding.
///
/// The listener consults the guard only for a request that has `Origin` or `Sec-Fetch-Site`, or that uses a domain name
/// on a loopback connection. The head parser notes both, so other requests pay for two flag tests.
package final class BrowserGuard: Sendable {
    private let cors: CORSPolicy
    private let hosts: AllowedHosts
    private let verify: @Sendable (Credentials) -> Deferred<Bool>
    private let onRejection: @Sendable (RequestRejection) -> Void

    /// - Parameters:
    ///   - verify: whether credentials prove knowledge of a secret. Such requests may use any `Host`.
    ///   - onRejection: called for each rejected request, usually on an event loop.
    package init(
        cors: CORSPolicy = CORSPolicy(), hosts: AllowedHosts = AllowedHosts(),
        verify: @escaping @Sendable (Credentials) -> Deferred<Bool> = { _ in .now(false) },
        onRejection: @escaping @Sendable (RequestRejection) -> Void = { _ in }
    ) {
        self.cors = cors
        self.hosts = hosts
        self.verify = verify
        self.onRejection = onRejection
    }

    /// Checks a request, and passes it to the responder if it is allowed.
    func plan(
        _ call: HTTPCall, checksOrigin: Bool, checksHost: Bool, responder: any HTTPResponder
    ) -> Result<HTTPPlan, RequestRejection> {
        switch checksOrigin ? cors.verdict(on: call) : .unrestricted {
        case .rejected: return .failure(reported(.crossOrigin(origin: call.headers[.origin])))
        case .unrestricted: return plan(call, checksHost: checksHost, responder)
        case .allowed(let origin):
            // A preflight never carries the token that would exempt it from the Host check, and it reveals nothing.
            if let response = CORSPolicy.preflightResponse(to: call, origin: origin) {
                return .success(.respond(response))
            }
            return plan(call, checksHost: checksHost, responder).map { plan in
                plan.map { CORSPolicy.restrict($0, to: origin) }
            }
        }
    }

    /// Sets the CORS headers of an error response that the listener sends on its own.
    func applyingCORS(to response: HTTPResponse, for call: HTTPCall) -> HTTPResponse {
        switch cors.verdict(on: call) {
        case .unrestricted: response
        case .allowed(let origin): CORSPolicy.restrict(response, to: origin)
        case .rejected: CORSPolicy.restrict(response, to: nil)
        }
    }

    private func plan(
        _ call: HTTPCall, checksHost: Bool, _ responder: any HTTPResponder
    ) -> Result<HTTPPlan, RequestRejection> {
        guard checksHost, !hosts.allows(call), !responder.allowsAnyHost(call) else {
            return .success(responder.plan(call))
        }
        let rejection = RequestRejection.foreignHost(call.authority)
        switch verify(responder.credentials(of: call)) {
        case .now(let isVerified): return isVerified ? .success(responder.plan(call)) : .failure(reported(rejection))
        case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait):
            // Hashing a password is slow, so the body is read in the meantime.
            return .success(
                .read { [self] call in
                    .longPoll { [self] in
                        if await wait() { return await responder.respond(to: call) }
                        return responder.errorResponse(to: reported(rejection), of: call)
                            ?? HTTPResponse(status: .forbidden)
                    }
                })
        }
    }

    private func reported(_ rejection: RequestRejection) -> RequestRejection {
        onRejection(rejection)
        return rejection
    }
}

extension APIError {
    /// The error for `RequestRejection.crossOrigin`.
    package static func crossOrigin(_ origin: String?) -> APIError {
        let problem =
            origin.map { "Origin: \"\(HeaderText.fieldValue($0, limit: 200))\" is not allowed" }
            ?? "Sec-Fetch-Site: a page from another origin sent this request"
        return APIError(.forbidden, "Cross-origin request rejected", detail: "\(problem); allow the origin with --cors")
    }

    /// The error for `RequestRejection.foreignHost`.
    package static func foreignHost(_ host: String) -> APIError {
        APIError(
            .forbidden, "Host not allowed",
            detail: "Host: \"\(HeaderText.fieldValue(host, limit: 200))\" is not a known name of this server; "
                + "add the name to --allowed-hosts")
    }
}
