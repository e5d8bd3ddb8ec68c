import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// Restarts the leases that regdns granted for heartbeats after an outage, and writes back the keys of those that ran
/// out. It never touches a lease that a client was granted, or that of a session.
///
/// Several nodes may do this concurrently. The first to finish writes the *fence* key before it accepts deletes, which
/// makes the remaining transactions of the others fail.
struct LeaseRecovery: Sendable {
    /// A key that no later recovery may be based on an earlier state of.
    struct Fence: Sendable {
        static let namespace = Namespace.default.with(.health)
        static let name: [UInt8] = Array("recovery".utf8)

        let key: [UInt8]
        let modRevision: Int64
    }

    /// The mirrored leases, by whether they have outlasted the outage.
    struct Leases {
        var ended: [LeaseID] = []
        /// The monotonic time of each one's last renewal.
        var running: [LeaseID: Int64] = [:]
    }

    /// The leases that a restore keeps alive.
    private struct Renewals {
        /// The monotonic time of each one's last renewal.
        var times: [LeaseID: Int64]
        var checkedAt: Int64
    }

    var registry: Registry
    let keys: ClusterKeyMapping
    let connection: ClusterConnection
    let keepAlives: KeepAlivePool
    let clock: RegistryClock
    let deadline: Duration
    /// Ended leases that are longer than this stay ended.
    var maxRestoredSeconds: Int64 = .max

    static let concurrency: Int = 64
    /// etcd subtracts this from the 128 operations of each nested transaction, which leaves room for all aliases.
    private static let leasesPerTransaction: Int = 32
    private static let keepAliveMilliseconds: Int64 = 500

    /// Renews the mirrored leases. Returns none if a lease has outlasted its own length, because a node that does not
    /// renew the contact mark has then been serving.
    func extend(afterIdle idle: Int64) async throws(GRPCStatus) -> Leases {
        var leases = Leases()
        for batch in batches(of: heartbeatLeases()) {
            for (lease, seconds) in try await renew(batch) {
                if seconds <= 0 {
                    if mayHaveExpired(lease) { leases.ended.append(lease) }
                } else if seconds < (idle - StoreOutage.slackMilliseconds) / 1_000 {
                    return Leases()
                } else {
                    leases.running[lease] = clock.monotonicMilliseconds()
                }
            }
        }
        return leases
    }

    /// Returns whether an ended lease is short enough to restore and was due to expire by now, plus one call's timeout.
    /// One that ended earlier was revoked, because its instance was deleted or replaced.
    private func mayHaveExpired(_ ended: LeaseID) -> Bool {
        ended.encodedSeconds ?? 0 <= maxRestoredSeconds
            && registry.knownDeadline(of: ended) <= clock.unixMilliseconds() + deadline.milliseconds
    }

    /// Writes the mirrored keys of each ended lease again, with a new lease. Returns the number of leases.
    func restore(_ leases: Leases, unless fence: Fence) async throws(GRPCStatus) -> Int {
        var renewals = Renewals(times: leases.running, checkedAt: clock.monotonicMilliseconds())
        var count = 0
        for batch in batches(of: leases.ended, size: Self.leasesPerTransaction) {
            let missing: [LeaseID] = try await missing(among: batch, &renewals)
            try await keepAlive(&renewals)
            let grantedAt = clock.monotonicMilliseconds()
            // A new lease that gets no keys expires.
            let grants = try await concurrently(missing) { (lease) async throws(GRPCStatus) in
                try await grant(replacing: lease)
            }
            try await keepAlive(&renewals)
            guard let restored = try await write(grants, unless: fence) else { break }
            count += restored.count
            for lease in restored { renewals.times[lease] = grantedAt }
            try await keepAlive(&renewals)
        }
        return count
    }

    /// Renews the leases that have used a third of their length, because clients cannot do so until the recovery ends.
    private func keepAlive(_ renewals: inout Renewals) async throws(GRPCStatus) {
        let now = clock.monotonicMilliseconds()
        // Each pass visits every lease.
        guard now - renewals.checkedAt >= Self.keepAliveMilliseconds else { return }
        let due = renewals.times.filter { lease, time in (now - time) * 3 >= (lease.encodedSeconds ?? 0) * 1_000 }
        for batch in batches(of: due.sorted { $0.value < $1.value }.map(\.key)) {
            let sentAt = clock.monotonicMilliseconds()
            for (lease, _) in try await renew(batch) { renewals.times[lease] = sentAt }
        }
        renewals.checkedAt = clock.monotonicMilliseconds()
    }

