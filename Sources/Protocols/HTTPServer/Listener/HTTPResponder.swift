/// Handles a listener's requests: either a single API, or a `Router` over several.
package protocol HTTPResponder: Sendable {
    /// Decides how to handle a request from its head. Called on the connection's event loop, so it must not block.
    func plan(_ head: HTTPCall) -> HTTPPlan

    /// Returns the error response for a request that the listener rejects, or nil to send none. The connection is then
    /// closed.
    ///
    /// - Parameter call: Nil if the request could not be parsed or has not arrived.
    func errorResponse(to rejection: RequestRejection, of call: HTTPCall?) -> HTTPResponse?

    /// The credentials of a request, from wherever its API carries them. The default reads `Authorization`.
    func credentials(of call: HTTPCall) -> Credentials

    /// Whether a request is exempt from the check of its `Host` header. By default, none is.
    func allowsAnyHost(_ call: HTTPCall) -> Bool
}

extension HTTPResponder {
    package func credentials(of call: HTTPCall) -> Credentials { .authorization(in: call.headers) }
    package func allowsAnyHost(_ call: HTTPCall) -> Bool { false }

    /// Responds to a request whose body has already been read.
    package func respond(to call: HTTPCall) async -> HTTPResponse {
        switch plan(call).response(to: call) {
        case .now(let response): response
        case .later(let wait), .longPoll(let wait), .cancelOnDisconnect(let wait): await wait()
        }
    }
}

/// How to handle a request, decided from its head.
package enum HTTPPlan: Sendable {
    /// Send this response; the body is not needed.
    case respond(HTTPResponse)
    /// Read the body, then call this handler on the event loop.
    case read(@Sendable (HTTPCall) -> Deferred<HTTPResponse>)

    /// Carries out the plan for a request whose body has already been read.
    package func response(to call: HTTPCall) -> Deferred<HTTPResponse> {
        switch self {
        case .respond(let response): .now(response)
        case .read(let handle): handle(call)
        }
    }

    /// The same plan with a transformed response.
    func map(_ transform: @escaping @Sendable (HTTPResponse) -> HTTPResponse) -> HTTPPlan {
        switch self {
        case .respond(let response): .respond(transform(response))
        case .read(let handle): .read { handle($0).map(transform) }
        }
    }
}
