import RESP
import RegistryStore

/// What a batch of wishes means for Redis: one write for each key.
struct WriteBatch {
    /// What a key must be for its write to happen.
    enum Condition {
        case exists, absent
    }

    struct Write {
        let key: RedisKey
        /// Nil deletes the key.
        var value: [UInt8]?
        /// Milliseconds; nil: it stays.
        var expiry: Int64?
        var condition: Condition?
        /// Whether the wish was made from a certain version, which this node has to know to be the last.
        var isOfVersion = false
        /// The place of the wish with the condition.
        var index: Int

        var command: RESPCommand {
            guard let value else { return RESPCommand("DEL", [key.bytes]) }
            let options = (expiry.map { " PX \($0)" } ?? "") + (condition.map { $0 == .exists ? " XX" : " NX" } ?? "")
            return RESPCommand("SET", [key.bytes, value], options)
        }
    }

    /// In the order of the wishes.
    private(set) var writes: [Write] = []

    /// Throws what Redis cannot hold: all but registrations of the HTTP dialects and definitions of services.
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
                let (condition, isOfVersion) = try Self.condition(conditions)
                add(
                    Write(
                        key: key, value: stored.encoded(registeredAt: now, address: address),
                        expiry: life.isRunning ? life.milliseconds : nil, condition: condition,
                        isOfVersion: isOfVersion, index: index))
            case .put(let namespace, let key, .bytes(let value), .permanent, let conditions)
            where namespace.kind == .definitions:
                guard RedisKey.canHold(namespace) else { throw .separatorInName(namespace) }
                let (condition, isOfVersion) = try Self.condition(conditions)
                add(
                    Write(
                        key: RedisKey(ofDefinition: key, in: namespace), value: value, condition: condition,
                        isOfVersion: isOfVersion, index: index))
            case .delete(let namespace, let key, let conditions):
                let (condition, isOfVersion) = try Self.condition(conditions)
                guard let key = Self.key(of: key, in: namespace, registry) else { continue }
                add(Write(key: key, condition: condition, isOfVersion: isOfVersion, index: index))
            case .put: throw .notForRedis
            case .renew, .reassert: throw .notForRedis
            case .deleteRange: throw .notForRedis
            }
        }
        guard writes.count < 2 || writes.allSatisfy({ $0.condition == nil }) else {
            throw .notForRedis
        }
    }

    /// Where Redis has what the registry has at a key; nil when that is nothing.
    private static func key(of key: [UInt8], in namespace: Namespace, _ registry: Registry) -> RedisKey? {
        if namespace.kind == .definitions { return RedisKey(ofDefinition: key, in: namespace) }
        return registry.entry(namespace: namespace, key: key)?.identity.map { RedisKey(namespace, id: $0.id) }
    }

    /// An instance that moves to another service is deleted and put with one id: that is one key here.
    private mutating func add(_ write: Write) {
        guard let place = writes.firstIndex(where: { $0.key == write.key }) else { return writes.append(write) }
        let earlier = writes[place]
        writes[place] = write
        guard let condition = earlier.condition else { return }
        writes[place].condition = condition
        writes[place].isOfVersion = earlier.isOfVersion
        writes[place].index = earlier.index
    }

    /// The length of a lease, 0 for none, and whether it runs.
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

    private static func condition(
        _ conditions: [Precondition]
    ) throws(RegistryError) -> (condition: Condition?, isOfVersion: Bool) {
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
    /// Of what Redis has no place for.
    static let notForRedis = registrationsOnly("redis")

    fileprivate static func separatorInName(_ namespace: Namespace) -> RegistryError {
        .invalid(
            field: "namespace", value: String(namespace.tenant.prefix(64)),
            expected: "a name without \":inst:\", the separator in Redis keys")
    }

    /// The one place where what Redis says becomes ours.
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
