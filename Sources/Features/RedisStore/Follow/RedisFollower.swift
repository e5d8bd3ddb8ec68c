import Logging
import Metrics
import RESP
import RegistryStore
import Synchronization

/// Keeps the table in sync with Redis. It scans all keys on connecting and periodically. Between scans it reads the
/// keys named in keyspace events, the expected ones, and those whose deadline has passed.
final class RedisFollower: Sendable {
    /// A snapshot of the follower's status.
    struct Status: Sendable {
        var phase = "connecting"
        var hasContent = false
        /// When the mirror went out of sync, in monotonic milliseconds, or nil while it is in sync.
        var staleSince: Int64?
        var problem: String?
        /// Whether the first scan ran during an outage of writes, and none has since.
        var lacksExpiredEntries: Bool = false
    }

    private let client: RESPClient
    private let table: InstanceTable
    private let contact: StoreContact
    private let registry: Registry
    private let configuration: RedisStoreConfiguration
    private let counters: RedisCounters
    private let clock: RegistryClock
    private let logger: Logger
    private let hints = KeyspaceEventBuffer()
    private let expected: ExpectedKeys = ExpectedKeys()
    private let status: Mutex<Status>
    private let hasLoggedDeniedRecords = Atomic(false)

    /// A multiple of the parts of a policy, so that no page divides one.
    private static let pageKeys: Int = 124 * RoutingPolicy.Part.allCases.count

    init(
        _ configuration: RedisStoreConfiguration, client: RESPClient, table: InstanceTable, contact: StoreContact,
        registry: Registry, counters: RedisCounters, clock: RegistryClock, logger: Logger
    ) {
        self.configuration = configuration
        self.client = client
        self.table = table
        self.contact = contact
        self.registry = registry
        self.counters = counters
        self.clock = clock
        self.logger = logger
        status = Mutex(Status(staleSince: clock.monotonicMilliseconds()))
    }

    private var evidence: RemovalEvidence { contact.evidence }

    var currentStatus: Status { status.withLock { $0 } }

    /// Reads the keys at every tick for two scan intervals, of which their writers may need one to see a request.
    func expect(_ keys: [RedisKey]) {
        let deadline: Int64 = clock.monotonicMilliseconds() + 2 * configuration.timings.scan
        for key in keys where !expected.insert(key.bytes, until: deadline) { counters.unpolledKeys.count() }
    }

    /// Mirrors Redis until the task is cancelled.
    func run() async {
        table.begin()
        let start = clock.monotonicMilliseconds()
        await client.run { reason, pause in
            lose(reason, pause)
        } use: { (connection) throws(RESPError) in
            contact.hold.noteResponse(toAttemptAt: start)
            try await follow(connection)
        }
    }

    /// Marks the mirror as out of sync and limits DNS TTLs. `pause` is the delay before the retry, in milliseconds.
    private func lose(_ reason: String, _ pause: Int64) {
        counters.losses.count()
        contact.hold.noteFailure()
        registry.deadlines.maxAnswerSeconds = configuration.staleAnswerSeconds
        let now = clock.monotonicMilliseconds()
        let hasChanged = status.withLock { status in
            defer { status.problem = reason }
            status.phase = "connecting"
            if status.staleSince == nil { status.staleSince = now }
            return status.problem != reason
        }
        guard hasChanged else { return }
        logger.warning(
            "cannot sync with Redis; serving cached data",
            metadata: ["reason": "\(reason)", "next_try_ms": "\(pause)"])
    }

    // MARK: Following

    private func follow(_ connection: RESPConnection) async throws(RESPError) {
        counters.connects.count()
        status.withLock { $0.phase = "reading" }
        hints.reset()
        evidence.evictions.noteNewConnection()
        // Subscribe before the first scan, so that no change is missed in between.
        let subscriber = try await client.another(beside: connection)
        let subscription = KeyspaceEventBuffer.subscription(database: configuration.server.database)
        try await subscriber.listen(subscription) { [hints, counters, logger] value in
            if case .refusal(let refusal) = value {
                logger.notice(
                    "cannot subscribe to Redis keyspace events; polling instead",
                    metadata: ["reason": "\(refusal)"])
            }
            if hints.take(value) { counters.events.count() }
        }
        do throws(RESPError) {
            try await keepReading(connection, subscriber)
        } catch {
            await subscriber.close()
            throw error
        }
        await subscriber.close()
    }

    private func keepReading(_ connection: RESPConnection, _ subscriber: RESPConnection) async throws(RESPError) {
        // Redis may have restarted from a snapshot since the last contact, however recent that was.
        try await awaitContact(over: connection, maxAge: 0)
        var nextScan = clock.monotonicMilliseconds()
        var nextPoll: Int64 = nextScan
        while !Task.isCancelled {
            let hasContact: Bool = try await awaitContact(over: connection)
            if clock.monotonicMilliseconds() >= nextPoll {
                try await evidence.poll(over: connection)
                nextPoll = clock.monotonicMilliseconds() + configuration.timings.scan
            }
            if clock.monotonicMilliseconds() >= nextScan || currentStatus.lacksExpiredEntries || evidence.needsScan {
                let idle: Int64? = hasContact ? nil : try await StoreContact.idleMilliseconds(over: connection)
                let isComplete = try await readAll(over: connection)
                noteLive(connection, lacksExpiredEntries: idle ?? 0 >= StoreOutage.minMilliseconds)
                let timings = configuration.timings
                let pause = !isComplete ? 0 : hints.takeHasWriteEvents() ? timings.scanWithEvents : timings.scan
                // Jitter keeps nodes that started together from scanning together.
                nextScan = clock.monotonicMilliseconds() + Int64.random(in: pause / 10 * 9...pause)
            }
            if try await !readChangedKeys(over: connection) { nextScan = 0 }
            try await read(expected.current(at: clock.monotonicMilliseconds()), over: connection)
            // Only a scan finds the values that did not fit.
            if table.lacksRoom { nextScan = min(nextScan, clock.monotonicMilliseconds() + configuration.timings.scan) }
            try await connection.checkOpen()
            guard subscriber.isOpen else { throw .lost("the connection for keyspace events was closed") }
            // Cancellation ends the sleep early, and the loop then exits.
            try? await Task.sleep(for: .milliseconds(configuration.timings.tick))
        }
    }

