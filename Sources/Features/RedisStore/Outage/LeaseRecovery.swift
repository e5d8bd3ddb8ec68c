import RESP
import RegistryStore

/// Restarts the leases after an outage, and writes back the keys that expired during it.
///
/// That takes one transaction, which also renews the contact mark and fails if another node does so first. No node
/// therefore reads half of the result, or accepts a delete before it.
struct LeaseRecovery: Sendable {
    private struct Plan: Sendable {
        /// The keys that may have a lease.
        let keys: [[UInt8]]
        /// The Unix time of the last contact before the outage.
        let contactAt: Int64
        /// Returns the copy of the key at an index, if it may be written back.
        let saved: @Sendable (Int) -> SavedLease?
    }

    let client: RESPClient
    let table: InstanceTable
    let registry: Registry
    let address: StoredInstance.Address
    let clock: RegistryClock

    /// Stays within `RESPLimits.values`, because `EXEC` has a reply for each key.
    static let maxKeys: Int = 1_000_000
    private static let pageKeys: Int = 500
    /// How long before its known deadline a key may expire, on a new master whose clock is ahead.
    private static let toleranceMilliseconds: Int64 = 2_000
    /// A renewal this long after the last contact shows that a node without the contact mark has been serving.
    private static let servingMilliseconds: Int64 = 5_000

    /// Returns how many keys were written back, or nil if the outage needs no recovery after all.
    func run(beside main: RESPConnection, lastContact: Moment?) async throws(RESPError) -> Int? {
        let connection = try await client.another(beside: main)
        do throws(RESPError) {
            let count = try await transact(over: connection, reading: main, lastContact: lastContact)
            await connection.close()
            return count
        } catch {
            await connection.close()
            throw error
        }
    }

    /// Returns mirrored leases as a `PartingCopy`, or nil if that would exceed `maxBytes`.
    func partingCopy(of keys: [InstanceTable.LeasedKey], maxBytes: Int) -> [UInt8]? {
        let now: Moment = clock.now
        return PartingCopy.encode(
            keys.lazy.map { saved($0, renewedAt: now.unix) }, at: now.monotonic, maxBytes: maxBytes)
    }

    private func transact(
        over connection: RESPConnection, reading main: RESPConnection, lastContact: Moment?
    ) async throws(RESPError) -> Int? {
        _ = try await connection.call(RESPCommand("WATCH", [StoreContact.key]))
        guard let idle = try await StoreContact.idleMilliseconds(over: connection),
            let plan = try await plan(afterIdle: idle, lastContact: lastContact, reading: main)
        else { return nil }
        _ = try await connection.call(RESPCommand("MULTI"))
        let count: Int = min(plan.keys.count, Self.maxKeys)
        var restoredCount = 0
        for start in stride(from: 0, to: count, by: Self.pageKeys) {
            let page = Array(plan.keys[start..<min(start + Self.pageKeys, count)])
            let reply = try await main.call(RESPCommand("MGET", page + page.map(ChangeMarks.key)))
            guard let values = reply.elements, values.count == 2 * page.count else {
                throw .lost("the MGET response does not have one value per key")
            }
            var commands: [RESPCommand] = []
            for (index, key) in page.enumerated() {
                guard let value = values[index].bytes else {
                    guard let saved = plan.saved(start + index), hasExpired(saved, mark: values[page.count + index])
                    else { continue }
                    commands.append(RESPCommand("SET", [key, saved.value], "PX \(saved.leaseMilliseconds) NX"))
                    restoredCount += 1
                    continue
                }
                let (milliseconds, renewedAt) = lease(in: value, at: key)
                guard renewedAt <= plan.contactAt + Self.servingMilliseconds else { return nil }
                if milliseconds > 0 { commands.append(RESPCommand("SET", [key, value], "PX \(milliseconds)")) }
            }
            for case .refusal(let refusal) in try await connection.send(commands).values { throw .refused(refusal) }
        }
        _ = try await connection.call(StoreContact.renewal)
        return try await connection.call(RESPCommand("EXEC")).elements == nil ? nil : restoredCount
    }

    /// Takes the leases from the mirror or, if this node has just started, from Redis and the parting copy.
    private func plan(
        afterIdle idle: Int64, lastContact: Moment?, reading main: RESPConnection
    ) async throws(RESPError) -> Plan? {
        let now: Moment = clock.now
        let recovery = StoreOutage.recovery(idle: idle, away: lastContact.map { now.monotonic - $0.monotonic })
        guard recovery != .none else { return nil }
        if let lastContact {
            let keys: [InstanceTable.LeasedKey] = table.leasedKeys()
            return Plan(keys: keys.map(\.key), contactAt: lastContact.unix) {
                recovery == .restore ? saved(keys[$0], renewedAt: lastContact.unix) : nil
            }
        }
        let copy: [[UInt8]: SavedLease] = PartingCopy.decode(
            try await main.call(RESPCommand("GET", [StoreContact.key])).bytes ?? [], madeAt: now.monotonic - idle)
        var names = Set(copy.keys)
        try await main.scanKeys(pageSize: Self.pageKeys) { if names.count < Self.maxKeys { names.formUnion($0) } }
        let keys: [[UInt8]] = names.filter { [.registrations, .health].contains(RedisKey($0)?.namespace.kind) }
        return Plan(keys: keys, contactAt: now.unix - idle) { copy[keys[$0]] }
    }

    /// Returns whether a missing key has run out, as opposed to having been deleted.
    private func hasExpired(_ saved: SavedLease, mark: RESPValue) -> Bool {
        saved.deadline <= clock.monotonicMilliseconds() + Self.toleranceMilliseconds
            && saved.registeredAt >= mark.string.flatMap { Int64($0) } ?? .min
    }

    /// Returns the length of a value's running lease, or 0, and the time of its last renewal if it has one. The value
    /// may be newer than the mirror's.
    private func lease(in value: [UInt8], at key: [UInt8]) -> (milliseconds: Int64, renewedAt: Int64) {
        guard let key = RedisKey(key), key.namespace.kind == .registrations else {
            return ((try? StoredRecord(value))?.leaseMilliseconds ?? 0, 0)
        }
        guard let stored = try? StoredInstance(value, id: key.id, address: address) else { return (0, 0) }
        return (stored.isOutOfService ? 0 : stored.leaseMilliseconds, stored.lastRenewal)
    }

    private func saved(_ leased: InstanceTable.LeasedKey, renewedAt: Int64) -> SavedLease {
        SavedLease(
            key: leased.key, value: value(of: leased, renewedAt: renewedAt),
            leaseMilliseconds: leased.leaseMilliseconds, deadline: leased.deadline, registeredAt: leased.registeredAt)
    }

    private func value(of leased: InstanceTable.LeasedKey, renewedAt: Int64) -> [UInt8] {
        guard leased.entry.namespace.kind == .registrations, let registration = leased.entry.registration else {
            return StoredRecord(value: registry.value(of: leased.entry), leaseMilliseconds: leased.leaseMilliseconds)
                .encoded
        }
        return StoredInstance(
            registration: registration, leaseMilliseconds: leased.leaseMilliseconds, lastRenewal: renewedAt
        ).encoded(registeredAt: leased.registeredAt, address: address)
    }
}
