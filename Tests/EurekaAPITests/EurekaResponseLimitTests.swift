import Testing

@testable import APISupport
@testable import HTTPServer

@Suite("The response limit of the Eureka API")
struct EurekaResponseLimitTests {
    @Test("Lists stop at the limit", arguments: ["apps", "apps/WEB", "apps/delta"])
    func lists(path: String) async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("WEB", "one")
        let response = await ResponseLimit.$bytes.withValue(100) { await fixture.send(.get, "/eureka/\(path)") }
        #expect(response.status == .badRequest)
    }
}
