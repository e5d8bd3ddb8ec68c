import Testing

@testable import APISupport
@testable import HTTPServer

@Suite("The response limit of the Eureka API")
struct EurekaResponseLimitTests {
    @Test("Lists stop at the limit", arguments: ["apps", "apps/WEB", "apps/delta"])
    func lists(path: String) async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("WEB", "one")
        let answer = await ResponseLimit.$bytes.withValue(100) { await fixture.ask(.get, "/eureka/\(path)") }
        #expect(answer.status == .badRequest)
    }
}
