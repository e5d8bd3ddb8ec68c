import HTTPServer
import RegdnsTestKit
import RegistryStore
import Synchronization
import Testing

struct WriteConflictTests {
    @Test("A KV write is attempted 32 times before it gets 503", arguments: [31, 32])
    func attempts(conflicts: Int) async throws {
        let remaining = Mutex(conflicts)
        let refusal: FakeExternalStore.Refusal = { _ in
            remaining.withLock { remaining in
                remaining -= 1
                return remaining >= 0 ? .preconditionFailed(index: 0, precondition: .absent, current: nil) : nil
            }
        }
        let fixture = try ConsulFixture(writer: { FakeExternalStore($0, refusal: refusal) })
        let response = await fixture.send(.put, "/v1/kv/a?cas=0", "1")
        #expect(response.status == (conflicts < 32 ? .ok : .serviceUnavailable))
        #expect(await fixture.send(.get, "/v1/kv/a").status == (conflicts < 32 ? .ok : .notFound))
    }
}
