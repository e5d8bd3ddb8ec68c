import RESP
import RegistryStore

/// Translates a batch of intents (requested writes) into one Redis write per key.
struct WriteBatch {
    /// The state that a key must be in for its write to apply.
    enum Condition {
        case exists, absent
    }

    struct Write {
        let key: RedisKey
        /// Nil deletes the key.
        var value: [UInt8]?
        /// The expiry in milliseconds, or nil for none.
        var expiry: Int64?
        /// Whether the key retains its current expiry instead.
        var keepsExpiry = false
        var condition: Condition?
        /// Whether the write depends on the stored value, so that the key must be read again first.
        var dependsOnVersion = false
        /// Whether a client deletes an instance, or changes one that `LeaseRecovery` could write back.
        var needsMark: Bool = false
        /// The index of the intent that has the condition.
        var index = 0

        var command: RESPCommand {
            guard let value else { return RESPCommand("DEL", [key.bytes]) }
            let expiryOption = keepsExpiry ? " KEEPTTL" : expiry.map { " PX \($0)" } ?? ""
            let options = expiryOption + (condition.map { $0 == .exists ? " XX" : " NX" } ?? "")
            return RESPCommand("SET", [key.bytes, value], options)
        }
    }

    /// The writes, in the order of the intents.
    private(set) var writes: [Write] = []

    private let registry: Registry
    private let current: [RedisKey: InstanceTable.Reading]
    /// The registration time of the batch's instances, in Unix milliseconds.
    let now: Int64
    private let address: StoredInstance.Address

    /// Throws for anything that Redis cannot store, which is everything except HTTP registrations, service definitions
    /// and records.
    ///
    /// - Parameter current: The keys as just read from Redis, which amendments and renewals are based on. Without it,
    ///   only the keys of their writes are meaningful.
    init(
        _ intents: [Intent], in registry: Registry, current: [RedisKey: InstanceTable.Reading] = [:], now: Int64,
        address: @escaping StoredInstance.Address
    ) throws(RegistryError) {
        self.registry = registry
        self.current = current
        self.now = now
        self.address = address
        for (index, intent) in intents.enumerated() {
            guard var write = try write(for: intent) else { continue }
            write.index = index
            add(write)
        }
    }

    /// Throws if a batch of several writes has a condition, which Redis can check only with `WATCH`.
    func checkSingleCondition() throws(RegistryError) {
        guard writes.count < 2 || writes.allSatisfy({ $0.condition == nil }) else { throw .notForRedis }
    }

    /// Returns nil if the intent removes an instance that does not exist.
    private func write(for intent: Intent) throws(RegistryError) -> Write? {
        switch intent {
        case .put(let namespace, _, .registration(let registration)?, let lease, let conditions):
            let key = try Self.key(of: registration, in: namespace)
            let resolved = registry.resolvingHealth(of: registration, in: namespace)
            var write = lease == .keep ? try amend(resolved, in: namespace, lease) : try put(resolved, at: key, lease)
            // An edit barely advances the registration time, and a later mark would be evidence of a delete.
            if lease != .keep, let known = registry.entry(namespace: namespace, id: key.id),
                let old = registry.leaseInfo(of: known)
            {
                write.needsMark = known.registration != resolved || write.expiry != old.lengthMilliseconds
            }
            // The checks inherit the stored results, which the mirror may not show yet.
            write.dependsOnVersion = registration.instance?.health != nil
            return try write.requiring(conditions)
        case .put(let namespace, let key, .bytes(let value)?, .permanent, let conditions)
        where namespace.kind == .definitions:
            guard RedisKey.canHold(namespace) else { throw .separatorInName(namespace) }
            return try Write(key: RedisKey(ofDefinition: key, in: namespace), value: value).requiring(conditions)
        case .put(let namespace, let key, .bytes(let value)?, let lease, let conditions):
            return try putRecord(value, at: key, in: namespace, lease).requiring(conditions)
        case .amend(let namespace, _, .registration(let registration), _, let lease):
            return try amend(registration, in: namespace, lease).requiring([.exists])
        case .amend(let namespace, let key, .bytes(let value), _, let lease):
            return try putRecord(value, at: key, in: namespace, lease).requiring([.exists])
        case .renew(let namespace, let key):
            guard let key = RedisKey(ofRecord: key, in: namespace) else { throw .notForRedis }
            let record = record(at: key)
            return Write(key: key, value: record?.encoded, expiry: record?.expiry, condition: .exists)
        case .delete(let namespace, let key, let conditions):
            return try self.key(of: key, in: namespace).map {
                Write(key: $0, needsMark: namespace.kind == .registrations)
            }?
            .requiring(conditions)
        case .expire(let namespace, let key, _): return self.key(of: key, in: namespace).map { Write(key: $0) }
        case .put, .reassert, .deleteRange, .require: throw .notForRedis
        }
    }

