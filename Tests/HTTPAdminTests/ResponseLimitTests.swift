import ServerRuntime
import Synchronization
import Testing

@testable import APISupport
@testable import HTTPServer

@Suite("The response limit of the HTTP API")
struct ResponseLimitTests {
    @Test("Lists of instances beyond the limit are streamed", arguments: ["instances", "services/web"])
    func lists(path: String) async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "10.0.0.1:80")
        let answer = await ResponseLimit.$bytes.withValue(10) { await fixture.sendRequest(.get, "/api/v1/\(path)") }
        guard case .stream(let produce) = answer.body else { throw ExpectedStream() }
        let bytes = Mutex<[UInt8]>([])
        try await produce { chunk in bytes.withLock { $0 += chunk } }
        let expected = await fixture.sendRequest(.get, "/api/v1/\(path)").bytes
        #expect(bytes.withLock { $0 } == expected)
    }

    private struct ExpectedStream: Error {}

    @Test("The list of services stops at the limit")
    func services() async throws {
        let fixture = try APIFixture()
        _ = try await fixture.register("web", "10.0.0.1:80")
        let answer = await ResponseLimit.$bytes.withValue(10) { await fixture.sendRequest(.get, "/api/v1/services") }
        #expect(answer.status == .badRequest && answer.text.contains("request less"))
    }

    @Test("Lists that are being encoded share a budget, which a finished list returns")
    func encodingBudget() async throws {
        let memory = MemoryPlan(limit: 256 << 20)
        let largest = memory.responseBytes(within: .httpBuffers)
        func status(encoding size: Int) -> HTTPStatus {
            var meter = ResponseMeter()
            do throws(APIError) { try meter.check(size) } catch { return error.status }
            return .ok
        }
        try await ResponseLimit.applying(memory) {
            #expect(status(encoding: largest + 1) == .badRequest)
            var first = ResponseMeter()
            try first.check(largest)
            #expect(status(encoding: largest) == .serviceUnavailable)
            #expect(status(encoding: largest / 4) == .ok)
            _ = consume first
            #expect(status(encoding: largest) == .ok)
        }
    }

    @Test("A plan reduces a listener's limits only if it has a memory limit")
    func listenerLimits() {
        var (unlimited, limited) = (HTTPLimits(), HTTPLimits())
        unlimited.fit(.httpBuffers, of: .unlimited, connections: nil)
        #expect(unlimited.heldBytes == 256 << 20 && unlimited.connections == 4096 && unlimited.handshakes == 1024)
        #expect(MemoryPlan.unlimited.responseBytes(within: .httpBuffers) == ResponseLimit.bytes)
        limited.fit(.httpBuffers, of: MemoryPlan(limit: 256 << 20), connections: nil)
        #expect(limited.heldBytes < 32 << 20 && limited.handshakes < 1024 && limited.connections == 4096)
    }
}
