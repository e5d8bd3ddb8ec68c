import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// The two health records with which nodes coordinate a recovery. Both are attached to the contact mark.
///
/// The *claim* makes other nodes wait instead of repeating the work. It is only advice, and releases up to 0.4.0 ignore
/// it. The *fence* is written by the first node to finish, before it accepts deletes. That makes the remaining
/// transactions of all others fail, and tells them to list the keys.
struct RecoveryRecords: Sendable {
    struct Snapshot {
        /// 0 if the record does not exist.
        let fenceRevision: Int64
        let claimRevision: Int64
        let isOwnClaim: Bool
        let header: EtcdResponseHeader

        /// Whether a recovery has begun and not finished.
        var isClaimed: Bool { claimRevision > fenceRevision }
    }

    static let namespace: Namespace = Namespace.default.with(.health)
    static let fenceName: [UInt8] = Array("recovery".utf8)
    static let claimName: [UInt8] = Array("recovering".utf8)

    let fenceKey: [UInt8]
    private let claimKey: [UInt8]
    private let recovery: LeaseRecovery
    private let mark: LeaseID
    /// The value of this node's claims.
    private let token: Data = Data(String(UInt64.random(in: 0...UInt64.max), radix: 16).utf8)

    /// Returns nil if the store has no range for health records.
    init?(recovery: LeaseRecovery, mark: LeaseID) {
        guard let fenceKey = recovery.keys.remote(Self.namespace, Self.fenceName),
            let claimKey = recovery.keys.remote(Self.namespace, Self.claimName)
        else { return nil }
        self.fenceKey = fenceKey
        self.claimKey = claimKey
        self.recovery = recovery
        self.mark = mark
    }

    func read() async throws(GRPCStatus) -> Snapshot {
        // The node that finishes removes the claim as it writes the fence, so read the fence last.
        let claim: EtcdKeyValue? = try await recovery.read(claimKey).kvs.first
        let fence: EtcdRangeResponse = try await recovery.read(fenceKey)
        return Snapshot(
            fenceRevision: fence.kvs.first?.modRevision ?? 0, claimRevision: claim?.modRevision ?? 0,
            isOwnClaim: claim?.value == token, header: fence.header)
    }

    /// Returns false if another node was faster. A cluster that refuses the claim may still renew leases.
    func claim(after seen: Snapshot) async throws(GRPCStatus) -> Bool {
        var request = EtcdTxnRequest()
        request.compare = [
            WritePlan.compare(claimKey, seen.claimRevision), WritePlan.compare(fenceKey, seen.fenceRevision),
        ]
        request.success = [put(claimKey, token)]
        return try await recovery.transact(request)?.succeeded ?? true
    }

    /// Shows the other nodes that this one is still at work.
    func refreshClaim() async throws(GRPCStatus) {
        var request = EtcdTxnRequest()
        request.compare = [isOwnClaim]
        request.success = [put(claimKey, token)]
        _ = try await recovery.transact(request)
    }

    /// Removes a claim that its node has abandoned.
    func discardClaim(in seen: Snapshot) async throws(GRPCStatus) {
        var request = EtcdTxnRequest()
        request.compare = [WritePlan.compare(claimKey, seen.claimRevision)]
        request.success = [claimRemoval]
        _ = try await recovery.transact(request)
    }

    /// Ends a recovery that has written no key. Returns false if another node has taken it over, and may write some.
    func releaseClaim() async throws(GRPCStatus) -> Bool {
        var request = EtcdTxnRequest()
        request.compare = [isOwnClaim]
        request.success = [claimRemoval]
        request.failure = [WritePlan.rangeOperation(claimKey)]
        return try await recovery.transact(request)?.responses.first?.responseRange.kvs.isEmpty ?? true
    }

    /// Ends a recovery, unless another node has. Returns the fence's revision, or nil if the cluster refuses it.
    func writeFence(after seen: Snapshot) async throws(GRPCStatus) -> Int64? {
        var request = EtcdTxnRequest()
        request.compare = [WritePlan.compare(fenceKey, seen.fenceRevision)]
        request.success = [put(fenceKey, Data()), claimRemoval]
        request.failure = [WritePlan.rangeOperation(fenceKey)]
        guard let response = try await recovery.transact(request) else { return nil }
        return response.succeeded
            ? response.header.revision : response.responses.first?.responseRange.kvs.first?.modRevision
    }

    private var isOwnClaim: EtcdCompare {
        var compare = EtcdCompare()
        compare.key = Data(claimKey)
        compare.target = .value
        compare.value = token
        return compare
    }

    private var claimRemoval: EtcdRequestOp {
        var operation = EtcdRequestOp()
        operation.requestDeleteRange.key = Data(claimKey)
        return operation
    }

    private func put(_ key: [UInt8], _ value: Data) -> EtcdRequestOp {
        var operation = EtcdRequestOp()
        operation.requestPut.key = Data(key)
        operation.requestPut.value = value
        operation.requestPut.lease = mark.rawValue
        return operation
    }
}
