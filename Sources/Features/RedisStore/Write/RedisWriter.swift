import Metrics
import RESP
import RegistryStore

/// Applies intents (requested writes) to Redis, and updates the registry before returning.
struct RedisWriter: Sendable {
    let client: RESPClient
    let watcher: WatchConnection
    let table: InstanceTable
    let contact: StoreContact
    let registry: Registry
    let address: StoredInstance.Address
    let counters: RedisCounters
    let clock: RegistryClock
    let hasContent: @Sendable () -> Bool

    /// The maximum number of attempts to write a key that other clients keep changing. A renewal that gives up has
    /// overwritten their latest change.
    private static let maxAttempts = 100

    /// - Parameter maxAge: How many milliseconds ago Redis must have been known to accept heartbeats.
    func connection(maxAge: Int64 = StoreOutage.minMilliseconds) async throws(RegistryError) -> RESPConnection {
        guard hasContent() else {
            throw .unavailable(reason: "the initial sync with Redis has not finished", retryAfterSeconds: 1)
        }
        if let progress = contact.recoveryProgress { throw .unavailable(reason: progress, retryAfterSeconds: 1) }
        do throws(RESPError) {
            let connection = try client.connection()
            guard try await contact.confirm(over: connection, maxAge: maxAge) else {
                throw .unavailable(StoreOutage.StartupHold.reason)
            }
            return connection
        } catch {
            throw RegistryError(error)
        }
    }

    /// Sends commands together. Throws the first error reply.
    private func send(
        _ commands: [RESPCommand], over connection: RESPConnection
    ) async throws(RegistryError) -> RESPReplies {
        do throws(RESPError) {
            let answers = try await connection.send(commands)
            for case .refusal(let refusal) in answers.values { throw .refused(refusal) }
            return answers
        } catch {
            throw RegistryError(error)
        }
    }

