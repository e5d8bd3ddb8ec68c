import RESP
import RegistryStore

/// Heartbeats while Redis is out of memory. It then refuses `SET` and transactions, but still changes a key's expiry.
extension RedisWriter {
    /// Restarts an instance's lease. The renewal time in its value stays unchanged.
    ///
    /// - Returns: False if Redis refuses that too.
    func extendLease(ofInstance key: RedisKey) async throws(RegistryError) -> Bool {
        let connection = try await connection()
        guard let value = try await refresh([key], over: connection)[key]?.value,
            let instance = try? StoredInstance(value, id: key.id, address: address)
        else { throw .notFound(key: key.bytes) }
        guard instance.leaseMilliseconds > 0 else { return true }
        return try await extend(key, toMilliseconds: instance.leaseMilliseconds, over: connection)
    }

    /// Applies a batch that only renews entries or writes them again unchanged. Returns nil for any other.
    func extendLeases(repeatedBy intents: [Intent]) async throws(RegistryError) -> Receipt? {
        // This updates the status, from which a caller learns that it can fall back to a renewal.
        let connection = try await connection(maxAge: contact.isFull ? StoreOutage.minMilliseconds : 0)
        let current = try await refresh(try translate(intents).writes.map(\.key), over: connection)
        var changes: [Change] = []
        for step in try registry.plan(intents) {
            if case .renew = step { continue }
            guard case .put(_, let value, .own(let milliseconds), let entry?, _, _) = step,
                registry.value(of: entry) == value, let lease = registry.leaseInfo(of: entry), !lease.isSuspended,
                lease.lengthMilliseconds == milliseconds
            else { return nil }
            changes.append(
                Change(kind: .write, previous: entry, current: entry, contentChanged: false, version: entry.version))
        }
        for write in try translate(intents, current: current).writes {
            guard let expiry = write.expiry, try await extend(write.key, toMilliseconds: expiry, over: connection)
            else { return nil }
        }
        return Receipt(revision: registry.revision, changes: changes)
    }

    private func extend(
        _ key: RedisKey, toMilliseconds milliseconds: Int64, over connection: RESPConnection
    ) async throws(RegistryError) -> Bool {
        // `GT` protects a key that another client has just made permanent or given a longer lease. Redis 6 lacks it.
        for arguments in ["\(milliseconds) GT", "\(milliseconds)"] {
            do throws(RESPError) {
                _ = try await connection.call(RESPCommand("PEXPIRE", [key.bytes], arguments))
            } catch .refused {
                continue
            } catch {
                throw RegistryError(error)
            }
            guard try await refresh([key], over: connection)[key]?.value != nil else { throw .notFound(key: key.bytes) }
            return true
        }
        return false
    }
}
