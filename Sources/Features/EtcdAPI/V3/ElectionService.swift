import EtcdMessages
import FoundationEssentials
import GRPC

/// etcd's `Election` service (etcdserver/api/v3election). The first key in the queue is the leader, and its value is
/// the proclaimed value. `ObserveStream` implements `Observe`.
struct ElectionService: Sendable {
    let queue: KeyQueue
    private var kv: KVService { queue.kv }

    init(queue: KeyQueue) { self.queue = queue }

    /// Waits until the client's lease becomes the leader.
    func campaign(_ request: EtcdCampaignRequest) async throws(GRPCStatus) -> EtcdCampaignResponse {
        let ticket = try queue.enter(request.name, lease: request.lease, value: request.value)
        var leader = EtcdLeaderKey()
        leader.name = request.name
        leader.key = ticket.key
        leader.rev = ticket.createRevision
        leader.lease = ticket.lease
        if let old = ticket.oldValue, old != request.value {
            do throws(GRPCStatus) {
                try proclaim(request.value, as: leader)
            } catch {
                try queue.leave(ticket)
                throw error
            }
        }
        _ = try await queue.waitUntilFirst(of: ticket)
        var response = EtcdCampaignResponse()
        response.header = ticket.header
        response.leader = leader
        return response
    }

    func proclaim(_ request: EtcdProclaimRequest) async throws(GRPCStatus) -> EtcdHeaderResponse {
        guard request.hasLeader else { throw .missingLeader }
        var response = EtcdHeaderResponse()
        response.header = try proclaim(request.value, as: request.leader)
        try await kv.context.settle()
        return response
    }

    @discardableResult
    private func proclaim(_ value: Data, as leader: EtcdLeaderKey) throws(GRPCStatus) -> EtcdResponseHeader {
        var put = EtcdPutRequest()
        put.key = leader.key
        put.value = value
        put.lease = leader.lease
        let response = try kv.txn(.when(leader.key, wasCreatedAt: leader.rev, .requestPut(put)))
        guard response.succeeded else { throw .notLeader }
        return response.header
    }

    func leader(_ request: EtcdLeaderRequest) async throws(GRPCStatus) -> EtcdLeaderResponse {
        let (first, header) = try queue.first(of: request.name)
        guard let first else { throw .noLeaderYet }
        var response = EtcdLeaderResponse()
        response.header = header
        response.kv = first
        return response
    }

    /// Gives up leadership or candidacy. Also succeeds if the caller has neither.
    func resign(_ request: EtcdProclaimRequest) async throws(GRPCStatus) -> EtcdHeaderResponse {
        guard request.hasLeader else { throw .missingLeader }
        var delete = EtcdDeleteRangeRequest()
        delete.key = request.leader.key
        let txn = EtcdTxnRequest.when(
            request.leader.key, wasCreatedAt: request.leader.rev, .requestDeleteRange(delete))
        var response = EtcdHeaderResponse()
        response.header = try kv.txn(txn).header
        try await kv.context.settle()
        return response
    }
}

extension GRPCStatus {
    fileprivate static let missingLeader = GRPCStatus(.unknown, "\"leader\" field must be provided")
    fileprivate static let notLeader = GRPCStatus(.unknown, "election: not leader")
    fileprivate static let noLeaderYet = GRPCStatus(.unknown, "election: no leader")
}
