import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore
import Synchronization

/// The wait queue behind locks and elections. It uses the same keys as etcd's Go client, so both kinds of lock exclude
/// each other.
///
/// A queue is the set of keys under one name, each attached to its waiter's lease. The key that was created first holds
/// the lock. The others wait until all earlier keys are deleted.
final class KeyQueue: Sendable {
    let kv: KVService
    private let lease: LeaseService
    private let removals: KeyDeletionWaiter
    /// The number of calls waiting on each key. A client that retries before its first call has ended keeps its
    /// position.
    private let waiting = Mutex<[Data: Int]>([:])

    /// The TTL of the lease granted to a caller that does not supply one.
    private static let leaseSeconds: Int64 = 60

    init(kv: KVService, lease: LeaseService, watch: WatchService) {
        self.kv = kv
        self.lease = lease
        removals = KeyDeletionWaiter(context: kv.context, watch: watch)
    }

    /// A position in a queue.
    struct Ticket: Sendable {
        let queue: Data
        let key: Data
        let lease: Int64
        /// Distinguishes this position from a later one with the same lease.
        let createRevision: Int64
        /// The response header from when the position was taken.
        let header: EtcdResponseHeader
        /// The key's value if the lease was already in the queue, or nil for a new position.
        let oldValue: Data?
    }

    /// Returns the key of a lease in a queue.
    static func key(of lease: Int64, in queue: Data) -> Data { start(of: queue) + Data(String(lease, radix: 16).utf8) }

    private static func start(of queue: Data) -> Data { queue + Data("/".utf8) }

    /// Returns the range of all keys in a queue.
    static func keys(of queue: Data) -> KeyRange { KeyRange(prefix: Array(start(of: queue))) }

    // MARK: Joining and leaving

    /// Joins the end of the queue, or returns the lease's existing position.
    ///
    /// - Parameter lease: The lease ID, or 0 to grant a new lease.
    func enter(_ queue: Data, lease: Int64, value: Data = Data()) throws(GRPCStatus) -> Ticket {
        let lease = lease == 0 ? try grantLease() : lease
        let key = Self.key(of: lease, in: queue)
        var put = EtcdPutRequest()
        put.key = key
        put.value = value
        put.lease = lease
        var get = EtcdRangeRequest()
        get.key = key
        let request = EtcdTxnRequest.when(key, wasCreatedAt: 0, .requestPut(put), otherwise: .requestRange(get))
        let result = waiting.withLock { waiting -> Result<EtcdTxnResponse, GRPCStatus> in
            do throws(GRPCStatus) {
                let response = try kv.txn(request)
                waiting[key, default: 0] += 1
                return .success(response)
            } catch {
                return .failure(error)
            }
        }
        let response = try result.get()
        let old = response.succeeded ? nil : response.responses.first?.responseRange.kvs.first
        return Ticket(
            queue: queue, key: key, lease: lease, createRevision: old?.createRevision ?? response.header.revision,
            header: response.header, oldValue: old?.value)
    }

    private func grantLease() throws(GRPCStatus) -> Int64 {
        var request = EtcdLeaseGrantRequest()
        request.ttl = Self.leaseSeconds
        return try lease.grant(request).id
    }

    /// Waits until `ticket` is first in its queue. Leaves the queue on failure or cancellation.
    ///
    /// - Returns: The header of the read that found it first.
    func waitUntilFirst(of ticket: Ticket) async throws(GRPCStatus) -> EtcdResponseHeader {
        do throws(GRPCStatus) {
            let header = try await wait(at: ticket)
            // The client would never learn that it holds the lock, and the others would wait for it.
            if Task.isCancelled { throw GRPCStatus(.cancelled, "context canceled") }
            // The lock is now held, so another call that ends must not release it.
            waiting.withLock { $0[ticket.key] = nil }
            return header
        } catch {
            try leave(ticket)
            throw error
        }
    }