    /// Returns each lease's length in seconds, or 0 if it has ended.
    private func renew(_ leases: [LeaseID]) async throws(GRPCStatus) -> [(lease: LeaseID, value: Int64)] {
        try await concurrently(leases) { (lease) async throws(GRPCStatus) in
            try await keepAlives.renew(lease, until: clock.monotonicMilliseconds() + deadline.milliseconds)
        }
    }

    func read(_ key: [UInt8]) async throws(GRPCStatus) -> EtcdRangeResponse {
        var request = EtcdRangeRequest()
        request.key = Data(key)
        return try await connection.call("/etcdserverpb.KV/Range", request, timeout: deadline)
    }

    func timeToLive(of lease: LeaseID) async throws(GRPCStatus) -> EtcdLeaseTimeToLiveResponse {
        var request = EtcdLeaseTimeToLiveRequest()
        request.id = lease.rawValue
        return try await connection.call("/etcdserverpb.Lease/LeaseTimeToLive", request, timeout: deadline)
    }

    func heartbeatLeases() -> [LeaseID] {
        var leases: Set<LeaseID> = []
        for namespace in registry.namespaces() {
            for entry in registry.range(namespace: namespace, lower: [], upper: nil).entries {
                guard let lease = entry.lease, registry.awaitsHeartbeats(entry), let seconds = lease.encodedSeconds,
                    entry.namespace != Fence.namespace || ![Fence.name, PartingCopy.name].contains(entry.key)
                else { continue }
                // A value that an etcd client wrote has a lease of regdns only if it came through the v2 API.
                let isRaw = entry.isVisibleInstance && entry.storedValue != nil
                if !isRaw || registry.lease(lease)?.lengthMilliseconds == seconds * 1_000 { leases.insert(lease) }
            }
        }
        // The order of a set differs between nodes, so they share the work.
        return Array(leases)
    }

    /// Omits the leases whose keys have already been restored, which saves a grant for each. Their replacements are
    /// kept alive from now on, because the recovery that granted them may have been interrupted.
    private func missing(among leases: [LeaseID], _ renewals: inout Renewals) async throws(GRPCStatus) -> [LeaseID] {
        let probes = leases.compactMap { lease in registry.keys(of: lease).first.map { (lease, keys.remote($0)) } }
        var request = EtcdTxnRequest()
        request.success = probes.map { WritePlan.rangeOperation($1) }
        guard let response = try await transact(request) else { return leases }
        var missing: [LeaseID] = []
        var replaced: [LeaseID: LeaseID] = [:]
        for ((ended, _), found) in zip(probes, response.responses) {
            let current: LeaseID = found.responseRange.kvs.first.map { LeaseID($0.lease) } ?? ended
            if current == ended {
                missing.append(ended)
            } else if current.encodedSeconds == ended.encodedSeconds {
                replaced[current] = ended
            }
        }
        let sentAt = clock.monotonicMilliseconds()
        for (lease, seconds) in try await renew(Array(replaced.keys)) {
            if seconds > 0 {
                renewals.times[lease] = sentAt
            } else if let ended = replaced[lease] {
                missing.append(ended)
            }
        }
        return missing
    }

    private func grant(replacing ended: LeaseID) async throws(GRPCStatus) -> LeaseID {
        var request = EtcdLeaseGrantRequest()
        request.ttl = ended.encodedSeconds ?? 1
        request.id = LeaseID.random(encoding: request.ttl).rawValue
        let response: EtcdLeaseGrantResponse = try await connection.call(
            "/etcdserverpb.Lease/LeaseGrant", request, timeout: deadline)
        return LeaseID(response.id)
    }

