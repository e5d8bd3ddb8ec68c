import RESP
import RegistryStore
import Synchronization

/// Restarts the leases after an outage, and writes back the keys that expired during it.
///
/// That takes one transaction, which also renews the contact mark and fails if another node does so first. No node
/// therefore reads half of the result, or accepts a delete before it. The nodes that return soon afterwards add the
/// keys that the first one lacked, such as the last registrations before the outage.
struct LeaseRecovery: Sendable {
    private struct Plan: Sendable {
        /// The keys that may have a lease.
        let keys: [[UInt8]]
        /// The Unix time of the last contact before the outage.
        let contactAt: Int64
        /// Returns the copy of the key at an index, if it may be written back.
        let saved: @Sendable (Int) -> SavedLease?
    }

    /// What a running recovery has done, for errors and the status.
    final class Progress: Sendable {
        private let current = Mutex<String?>(nil)

        var text: String? { current.withLock { $0 } }

        fileprivate func set(_ text: String?) { current.withLock { $0 = text } }
    }

    /// A key's value and its change mark.
    private typealias Stored = (value: [UInt8]?, mark: RESPValue)

    let client: RESPClient
    let table: InstanceTable
    let registry: Registry
    let address: StoredInstance.Address
    let clock: RegistryClock
    let progress = Progress()

    /// Stays within `RESPLimits.values`, because `EXEC` has a reply for each key.
    static let maxKeys: Int = 1_000_000
    private static let pageKeys: Int = 500
    /// Holds the length of the last outage in milliseconds, for as long as the deletes since then have their marks.
    private static let lengthKey: [UInt8] = Array("regdns:outage".utf8)
    /// How long before its known deadline a key may expire, on a new master whose clock is ahead.
    private static let toleranceMilliseconds: Int64 = 2_000
    /// A renewal this long after the last contact shows that a node without the contact mark has been serving.
    private static let servingMilliseconds: Int64 = 5_000

    /// Returns how many keys were written back, or nil if the outage needs no recovery after all.
    func run(beside main: RESPConnection, lastContact: Moment?) async throws(RESPError) -> Int? {
        defer { progress.set(nil) }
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

    /// Writes back the expired keys that another node's recovery has omitted, and returns how many there were.
    func complete(over connection: RESPConnection, lastContact: Moment) async throws(RESPError) -> Int {
        let replies: [RESPValue] = try await connection.send(
            [RESPCommand("GET", [Self.lengthKey]), RESPCommand("PTTL", [Self.lengthKey])]
        ).values
        guard let length = replies.first?.string.flatMap({ Int32($0) }), let left = replies.last?.number,
            (0...ChangeMarks.retentionMilliseconds).contains(left)
        else { return 0 }
        let idle: Int64 = Int64(length) + ChangeMarks.retentionMilliseconds - left
        guard StoreOutage.recovery(idle: idle, away: clock.monotonicMilliseconds() - lastContact.monotonic) == .restore
        else { return 0 }
        let keys: [InstanceTable.LeasedKey] = table.leasedKeys()
        var count: Int = 0
        for start in stride(from: 0, to: keys.count, by: Self.pageKeys) {
            let page: [InstanceTable.LeasedKey] = Array(keys[start...].prefix(Self.pageKeys))
            let stored: [Stored] = try await read(page.map(\.key), over: connection)
            let commands: [RESPCommand] = zip(page, stored).compactMap { leased, stored in
                stored.value == nil ? restoration(saved(leased, renewedAt: lastContact.unix), mark: stored.mark) : nil
            }
            if !commands.isEmpty { count += try await connection.send(commands).values.count { $0.string == "OK" } }
        }
        return count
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
        let startedAt: Int64 = clock.monotonicMilliseconds()
        guard let idle = try await StoreContact.idleMilliseconds(over: connection),
            let plan = try await plan(afterIdle: idle, lastContact: lastContact, reading: main)
        else { return nil }
        _ = try await connection.call(RESPCommand("MULTI"))
        let count: Int = min(plan.keys.count, Self.maxKeys)
        var restoredCount = 0
        for start in stride(from: 0, to: count, by: Self.pageKeys) {
            let page = Array(plan.keys[start..<min(start + Self.pageKeys, count)])
            progress.set("\(StoreOutage.recoveryReason): \(start) of \(count) done")
            let stored: [Stored] = try await read(page, over: main)
            var commands: [RESPCommand] = []
            for (index, key) in page.enumerated() {
                guard let value = stored[index].value else {
                    guard let command = plan.saved(start + index).flatMap({ restoration($0, mark: stored[index].mark) })
                    else { continue }
                    commands.append(command)
                    restoredCount += 1
                    continue
                }
                let (milliseconds, renewedAt) = lease(in: value, at: key)
                guard renewedAt <= plan.contactAt + Self.servingMilliseconds else { return nil }
                if milliseconds > 0 { commands.append(RESPCommand("SET", [key, value], "PX \(milliseconds)")) }
            }
            for case .refusal(let refusal) in try await connection.send(commands).values { throw .refused(refusal) }
        }
        let length: Int64 = idle + clock.monotonicMilliseconds() - startedAt
        _ = try await connection.call(
            RESPCommand("SET", [Self.lengthKey], "\(length) PX \(ChangeMarks.retentionMilliseconds)"))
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

    private func read(_ keys: [[UInt8]], over connection: RESPConnection) async throws(RESPError) -> [Stored] {
        let reply: RESPValue = try await connection.call(RESPCommand("MGET", keys + keys.map(ChangeMarks.key)))
        guard let values = reply.elements, values.count == 2 * keys.count else {
            throw .lost("the MGET response does not have one value per key")
        }
        return keys.indices.map { (values[$0].bytes, values[keys.count + $0]) }
    }

    /// Returns the command that writes a missing key back, or nil if it was deleted instead of having run out.
    private func restoration(_ saved: SavedLease, mark: RESPValue) -> RESPCommand? {
        guard saved.deadline <= clock.monotonicMilliseconds() + Self.toleranceMilliseconds,
            saved.registeredAt >= mark.string.flatMap({ Int64($0) }) ?? .min
        else { return nil }
        return RESPCommand("SET", [saved.key, saved.value], "PX \(saved.leaseMilliseconds) NX")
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
