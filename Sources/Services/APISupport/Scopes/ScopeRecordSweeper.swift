package import Metrics
package import RegistryStore
import ServerRuntime
import ServiceLifecycle
import Synchronization

/// Removes the `ScopeRecord`s of one kind once their subject has been gone for a while.
///
/// Every node does so by its own clock. A removal is an expiry of the record as it was read, so it loses to a client
/// that writes the record again. Nothing expires while a cluster member is missing, because the subject may live on
/// there, and return without a client's write.
package final class ScopeRecordSweeper: Service, ServerPart {
    /// One kind of record.
    package struct Kind: Sendable {
        let subject: ScopeRecord.Subject
        let prefix: [UInt8]
        let retentionMilliseconds: Int64
        let gauge: (name: String, help: String)
        let isInUse: @Sendable (_ record: Entry, _ tenant: Namespace) -> Bool

        package init(
            of subject: ScopeRecord.Subject, prefix: [UInt8], retentionMilliseconds: Int64,
            gauge: (name: String, help: String),
            isInUse: @escaping @Sendable (_ record: Entry, _ tenant: Namespace) -> Bool
        ) {
            self.subject = subject
            self.prefix = prefix
            self.retentionMilliseconds = retentionMilliseconds
            self.gauge = gauge
            self.isInUse = isInUse
        }

        /// The records of `ConfinedKey`.
        package static func confinedKeys(of registry: Registry) -> Kind {
            Kind(
                of: .key, prefix: ConfinedKey.recordPrefix, retentionMilliseconds: 300_000,
                gauge: (
                    "regdns_etcd_confined_keys", "SkyDNS keys whose directories act as tags because of a token's scope."
                )
            ) { record, tenant in
                ConfinedKey(record).map { registry.entry(namespace: tenant, key: $0.key) != nil } ?? false
            }
        }
    }

    private struct Unused {
        let modRevision: Int64
        let since: Int64
        let cost: Int
        /// How long it is retained even if there are too many. It may belong to a write that is still in progress.
        let graceMilliseconds: Int64

        func isOlder(than other: Unused) -> Bool { (since, modRevision) < (other.since, other.modRevision) }
    }

    private struct Absences {
        /// When each missing member was first missed.
        var since: [String: Int64] = [:]
        /// The time until which records are retained for members that are missing or have just returned.
        var holdEnd: Int64 = .min
    }

    /// How often the memory of the unused records is checked. An excess starts a sweep.
    private static let interval: Duration = .seconds(1)
    /// The number of checks between two regular sweeps.
    private static let checksPerSweep: Int = 30
    /// The most removals in one write, which must fit in an etcd transaction.
    private static let batchSize: Int = 32
    /// How long a subject may take to follow its record from a peer.
    private static let arrivalMilliseconds: Int64 = 30_000
    /// How long to wait for a member, which may have been removed for good.
    private static let maxAbsenceMilliseconds: Int64 = 7 * 24 * 3_600_000
    /// How long a member that has returned may take to sync.
    private static let syncMilliseconds: Int64 = 300_000

    private let kind: Kind
    private let registry: Registry
    private let writer: any RegistryWriter
    private let clock: RegistryClock
    private let maxUnused: Int
    private let missingMembers: @Sendable () -> [String]
    private let absences = Mutex(Absences())
    private let unused = Mutex<[Namespace: [[UInt8]: Unused]]>([:])

    /// - Parameters:
    ///   - maxUnused: The most unused records of a namespace. Beyond it, the oldest are removed early.
    ///   - missingMembers: Returns the names of the cluster members that this node is not in contact with.
    package init(
        _ kind: Kind, registry: Registry, writer: any RegistryWriter, clock: RegistryClock, maxUnused: Int = 10_000,
        missingMembers: @escaping @Sendable () -> [String] = { [] }
    ) {
        self.kind = kind
        self.registry = registry
        self.writer = writer
        self.clock = clock
        self.maxUnused = maxUnused
        self.missingMembers = missingMembers
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            var checks: Int = 0
            // Instances with many records cause an excess that no sweep can reduce.
            var isExcessInUse: Bool = false
            while (try? await Task.sleep(for: Self.interval)) != nil {
                checks = (checks + 1) % Self.checksPerSweep
                guard checks == 0 || !isExcessInUse && self.hasExcess() else { continue }
                isExcessInUse = await self.sweep()
            }
        }
    }

    private func hasExcess() -> Bool {
        !excessBytes(isWaiting: false).isEmpty && !excessBytes(isWaiting: isWaitingForMembers()).isEmpty
    }

    /// Returns the size of each tenant's unused records that must go early. An instance's record reserves a VIP address
    /// for its absent service, so it stays until clients need the room.
    private func excessBytes(isWaiting: Bool) -> [Namespace: Int] {
        registry.excessScopeRecordBytes(of: kind.subject, onlyIfNearlyFull: isWaiting || kind.subject == .instance)
    }

    /// Removes the records that are due.
    ///
    /// - Returns: True if there is an excess, but only in namespaces whose records are all in use.
    @discardableResult
    package func sweep() async -> Bool {
        let previous = unused.withLock { exchange(&$0, with: [:]) }
        let isWaiting: Bool = isWaitingForMembers()
        let retention: Int64 = isWaiting ? .max : kind.retentionMilliseconds
        // An incomplete node cannot know that a subject is gone.
        guard writer.hasContent, registry.completeness.gap == nil else { return false }
        let excessBytes: [Namespace: Int] = excessBytes(isWaiting: isWaiting)
        var isExcessInUse: Bool = !excessBytes.isEmpty
        for namespace in registry.namespaces() where namespace.kind == .health {
            let (now, tenant): (Int64, Namespace) = (clock.monotonicMilliseconds(), namespace.with(.registrations))
            var found: [[UInt8]: Unused] = [:]
            for record in records(in: namespace).entries where !kind.isInUse(record, tenant) {
                let known: Unused? = previous[namespace]?[record.key]
                let since: Int64? = known?.modRevision == record.modRevision ? known?.since : nil
                found[record.key] = Unused(
                    modRevision: record.modRevision, since: since ?? now, cost: record.cost,
                    graceMilliseconds: registry.mayReceive(key: ConfinedKey(record)?.key, in: tenant)
                        ? Self.arrivalMilliseconds : 1)
            }
            var excess: Int = excessBytes[tenant] ?? 0
            if excess > 0, !found.isEmpty { isExcessInUse = false }
            var due: [Intent] = []
            for (key, record) in found.sorted(by: { $0.value.isOlder(than: $1.value) })
            where now - record.since >= record.graceMilliseconds {
                guard now - record.since >= retention || found.count - due.count > maxUnused || excess > 0 else {
                    break
                }
                due.append(.expire(namespace: namespace, key: key, modRevision: record.modRevision))
                excess -= record.cost
            }
            for case .expire(_, let key, _) in await apply(due) { found[key] = nil }
            unused.withLock { [found] in $0[namespace] = found }
        }
        return isExcessInUse
    }

    /// Returns the expiries that succeeded. The next sweep tries the others again.
    private func apply(_ expiries: [Intent]) async -> [Intent] {
        let size: Int = writer.takesSingleWrites ? 1 : Self.batchSize
        var applied: [Intent] = []
        for start in stride(from: 0, to: expiries.count, by: size) {
            // One record that a client has written again, or that another node has removed, would fail its batch.
            let batch: [Intent] = expiries[start...].prefix(size).filter { expiry in
                guard case .expire(let namespace, let key, let modRevision) = expiry else { return false }
                return registry.entry(namespace: namespace, key: key)?.modRevision == modRevision
            }
            if !batch.isEmpty, (try? await writer.apply(batch)) != nil { applied += batch }
        }
        return applied
    }

    private func isWaitingForMembers() -> Bool {
        let (missing, now): ([String], Int64) = (missingMembers(), clock.monotonicMilliseconds())
        return absences.withLock { absences in
            absences.since = Dictionary(missing.map { ($0, absences.since[$0] ?? now) }) { first, _ in first }
            if absences.since.values.contains(where: { now - $0 < Self.maxAbsenceMilliseconds }) {
                absences.holdEnd = now + Self.syncMilliseconds
            }
            return now < absences.holdEnd
        }
    }

    private func records(in namespace: Namespace, limit: Int = .max) -> RangeResult {
        let keys = KeyRange(prefix: kind.prefix)
        return registry.range(namespace: namespace, lower: keys.lower, upper: keys.upper, limit: limit)
    }

    package func metrics() -> [MetricFamily] {
        let counts: [Int] = registry.namespaces().filter { $0.kind == .health }.map {
            records(in: $0, limit: 0).totalCount
        }
        return [.gauge(kind.gauge.name, kind.gauge.help, counts.reduce(0, +))]
    }
}