    // MARK: Instances

    /// - Parameter registeredAt: The registration time in Unix milliseconds, or nil for the current time.
    private func put(
        _ registration: Registration, at key: RedisKey, _ lease: LeaseRequest, registeredAt: Int64? = nil
    ) throws(RegistryError) -> Write {
        let life = try Self.life(lease, over: registry.entry(namespace: key.namespace, id: key.id), in: registry)
        let stored = StoredInstance(registration: registration, leaseMilliseconds: life.milliseconds, lastRenewal: now)
        return Write(
            key: key, value: stored.encoded(registeredAt: registeredAt ?? now, address: address),
            expiry: life.isRunning ? life.milliseconds : nil)
    }

    /// Returns the write of an edit or a health change, which is not a renewal unless it requests a new lease.
    private func amend(
        _ registration: Registration, in namespace: Namespace, _ lease: LeaseRequest
    ) throws(RegistryError) -> Write {
        let key = try Self.key(of: registration, in: namespace)
        guard let reading = current[key], let value = reading.value,
            var stored = try? StoredInstance(value, id: key.id, address: address)
        else { return try put(registration, at: key, lease) }
        // Concurrent renewals restore the value with the later registration time. The smallest step makes this write
        // win over the value that it replaces, and lose to a client's later write.
        let registeredAt = (StoredInstance.registrationTime(of: value) ?? now) + 1
        guard lease == .keep else { return try put(registration, at: key, lease, registeredAt: registeredAt) }
        stored.registration = registration
        var write = Write(key: key, value: stored.encoded(registeredAt: registeredAt, address: address))
        if reading.remaining == nil, stored.leaseMilliseconds > 0, !stored.isOutOfService {
            // Amalgam8 sets the expiry with a second command, and not at all while the status is OUT_OF_SERVICE.
            write.expiry = stored.leaseMilliseconds
        } else {
            write.keepsExpiry = true
        }
        return write
    }

    // MARK: Records

    private func record(at key: RedisKey) -> StoredRecord? { current[key]?.value.flatMap { try? StoredRecord($0) } }

    private func putRecord(
        _ value: [UInt8], at key: [UInt8], in namespace: Namespace, _ lease: LeaseRequest
    ) throws(RegistryError) -> Write {
        guard let key = RedisKey(ofRecord: key, in: namespace) else { throw .notForRedis }
        let milliseconds: Int64 =
            switch lease {
            case .permanent: 0
            case .own(let milliseconds): milliseconds
            case .keep: record(at: key)?.leaseMilliseconds ?? 0
            case .suspended, .shared: throw .notForRedis
            }
        let record = StoredRecord(value: value, leaseMilliseconds: milliseconds)
        return Write(
            key: key, value: record.encoded, expiry: record.expiry,
            keepsExpiry: lease == .keep && current[key]?.remaining != nil)
    }

    // MARK: Keys and conditions

