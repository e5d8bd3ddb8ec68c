import EtcdMessages
import GRPC
import Metrics
import RegistryStore

/// Applies intents (requested writes) to the etcd cluster.
///
/// A batch is planned against the mirror and sent as one transaction. It completes when the mirror shows it, so that
/// clients can read their own writes. A conditional intent requires its keys to be unchanged since planning, and is
/// planned again otherwise. A write that failed with an unknown outcome is not retried.
final class ClusterWriter: Sendable {
    private let registry: Registry
    private let keys: ClusterKeyMapping
    private let connection: ClusterConnection
    private let applied: AppliedRevision
    private let renewer: LeaseRenewer
    private let contact: ClusterContact
    private let probe: WriteProbe
    private let counters: StoreCounters
    private let clock: RegistryClock
    private let deadline: Duration
    private let deleteMark: [UInt8]?
    private let hasContent: @Sendable () -> Bool
    /// Unused leases for `run` to revoke. If the queue is full, they are left to expire.
    private let unusedLeases: AsyncStream<LeaseID>
    private let newUnusedLeases: AsyncStream<LeaseID>.Continuation

    private static let maxAttempts = 8
    private static let maxGrantAttempts = 4
    private static let maxUnusedLeases = 10_000
    /// How long a committed write waits for the mirror to catch up.
    static let catchUpMilliseconds: Int64 = 1_000
    /// How long to wait for a deletion whose revision is not known.
    private static let unknownMilliseconds: Int64 = 100

    init(
        _ configuration: EtcdStoreConfiguration, registry: Registry, connection: ClusterConnection,
        applied: AppliedRevision, keepAlives: KeepAlivePool, contact: ClusterContact, temporaryLeases: TemporaryLeases,
        probe: WriteProbe, counters: StoreCounters, clock: RegistryClock, hasContent: @escaping @Sendable () -> Bool
    ) {
        self.registry = registry
        keys = ClusterKeyMapping(configuration)
        deadline = configuration.writeDeadline
        deleteMark = configuration.deleteMark
        self.connection = connection
        self.applied = applied
        renewer = LeaseRenewer(
            registry: registry, applied: applied, keepAlives: keepAlives, temporaryLeases: temporaryLeases,
            counters: counters, clock: clock, deadline: deadline)
        self.contact = contact
        self.probe = probe
        self.counters = counters
        self.clock = clock
        self.hasContent = hasContent
        (unusedLeases, newUnusedLeases) = AsyncStream.makeStream(
            bufferingPolicy: .bufferingOldest(Self.maxUnusedLeases))
    }

    /// Revokes unused leases until the task is cancelled.
    func run() async {
        for await lease in unusedLeases {
            // A lease that cannot be revoked now expires on its own.
            _ = try? await revoke(lease)
        }
    }

    // MARK: Batches

    func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt {
        counters.writes.count()
        do throws(RegistryError) {
            let receipt = try await tryApply(intents)
            if intents.contains(where: \.putsInstance) { probe.monitor.setDenial(nil) }
            return receipt
        } catch {
            counters.failedWrites.count()
            if let denial = error.storeDenial, intents.contains(where: \.putsInstance) {
                probe.monitor.setDenial("\(denial); check the permissions of the etcd user")
            }
            throw error
        }
    }