    /// Waits until a missing key means that its client is gone, and not that its heartbeats were refused.
    ///
    /// - Returns: False if Redis refuses writes and this node has nothing to serve yet, so that it does not wait.
    @discardableResult
    private func awaitContact(over connection: RESPConnection, maxAge: Int64 = StoreOutage.pollMilliseconds)
        async throws(RESPError) -> Bool
    {
        while true {
            do throws(RESPError) {
                if try await contact.confirm(over: connection, maxAge: maxAge) { return true }
                status.withLock { $0.problem = StoreOutage.StartupHold.reason }
            } catch .refused(let reply) where !reply.meansServerCannotServe {
                guard currentStatus.hasContent else { return false }
            }
            guard (try? await Task.sleep(for: .milliseconds(configuration.timings.tick))) != nil else {
                throw .lost("stopping")
            }
        }
    }

    private func noteLive(_ connection: RESPConnection, lacksExpiredEntries: Bool) {
        // Lift the TTL limit before publishing the status, because readers start serving as soon as they see it.
        registry.deadlines.maxAnswerSeconds = .max
        let wasStale = status.withLock { status in
            defer {
                status.phase = "following"
                status.hasContent = true
                status.lacksExpiredEntries = lacksExpiredEntries
                status.staleSince = nil
                status.problem = nil
            }
            return status.staleSince != nil
        }
        guard wasStale else { return }
        logger.info("synced with Redis", metadata: ["server": "\(connection.server)"])
    }

    // MARK: Reading

    /// Scans all keys into the table. Known keys that the scan omits are read individually, because `SCAN` guarantees
    /// only keys that existed throughout. Returns false if the scan must be repeated.
    private func readAll(over connection: RESPConnection) async throws(RESPError) -> Bool {
        counters.scans.count()
        var isComplete = true
        let scan: RemovalEvidence.Scan = try await evidence.beginScan(over: connection)
        // An empty request yields a serial that separates earlier replies from those of this scan.
        let start = try await connection.send([]).serial
        try await connection.scanKeys(pageSize: Self.pageKeys) { (keys) throws(RESPError) in
            try await read(keys, over: connection)
            if try await !readChangedKeys(over: connection) { isComplete = false }
        }
        try await read(table.keys(olderThan: start), over: connection)
        table.finishScan(startedAt: start)
        evidence.finish(scan)
        return isComplete
    }

    /// Reads the keys named in events and those whose deadline has passed. Returns false if the events overflowed.
    private func readChangedKeys(over connection: RESPConnection) async throws(RESPError) -> Bool {
        try await read(table.due(), over: connection)
        guard let keys = hints.takeAll() else { return false }
        try await read(keys, over: connection)
        return true
    }

    /// Reads keys into the table. A user that may not read records, as set up for an earlier version, still mirrors
    /// the instances.
    private func read(_ keys: [[UInt8]], over connection: RESPConnection) async throws(RESPError) {
        do throws(RESPError) {
            let records: [RedisKey] = keys.filter(RedisKey.hasRecordPrefix).compactMap(RedisKey.init)
            try await readPages(RedisKey.withWholePolicies(records), over: connection)
        } catch {
            guard case .refused(let refusal) = error, refusal.code == "NOPERM" else { throw error }
            if !hasLoggedDeniedRecords.exchange(true, ordering: .relaxed) {
                logger.warning(
                    "cannot read drains and routing policies; give the Redis user access to ~regdns:*",
                    metadata: ["reason": "\(refusal)"])
            }
        }
        try await readPages(keys.filter { !RedisKey.hasRecordPrefix($0) }, over: connection)
    }

    private func readPages(_ keys: [[UInt8]], over connection: RESPConnection) async throws(RESPError) {
        for start in stride(from: 0, to: keys.count, by: Self.pageKeys) {
            try await awaitContact(over: connection)
            let page = Array(keys[start..<min(start + Self.pageKeys, keys.count)])
            let answers = try await connection.send(
                [RESPCommand("MGET", page)] + page.map { RESPCommand("PTTL", [$0]) })
            let readAt: Int64 = clock.monotonicMilliseconds()
            for case .refusal(let refusal) in answers.values { throw .refused(refusal) }
            guard let values = answers.values.first?.elements, values.count == page.count else {
                throw .lost("the MGET response does not have one value per key")
            }
            let readings = page.indices.map { index in
                InstanceTable.Reading(
                    key: page[index], value: values[index], lifetime: answers.values[index + 1])
            }
            table.take(try await evidence.explain(readings, over: connection), serial: answers.serial, readAt: readAt)
        }
    }
}
