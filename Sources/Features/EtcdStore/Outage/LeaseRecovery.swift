import Basics
import EtcdMessages
import FoundationEssentials
import GRPC
import RegistryStore

/// A copy of the leases that regdns granted for heartbeats, and the calls with which a `RecoveryAttempt` restarts them
/// after an outage. It never includes a lease that a client was granted, or that of a session.
struct LeaseRecovery: Sendable {
    var registry: Registry
    let keys: ClusterKeyMapping
    let connection: ClusterConnection
    let keepAlives: KeepAlivePool
    let clock: RegistryClock
    let deadline: Duration
    /// Ended leases that are longer than this stay ended.
    var maxRestoredSeconds: Int64 = .max

    static let concurrency: Int = 256
    static let sampleCount: Int = 64
    /// The health records that are attached to the contact mark.
    private static let recordNames: [[UInt8]] = [
        RecoveryRecords.fenceName, RecoveryRecords.claimName, PartingCopy.name,
    ]

    /// Compares the copy with the cluster.
    ///
    /// - Returns: The copy's instances and checks whose keys the cluster has now, and those whose keys have expired.
    func survey() async throws(GRPCStatus) -> (stored: [LeaseReplacement], missing: [LeaseReplacement]) {
        let values: [MirroredValue] = try await leasedValues(revision: 0)
        var byLease: [LeaseID?: [MirroredValue]] = Dictionary(grouping: values, by: \.lease)
        var leasesByKey: [[UInt8]: LeaseID] = [:]
        for pair in values { leasesByKey[pair.key] = pair.lease }
        let known: [(lease: LeaseID, hasEnded: Bool)] = heartbeatLeases().map { ($0, byLease[$0] == nil) }
        var stored: [LeaseReplacement] = []
        var missing: [LeaseReplacement] = []
        for (lease, hasEnded) in known {
            let holders: [[Entry]]? = holders(of: lease)
            func takeKeys(of current: LeaseID) {
                guard let pairs = byLease.removeValue(forKey: current) else { return }
                let parts: [[MirroredValue]] = holders != nil && pairs.count > 1 ? Self.byHolder(pairs) : [pairs]
                stored += parts.map { LeaseReplacement(lease: current, keys: .stored($0), isShareable: holders != nil) }
            }
            takeKeys(of: lease)
            for entries in holders ?? [registry.keys(of: lease)] {
                if let current = entries.first.flatMap({ leasesByKey[keys.remote($0)] }) {
                    // An earlier attempt may have replaced the lease, and been interrupted.
                    if current.encodedSeconds == lease.encodedSeconds { takeKeys(of: current) }
                } else if hasEnded, mayHaveExpired(lease) {
                    missing.append(LeaseReplacement(lease: lease, keys: .expired(entries), isShareable: holders != nil))
                }
            }
        }
        return (stored, missing)
    }

    private static func byHolder(_ pairs: [MirroredValue]) -> [[MirroredValue]] {
        Array(Dictionary(grouping: pairs) { SkyDNSMessage.aliasedKey($0.value) ?? $0.key }.values)
    }

    /// Returns each registration or TTL check that has the lease, followed by its aliases. Returns nil if the lease has
    /// any other key, or its ID does not show its length.
    func holders(of lease: LeaseID) -> [[Entry]]? {
        guard lease.encodedSeconds ?? .max <= ClusterMirror.maxEncodedSeconds else { return nil }
        var holders: [[Entry]] = []
        var aliases: [[UInt8]: [Entry]] = [:]
        for entry in registry.keys(of: lease) {
            if awaitsHeartbeats(entry), !Self.isRaw(entry) {
                holders.append([entry])
            } else if entry.content == .opaque, let key = SkyDNSMessage.aliasedKey(registry.value(of: entry)) {
                aliases[key, default: []].append(entry)
            } else {
                return nil
            }
        }
        return aliases.isEmpty ? holders : holders.map { $0 + (aliases[keys.remote($0[0])] ?? []) }
    }

    private func awaitsHeartbeats(_ entry: Entry) -> Bool {
        registry.awaitsHeartbeats(entry)
            && (entry.namespace != RecoveryRecords.namespace || !Self.recordNames.contains(entry.key))
    }

    /// Returns whether an etcd client wrote the instance.
    private static func isRaw(_ entry: Entry) -> Bool { entry.isVisibleInstance && entry.storedValue != nil }

    /// Returns whether an ended lease is short enough to restore and was due to expire by now, plus one call's timeout.
    /// One that ended earlier was revoked, because its instance was deleted or replaced.
    private func mayHaveExpired(_ ended: LeaseID) -> Bool {
        ended.encodedSeconds ?? 0 <= maxRestoredSeconds
            && registry.knownDeadline(of: ended) <= clock.unixMilliseconds() + deadline.milliseconds
    }