    private func tryApply(_ intents: [Intent]) async throws(RegistryError) -> Receipt {
        guard hasContent() else {
            throw .unavailable(reason: "the initial sync with etcd has not finished", retryAfterSeconds: 1)
        }
        for intent in intents { try check(intent) }
        try contact.checkWritable()
        // Leases that the mirror still shows but the cluster no longer has. The next plan does not reuse them.
        var distrusted: Set<LeaseID> = []
        for _ in 0..<Self.maxAttempts {
            let plan = try registry.ifInstancesAreUnchanged(of: intents) { () throws(RegistryError) in
                let addressed = intents.map { $0.addressingCurrentKey(in: registry) }
                var plan = try WritePlan(try registry.plan(addressed), in: registry, keys, distrusting: distrusted)
                plan.requireAbsence(ofUnseenKeysIn: addressed)
                return plan
            }
            guard let plan else { continue }
            guard plan.operationCount <= WritePlan.maxOperations else {
                throw .limitExceeded(limit: "intents", value: plan.operationCount, bound: WritePlan.maxOperations)
            }
            for entry in plan.renewals { try await renewer.renew(entry) }
            if plan.operationCount == 0 { return Receipt(revision: applied.revision, changes: []) }
            if intents.count == 1, let receipt = try await repeatOnNewLease(plan) { return receipt }
            switch try await runOrRenew(plan, for: intents) {
            case .done(let receipt): return receipt
            case .conflict(let revision):
                // Let the mirror catch up with the conflicting write before planning again.
                let timeout = revision == .max ? Self.unknownMilliseconds : Self.catchUpMilliseconds
                _ = await applied.wait(for: revision, until: clock.monotonicMilliseconds() + timeout)
            case .leaseNotFound(let lease): distrusted.insert(lease)
            }
        }
        throw .contended
    }

    private func check(_ intent: Intent) throws(RegistryError) {
        let (namespace, key) = (intent.target.namespace, intent.target.key)
        guard keys.canStore(namespace) else {
            throw .invalid(
                field: "namespace", value: String(namespace.tenant.prefix(64)),
                expected: "a namespace that can be stored in etcd")
        }
        switch intent {
        case .put, .amend, .expire, .renew, .reassert: if keys.remote(namespace, key) != nil { return }
        // In other namespaces, a key that cannot be stored does not exist, so deleting it is harmless.
        case .delete, .deleteRange, .require: if namespace != .default || keys.range.contains(key) { return }
        }
        let isReserved = namespace == .default && keys.range.contains(key)
        throw .invalid(
            field: "key", value: String(decoding: key.prefix(64), as: UTF8.self),
            expected: isReserved
                ? "a key that is not reserved for regdns"
                : "a key below \(String(decoding: keys.range.lower, as: UTF8.self)), this node's --path-prefix")
    }

    private enum Attempt {
        case done(Receipt)
        /// A condition failed. The mirror should reach this revision before the next attempt.
        case conflict(Int64)
        /// A lease that the plan reuses no longer exists.
        case leaseNotFound(LeaseID)
    }

    /// Handles a write that repeats an entry with a temporary lease like a heartbeat, which is cheaper for the cluster.
    private func repeatOnNewLease(_ plan: WritePlan) async throws(RegistryError) -> Receipt? {
        guard renewer.temporaryLeases.count > 0, let entry = plan.repeatedEntry(in: registry),
            try await renewer.moveOffTemporaryLease(entry)?.hasMoved == true
        else { return nil }
        return Self.receipt(ofRepeating: registry.current(entry) ?? entry)
    }

    private static func receipt(ofRepeating entry: Entry) -> Receipt {
        let change = Change(
            kind: .write, previous: entry, current: entry, contentChanged: false, version: entry.version)
        return Receipt(revision: entry.modRevision, changes: [change])
    }

    /// Runs a plan. If the cluster is out of space, a heartbeat that repeats a registration only renews its lease.
    private func runOrRenew(_ plan: WritePlan, for intents: [Intent]) async throws(RegistryError) -> Attempt {
        do throws(RegistryError) {
            return try await run(plan)
        } catch  where probe.isOutOfSpace {
            guard !intents.contains(where: \.comparesKeyRevision), let entry = plan.repeatedEntry(in: registry),
                let lease = entry.lease
            else { throw error }
            try await ReadBarrier(
                registry: registry, connection: connection, applied: applied, keys: keys, clock: clock
            ).catchUp(with: KeyRange(lower: entry.key, upper: entry.key + [0]), in: entry.namespace)
            guard registry.entry(namespace: entry.namespace, key: entry.key)?.modRevision == entry.modRevision,
                try await renewer.renew(lease) != nil
            else { throw error }
            return .done(Self.receipt(ofRepeating: entry))
        }
    }