    /// Sends commands as one transaction and returns their replies.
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
            let connection = try await connection()
            let (batch, receipt): (WriteBatch, Receipt) =
                intents.contains(where: \.needsCompareAndSet)
                ? try await compareAndSet(intents, connection) : try await set(intents, connection)
            // The mark of a change that then fails would keep a recovery from restoring the unchanged instance.
            try await mark(batch.writes.filter { $0.value != nil }, at: batch.now, over: connection)
            if intents.contains(where: \.putsInstance) { contact.writes.setDenial(nil) }
            return receipt
        } catch {
            // If this fails too, the first error is the one that names the cause.
            if error.isOutOfMemory, let receipt = try? await extendLeases(repeatedBy: intents) { return receipt }
            counters.failedWrites.count()
            if let denial = error.storeDenial, intents.contains(where: \.putsInstance) {
                contact.writes.setDenial("\(denial); check the permissions of the Redis user")
            }
            throw error
        }
    }

    private func set(_ intents: [Intent], _ connection: RESPConnection) async throws(RegistryError) -> (
        WriteBatch, Receipt
    ) {
        var batch = try translate(intents)
        try batch.checkSingleCondition()
        let keysToRead = batch.writes.filter(\.dependsOnVersion).map(\.key)
        for key in keysToRead { try await read(key) }
        if !keysToRead.isEmpty { batch = try translate(intents) }
        // Apply the built-in store's validation, as far as the mirror allows.
        _ = try registry.plan(intents)
        try await mark(batch.writes.filter { $0.value == nil }, at: batch.now + 1, over: connection)
        return (batch, try await write(batch.writes, over: connection))
    }

    /// Ignores refusals, because a user without access to the marks gets no recovery either.
    private func mark(
        _ writes: [WriteBatch.Write], at time: Int64, over connection: RESPConnection
    ) async throws(RegistryError) {
        let marks: [RESPCommand] = writes.filter(\.needsMark).map { contact.marks.mark($0.key, at: time) }
        guard !marks.isEmpty else { return }
        do throws(RESPError) {
            _ = try await connection.send(marks)
        } catch {
            throw RegistryError(error)
        }
    }

    func translate(
        _ intents: [Intent], current: [RedisKey: InstanceTable.Reading] = [:]
    ) throws(RegistryError) -> WriteBatch {
        try WriteBatch(intents, in: registry, current: current, now: clock.unixMilliseconds(), address: address)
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
                if condition == .exists { try await read(first.key) }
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

    /// Reads a key from Redis into the mirror.
    func read(_ key: RedisKey) async throws(RegistryError) {
        let (found, serial) = try await fetch(at: key, over: connection())
        table.take([found], serial: serial)
    }

    private func fetch(
        at key: RedisKey, over connection: RESPConnection
    ) async throws(RegistryError) -> (found: InstanceTable.Reading, serial: UInt64) {
        // Use MGET like the follower: it returns null for a non-string key, where GET fails.
        let commands = [RESPCommand("MGET", [key.bytes]), RESPCommand("PTTL", [key.bytes])]
        let answers = try await send(commands, over: connection)
        let value = answers.values[0].elements?.first
        let found = InstanceTable.Reading(key: key.bytes, value: value, lifetime: answers.values[1])
        do throws(RESPError) {
            return (try await contact.evidence.explain([found], over: connection)[0], answers.serial)
        } catch {
            throw RegistryError(error)
        }
    }

    // MARK: Compare-and-set

    /// Applies a batch only if none of its keys changes between reading and writing them.
    ///
    /// A heartbeat rewrites an instance without changing its revision, so an aborted attempt is repeated. After any
    /// other change, the next attempt fails its precondition.
    private func compareAndSet(_ intents: [Intent], _ connection: RESPConnection) async throws(RegistryError) -> (
        WriteBatch, Receipt
    ) {
        for _ in 0..<Self.maxAttempts {
            var batch: WriteBatch = try translate(intents)
            let keys = batch.writes.map(\.key)
            var plan: [PlannedWrite] = []
            let isCommitted = try await watcher.transact(watching: keys, beside: connection) {
                () throws(RegistryError) in
                let current = try await refresh(keys, over: connection)
                plan = try registry.plan(intents)
                batch = try translate(intents, current: current)
                guard batch.writes.map(\.key) == keys else { return nil }
                try await mark(batch.writes.filter { $0.value == nil }, at: batch.now + 1, over: connection)
                return batch.writes.map(\.command)
            }
            if isCommitted {
                // Serials order only the replies of one connection, so read the result through the main one.
                _ = try await refresh(keys, over: connection)
                return (batch, Receipt(revision: registry.revision, changes: plan.compactMap(change)))
            }
            counters.abortedWrites.count()
        }
        throw .contended
    }

    /// Reads keys from Redis into the mirror.
    func refresh(
        _ keys: [RedisKey], over connection: RESPConnection
    ) async throws(RegistryError) -> [RedisKey: InstanceTable.Reading] {
        var readings: [RedisKey: InstanceTable.Reading] = [:]
        for key in keys {
            let (found, serial) = try await fetch(at: key, over: connection)
            table.take([found], serial: serial)
            readings[key] = found
        }
        return readings
    }

    /// Returns the change that a committed write made. The table cannot report it, because the follower may have read
    /// the key first.
    private func change(_ write: PlannedWrite) -> Change? {
        switch write {
        case .put(let key, _, _, let previous, let planned, _):
            let current = registry.entry(namespace: planned.namespace, key: key) ?? planned
            return Change(
                kind: .write, previous: previous, current: current, contentChanged: current !== previous,
                version: current.version)
        case .delete(let entry, _):
            return Change(kind: .delete, previous: entry, current: nil, contentChanged: true, version: entry.version)
        case .renew, .deleteRange, .require: return nil
        }
    }

    // MARK: Renewals

    /// Handles a heartbeat. It reads Redis directly, because the mirror may not yet have an instance registered on
    /// another node.
    func renew(_ key: RedisKey) async throws(RegistryError) {
        counters.renewals.count()
        do throws(RegistryError) {
            if registry.entry(namespace: key.namespace, id: key.id)?.isEditedByHeartbeats == true {
                return try await rewriteWatching(key)
            }
            try await rewrite(key)
        } catch  where error.isOutOfMemory {
            guard try await extendLease(ofInstance: key) else { throw error }
        }
    }

    /// The value contains the renewal time, so it is rewritten. The write succeeds only if the key exists, and also
    /// returns the previous value. If another client changed it since the read, that change is immediately written
    /// back.
    private func rewrite(_ key: RedisKey) async throws(RegistryError) {
        let connection = try await connection()
        let (found, serial) = try await fetch(at: key, over: connection)
        guard var wanted = found.value else { throw notFound(found, serial) }
        var (remaining, expected) = (found.remaining, wanted)
        for _ in 0..<Self.maxAttempts {
            let (renewed, expiry) = try renewal(of: wanted, at: key, remaining: remaining)
            let write = WriteBatch.Write(key: key, value: renewed, expiry: expiry, condition: .exists)
            let (values, serial) = try await transact(
                [RESPCommand("GET", [key.bytes]), RESPCommand("PTTL", [key.bytes]), write.command], over: connection)
            let before = InstanceTable.Reading(key: key.bytes, value: values[0], lifetime: values[1])
            // The value that this renewal has just overwritten.
            guard let covered = before.value else {
                try await read(key)
                throw .notFound(key: key.bytes)
            }
            // An older value is not a change: another node's renewal wrote it temporarily, and that node restores the
            // newer one.
            if StoredInstance.isSame(covered, expected) || StoredInstance.isOlder(covered, than: wanted) {
                table.take([.init(key: key.bytes, value: renewed, remaining: expiry)], serial: serial)
                return
            }
            counters.restoredWrites.count()
            (wanted, remaining, expected) = (covered, before.remaining, renewed)
        }
        throw .contended
    }

    /// Unlike `rewrite`, this never puts an old value back for a moment, on which a concurrent edit could build.
    private func rewriteWatching(_ key: RedisKey) async throws(RegistryError) {
        let connection: RESPConnection = try await connection()
        for _ in 0..<Self.maxAttempts {
            let isCommitted = try await watcher.transact(watching: [key], beside: connection) {
                () throws(RegistryError) in
                let (found, serial) = try await fetch(at: key, over: connection)
                guard let value = found.value else { throw notFound(found, serial) }
                let (renewed, expiry) = try renewal(of: value, at: key, remaining: found.remaining)
                return [WriteBatch.Write(key: key, value: renewed, expiry: expiry, condition: .exists).command]
            }
            if isCommitted { return try await read(key) }
            counters.abortedWrites.count()
        }
        throw .contended
    }

    private func renewal(
        of value: [UInt8], at key: RedisKey, remaining: Int64?
    ) throws(RegistryError) -> (value: [UInt8], expiry: Int64?) {
        // A value that is not a valid instance cannot be renewed, as in Amalgam8.
        guard let instance = try? StoredInstance(value, id: key.id, address: address),
            let renewed = StoredInstance.renewed(value, at: clock.unixMilliseconds())
        else { throw .notFound(key: key.bytes) }
        // An instance that was deliberately taken out of service does not expire.
        let isSuspended: Bool = instance.isOutOfService && remaining == nil
        return (renewed, isSuspended || instance.leaseMilliseconds == 0 ? nil : instance.leaseMilliseconds)
    }

    /// Removes a key that Redis no longer has from the mirror, and returns the error to throw.
    private func notFound(_ reading: InstanceTable.Reading, _ serial: UInt64) -> RegistryError {
        table.take([reading], serial: serial)
        return .notFound(key: reading.key)
    }
}

extension Entry {
    /// Whether several clients renew the instance, and edit it when they do.
    fileprivate var isEditedByHeartbeats: Bool {
        health?.checks.contains { !$0.isActive } == true || (instance?.holders.count ?? 0) > 1
    }
}

extension Intent {
    /// Whether the intent is written with `WATCH`. Registrations that depend at most on the key's existence are not,
    /// so that they do not wait for each other.
    fileprivate var needsCompareAndSet: Bool {
        func compares(_ conditions: [Precondition]) -> Bool {
            conditions.contains { RedisKey.holdsRecords(target.namespace) || $0 != .exists && $0 != .absent }
        }
        return switch self {
        case .amend, .expire, .renew: true
        // A source rewrites all its instances to renew them, and repairs what it has overwritten.
        case .put(_, _, .registration(let registration)?, _, _)
        where registration.instance.flatMap({ SourceOrigin($0.origin) }) != nil: false
        case .put(let namespace, _, _, let lease, let conditions):
            compares(conditions) || RedisKey.holdsRecords(namespace) && lease == .keep
        case .delete(_, _, let conditions): compares(conditions)
        case .reassert, .deleteRange, .require: false
        }
    }
}
