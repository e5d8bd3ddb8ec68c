import Synchronization
import Testing

@testable import APISupport
@testable import HTTPServer

@Suite("The response limit of the Eureka API")
struct EurekaResponseLimitTests {
    @Test("Lists beyond the limit are streamed", arguments: ["apps", "apps/WEB", "apps/delta"])
    func lists(path: String) async throws {
        let fixture = try EurekaFixture()
        try await fixture.register("WEB", "one")
        let response = await ResponseLimit.$bytes.withValue(100) { await fixture.send(.get, "/eureka/\(path)") }
        guard case .stream(let produce) = response.body else { throw ExpectedStream() }
        let bytes = Mutex<[UInt8]>([])
        try await produce { chunk in bytes.withLock { $0 += chunk } }
        let expected = await fixture.send(.get, "/eureka/\(path)").bytes
        #expect(bytes.withLock { $0 } == expected)
    }

    private struct ExpectedStream: Error {}
}
