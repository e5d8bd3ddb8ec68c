import DNSWire
import NIOCore
import RegistryStore
import Testing

@testable import DNSForwarder
@testable import DNSServer

/// A server as clients see it: the view's responses plus the forwarder.
struct ResolverHarness: Sendable {
    let server: ViewHarness
    private let deferred: DeferredAnswers

    /// Runs `body` with a server that allows recursion for loopback clients.
    static func run(_ forwarder: Forwarder, _ body: (ResolverHarness) async throws -> Void) async throws {
        let server = try ViewHarness { $0.forwards = true }
        let deferred = DeferredAnswers(
            view: server.view, engine: try server.anotherReader().engine, slowQueries: try server.slowQueries(),
            forwarder: forwarder, stubs: nil,
            allowed: [try #require(IPNetwork(octets: [127, 0, 0, 0], prefixLength: 8))], clock: .system,
            udpSizes: UDPSizes())
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await deferred.run() }
            try await body(ResolverHarness(server: server, deferred: deferred))
            deferred.stop()
        }
    }

    func sendQuery(_ query: ClientQuery, from client: [UInt8] = [127, 0, 0, 1]) async throws -> Message {
        let bytes = try query.bytes
        let engine = server.engine
        engine.value.enter(now: server.time.milliseconds, unixSeconds: 1_700_000_000)
        let outcome = engine.answer(bytes, transport: .udp, client: IPAddress(octets: client))
        engine.value.leave()
        guard case .deferred(let deferral) = outcome else { return try Message(reading: outcome.bytes) }
        let reply = await withCheckedContinuation { continuation in
            deferred.submit(
                DeferredQuery(
                    bytes: bytes, deferral: deferral, transport: .udp,
                    path: .tcp(MessageEndpoints(client: IPAddress(octets: client))) {
                        continuation.resume(returning: $0)
                    }))
        }
        return try Message(reading: reply)
    }
}
