import RESP
import RegistryStore

/// Restarts the leases after an outage, and writes back the keys that expired during it.
///
/// That takes one transaction, which also renews the contact mark and fails if another node does so first. No node
/// therefore reads half of the result, or accepts a delete before it.
struct LeaseRecovery: Sendable {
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
    func run(beside main: RESPConnection, lastContact: Moment) async throws(RESPError) -> Int? {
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

    private func transact(
        over connection: RESPConnection, reading main: RESPConnection, lastContact: Moment
    ) async throws(RESPError) -> Int? {
        _ = try await connection.call(RESPCommand("WATCH", [StoreContact.key]))
        let recovery = StoreOutage.recovery(
            idle: try await StoreContact.idleMilliseconds(over: connection),
            away: clock.monotonicMilliseconds() - lastContact.monotonic)
        guard recovery != .none else { return nil }
        _ = try await connection.call(RESPCommand("MULTI"))
        let keys = table.leasedKeys().prefix(Self.maxKeys)
        var restoredCount = 0
        for start in stride(from: 0, to: keys.count, by: Self.pageKeys) {
            let page = Array(keys.dropFirst(start).prefix(Self.pageKeys))
            let names = page.map(\.key)
            let reply = try await main.call(RESPCommand("MGET", names + names.map(ChangeMarks.key)))
            guard let values = reply.elements, values.count == 2 * page.count else {
                throw .lost("the MGET response does not have one value per key")
            }
            var commands: [RESPCommand] = []
            for (index, leased) in page.enumerated() {
                guard let value = values[index].bytes else {
                    guard recovery == .restore, hasExpired(leased, mark: values[page.count + index]) else { continue }
                    let value = value(of: leased, renewedAt: lastContact.unix)
                    commands.append(RESPCommand("SET", [leased.key, value], "PX \(leased.leaseMilliseconds)"))
                    restoredCount += 1
                    continue
                }
                let (milliseconds, renewedAt) = lease(in: value, of: leased)
                guard renewedAt <= lastContact.unix + Self.servingMilliseconds else { return nil }
                if milliseconds > 0 { commands.append(RESPCommand("SET", [leased.key, value], "PX \(milliseconds)")) }
            }
            for case .refusal(let refusal) in try await connection.send(commands).values { throw .refused(refusal) }
        }
        _ = try await connection.call(StoreContact.renewal)
        return try await connection.call(RESPCommand("EXEC")).elements == nil ? nil : restoredCount
    }

    /// Returns whether a missing key has run out, as opposed to having been deleted.
    private func hasExpired(_ leased: InstanceTable.LeasedKey, mark: RESPValue) -> Bool {
        leased.deadline <= clock.monotonicMilliseconds() + Self.toleranceMilliseconds
            && leased.registeredAt >= mark.string.flatMap { Int64($0) } ?? .min
    }

    /// Returns the length of a value's running lease, or 0, and the time of its last renewal if it has one. The value
    /// may be newer than the mirror's.
    private func lease(
        in value: [UInt8], of leased: InstanceTable.LeasedKey
    ) -> (milliseconds: Int64, renewedAt: Int64) {
        guard leased.entry.namespace.kind == .registrations else {
            return ((try? StoredRecord(value))?.leaseMilliseconds ?? 0, 0)
        }
        guard let stored = try? StoredInstance(value, id: leased.entry.indexedID ?? "", address: address) else {
            return (0, 0)
        }
        return (stored.isOutOfService ? 0 : stored.leaseMilliseconds, stored.lastRenewal)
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
