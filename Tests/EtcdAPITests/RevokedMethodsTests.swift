import APISupport
import GRPC
import NIOCore
import NIOEmbedded
import RegistryStore
import Testing

@testable import EtcdAPI

/// Tests that no v3 method keeps waiting or streaming for a token that was revoked after it had been accepted. The
/// gateway calls the same methods.
@Suite(.timeLimit(.minutes(1)))
struct RevokedMethodsTests {
    private struct Gate: EtcdAuthenticator {
        let openRequests: OpenRequests? = OpenRequests(now: { 0 }, validity: { _ in .revoked })

        func admit(token: String?) -> EtcdAdmission { .admitted(.operator) }
        func isOperator(peer: String, field: (_ name: String) -> String?) -> Bool { false }
        func admit(user: String, password: String) async -> EtcdAdmission { .refused }
        func openSession(user: String, password: String) async -> EtcdSession { .refused }
    }

    @Test("Every method that runs in a task or streams fails with Unauthenticated")
    func allMethods() async throws {
        let gate = Gate()
        let handler = EtcdHTTPHandler(keyspace: try EtcdFixture().keyspace, authenticator: gate)
        var finished: Set<String> = []
        for (path, method) in handler.routes.methods where path != "/etcdserverpb.Auth/Authenticate" {
            let call = GRPCCall(path: path, metadata: [("token", "revoked")])
            let status: GRPCStatus?
            switch method {
            case .immediate: continue
            case .immediateOrLater(let handle):
                guard case .later(let wait)? = try? handle(ByteBuffer(), call) else { continue }
                status = await #expect(throws: GRPCStatus.self) { try await wait() }
            case .unary(let handle):
                status = await #expect(throws: GRPCStatus.self) { try await handle(ByteBuffer(), call) }
            case .streaming(let open):
                let stream = FakeStream(loop: EmbeddedEventLoop())
                let handler = try open(stream, call)
                stream.loop.run()
                status = stream.status
                handler.closed()
            }
            #expect(status?.code == .unauthenticated, "\(path)")
            finished.insert(path)
        }
        #expect(finished.isSuperset(of: ["/etcdserverpb.Watch/Watch", "/v3lockpb.Lock/Lock"]))
        #expect(gate.openRequests?.counts.open == 0)
    }
}