    private func run(_ plan: WritePlan) async throws(RegistryError) -> Attempt {
        for lease in plan.repeatedLeases {
            guard try await renewer.renew(lease) != nil else { return .leaseNotFound(lease) }
        }
        for write in plan.writes.values {
            // Registering again with the existing lease renews that lease.
            guard case .put(_, .present(let lease, let key)) = write,
                plan.changes.contains(where: { $0.current.map(keys.remote) == key })
            else { continue }
            guard try await renewer.renew(lease) != nil else { return .leaseNotFound(lease) }
        }
        let leases = try await grant(plan.grants)
        let answer: EtcdTxnResponse
        let keepsLease: Bool
        do throws(GRPCStatus) {
            (answer, keepsLease) = try await commit(plan, leases: leases.mapValues(\.id))
        } catch {
            probe.record(error)
            if error.code == .invalidArgument || error.code == .notFound { revokeLater(leases.values.map(\.id)) }
            return try outcome(of: error, plan)
        }
        guard answer.succeeded else {
            revokeLater(leases.values.map(\.id))
            return .conflict(Self.conflictRevision(in: answer, plan))
        }
        await waitForMirror(answer, leases)
        if !keepsLease { revokeLater(Array(plan.endingLeases)) }
        return .done(receipt(of: plan, leases.mapValues(\.id), at: answer.header.revision))
    }

    /// Sends a plan, with the delete mark if other nodes would take it for an expiry.
    ///
    /// - Returns: `keepsLease` is true if the cluster refuses the mark, so that the lease is their only evidence.
    private func commit(
        _ plan: WritePlan, leases: [[UInt8]: LeaseID]
    ) async throws(GRPCStatus) -> (answer: EtcdTxnResponse, keepsLease: Bool) {
        let path: String = "/etcdserverpb.KV/Txn"
        let needsMark: Bool = deleteMark != nil && plan.resemblesExpiry
        if needsMark, plan.operationCount < WritePlan.maxOperations {
            do throws(GRPCStatus) {
                let request: EtcdTxnRequest = plan.request(leases: leases, deleteMark: deleteMark)
                return (try await connection.call(path, request, timeout: deadline), false)
            } catch  where [.permissionDenied, .resourceExhausted, .invalidArgument].contains(error.code) {
                // The user may not write the mark, the cluster is out of space, or a deleted range contains the mark.
            }
        }
        return (try await connection.call(path, plan.request(leases: leases), timeout: deadline), needsMark)
    }

    /// Interprets a transaction's error as a retry, or throws it.
    private func outcome(of status: GRPCStatus, _ plan: WritePlan) throws(RegistryError) -> Attempt {
        if status.code == .notFound {
            for write in plan.writes.values {
                guard case .put(_, let life) = write else { continue }
                switch life {
                case .shared(let lease): throw .unknownLease(lease)
                case .present(let lease, _): return .leaseNotFound(lease)
                case .permanent, .keep, .own: continue
                }
            }
        }
        // The key whose value or lease was to be preserved has been deleted.
        if status.code == .invalidArgument, status.message.contains("key not found") { return .conflict(.max) }
        throw RegistryError(status)
    }

    /// Returns the latest revision at which a guarded key changed, for the mirror to wait for. Returns `.max` if keys
    /// were only deleted, because that revision is unknown and the caller can only wait a fixed time.
    private static func conflictRevision(in answer: EtcdTxnResponse, _ plan: WritePlan) -> Int64 {
        let changed = answer.responses.compactMap(\.responseRange.kvs.first).filter {
            plan.guards[Array($0.key)] != $0.modRevision
        }
        return changed.map(\.modRevision).max() ?? .max
    }

    /// Waits until the mirror shows a transaction.
    private func waitForMirror(_ answer: EtcdTxnResponse, _ leases: [[UInt8]: Granted]) async {
        let hasEffect = answer.responses.contains { response in
            if case .responseDeleteRange(let deletion) = response.response { deletion.deleted > 0 } else { true }
        }
        guard hasEffect else { return }
        let until = clock.monotonicMilliseconds() + Self.catchUpMilliseconds
        if await !applied.wait(for: answer.header.revision, until: until) { counters.lateWrites.count() }
        for granted in leases.values {
            let age: Int64 = clock.monotonicMilliseconds() - granted.askedAt
            registry.setMirroredLease(granted.id, seconds: granted.seconds, of: granted.seconds, age: age)
        }
    }

