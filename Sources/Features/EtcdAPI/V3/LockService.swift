import EtcdMessages
import GRPC

/// etcd's `Lock` service (etcdserver/api/v3lock), for clients that do not implement locking themselves. It shares its
/// queues with the Go client's locks.
struct LockService: Sendable {
    let queue: KeyQueue

    /// Waits until the client's lease holds the lock, and returns the key to unlock.
    func lock(_ request: EtcdLockRequest) async throws(GRPCStatus) -> EtcdLockResponse {
        let ticket = try queue.enter(request.name, lease: request.lease)
        var response = EtcdLockResponse()
        response.header = try await queue.waitUntilFirst(of: ticket)
        response.key = ticket.key
        return response
    }

    func unlock(_ request: EtcdKeyRequest) async throws(GRPCStatus) -> EtcdHeaderResponse {
        var delete = EtcdDeleteRangeRequest()
        delete.key = request.key
        var response = EtcdHeaderResponse()
        response.header = try queue.kv.deleteRange(delete).header
        try await queue.kv.context.settle()
        return response
    }
}