    private static func key(of registration: Registration, in namespace: Namespace) throws(RegistryError) -> RedisKey {
        guard let id = registration.instance?.id, !id.isEmpty else { throw .notForRedis }
        guard RedisKey.canHold(namespace) else { throw .separatorInName(namespace) }
        return RedisKey(namespace, id: id)
    }

    /// Returns the Redis key for a registry key, or nil if there is no such instance.
    private func key(of key: [UInt8], in namespace: Namespace) -> RedisKey? {
        if namespace.kind == .definitions { return RedisKey(ofDefinition: key, in: namespace) }
        return RedisKey(ofRecord: key, in: namespace)
            ?? registry.entry(namespace: namespace, key: key)?.identity.map { RedisKey(namespace, id: $0.id) }
    }

    /// Adds a write, merging it with an earlier one for the same key. Moving an instance to another service is a delete
    /// and a put with one ID, and so one Redis key.
    private mutating func add(_ write: Write) {
        guard let index = writes.firstIndex(where: { $0.key == write.key }) else { return writes.append(write) }
        let earlier = writes[index]
        writes[index] = write
        writes[index].dependsOnVersion = earlier.dependsOnVersion || write.dependsOnVersion
        guard let condition = earlier.condition else { return }
        writes[index].condition = condition
        writes[index].index = earlier.index
    }

    /// Returns a lease's length, or 0 for none, and whether it is running.
    private static func life(
        _ lease: LeaseRequest, over previous: Entry?, in registry: Registry
    ) throws(RegistryError) -> (milliseconds: Int64, isRunning: Bool) {
        switch lease {
        case .permanent: return (0, false)
        case .own(let milliseconds): return (milliseconds, true)
        case .suspended(let milliseconds): return (milliseconds, false)
        case .keep:
            let known = previous.flatMap { registry.leaseInfo(of: $0) }
            return known.map { ($0.lengthMilliseconds, !$0.isSuspended) } ?? (0, false)
        case .shared: throw .notForRedis
        }
    }
}

extension WriteBatch.Write {
    /// Adds a precondition in the form that Redis can check, which is only whether the key exists.
    fileprivate func requiring(_ conditions: [Precondition]) throws(RegistryError) -> Self {
        guard conditions.count < 2 else { throw .notForRedis }
        var write = self
        switch conditions.first {
        case nil: break
        case .exists?: write.condition = .exists
        case .absent?: write.condition = .absent
        case .modRevision?, .value?: (write.condition, write.dependsOnVersion) = (.exists, true)
        }
        return write
    }
}

extension RegistryError {
    /// The error for data or operations that the Redis store does not support.
    static let notForRedis = registrationsOnly("redis")

    fileprivate static func separatorInName(_ namespace: Namespace) -> RegistryError {
        .invalid(
            field: "namespace", value: String(namespace.tenant.prefix(64)),
            expected: "a name without \":inst:\", the separator in Redis keys")
    }

    /// Whether Redis refused a command, or aborted a transaction, because it has reached `maxmemory`.
    var isOutOfMemory: Bool {
        if case .unavailable(let reason, _) = self { reason.contains("OOM command not allowed") } else { false }
    }

    /// Converts a Redis error to a registry error. This is the only place that does so.
    init(_ error: RESPError) {
        switch error {
        case .unavailable(let reason):
            self = .unavailable(reason: "cannot write to Redis: \(reason)", retryAfterSeconds: 2)
        case .lost(let reason):
            self = .unavailable(
                reason: "Redis did not respond, so the write may or may not have been applied: \(reason)",
                retryAfterSeconds: 2)
        case .refused(let refusal):
            switch refusal.code {
            case "NOPERM": self = .denied(by: "Redis", "\(refusal)")
            case "OOM", "MISCONF":
                self = .unavailable(reason: "Redis is out of memory or disk space: \(refusal)", retryAfterSeconds: 30)
            default: self = .unavailable(reason: "Redis refused the write: \(refusal)", retryAfterSeconds: 2)
            }
        }
    }
}
