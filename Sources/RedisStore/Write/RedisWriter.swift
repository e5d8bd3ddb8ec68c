import RESP
import RegistryStore

/// Writes to Redis what the doors wish, and shows it in the registry before it answers.
struct RedisWriter: Sendable {
    let client: RESPClient
    let table: InstanceTable
    let registry: Registry
    let address: StoredInstance.Address
    let counters: RedisCounters
    let clock: RegistryClock
    let hasContent: @Sendable () -> Bool

    /// Others that change one instance over and over while it is renewed.
    private static let attemptsMax = 8

    private func connection() throws(RegistryError) -> RESPConnection {
        guard hasContent() else {
            throw .unavailable(reason: "the initial sync with Redis has not finished", retryAfterSeconds: 1)
        }
        do throws(RESPError) {
            return try client.connection()
        } catch {
            throw RegistryError(error)
        }
    }

    /// Sends commands together; the first refusal is thrown.
    private func send(
        _ commands: [RESPCommand], over connection: RESPConnection
    ) async throws(RegistryError) -> RESPAnswers {
        do throws(RESPError) {
            let answers = try await connection.send(commands)
            for case .refusal(let refusal) in answers.values { throw .refused(refusal) }
            return answers
        } catch {
            throw RegistryError(error)
        }
    }

    /// The same as one transaction; gives the answers of its commands.
    private func transact(
        _ commands: [RESPCommand], over connection: RESPConnection
    ) async throws(RegistryError) -> (values: [RESPValue], serial: UInt64) {
        let answers = try await send([RESPCommand("MULTI")] + commands + [RESPCommand("EXEC")], over: connection)
        guard let values = answers.values.last?.elements, values.count == commands.count else {
            throw .unavailable(reason: "Redis aborted the transaction", retryAfterSeconds: 1)
        }
        for case .refusal(let refusal) in values { throw RegistryError(.refused(refusal)) }
        return (values, answers.serial)
    }

    // MARK: Batches

    func apply(_ intents: [Intent]) async throws(RegistryError) -> Receipt {
        counters.writes.count()
        do throws(RegistryError) {
            let connection = try connection()
            let batch = try WriteBatch(intents, in: registry, now: clock.unixMilliseconds(), address: address)
            for write in batch.writes where write.isOfVersion { try await read(write.key) }
            // The refusals of a store of our own, as far as this copy can tell.
            _ = try registry.plan(intents)
            return try await write(batch.writes, over: connection)
        } catch {
            counters.failedWrites.count()
            throw error
        }
    }

    private func write(
        _ writes: [WriteBatch.Write], over connection: RESPConnection
    ) async throws(RegistryError) -> Receipt {
        guard let first = writes.first else { return Receipt(revision: registry.revision, changes: []) }
        let serial: UInt64
        if writes.count == 1 {
            let answers = try await send([first.command], over: connection)
            serial = answers.serial
            if let condition = first.condition, [.null, .integer(0)].contains(answers.values.first) {
                if condition == .exists {
                    table.take([.init(key: first.key.bytes, value: nil, remaining: nil)], serial: serial)
                }
                throw .preconditionFailed(
                    index: first.index, precondition: condition == .exists ? .exists : .absent, current: nil)
            }
        } else {
            serial = try await transact(writes.map(\.command), over: connection).serial
        }
        let readings = writes.map {
            InstanceTable.Reading(key: $0.key.bytes, value: $0.value, remaining: $0.expiry)
        }
        return table.take(readings, serial: serial)
    }

    /// Brings into the copy what Redis has at a key.
    func read(_ key: RedisKey) async throws(RegistryError) {
        let (found, serial) = try await look(at: key, over: try connection())
        table.take([found], serial: serial)
    }

    private func look(
        at key: RedisKey, over connection: RESPConnection
    ) async throws(RegistryError) -> (found: InstanceTable.Reading, serial: UInt64) {
        // MGET, as the follower asks: for a key that holds no text it has no value, where GET refuses.
        let commands = [RESPCommand("MGET", [key.bytes]), RESPCommand("PTTL", [key.bytes])]
        let answers = try await send(commands, over: connection)
        let value = answers.values[0].elements?.first
        return (.init(key: key.bytes, value: value, lifetime: answers.values[1]), answers.serial)
    }

    // MARK: Renewals

    /// Heartbeat: Redis is asked, for the copy may not know yet who registered elsewhere.
    ///
    /// The value holds the time of the renewal, so that it is written anew. The write happens only if the key is there,
    /// and gives what was there before: what somebody else wrote since it was read is written back at once.
    func renew(_ key: RedisKey) async throws(RegistryError) {
        counters.renewals.count()
        let connection = try connection()
        let (found, serial) = try await look(at: key, over: connection)
        guard var wanted = found.value else { throw gone(key, serial) }
        var (remaining, expected) = (found.remaining, wanted)
        for _ in 0..<Self.attemptsMax {
            let now = clock.unixMilliseconds()
            // What is no instance cannot be renewed, as in Amalgam8.
            guard let instance = try? StoredInstance(wanted, id: key.id, address: address),
                let renewed = StoredInstance.renewed(wanted, at: now)
            else { throw .notFound(key: key.bytes) }
            // What is out of service on purpose does not run out.
            let isSuspended = instance.isOutOfService && remaining == nil
            let expiry = isSuspended || instance.leaseMilliseconds == 0 ? nil : instance.leaseMilliseconds
            let write = WriteBatch.Write(key: key, value: renewed, expiry: expiry, condition: .exists, index: 0)
            let (values, serial) = try await transact(
                [RESPCommand("GET", [key.bytes]), RESPCommand("PTTL", [key.bytes]), write.command], over: connection)
            let before = InstanceTable.Reading(key: key.bytes, value: values[0], lifetime: values[1])
            guard let covered = before.value else { throw gone(key, serial) }
            // What is older is no change: a renewal of somebody else had covered this one, too, and he brings it back.
            if StoredInstance.isSame(covered, expected) || StoredInstance.isOlder(covered, than: wanted) {
                table.take([.init(key: key.bytes, value: renewed, remaining: expiry)], serial: serial)
                return
            }
            counters.restoredWrites.count()
            (wanted, remaining, expected) = (covered, before.remaining, renewed)
        }
        throw .unavailable(reason: "concurrent writes keep changing the instance", retryAfterSeconds: 1)
    }

    private func gone(_ key: RedisKey, _ serial: UInt64) -> RegistryError {
        table.take([.init(key: key.bytes, value: nil, remaining: nil)], serial: serial)
        return .notFound(key: key.bytes)
    }
}
