import RegistryStore
import Testing

@testable import APISupport
@testable import HTTPServer

/// A write that needs no wait finishes on the thread that received it.
struct ShortWriteTests {
    private func begin(
        bodyBytes: Int = 2, isDeclared: Bool = true, canWriteNow: Bool = true, wait: (@Sendable () async -> Void)? = nil
    ) -> Deferred<HTTPResponse> {
        var rules = RequestRules()
        rules.canWriteNow = { canWriteNow }
        let router = TestRouter.make(rules: rules) { routes in
            let write = Operation(
                "Write", access: .tenant,
                handle: { _ in
                    await wait?()
                    return HTTPResponse(status: WriteAuthor.current?.isFinished == false ? .created : .conflict)
                })
            routes.add(.post, "/write", write)
            if isDeclared { routes.declare(shortWrites: "Write") }
        }
        let call = HTTPCall(
            method: .post, target: "/write", headers: [.contentType: "application/json"],
            body: Array(repeating: 32, count: bodyBytes))
        return router.plan(call).response(to: call)
    }

    @Test("Only a small, declared write to a free store finishes immediately")
    func conditions() {
        func status(_ result: Deferred<HTTPResponse>) -> HTTPStatus? {
            if case .now(let response) = result { response.status } else { nil }
        }
        #expect(status(begin(bodyBytes: 4_096)) == .created)
        #expect(status(begin(bodyBytes: 4_097)) == nil)
        #expect(status(begin(isDeclared: false)) == nil)
        #expect(status(begin(canWriteNow: false)) == nil)
    }

    @Test("A write that has to wait continues in a task")
    func waiting() async {
        let (events, signal) = AsyncStream<Void>.makeStream()
        let result = begin { for await _ in events {} }
        signal.finish()
        guard case .later(let response) = result else {
            Issue.record("the write did not wait")
            return
        }
        #expect(await response().status == .created)
    }
}
