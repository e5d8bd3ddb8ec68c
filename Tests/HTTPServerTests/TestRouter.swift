import Logging

@testable import APISupport
@testable import HTTPServer

/// A router with a few routes and a minimal dialect.
enum TestRouter {
    static func make(
        counters: HTTPCounters = HTTPCounters(), rules: RequestRules = RequestRules(),
        add: (inout RouteTable<APISupport.Operation>) -> Void = { _ in }
    ) -> Router {
        var routes = RouteTable<APISupport.Operation>()
        routes.add(.get, "/open", Operation("Open", access: .open) { _ in HTTPResponse(status: .ok) })
        routes.add(.get, "/long", Operation("Long", access: .open) { _ in long })
        routes.add(
            .post, "/echo/{x}",
            Operation("Echo", access: .tenant) { invocation in
                HTTPResponse(status: .created, body: .bytes(invocation.call.body))
            })
        add(&routes)
        return Router(
            routes: routes, dialect: TestDialect(), authenticator: OpenAuthenticator(), rules: rules,
            counters: counters,
            warnings: WarningLimiter(now: { 0 }), logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    /// A response larger than one of the listener's write chunks.
    static let long = HTTPResponse(status: .ok, body: .bytes([UInt8](repeating: UInt8(ascii: "x"), count: 300_000)))
}

/// A dialect that accepts bearer tokens and JSON, and encodes a rejection as its status and case name.
struct TestDialect: APIDialect {
    func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials { .bearer(in: call.headers) }

    func accepts(contentType: String?) -> Bool { HeaderText.isJSON(contentType: contentType) }

    func error(for fault: RequestRejection) -> APIError { APIError(Self.status(of: fault), "\(fault)", detail: "") }

    func response(for error: APIError) -> HTTPResponse {
        HTTPResponse(status: error.status, body: .bytes(Array(error.message.utf8)))
    }

    func complete(_ answer: inout HTTPResponse, to call: HTTPCall) { answer.headers[.server] = "test" }

    static func status(of fault: RequestRejection) -> HTTPStatus {
        switch fault {
        case .malformed, .hosts, .malformedPath: .badRequest
        case .expectation: .expectationFailed
        case .headTooLong: .requestHeaderFieldsTooLarge
        case .bodyTooLong, .tooManyValues: .contentTooLarge
        case .bodyTooSlow: .requestTimeout
        case .tooManyConnections, .noMemory, .issuerUnavailable, .notReady: .serviceUnavailable
        case .noRoute: .notFound
        case .wrongMethod: .methodNotAllowed
        case .contentType: .unsupportedMediaType
        case .noCredentials, .malformedCredentials, .refusedCredentials: .unauthorized
        case .operatorsOnly, .crossOrigin, .foreignHost, .namespaceRejected: .forbidden
        case .unsupportedTransferCoding: .notImplemented
        case .quotaExceeded: .tooManyRequests
        }
    }
}

extension HTTPResponse {
    var text: String { String(decoding: bytes, as: UTF8.self) }
}
