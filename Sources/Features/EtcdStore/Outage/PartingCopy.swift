import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// The parting copy of `StoreOutage`. etcd's history has the keys, so the copy is a health record that names a
/// revision.
///
/// A node *claims* the copy before it restores from it, by writing the record again.
struct PartingCopy: Sendable {
    fileprivate struct Record {
        /// In Unix milliseconds.
        let stoppedAt: Int64
        /// The Raft term at that time.
        let term: Int64
        /// The revision of the copy. Until a claim, that is the record's own.
        var claimedRevision: Int64?
    }

    static let name: [UInt8] = Array("stopped".utf8)
    /// The longest lease of an etcd v2 key that is recognized by its ID alone. One in a million of etcd's own IDs fits.
    private static let maxRecognizedSeconds: Int64 = 3_600

    /// The recovery for the node's own mirror.
    let recovery: LeaseRecovery
    let mark: LeaseID

    private var key: [UInt8]? { recovery.keys.remote(RecoveryRecords.namespace, Self.name) }

    func leave() async throws(GRPCStatus) {
        let term = Int64(clamping: try await recovery.timeToLive(of: mark).header.raftTerm)
        try await write(Record(stoppedAt: recovery.clock.unixMilliseconds(), term: term).value, ifRevision: nil)
    }

    /// The revision of the record in the mirror, if there is one.
    var mirroredRevision: Int64? {
        recovery.registry.entry(namespace: RecoveryRecords.namespace, key: Self.name)?.modRevision
    }

    func discard(revision: Int64) async throws(GRPCStatus) { try await write(nil, ifRevision: revision) }

    /// Returns a recovery whose registry has the leased keys as of the last stop, and their revision. Returns nil if
    /// the stop was short, there is no copy, or a node that does not renew the contact mark has served since.
    func claim(afterIdle idle: Int64) async throws(GRPCStatus) -> (recovery: LeaseRecovery, revision: Int64)? {
        guard let (record, modRevision, term) = try await read() else { return nil }
        // A new leader has restarted the mark, so only the clocks can tell.
        let age: Int64 = term == record.term ? idle : max(idle, recovery.clock.unixMilliseconds() - record.stoppedAt)
        guard (StoreOutage.minMilliseconds...StoreOutage.markMilliseconds).contains(age) else { return nil }
        let revision: Int64 = record.claimedRevision ?? modRevision
        var copy: LeaseRecovery
        do throws(GRPCStatus) {
            copy = try await load(revision: revision)
        } catch  where error.code == .outOfRange {
            return nil
        }
        // Another node renews the leases too, but only after its claim.
        if try await wereRenewed(copy.heartbeatLeases(), within: idle), try await read()?.0.claimedRevision == nil {
            return nil
        }
        if record.claimedRevision == nil {
            let claimed = Record(stoppedAt: record.stoppedAt, term: record.term, claimedRevision: revision)
            try await write(claimed.value, ifRevision: modRevision)
        }
        // A longer lease had time left if its client was alive, and may have ended through a node without the mark.
        copy.maxRestoredSeconds = age * 3 / 1_000
        return (copy, revision)
    }

    /// Returns a recovery with a registry of its own, which has only the leased keys of a revision.
    func load(revision: Int64) async throws(GRPCStatus) -> LeaseRecovery {
        let own: Registry = recovery.registry
        var copy: LeaseRecovery = recovery
        copy.registry = Registry(
            layout: own.layout, node: own.node, origin: 1, limits: own.limits, clock: recovery.clock, isMirror: true)
        let mirror = ClusterMirror(registry: copy.registry, keys: recovery.keys)
        let values: [MirroredValue] = try await recovery.leasedValues(revision: revision)
        for lease in mirror.replace(values, revision: revision, restarts: true).newLeases {
            guard let seconds = lease.encodedSeconds, seconds <= Self.maxRecognizedSeconds else { continue }
            // The deadline is unknown. With no time left, an ended lease counts as expired instead of revoked.
            copy.registry.setMirroredLease(lease, seconds: 0, of: seconds, age: 0)
        }
        return copy
    }

    private func wereRenewed(_ leases: [LeaseID], within idle: Int64) async throws(GRPCStatus) -> Bool {
        try await recovery.sample(leases).contains { left in
            left.ttl > 0 && left.grantedTtl &- left.ttl < (idle - StoreOutage.pollMilliseconds) / 1_000
        }
    }

    /// Returns the record with the cluster's current Raft term.
    private func read() async throws(GRPCStatus) -> (Record, modRevision: Int64, term: Int64)? {
        guard let key else { return nil }
        let response: EtcdRangeResponse = try await recovery.read(key)
        guard let pair = response.kvs.first, let record = Record(pair.value) else { return nil }
        return (record, pair.modRevision, Int64(clamping: response.header.raftTerm))
    }

    /// Writes the record, or deletes it if `value` is nil.
    private func write(_ value: Data?, ifRevision revision: Int64?) async throws(GRPCStatus) {
        guard let key else { return }
        var operation = EtcdRequestOp()
        if let value {
            operation.requestPut.key = Data(key)
            operation.requestPut.value = value
            operation.requestPut.lease = mark.rawValue
        } else {
            operation.requestDeleteRange.key = Data(key)
        }
        var request = EtcdTxnRequest()
        request.compare = revision.map { [WritePlan.compare(key, $0)] } ?? []
        request.success = [operation]
        let _: EtcdTxnResponse = try await recovery.connection.call(
            "/etcdserverpb.KV/Txn", request, timeout: recovery.deadline)
    }
}

extension PartingCopy.Record {
    /// The fields in decimal, separated by spaces.
    fileprivate var value: Data {
        Data([stoppedAt, term, claimedRevision].compactMap { $0?.description }.joined(separator: " ").utf8)
    }

    fileprivate init?(_ value: Data) {
        let fields: [Int64] = String(decoding: value, as: UTF8.self).split(separator: " ").map { Int64($0) ?? -1 }
        guard fields.count >= 2, fields.allSatisfy({ $0 >= 0 }) else { return nil }
        self.init(stoppedAt: fields[0], term: fields[1], claimedRevision: fields.dropFirst(2).first)
    }
}
