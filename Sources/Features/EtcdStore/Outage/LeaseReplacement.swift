import Basics
import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// Puts the keys of one instance or TTL check on a new lease of the same length.
struct LeaseReplacement: Sendable {
    enum Keys: Sendable {
        /// The cluster had them when it was last read, and may let them expire before the transaction.
        case stored([MirroredValue])
        /// The cluster has let them expire.
        case expired([Entry])
        /// The mirror is in sync, so they must be unchanged.
        case mirrored([Entry])
    }

    let lease: LeaseID
    let keys: Keys
    /// False if clients know the lease by its ID, so that no other instance may share it.
    var isShareable: Bool = false

    /// etcd subtracts this from the 128 operations of each nested transaction, which leaves room for all aliases.
    static let maxPerTransaction: Int = 32

    /// Returns a nested transaction that writes the keys, unless someone else has written one of them.
    fileprivate func operation(as granted: LeaseID, of recovery: LeaseRecovery) -> EtcdRequestOp {
        var request = EtcdTxnRequest()
        func put(_ key: [UInt8], _ value: [UInt8]) {
            var operation = EtcdRequestOp()
            operation.requestPut.key = Data(key)
            operation.requestPut.value = Data(value)
            operation.requestPut.lease = granted.rawValue
            request.success.append(operation)
        }
        switch keys {
        case .stored(let pairs):
            for pair in pairs {
                put(pair.key, pair.value)
                // This also holds if etcd revokes the old lease first, because a missing key has revision 0.
                var compare: EtcdCompare = WritePlan.compare(pair.key, pair.modRevision &+ 1)
                compare.result = .less
                request.compare.append(compare)
            }
        case .expired(let entries):
            for entry in entries {
                let key: [UInt8] = recovery.keys.remote(entry)
                put(key, recovery.registry.value(of: entry))
                let other: [UInt8]? = InstanceKeys(of: entry, recovery.registry.layout)?.other(than: entry.key)
                request.compare += [key, other].compactMap { $0.map { WritePlan.compare($0, 0) } }
            }
        case .mirrored(let entries):
            for entry in entries {
                put(recovery.keys.remote(entry), recovery.registry.value(of: entry))
                request.compare.append(WritePlan.compare(recovery.keys.remote(entry), entry.modRevision))
            }
        }
        var operation = EtcdRequestOp()
        operation.requestTxn = request
        return operation
    }
}

extension LeaseRecovery {
    struct Replaced: Sendable {
        /// The new lease of each replacement, in their order. Nil for those that did not happen.
        var leases: [LeaseID?]
        /// The cluster's revision afterwards, or 0 if it has run no transaction.
        var revision: Int64 = 0
        /// Whether the fence has stopped them.
        var isSuperseded: Bool = false
        /// Whether the cluster has rejected one, as it does if the new lease has ended already.
        var hasRejections: Bool = false
    }

    /// Grants the new leases of up to `maxPerTransaction` replacements, and writes their keys. A new lease that gets no
    /// keys expires.
    ///
    /// - Parameter sharing: Whether those of one length get a temporary lease together (see `TemporaryLeases`).
    func replace(
        _ batch: [LeaseReplacement], sharing: Bool = false, if fence: EtcdCompare? = nil
    ) async throws(GRPCStatus) -> Replaced {
        let groups: [Int64: [Int]] = Dictionary(grouping: batch.indices) { index in
            sharing && batch[index].isShareable ? batch[index].lease.encodedSeconds ?? 1 : -Int64(index)
        }
        let grants: [[(index: Int, lease: LeaseID)]] = try await concurrently(Array(groups.values)) {
            (group) async throws(GRPCStatus) in
            let lease: LeaseID = try await grant(replacing: batch[group[0]].lease)
            return group.map { ($0, lease) }
        }
        var result = Replaced(leases: Array(repeating: nil, count: batch.count))
        guard !grants.isEmpty else { return result }
        var request = EtcdTxnRequest()
        request.compare = fence.map { [$0] } ?? []
        request.success = grants.joined().map { batch[$0.index].operation(as: $0.lease, of: self) }
        if let response = try await transact(request) {
            for (grant, written) in zip(grants.joined(), response.responses) where written.responseTxn.succeeded {
                result.leases[grant.index] = grant.lease
            }
            result.revision = response.header.revision
            result.isSuperseded = !response.succeeded
            return result
        }
        guard batch.count > 1 else { return Replaced(leases: [nil], hasRejections: true) }
        // The values may be too large for one request.
        result.leases = []
        for half in batch.batches(of: (batch.count + 1) / 2) {
            let part: Replaced = try await replace(half, sharing: sharing, if: fence)
            result.leases += part.leases
            result.revision = max(result.revision, part.revision)
            result.isSuperseded = result.isSuperseded || part.isSuperseded
            result.hasRejections = result.hasRejections || part.hasRejections
        }
        return result
    }

    private func grant(replacing ended: LeaseID) async throws(GRPCStatus) -> LeaseID {
        var request = EtcdLeaseGrantRequest()
        request.ttl = ended.encodedSeconds ?? 1
        request.id = LeaseID.random(encoding: request.ttl).rawValue
        let response: EtcdLeaseGrantResponse = try await connection.call(
            "/etcdserverpb.Lease/LeaseGrant", request, timeout: deadline)
        return LeaseID(response.id)
    }
}
