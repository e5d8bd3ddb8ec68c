import JSON
import RegistryClient
import Synchronization
import Testing

@Suite("Renewing a token", .timeLimit(.minutes(1)))
struct TokenRenewalTests {
    private final class Count: Sendable { let value = Atomic(0) }
    private struct Unavailable: Error {}

    /// Accepts only the token `new`. It has no event stream.
    private let server: ScriptedRegistry
    private let renewals = Count()

    init() async throws {
        server = try await ScriptedRegistry { request in
            guard request.authorization == "Bearer new" else { return .init(status: 401) }
            return request.line.hasSuffix("/services") ? .init(json: ["services": []]) : .init(status: 403)
        }
    }

    private func client(renewing renew: @escaping @Sendable () throws -> String) throws -> RegdnsClient {
        var settings = RegdnsClient.Settings()
        settings.renewToken = { [renewals] in
            renewals.value.add(1, ordering: .relaxed)
            return try renew()
        }
        return try RegdnsClient(server.url, token: "old", settings: settings)
    }

    @Test("Rejected requests share one renewal, and are repeated")
    func repeated() async throws {
        let client = try client { "new" }
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<20 { group.addTask { _ = try await client.services() } }
        }
        let count = renewals.value.load(ordering: .relaxed)
        #expect(count == 1)
    }

    @Test("A stream of changes is opened again with the new token")
    func stream() async throws {
        let changes = try client { "new" }.changes()
        let error = await #expect(throws: RegdnsError.self) { for try await _ in changes {} }
        #expect(error?.status == 403)
    }

    @Test(
        "A renewal that yields no valid token fails the request",
        arguments: [("old", "status 401"), ("other", "status 401"), ("a\nb", "single line"), ("", "Unavailable")])
    func failed(token: String, reason: String) async throws {
        let client = try client {
            if token.isEmpty { throw Unavailable() }
            return token
        }
        let error = await #expect(throws: RegdnsError.self) { try await client.services() }
        let count = renewals.value.load(ordering: .relaxed)
        #expect(error?.code == .unauthorized && error?.why.contains(reason) == true && count == 1)
    }
}
