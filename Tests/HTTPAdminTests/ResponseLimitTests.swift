import Testing

@testable import APISupport
@testable import HTTPServer

@Suite("The response limit of the HTTP API")
struct ResponseLimitTests {
    @Test("Lists stop at the limit", arguments: ["instances", "services", "services/web"])
    func lists(path: String) async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "10.0.0.1:80")
        let answer = await ResponseLimit.$bytes.withValue(10) { await fixture.ask(.get, "/api/v1/\(path)") }
        #expect(answer.status == .badRequest && answer.text.contains("request less"))
    }
}
