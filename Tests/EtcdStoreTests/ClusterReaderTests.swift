import GRPC
import Testing

@testable import EtcdStore

@Suite("Reading a key before the cluster is mirrored", .timeLimit(.minutes(1)))
struct ClusterReaderTests {
    private typealias Member = @Sendable () async -> Result<Int, GRPCStatus>

    private static let failure = Result<Int, GRPCStatus>.failure(GRPCStatus(.unavailable, "refused"))

    @Test("The first successful member is enough, even if others hang or fail")
    func first() async {
        let unreachable = Promise<Result<Int, GRPCStatus>>()
        let members: [Member] = [{ await unreachable.wait() }, { Self.failure }, { .success(7) }]
        #expect(await ClusterReader.first(of: members) == .success(7))
        unreachable.fulfil(Self.failure)
    }

    @Test("If no member responds, the error is returned")
    func none() async {
        let members: [Member] = [{ Self.failure }, { Self.failure }]
        #expect(await ClusterReader.first(of: members) == Self.failure)
        let noMembers = await ClusterReader.first(of: [Member]())
        #expect(throws: GRPCStatus.self) { try noMembers.get() }
    }
}
