import Basics
import Logging
import Metrics
import RESP
import RegistryStore
import Synchronization

/// Maintains the contact mark of `StoreOutage`, and recovers the leases before this node uses Redis after an outage.
/// Writing the mark also shows whether Redis accepts writes.
final class StoreContact: Sendable {
    static let key: [UInt8] = Array("regdns:contact".utf8)
    static let renewal = RESPCommand("SET", [key], "1 PX \(StoreOutage.markMilliseconds)")
    /// Changes nothing while the mark exists, but is refused like any other write.
    private static let probe = RESPCommand("SET", [key], "1 PX \(StoreOutage.markMilliseconds) NX")

    private struct State {
        var lastContact: Moment?
        /// The reply with which Redis refuses all writes, and its monotonic time.
        var refusal: (reply: RESPErrorReply, at: Int64)?
        var isFull = false
        /// Whether the mark was young at the last contact.
        var sawMark: Bool = false
        /// Whether the mark holds this node's parting copy, which a renewal would discard.
        var hasParted: Bool = false
    }

    let writes: StoreWriteMonitor
    let marks: ChangeMarks
    let evidence: RemovalEvidence
    let hold: StoreOutage.StartupHold
    private let recovery: LeaseRecovery
    private let counters: RedisCounters
    private let clock: RegistryClock
    private let logger: Logger
    private let turn = AsyncSemaphore(1)
    private let state = Mutex(State())

    init(recovery: LeaseRecovery, counters: RedisCounters, clock: RegistryClock, logger: Logger) {
        self.recovery = recovery
        self.counters = counters
        self.clock = clock
        self.logger = logger
        writes = StoreWriteMonitor(clock: clock)
        marks = ChangeMarks(counters: counters, clock: clock)
        evidence = RemovalEvidence(table: recovery.table, counters: counters, clock: clock, logger: logger)
        hold = StoreOutage.StartupHold(clock: clock)
    }

    /// Whether Redis is out of memory, but lets this node extend leases.
    var isFull: Bool { state.withLock { $0.isFull } }

    /// Describes the recovery that this node is running.
    var recoveryProgress: String? { recovery.progress.text }

    /// Returns the age of the mark, or nil if there is none.
    static func idleMilliseconds(over connection: RESPConnection) async throws(RESPError) -> Int64? {
        let remaining = try await connection.call(RESPCommand("PTTL", [key])).number ?? -1
        return remaining < 0 ? nil : StoreOutage.markMilliseconds - remaining
    }

    /// Makes contact, unless the last one was less than `maxAge` milliseconds ago.
    ///
    /// - Returns: False while this node leaves the recovery to one that has a copy.
    /// - Throws: `refused` while Redis accepts no heartbeats, which counts as an outage.
    func confirm(over connection: RESPConnection, maxAge: Int64) async throws(RESPError) -> Bool {
        guard try isDue(maxAge: maxAge) else { return true }
        return try await turn.take { () async throws(RESPError) -> Bool in
            guard try isDue(maxAge: maxAge) else { return true }
            var (isFull, sawMark): (Bool, Bool) = (false, false)
            do throws(RESPError) {
                guard try await renew(over: connection) else { return false }
                sawMark = true
                writes.setRefusal(nil)
            } catch .refused(let reply) where !reply.meansServerCannotServe {
                if reply.code == "OOM" {
                    isFull = try await extendMark(after: reply, over: connection)
                } else {
                    try record(reply)
                }
            }
            if let last = state.withLock({ $0.lastContact }),
                clock.monotonicMilliseconds() - last.monotonic >= StoreOutage.minMilliseconds
            {
                marks.hold()
            }
            state.withLock { $0 = State(lastContact: clock.now, isFull: isFull, sawMark: sawMark) }
            // A mark that cannot be removed expires.
            if let removal = marks.takeRemoval() { _ = try await connection.send([removal]) }
            return true
        }
    }

    /// Stores the parting copy, unless Redis would have to evict keys or refuse writes for it.
    func leaveCopy(over connection: RESPConnection) async throws(RESPError) {
        let keys: [InstanceTable.LeasedKey] = recovery.table.leasedKeys()
        guard !keys.isEmpty, try await confirm(over: connection, maxAge: StoreOutage.pollMilliseconds) else { return }
        let memory: [String: Int64] = try await connection.info("memory")
        guard let used = memory["used_memory"], let limit = memory["maxmemory"], used >= 0, limit >= 0 else {
            throw .unavailable("the Redis user lacks +info")
        }
        // Redis also holds the copy in its buffers for the client, the log and the replicas.
        let room: Int = min(limit == 0 ? .max : max(0, Int(limit - used) / 4), PartingCopy.maxBytes)
        guard let copy = recovery.partingCopy(of: keys, maxBytes: room) else {
            throw .unavailable("\(keys.count) leases do not fit in \(room) bytes")
        }
        try await turn.take { () async throws(RESPError) in
            state.withLock { $0.hasParted = true }
            _ = try await connection.call(RESPCommand("SET", [Self.key, copy], "PX \(StoreOutage.markMilliseconds)"))
        }
    }

