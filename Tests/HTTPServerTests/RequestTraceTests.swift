import Logging
import RegistryStore
import Synchronization
import Testing

@testable import APISupport
@testable import HTTPServer

/// Request tracing.
@Suite struct RequestTraceTests {
    @Test(
        "The traceparent header is parsed according to W3C Trace Context",
        arguments: [
            ("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", true),
            ("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00", false),
            ("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-ff", true),
            ("01-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-what-comes-later", true),
            ("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-more", nil),
            ("ff-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", nil),
            ("00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01", nil),
            ("00-00000000000000000000000000000000-b7ad6b7169203331-01", nil),
            ("00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01", nil),
            ("00-0af7651916cd43dd8448eb211c80319c-b7ad6b716920333-01", nil), ("", nil), ("-", nil), ("00-é-b-c", nil),
        ] as [(String, Bool?)])
    func parent(text: String, isSampled: Bool?) {
        let parent = TraceParent(text)
        #expect(parent?.isSampled == isSampled)
        guard let parent else { return }
        #expect(RequestTrace.text(parent.trace) == "0af7651916cd43dd8448eb211c80319c")
        #expect(RequestTrace.text(parent.span) == "b7ad6b7169203331")
    }

    /// A tracer that follows the sampling flag of `traceparent` and records the ended spans.
    private final class Recorder: RequestTracer {
        let finished = Mutex<[TracedRequest]>([])

        func begin(_ head: HTTPCall) -> RequestTrace {
            let parent = head.headers[.traceParent].flatMap(TraceParent.init)
            return RequestTrace(
                trace: parent?.trace ?? 1, span: 2, parent: parent?.span, state: nil,
                isSampled: parent?.isSampled ?? false)
        }

        func end(_ request: TracedRequest) { finished.withLock { $0.append(request) } }
    }

    @Test("Synchronous and deferred handlers see their trace, and only sampled requests are exported")
    func router() async {
        let recorder = Recorder()
        let seen = Mutex<[UInt128?]>([])
        let look: @Sendable () -> Operation.Outcome = {
            seen.withLock { $0.append(RequestTrace.current?.trace) }
            return .success(HTTPResponse(status: .ok))
        }
        var routes = RouteTable<Operation>()
        routes.add(.get, "/now", Operation("Now", access: .open) { _ in .now(look()) })
        routes.add(.get, "/later", Operation("Later", access: .open) { _ in .later { look() } })
        let router = Router(
            routes: routes, dialect: TestDialect(), authenticator: OpenAuthenticator(), counters: HTTPCounters(),
            warnings: WarningLimiter(now: { 0 }), tracer: recorder,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        for path in ["/now", "/later", "/nowhere"] {
            for flags in ["00", "01"] {
                let parent = "00-0000000000000000000000000000000a-000000000000000b-\(flags)"
                _ = await router.respond(
                    to: HTTPCall(method: .get, target: path, headers: [.traceParent: parent]))
            }
        }
        #expect(seen.withLock { $0 } == [10, 10, 10, 10])
        #expect(recorder.finished.withLock { $0.map(\.operation) } == ["Now", "Later", "NotFound"])
        #expect(recorder.finished.withLock { $0.map(\.status) } == [200, 200, 404])
        #expect(RequestTrace.current == nil)
    }
}
