import RegdnsTestKit
import RegistryStore
import Testing

@testable import APISupport
@testable import HTTPServer

struct RouterTests {
    private func echo(_ headers: HTTPFields = [:], body: String = "{}") -> HTTPCall {
        var headers = headers
        if headers[.contentType] == nil { headers[.contentType] = "application/json" }
        return HTTPCall(method: .post, target: "/echo/1", headers: headers, body: Array(body.utf8))
    }

    @Test func routeIsDecidedBeforeTheTokenAndTheContentType() async {
        let headers: HTTPFields = [.authorization: "Basic x", .contentType: "text/plain"]
        let router = TestRouter.make()
        var call = HTTPCall(method: .post, target: "/none", headers: headers, body: [1])
        #expect(await router.respond(to: call).status == .notFound)
        call.target = "/echo/1"
        call.method = .put
        #expect(await router.respond(to: call).status == .methodNotAllowed)
        call.method = .post
        #expect(await router.respond(to: call).status == .unsupportedMediaType)
        call.body = []
        call.bodyLength = .chunked
        #expect(await router.respond(to: call).status == .unauthorized)
    }

    @Test func refusedRequestsDoNotWantTheirBody() async throws {
        let router = TestRouter.make()
        let refused = router.plan(echo([.authorization: "Bearer x"]))
        guard case .respond = refused else {
            Issue.record("the body was wanted")
            return
        }
        guard case .read = router.plan(echo()) else {
            Issue.record("the body was not wanted")
            return
        }
    }

    /// A custom dialect that takes its token from the path and accepts plain text.
    private struct PlainDialect: APIDialect {
        func credentials(of call: HTTPCall, _ parameters: PathParameters) -> Credentials {
            parameters[0].isEmpty ? .none : .token(parameters[0])
        }
        func accepts(contentType: String?) -> Bool { contentType == "text/plain" }
        func error(for fault: RequestRejection) -> APIError { APIError(.forbidden, "\(fault)", detail: "") }
        func response(for error: APIError) -> HTTPResponse {
            HTTPResponse(status: error.status, body: .bytes(Array(error.message.utf8)))
        }
        func complete(_ answer: inout HTTPResponse, to call: HTTPCall) { answer.headers[.server] = "door" }
    }

    @Test(
        arguments: [
            ("/t/default/a/b%2Fc", "text/plain", 202, "a/b/c"), ("/t/default/", "text/plain", 202, ""),
            ("/t/default/a", "application/json", 403, "contentType"),
            ("/t/other/a", "text/plain", 403, "refusedCredentials"),
        ])
    func operationUsesItsOwnDialect(target: String, type: String, status: Int, text: String) async {
        let router = TestRouter.make { routes in
            let operation = Operation("Plain", access: .tenant, dialect: PlainDialect()) { invocation in
                .now(.success(HTTPResponse(status: .accepted, body: .bytes(Array(invocation.parameters[1].utf8)))))
            }
            routes.add(nil, "/t/{token}/{rest...}", operation)
        }
        let call = HTTPCall(method: .put, target: target, headers: [.contentType: type], body: [1, 2])
        let answer = await router.respond(to: call)
        #expect(answer.status.code == status)
        #expect(answer.text == text)
        #expect(answer.headers == [.server: "door"])
    }
}

struct WarningLimiterTests {
    @Test func oneLinePerIntervalAndKind() {
        let clock = VirtualClock()
        let limiter = WarningLimiter(intervalMilliseconds: 100, now: { clock.now })
        #expect(limiter.admit("a") == 0)
        #expect(limiter.admit("a") == nil)
        #expect(limiter.admit("a") == nil)
        #expect(limiter.admit("b") == 0)
        clock.advance(milliseconds: 100)
        #expect(limiter.admit("a") == 2)
        #expect(limiter.admit("a") == nil)
    }
}
