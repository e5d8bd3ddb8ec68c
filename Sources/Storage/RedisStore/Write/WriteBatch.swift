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
        var condition: Condition?
        /// Whether the intent depends on a specific version, so that the key must be read again before the write.
        var dependsOnVersion = false
        /// The index of the intent that has the condition.
        var index: Int

        var command: RESPCommand {
            guard let value else { return RESPCommand("DEL", [key.bytes]) }
            let options = (expiry.map { " PX \($0)" } ?? "") + (condition.map { $0 == .exists ? " XX" : " NX" } ?? "")
            return RESPCommand("SET", [key.bytes, value], options)
        }
    }

    /// The writes, in the order of the intents.
    private(set) var writes: [Write] = []

    /// Throws for anything that Redis cannot store, which is everything except HTTP registrations and service
    /// definitions.
    init(
        _ intents: [Intent], in registry: Registry, now: Int64, address: StoredInstance.Address
    ) throws(RegistryError) {
        for (index, intent) in intents.enumerated() {
            switch intent {
            case .put(let namespace, _, .registration(let registration), let lease, let conditions):
                guard let instance = registration.instance, !instance.id.isEmpty else { throw .notForRedis }
                guard RedisKey.canHold(namespace) else { throw .separatorInName(namespace) }
                let key = RedisKey(namespace, id: instance.id)
                let life = try Self.life(lease, over: registry.entry(namespace: namespace, id: key.id), in: registry)
                let stored = StoredInstance(
                    registration: registration, leaseMilliseconds: life.milliseconds, lastRenewal: now)
                let (condition, dependsOnVersion) = try Self.condition(conditions)
                add(
                    Write(
                        key: key, value: stored.encoded(registeredAt: now, address: address),
                        expiry: life.isRunning ? life.milliseconds : nil, condition: condition,
                        dependsOnVersion: dependsOnVersion, index: index))
            case .put(let namespace, let key, .bytes(let value), .permanent, let conditions)
            where namespace.kind == .definitions:
                guard RedisKey.canHold(namespace) else { throw .separatorInName(namespace) }
                let (condition, dependsOnVersion) = try Self.condition(conditions)
                add(
                    Write(
                        key: RedisKey(ofDefinition: key, in: namespace), value: value, condition: condition,
                        dependsOnVersion: dependsOnVersion, index: index))
            case .delete(let namespace, let key, let conditions):
                let (condition, dependsOnVersion) = try Self.condition(conditions)
                guard let key = Self.key(of: key, in: namespace, registry) else { continue }
                add(Write(key: key, condition: condition, dependsOnVersion: dependsOnVersion, index: index))
            case .put: throw .notForRedis
            case .renew, .reassert, .amend, .expire: throw .notForRedis
            case .deleteRange: throw .notForRedis
            }
        }
        guard writes.count < 2 || writes.allSatisfy({ $0.condition == nil }) else {
            throw .notForRedis
        }
    }

    /// Returns the Redis key for a registry key, or nil if there is no such instance.
    private static func key(of key: [UInt8], in namespace: Namespace, _ registry: Registry) -> RedisKey? {
        if namespace.kind == .definitions { return RedisKey(ofDefinition: key, in: namespace) }
        return registry.entry(namespace: namespace, key: key)?.identity.map { RedisKey(namespace, id: $0.id) }
    }

    /// Adds a write, merging it with an earlier one for the same key. Moving an instance to another service is a delete
    /// and a put with one ID, and so one Redis key.
    private mutating func add(_ write: Write) {
        guard let index = writes.firstIndex(where: { $0.key == write.key }) else { return writes.append(write) }
        let earlier = writes[index]
        writes[index] = write
        guard let condition = earlier.condition else { return }
        writes[index].condition = condition
        writes[index].dependsOnVersion = earlier.dependsOnVersion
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

    /// Maps a precondition to what Redis can check, which is only whether the key exists.
    private static func condition(
        _ conditions: [Precondition]
    ) throws(RegistryError) -> (condition: Condition?, dependsOnVersion: Bool) {
        guard conditions.count < 2 else { throw .notForRedis }
        return switch conditions.first {
        case nil: (nil, false)
        case .exists?: (.exists, false)
        case .absent?: (.absent, false)
        case .modRevision?, .value?: (.exists, true)
        }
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
            case "NOPERM": self = .unavailable(reason: "Redis denied the write: \(refusal)", retryAfterSeconds: 30)
            case "OOM", "MISCONF":
                self = .unavailable(reason: "Redis is out of memory or disk space: \(refusal)", retryAfterSeconds: 30)
            default: self = .unavailable(reason: "Redis refused the write: \(refusal)", retryAfterSeconds: 2)
            }
        }
    }
}