    private func isDue(maxAge: Int64) throws(RESPError) -> Bool {
        let known = state.withLock { $0 }
        guard !known.hasParted else { return false }
        let now = clock.monotonicMilliseconds()
        if let refusal = known.refusal, now - refusal.at < StoreOutage.pollMilliseconds {
            throw .refused(refusal.reply)
        }
        return known.refusal != nil || known.lastContact.map { now - $0.monotonic >= maxAge } ?? true
    }

    private func renew(over connection: RESPConnection) async throws(RESPError) -> Bool {
        // Other nodes keep the mark young even in a full server, so its renewal would not reveal every refusal.
        _ = try await connection.call(Self.probe)
        // Reading first also keeps a renewal from waiting in a hung server, where it would later hide the outage.
        let idle = try await Self.idleMilliseconds(over: connection)
        let lastContact = state.withLock { $0.lastContact }
        if let lastContact, state.withLock({ $0.sawMark }) {
            let away: Int64 = clock.monotonicMilliseconds() - lastContact.monotonic
            try await evidence.noteContact(idle: idle, away: away, over: connection)
        }
        if lastContact == nil, try await mustWait(idle: idle, over: connection) { return false }
        if let idle, idle >= StoreOutage.minMilliseconds,
            let count = try await recovery.run(beside: connection, lastContact: lastContact)
        {
            counters.restoredLeases.count(count)
            logger.notice(
                "restarted the leases after an outage of the store",
                metadata: ["duration_ms": "\(idle)", "count": "\(count)"])
            return true
        }
        if let lastContact, clock.monotonicMilliseconds() - lastContact.monotonic >= StoreOutage.minMilliseconds {
            counters.restoredLeases.count(try await recovery.complete(over: connection, lastContact: lastContact))
        }
        if idle ?? .max >= StoreOutage.pollMilliseconds { _ = try await connection.call(Self.renewal) }
        return true
    }

    /// Returns whether a node that has just started must leave the mark to the others.
    ///
    /// One that boots together with Redis sees no outage, and connects before the nodes that did.
    private func mustWait(idle: Int64?, over connection: RESPConnection) async throws(RESPError) -> Bool {
        if let idle, idle >= StoreOutage.minMilliseconds, !hold.hasSeenOutage {
            // A user without `+info` must assume a restart.
            let uptime: Int64 = try await connection.info("server")["uptime_in_seconds"] ?? 0
            if uptime < idle / 1_000 { hold.noteFailure() }
        }
        return hold.mustWait(idle: idle)
    }

    /// Reports a lack of memory, and returns whether this node may extend keys.
    ///
    /// That is never an outage: deletes still work, and restored keys would take the room that expiry has made.
    private func extendMark(after reply: RESPErrorReply, over connection: RESPConnection) async throws(RESPError)
        -> Bool
    {
        let problem: String = "Redis is out of memory; raise maxmemory or delete keys (\(reply))"
        let command = RESPCommand("PEXPIRE", [Self.key], "\(StoreOutage.markMilliseconds)")
        guard case .refusal? = try await connection.send([command]).values.first else {
            writes.setRefusal(problem)
            return true
        }
        writes.setRefusal("\(problem); heartbeats fail until then, unless the Redis user has +pexpire")
        return false
    }

    /// Reports a refused write, and throws it if it counts as an outage.
    private func record(_ reply: RESPErrorReply) throws(RESPError) {
        switch reply.code {
        case "MISCONF", "NOREPLICAS":
            let remedy = reply.code == "MISCONF" ? "free or repair its disk" : "start or reconnect its replicas"
            writes.setRefusal("Redis refuses all writes; \(remedy) (\(reply))")
        // A user that was set up for an earlier version has no access to the mark, and gets no recovery.
        case "NOPERM": return writes.setRefusal(nil)
        default: return writes.setRefusal("Redis refuses writes: \(reply)")
        }
        hold.noteFailure()
        state.withLock { $0 = State(lastContact: $0.lastContact, refusal: (reply, clock.monotonicMilliseconds())) }
        throw .refused(reply)
    }
}
