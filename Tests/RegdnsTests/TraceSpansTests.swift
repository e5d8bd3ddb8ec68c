import JSON
import Testing

@testable import HTTPServer
@testable import Telemetry

@Suite("Trace spans")
struct TraceSpansTests {
    @Test("A request's span contains its child spans even if its end time was read late")
    func containsChildren() throws {
        let trace = RequestTrace(trace: 1, span: 2, parent: nil, state: nil, isSampled: true)
        trace.add(.init("store write", from: 1_000, until: 1_200, error: nil))
        let request = TracedRequest(
            trace: trace, operation: "Register", method: "POST", client: nil, namespace: nil, status: 201, error: nil,
            duration: .nanoseconds(500))
        let document = TraceSpans(service: "s", node: "n").document([.init(request, end: 9_000)])
        let scope = document.member("resourceSpans")?.arrayValue?.first?.member("scopeSpans")?.arrayValue?.first
        let spans = try #require(scope?.member("spans")?.arrayValue)
        #expect(spans.map { $0.member("startTimeUnixNano")?.stringValue } == ["1000", "1000"])
        #expect(spans.map { $0.member("endTimeUnixNano")?.stringValue } == ["9000", "1200"])
    }
}
