import Logging

@testable import HTTPServer

/// A router with a few routes and a minimal dialect.
enum TestRouter {
    static func make(
        counters: HTTPCounters = HTTPCounters(), add: (inout RouteTable<HTTPServer.Operation>) -> Void = { _ in }
    ) -> Router {
        var routes = RouteTable<HTTPServer.Operation>()
        routes.add(.get, "/open", Operation("Open", access: .open) { _ in HTTPAnswer(status: .ok) })
        routes.add(.get, "/long", Operation("Long", access: .open) { _ in long })
        routes.add(
            .post, "/echo/{x}",
            Operation("Echo", access: .tenant) { invocation in
                HTTPAnswer(status: .created, body: .bytes(invocation.call.body))
            })
        add(&routes)
        return Router(
            routes: routes, manners: TestManners(), authenticator: OpenAuthenticator(), counters: counters,
            warnings: WarningLimiter(now: { 0 }), logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    /// A response larger than one of the listener's write chunks.
    static let long = HTTPAnswer(status: .ok, body: .bytes([UInt8](repeating: UInt8(ascii: "x"), count: 300_000)))
}

/// A dialect that accepts bearer tokens and JSON, and encodes a rejection as its status and case name.
struct TestManners: DoorManners {
    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials { .bearer(in: call.headers) }

    func takes(contentType: String?) -> Bool { HeaderText.isJSON(contentType: contentType) }

    func error(for fault: RequestFault) -> APIError { APIError(Self.status(of: fault), "\(fault)", detail: "") }

    func answer(to error: APIError) -> HTTPAnswer {
        HTTPAnswer(status: error.status, body: .bytes(Array(error.message.utf8)))
    }

    func complete(_ answer: inout HTTPAnswer, to call: HTTPCall) { answer.headers[.server] = "test" }

    static func status(of fault: RequestFault) -> HTTPStatus {
        switch fault {
        case .malformed, .hosts, .malformedPath: .badRequest
        case .expectation: .expectationFailed
        case .headTooLong: .requestHeaderFieldsTooLarge
        case .bodyTooLong: .contentTooLarge
        case .bodyTooSlow: .requestTimeout
        case .tooManyConnections, .noMemory, .issuerAway, .notReady: .serviceUnavailable
        case .noRoute: .notFound
        case .wrongMethod: .methodNotAllowed
        case .contentType: .unsupportedMediaType
        case .noCredentials, .malformedCredentials, .refusedCredentials: .unauthorized
        case .operatorsOnly, .crossOrigin, .foreignHost, .namespaceRejected: .forbidden
        case .unsupportedTransferCoding: .notImplemented
        case .quotaUsedUp: .tooManyRequests
        }
    }
}

extension HTTPAnswer {
    var text: String { String(decoding: bytes, as: UTF8.self) }
}