    private func wait(at ticket: Ticket) async throws(GRPCStatus) -> EtcdResponseHeader {
        // If the key were not durable, another client could get the lock after a restart.
        try await kv.context.settle()
        var ticketRequest = EtcdRangeRequest()
        ticketRequest.key = ticket.key
        while true {
            // Read the predecessor before our own key. No new key can get ahead of ours.
            let predecessors = try lastBefore(ticket)
            let ownKey = try kv.range(ticketRequest)
            guard ownKey.kvs.first?.createRevision == ticket.createRevision else { throw .sessionExpired }
            guard let last = predecessors.kvs.first else { return ownKey.header }
            try await removals.wait(for: [last.key, ticket.key], after: predecessors.header.revision)
        }
    }

    /// Reads the key directly ahead of `ticket` in its queue. The response has no keys if the ticket is first.
    private func lastBefore(_ ticket: Ticket) throws(GRPCStatus) -> EtcdRangeResponse {
        var request = EtcdRangeRequest(Self.keys(of: ticket.queue))
        request.maxCreateRevision = ticket.createRevision - 1
        request.sortTarget = .create
        request.sortOrder = .descend
        request.limit = 1
        request.keysOnly = true
        return try kv.range(request)
    }

    /// Leaves the queue, unless another call of the same client is still waiting on the key or has acquired the lock.
    func leave(_ ticket: Ticket) throws(GRPCStatus) {
        let result = waiting.withLock { waiting -> Result<Void, GRPCStatus> in
            guard let count = waiting[ticket.key] else { return .success(()) }
            waiting[ticket.key] = count > 1 ? count - 1 : nil
            guard count == 1 else { return .success(()) }
            do throws(GRPCStatus) {
                // An existing position with no predecessor already held the lock before this call.
                if ticket.oldValue != nil, try lastBefore(ticket).kvs.isEmpty { return .success(()) }
                var delete = EtcdDeleteRangeRequest()
                delete.key = ticket.key
                _ = try kv.txn(.when(ticket.key, wasCreatedAt: ticket.createRevision, .requestDeleteRange(delete)))
                return .success(())
            } catch {
                return .failure(error)
            }
        }
        try result.get()
    }

    /// Returns the first key in the queue, and the header of that read.
    func first(of queue: Data) throws(GRPCStatus) -> (EtcdKeyValue?, EtcdResponseHeader) {
        var request = EtcdRangeRequest(Self.keys(of: queue))
        request.sortTarget = .create
        request.sortOrder = .ascend
        request.limit = 1
        let response = try kv.range(request)
        return (response.kvs.first, response.header)
    }
}

extension EtcdTxnRequest {
    /// Returns a transaction that runs `operation` if `key` was created at `revision`. Revision 0 requires the key to
    /// be absent.
    static func when(
        _ key: Data, wasCreatedAt revision: Int64, _ operation: EtcdRequestOp.OneOf_Request,
        otherwise: EtcdRequestOp.OneOf_Request? = nil
    ) -> EtcdTxnRequest {
        var compare = EtcdCompare()
        compare.key = key
        compare.target = .create
        compare.createRevision = revision
        func operations(_ request: EtcdRequestOp.OneOf_Request?) -> [EtcdRequestOp] {
            guard let request else { return [] }
            var operation = EtcdRequestOp()
            operation.request = request
            return [operation]
        }
        var request = EtcdTxnRequest()
        request.compare = [compare]
        request.success = operations(operation)
        request.failure = operations(otherwise)
        return request
    }
}

extension EtcdRangeRequest {
    init(_ keys: KeyRange) {
        self.init()
        key = Data(keys.lower)
        // A single zero byte means that the range has no upper bound.
        rangeEnd = Data(keys.upper ?? [0])
    }
}

extension GRPCStatus {
    fileprivate static let sessionExpired = GRPCStatus(.unknown, "mutex: session is expired")
}
