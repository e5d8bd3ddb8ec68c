import GRPC
import RegistryStore
import Testing

@testable import EtcdStore

/// Tests which cluster errors are temporary and which are permanent.
@Suite("Cluster errors")
struct RefusalTests {
    @Test(
        "Each temporary error has a retry delay",
        arguments: [
            (GRPCStatus(.resourceExhausted, "etcdserver: too many requests"), 1...2, "busy"),
            (GRPCStatus(.resourceExhausted, "too many pending lease renewals (limit 65536)"), 1...2, "busy"),
            (GRPCStatus(.resourceExhausted, "10000 calls are under way on a connection"), 1...2, "busy"),
            (GRPCStatus(.resourceExhausted, "etcdserver: mvcc: database space exceeded"), 30...30, "out of space"),
            (GRPCStatus(.permissionDenied, "etcdserver: permission denied"), 30...30, "denied the write"),
            (GRPCStatus(.unavailable, "etcdserver: no leader"), 1...2, "cannot write to"),
            (GRPCStatus(.unknown, "context deadline exceeded"), 1...2, "may or may not"),
        ])
    func retry(status: GRPCStatus, seconds: ClosedRange<Int>, words: String) {
        guard case .unavailable(let reason, let retry) = RegistryError(status) else {
            Issue.record("\(RegistryError(status))")
            return
        }
        #expect(seconds.contains(retry))
        #expect(reason.contains(words) && reason.contains(status.message))
    }

    @Test(
        "A request that is too large is a permanent error",
        arguments: [
            GRPCStatus(.invalidArgument, "etcdserver: request is too large"),
            GRPCStatus(.resourceExhausted, "grpc: received message larger than max (2097200 vs. 2097152)"),
        ])
    func tooLarge(status: GRPCStatus) {
        guard case .limitExceeded = RegistryError(status) else {
            Issue.record("\(RegistryError(status))")
            return
        }
    }
}
