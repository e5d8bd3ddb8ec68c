/// Whom a listener asks: a door, or a `Router` with several.
package protocol HTTPResponder: Sendable {
    /// Decides by the head of a request; on the event loop of its connection, where nothing may be waited for.
    func plan(_ head: HTTPCall) -> HTTPPlan

    /// What is said to a request that the listener refuses, and that ends its connection; nil: nothing.
    ///
    /// - Parameter call: nil when the request cannot be read, or is not there yet.
    func answer(to fault: RequestFault, of call: HTTPCall?) -> HTTPAnswer?

    /// The credentials of a request, from wherever its API carries them. The default reads `Authorization`.
    func credentials(of call: HTTPCall) -> Credentials
}

extension HTTPResponder {
    package func credentials(of call: HTTPCall) -> Credentials { .authorization(in: call.headers) }

    /// Responds to a request whose body has already been read.
    package func respond(to call: HTTPCall) async -> HTTPAnswer {
        switch plan(call) {
        case .answer(let answer): answer
        case .read(let handle):
            switch handle(call) {
            case .now(let answer): answer
            case .later(let wait), .whileThere(let wait), .unlessGone(let wait): await wait()
            }
        }
    }
}

/// What the head of a request leads to.
package enum HTTPPlan: Sendable {
    /// The answer is known; the body is not wanted.
    case answer(HTTPAnswer)
    /// The body is wanted, then this gives the answer; called on the event loop, too.
    case read(@Sendable (HTTPCall) -> Answering<HTTPAnswer>)

    /// The same plan with a transformed response.
    func map(_ transform: @escaping @Sendable (HTTPAnswer) -> HTTPAnswer) -> HTTPPlan {
        switch self {
        case .answer(let answer): .answer(transform(answer))
        case .read(let handle): .read { handle($0).map(transform) }
        }
    }
}