    private func receipt(of plan: WritePlan, _ leases: [[UInt8]: LeaseID], at revision: Int64) -> Receipt {
        let changes = plan.changes.map { change in
            let lease: LeaseID? =
                switch change.current.flatMap({ plan.writes[keys.remote($0)] }) {
                case .put(_, .keep): change.previous?.lease
                case .put(_, .shared(let lease)), .put(_, .present(let lease, _)): lease
                case .put(_, .own(_, let owner)): leases[owner]
                case .put(_, .permanent), .delete, nil: nil
                }
            let current = change.current?.written(over: change.previous, at: revision, lease: lease)
            return Change(
                kind: current == nil ? .delete : .write, previous: change.previous, current: current,
                contentChanged: true, version: (current ?? change.previous)?.version ?? .unknown)
        }
        return Receipt(revision: revision, changes: changes)
    }

    // MARK: Leases

    private struct Granted {
        let id: LeaseID
        let seconds: Int64
        /// In monotonic milliseconds.
        let askedAt: Int64
    }

    private func grant(_ wanted: [[UInt8]: Int64]) async throws(RegistryError) -> [[UInt8]: Granted] {
        if !wanted.isEmpty { try await contact.requireMark() }
        var granted: [[UInt8]: Granted] = [:]
        for (key, seconds) in wanted {
            do throws(RegistryError) {
                granted[key] = try await grant(seconds: seconds)
            } catch {
                revokeLater(granted.values.map(\.id))
                throw error
            }
        }
        return granted
    }

    /// Grants a lease for a registration.
    private func grant(seconds: Int64) async throws(RegistryError) -> Granted {
        for _ in 0..<Self.maxGrantAttempts {
            do throws(RegistryError) {
                return try await grant(id: .random(encoding: seconds), seconds: seconds)
            } catch {
                guard case .leaseExists = error else { throw error }
            }
        }
        return try await grant(id: nil, seconds: seconds)
    }

    private func grant(id: LeaseID?, seconds: Int64) async throws(RegistryError) -> Granted {
        var request = EtcdLeaseGrantRequest()
        request.id = id?.rawValue ?? 0
        request.ttl = seconds
        let askedAt: Int64 = clock.monotonicMilliseconds()
        let answer: EtcdLeaseGrantResponse
        do throws(GRPCStatus) {
            answer = try await connection.call("/etcdserverpb.Lease/LeaseGrant", request, timeout: deadline)
        } catch {
            probe.record(error)
            if let id, error.code == .failedPrecondition || error.code == .alreadyExists { throw .leaseExists(id) }
            throw RegistryError(error)
        }
        return Granted(id: LeaseID(answer.id), seconds: answer.ttl, askedAt: askedAt)
    }

    func grantLease(
        id: LeaseID?, milliseconds: Int64, in namespace: Namespace
    ) async throws(RegistryError) -> LeaseInfo {
        try namespace.checkName()
        let seconds = max(1, milliseconds / 1000 + (milliseconds % 1000 > 0 ? 1 : 0))
        let granted = try await grant(id: id, seconds: seconds)
        return info(granted.id, seconds: granted.seconds, of: namespace)
    }

    private func info(_ lease: LeaseID, seconds: Int64, of namespace: Namespace) -> LeaseInfo {
        let (length, overflow) = seconds.multipliedReportingOverflow(by: 1000)
        return LeaseInfo(
            id: lease, lengthMilliseconds: overflow ? .max : length, remainingMilliseconds: overflow ? .max : length,
            renewedAt: clock.unixMilliseconds(), ownerNode: "", isSuspended: false, namespace: namespace)
    }

    /// Throws if a lease belongs to another tenant. The cluster has no tenants, so a lease belongs to the tenant of its
    /// keys, and one without keys to any caller that knows its ID.
    private func check(_ lease: LeaseID, isOf namespace: Namespace) throws(RegistryError) {
        guard let key = registry.keys(of: lease).first, !key.namespace.hasSameTenant(as: namespace) else { return }
        throw .unknownLease(lease)
    }

