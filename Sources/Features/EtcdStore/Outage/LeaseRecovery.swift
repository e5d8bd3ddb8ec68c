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

    private enum Outcome: Sendable { case restored, exists, fenced }

    let registry: Registry
    let keys: ClusterKeyMapping
    let connection: ClusterConnection
    let keepAlives: KeepAlivePool
    let clock: RegistryClock
    let deadline: Duration

    private static let concurrency: Int = 64

    /// Renews the mirrored leases, and returns those that have ended. Returns none if a lease has outlasted the outage,
    /// because a node that does not renew the contact mark has then been serving.
    func extend(afterIdle idle: Int64) async throws(GRPCStatus) -> [LeaseID] {
        var ended: [LeaseID] = []
        for leases in batches(of: heartbeatLeases()) {
            let results = try await concurrently(leases) { (lease) async throws(GRPCStatus) in
                try await keepAlives.renew(lease, until: clock.monotonicMilliseconds() + deadline.milliseconds)
            }
            for (lease, seconds) in results {
                if seconds <= 0 {
                    ended.append(lease)
                } else if seconds < (idle - StoreOutage.slackMilliseconds) / 1_000 {
                    return []
                }
            }
        }
        return ended
    }

    /// Writes the mirrored keys of each lease again, with a new lease. Returns the number of leases.
    func restore(_ ended: [LeaseID], unless fence: Fence) async throws(GRPCStatus) -> Int {
        var count = 0
        for leases in batches(of: ended) {
            let outcomes = try await concurrently(leases) { (lease) async throws(GRPCStatus) in
                try await restore(lease, unless: fence)
            }.map(\.value)
            count += outcomes.count { $0 == .restored }
            if outcomes.contains(.fenced) { break }
        }
        return count
    }

    private func heartbeatLeases() -> [LeaseID] {
        var leases: Set<LeaseID> = []
        for namespace in registry.namespaces() {
            for entry in registry.range(namespace: namespace, lower: [], upper: nil).entries {
                guard let lease = entry.lease, registry.awaitsHeartbeats(entry), let seconds = lease.encodedSeconds,
                    entry.namespace != Fence.namespace || entry.key != Fence.name
                else { continue }
                // A value that an etcd client wrote has a lease of regdns only if it came through the v2 API.
                let isRaw = entry.isVisibleInstance && entry.storedValue != nil
                if !isRaw || registry.lease(lease)?.lengthMilliseconds == seconds * 1_000 { leases.insert(lease) }
            }
        }
        // The order of a set differs between nodes, so they share the work.
        return Array(leases)
    }

    private func restore(_ ended: LeaseID, unless fence: Fence) async throws(GRPCStatus) -> Outcome {
        guard let seconds = ended.encodedSeconds else { return .exists }
        var grant = EtcdLeaseGrantRequest()
        grant.id = LeaseID.random(encoding: seconds).rawValue
        grant.ttl = seconds
        let granted: EtcdLeaseGrantResponse = try await connection.call(
            "/etcdserverpb.Lease/LeaseGrant", grant, timeout: deadline)
        var request = EtcdTxnRequest()
        request.compare = [WritePlan.compare(fence.key, fence.modRevision)]
        request.failure = [WritePlan.rangeOperation(fence.key)]
        for entry in registry.keys(of: ended) {
            var operation = EtcdRequestOp()
            operation.requestPut.key = Data(keys.remote(entry))
            operation.requestPut.value = Data(registry.value(of: entry))
            operation.requestPut.lease = granted.id
            request.success.append(operation)
            let other: [UInt8]? = InstanceKeys(of: entry, registry.layout)?.other(than: entry.key)
            request.compare += [keys.remote(entry), other].compactMap { $0.map { WritePlan.compare($0, 0) } }
        }
        // If the transaction fails, the new lease expires without keys.
        let response: EtcdTxnResponse = try await connection.call("/etcdserverpb.KV/Txn", request, timeout: deadline)
        if response.succeeded { return .restored }
        let revision: Int64 = response.responses.first?.responseRange.kvs.first?.modRevision ?? 0
        return revision == fence.modRevision ? .exists : .fenced
    }

    private func batches(of leases: [LeaseID]) -> [[LeaseID]] {
        stride(from: 0, to: leases.count, by: Self.concurrency).map {
            Array(leases.dropFirst($0).prefix(Self.concurrency))
        }
    }

    /// Omits the leases for which the cluster rejects the call, and throws if it does not respond.
    private func concurrently<Value: Sendable>(
        _ leases: [LeaseID], _ body: @escaping @Sendable (LeaseID) async throws(GRPCStatus) -> Value
    ) async throws(GRPCStatus) -> [(lease: LeaseID, value: Value)] {
        let results = await withTaskGroup(of: (LeaseID, Result<Value, GRPCStatus>).self) { group in
            for lease in leases {
                group.addTask {
                    do throws(GRPCStatus) {
                        return (lease, .success(try await body(lease)))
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