    func heartbeatLeases() -> [LeaseID] {
        var leases: Set<LeaseID> = []
        for namespace in registry.namespaces() {
            for entry in registry.range(namespace: namespace, lower: [], upper: nil).entries {
                guard let lease = entry.lease, awaitsHeartbeats(entry), let seconds = lease.encodedSeconds,
                    // A value that an etcd client wrote has a lease of regdns only if it came through the v2 API.
                    !Self.isRaw(entry) || registry.lease(lease)?.lengthMilliseconds == seconds * 1_000
                else { continue }
                leases.insert(lease)
            }
        }
        // The order of a set is random, so any part of the result is a sample.
        return Array(leases)
    }

    // MARK: Calls

    /// Reads the keys that have a lease, at a revision or at 0 for the latest.
    func leasedValues(revision: Int64) async throws(GRPCStatus) -> [MirroredValue] {
        var request = EtcdRangeRequest()
        request.key = Data(keys.range.requestKey)
        request.rangeEnd = Data(keys.range.requestEnd)
        request.revision = revision
        request.limit = 1_000
        var values: [MirroredValue] = []
        var room: Int = registry.limits.maxMemoryBytes
        while values.count < registry.limits.maxEntries, room > 0 {
            do throws(GRPCStatus) {
                let page: EtcdRangeResponse = try await connection.call(
                    "/etcdserverpb.KV/Range", request, timeout: Follower.pageTimeout)
                for pair in page.kvs where pair.lease != 0 {
                    values.append(MirroredValue(pair))
                    room -= pair.key.count + pair.value.count
                }
                guard page.more, let last = page.kvs.last else { break }
                request.key = last.key + [0]
                if request.revision == 0 { request.revision = page.header.revision }
            } catch  where error.code == .resourceExhausted && request.limit > 1 {
                request.limit /= 2
            }
        }
        return values
    }

    /// Returns the events from a revision up to the first that may be an expiry or that writes `fenceKey`. An expiry
    /// never puts a key. Returns none if the cluster has compacted them, or does not send any within a second.
    func missedWrites(after revision: Int64, before fenceKey: [UInt8]) async -> [EtcdEvent] {
        guard let stream = try? connection.stream("/etcdserverpb.Watch/Watch").call else { return [] }
        let timeout = Task {
            try? await Task.sleep(for: .seconds(1))
            stream.cancel()
        }
        defer { timeout.cancel() }
        var request = EtcdWatchRequest()
        request.createRequest.key = Data(keys.range.requestKey)
        request.createRequest.rangeEnd = Data(keys.range.requestEnd)
        request.createRequest.startRevision = revision &+ 1
        try? await stream.send(request)
        while let message = try? await stream.next(),
            let response: EtcdWatchResponse = try? ClusterConnection.message(in: message), !response.canceled
        {
            guard !response.events.isEmpty else { continue }
            let writes = Set(response.events.filter { $0.type == .put }.map(\.kv.modRevision))
            let end: Int64? = response.events.first {
                !writes.contains($0.kv.modRevision) || $0.kv.key.elementsEqual(fenceKey)
            }?.kv.modRevision
            return response.events.filter { $0.kv.modRevision < end ?? .max }
        }
        return []
    }

    /// Returns each lease's length in seconds, or 0 if it has ended.
    func renew(_ leases: [LeaseID]) async throws(GRPCStatus) -> [(lease: LeaseID, seconds: Int64)] {
        try await concurrently(leases) { (lease) async throws(GRPCStatus) in
            (lease, try await keepAlives.renew(lease, until: clock.monotonicMilliseconds() + deadline.milliseconds))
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

    func timesToLive(of leases: [LeaseID]) async throws(GRPCStatus) -> [EtcdLeaseTimeToLiveResponse] {
        try await concurrently(leases) { (lease) async throws(GRPCStatus) in try await timeToLive(of: lease) }
    }

    /// Reads the first few leases.
    func sample(_ leases: [LeaseID]) async throws(GRPCStatus) -> [EtcdLeaseTimeToLiveResponse] {
        try await timesToLive(of: Array(leases.prefix(Self.sampleCount)))
    }

    /// Returns nil if the cluster rejects the transaction.
    func transact(_ request: EtcdTxnRequest) async throws(GRPCStatus) -> EtcdTxnResponse? {
        do throws(GRPCStatus) {
            let response: EtcdTxnResponse = try await connection.call(
                "/etcdserverpb.KV/Txn", request, timeout: deadline)
            return response
        } catch  where !error.isTransient {
            return nil
        }
    }

    /// Omits the calls that the cluster rejects, and throws if it cannot serve one.
    func concurrently<Item: Sendable, Value: Sendable>(
        _ items: [Item], _ body: @escaping @Sendable (Item) async throws(GRPCStatus) -> Value
    ) async throws(GRPCStatus) -> [Value] {
        let results: [Result<Value, GRPCStatus>] = await items.concurrentMap { item in
            do throws(GRPCStatus) {
                let value: Value = try await body(item)
                return .success(value)
            } catch {
                return .failure(error)
            }
        }
        var values: [Value] = []
        for result in results {
            switch result {
            case .success(let value): values.append(value)
            case .failure(let status): if status.isTransient { throw status }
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

    /// Whether the same call may succeed in a moment.
    var isTransient: Bool { meansNoResponse || code == .resourceExhausted && message.contains("too many") }
}