    func revokeLease(_ lease: LeaseID, in namespace: Namespace) async throws(RegistryError) -> Receipt {
        try check(lease, isOf: namespace)
        let entries = registry.keys(of: lease)
        do throws(GRPCStatus) {
            let revision = try await revoke(lease)
            if !entries.isEmpty {
                _ = await applied.wait(for: revision, until: clock.monotonicMilliseconds() + Self.catchUpMilliseconds)
            }
            let changes = entries.map {
                Change(kind: .delete, previous: $0, current: nil, contentChanged: true, version: $0.version)
            }
            return Receipt(revision: revision, changes: changes)
        } catch {
            if error.code == .notFound { throw .unknownLease(lease) }
            throw RegistryError(error)
        }
    }

    @discardableResult
    private func revoke(_ lease: LeaseID) async throws(GRPCStatus) -> Int64 {
        var request = EtcdLeaseRevokeRequest()
        request.id = lease.rawValue
        let answer: EtcdLeaseRevokeResponse = try await connection.call(
            "/etcdserverpb.Lease/LeaseRevoke", request, timeout: deadline)
        return answer.header.revision
    }

    private func revokeLater(_ leases: [LeaseID]) {
        for lease in leases {
            if case .dropped = newUnusedLeases.yield(lease) { counters.droppedRevocations.count() }
        }
    }

    // MARK: Renewals

    /// Handles a heartbeat. An instance that is not in the mirror is not found, even though etcd before 3.4.38 and
    /// 3.5.23 briefly renews a revoked lease.
    func renew(namespace: Namespace, id: String) async throws(RegistryError) {
        guard let entry = registry.entry(namespace: namespace, id: id), !entry.isFromSource else {
            throw .notFound(key: Array(id.utf8.prefix(registry.limits.maxKeyBytes)))
        }
        try contact.checkWritable()
        try await renewer.renew(entry)
    }

    func keepAlive(_ lease: LeaseID, in namespace: Namespace) async throws(RegistryError) -> LeaseInfo {
        try check(lease, isOf: namespace)
        guard let seconds = try await renewer.renew(lease) else { throw .unknownLease(lease) }
        return info(lease, seconds: seconds, of: namespace)
    }
}

extension RegistryError {
    /// Converts an etcd error to a registry error.
    ///
    /// Size errors report etcd's default request limit, 1.5 MiB, and a value one byte above it as a placeholder.
    init(_ status: GRPCStatus) {
        switch status.code {
        case .invalidArgument where status.message.contains("too large"):
            self = .limitExceeded(limit: "value_bytes", value: 1_572_865, bound: 1_572_864)
        case .permissionDenied: self = .denied(by: "the etcd cluster", status.message)
        case .resourceExhausted where status.message.contains("larger than max"):
            self = .limitExceeded(limit: "value_bytes", value: 1_572_865, bound: 1_572_864)
        case .resourceExhausted where status.message.contains("space exceeded"):
            self = .unavailable(reason: "the etcd cluster is out of space: \(status.message)", retryAfterSeconds: 30)
        case .resourceExhausted:
            // Either "too many requests" or the connection's call limit. Nothing was written, and the condition is
            // brief.
            self = .unavailable(reason: "the etcd cluster is busy: \(status.message)", retryAfterSeconds: 1)
        case .deadlineExceeded, .unknown:
            self = .unavailable(
                reason: "etcd timed out, so the write may or may not have been applied: \(status.message)",
                retryAfterSeconds: 2)
        default:
            self = .unavailable(reason: "cannot write to the etcd cluster: \(status)", retryAfterSeconds: 2)
        }
    }
}

extension Version {
    /// A placeholder for changes in an external store, which have no version.
    fileprivate static let unknown = Version(hlc: 0, kind: .write, origin: 0, sequence: 0)
}

extension Intent {
    /// Whether this is an etcd client's compare-and-swap, which excludes other clients only if it changes the revision.
    fileprivate var comparesKeyRevision: Bool {
        guard case .put(_, _, .bytes?, _, let conditions) = self else { return false }
        return conditions.contains { if case .modRevision = $0 { true } else { false } }
    }
}

extension Duration {
    /// The duration in whole milliseconds, truncated.
    var milliseconds: Int64 { components.seconds * 1000 + components.attoseconds / 1_000_000_000_000_000 }
}