    /// Returns the new leases that got their keys, or nil if another node has finished the recovery.
    ///
    /// - Parameter grants: Each ended lease with its replacement.
    private func write(
        _ grants: [(lease: LeaseID, value: LeaseID)], unless fence: Fence
    ) async throws(GRPCStatus) -> [LeaseID]? {
        var request = EtcdTxnRequest()
        request.compare = [WritePlan.compare(fence.key, fence.modRevision)]
        request.success = grants.map { operation(restoring: $0.lease, as: $0.value) }
        if let response = try await transact(request) {
            guard response.succeeded else { return nil }
            return zip(grants, response.responses).compactMap { $1.responseTxn.succeeded ? $0.value : nil }
        }
        // The values may be too large for one request.
        var restored: [LeaseID] = []
        for grant in grants where grants.count > 1 {
            guard let leases = try await write([grant], unless: fence) else { return nil }
            restored += leases
        }
        return restored
    }

    /// Returns a nested transaction that writes the mirrored keys of a lease, unless one of them exists.
    private func operation(restoring ended: LeaseID, as granted: LeaseID) -> EtcdRequestOp {
        var request = EtcdTxnRequest()
        for entry in registry.keys(of: ended) {
            var operation = EtcdRequestOp()
            operation.requestPut.key = Data(keys.remote(entry))
            operation.requestPut.value = Data(registry.value(of: entry))
            operation.requestPut.lease = granted.rawValue
            request.success.append(operation)
            let other: [UInt8]? = InstanceKeys(of: entry, registry.layout)?.other(than: entry.key)
            request.compare += [keys.remote(entry), other].compactMap { $0.map { WritePlan.compare($0, 0) } }
        }
        var operation = EtcdRequestOp()
        operation.requestTxn = request
        return operation
    }

    /// Returns nil if the cluster rejects the transaction.
    private func transact(_ request: EtcdTxnRequest) async throws(GRPCStatus) -> EtcdTxnResponse? {
        do throws(GRPCStatus) {
            let response: EtcdTxnResponse = try await connection.call(
                "/etcdserverpb.KV/Txn", request, timeout: deadline)
            return response
        } catch  where !error.meansNoResponse {
            return nil
        }
    }

    private func batches(of leases: [LeaseID], size: Int = concurrency) -> [[LeaseID]] {
        stride(from: 0, to: leases.count, by: size).map { Array(leases.dropFirst($0).prefix(size)) }
    }

    /// Omits the leases for which the cluster rejects the call, and throws if it does not respond.
    func concurrently<Value: Sendable>(
        _ leases: [LeaseID], _ body: @escaping @Sendable (LeaseID) async throws(GRPCStatus) -> Value
    ) async throws(GRPCStatus) -> [(lease: LeaseID, value: Value)] {
        let results = await withTaskGroup(of: (LeaseID, Result<Value, GRPCStatus>).self) { group in
            for lease in leases {
                group.addTask {
                    do throws(GRPCStatus) {
                        let value = try await body(lease)
                        return (lease, .success(value))
                    } catch {
                        return (lease, .failure(error))
                    }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        var values: [(lease: LeaseID, value: Value)] = []
        for (lease, result) in results {
            switch result {
            case .success(let value): values.append((lease, value))
            case .failure(let status): if status.meansNoResponse { throw status }
            }
        }
        return values
    }
}

extension LeaseID {
    /// Returns an ID whose low 32 bits are the lease's length, because SkyDNS and CoreDNS before 1.12.4 use those bits
    /// as the DNS TTL. With etcd's own IDs the TTL would be years.
    static func random(encoding seconds: Int64) -> LeaseID {
        LeaseID(Int64.random(in: 1...Int64(Int32.max)) << 32 | min(seconds, Int64(Int32.max)))
    }

    /// The length in seconds, if the ID may come from `random(encoding:)`.
    var encodedSeconds: Int64? {
        let seconds: Int64 = rawValue & 0xffff_ffff
        return rawValue >> 32 > 0 && (1...Int64(Int32.max)).contains(seconds) ? seconds : nil
    }
}

extension GRPCStatus {
    /// Whether the cluster did not process the call, as opposed to rejecting it.
    var meansNoResponse: Bool { [.unavailable, .deadlineExceeded, .cancelled, .unknown].contains(code) }
}
