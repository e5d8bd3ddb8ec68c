import Basics
import Synchronization

/// Tracks which server the Sentinels name as the master.
///
/// Every Sentinel is queried as soon as it publishes a failover event, and periodically in case an event is missed or
/// the subscription is not permitted (https://redis.io/docs/latest/develop/reference/sentinel-clients/).
final class SentinelMonitor: Sendable {
    typealias Server = RESPConfiguration.Server

    private let sentinels: [Server]
    private let masterName: String
    private let configuration: RESPConfiguration
    private let state: Mutex<SentinelReports>
    /// Wakes the task in `wait(until:)`.
    private let waiter = Mutex<AsyncStream<Void>.Continuation?>(nil)

    /// The Sentinel that leads a failover names the new master from `+promoted-slave` on. It publishes `+switch-master`
    /// only after it has reconfigured the replicas.
    private static let subscription = RESPCommand("SUBSCRIBE +switch-master +promoted-slave")

    init(_ sentinels: [Server], master: String, _ configuration: RESPConfiguration) {
        self.sentinels = sentinels
        masterName = master
        self.configuration = configuration
        state = Mutex(SentinelReports(sentinels: sentinels))
    }

    var reports: SentinelReports { state.withLock { $0 } }

    /// The connection to the master was lost or could not be made.
    func masterFailed() { update { $0.dropUnreachable() } }

    /// Returns when the condition holds or the task is cancelled. Only one task may wait at a time.
    func wait(until condition: (SentinelReports) -> Bool) async {
        let (updates, continuation) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        waiter.withLock { $0 = continuation }
        continuation.yield()
        for await _ in updates where condition(reports) { return }
    }

    private func update(_ change: (inout SentinelReports) -> Void) {
        state.withLock { change(&$0) }
        waiter.withLock { _ = $0?.yield() }
    }

    // MARK: Monitoring

    /// Monitors all Sentinels until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            for sentinel in Set(sentinels) { group.addTask { await self.monitor(sentinel) } }
        }
    }

    private func monitor(_ sentinel: Server) async {
        var random = SystemRandomNumberGenerator()
        var backoff = configuration.pauses
        // A Sentinel that comes back may be the only one that knows about a failover.
        backoff.longest = min(backoff.longest, Int64(configuration.pollInterval / .milliseconds(1)))
        while !Task.isCancelled {
            do throws(RESPError) {
                try await withConnection(to: sentinel) { (queries) throws(RESPError) in
                    try await self.query(queries)
                    try await self.withConnection(to: sentinel) { (events) throws(RESPError) in
                        try await self.follow(events, queries: queries)
                    }
                }
            } catch {
                update { $0.record(failure: "Sentinel \(error)", of: sentinel) }
            }
            // Cancellation cuts the pause short, and the loop then exits.
            try? await Task.sleep(for: .milliseconds(backoff.next(afterUse: 0, random: &random)))
        }
    }

    /// Queries the Sentinel after each event and each poll interval, until a connection fails.
    private func follow(_ events: RESPConnection, queries: RESPConnection) async throws(RESPError) {
        let (triggers, trigger) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        try await events.listen(Self.subscription) { _ in trigger.yield() }
        let failure: RESPError? = await withTaskGroup(of: Void.self) { group in
            group.addTask {
                while (try? await Task.sleep(for: self.configuration.pollInterval)) != nil { trigger.yield() }
            }
            defer { group.cancelAll() }
            for await _ in triggers {
                do throws(RESPError) {
                    try await query(queries)
                    try await events.checkOpen()
                } catch {
                    return error
                }
            }
            return nil
        }
        if let failure { throw failure }
    }

    private func query(_ connection: RESPConnection) async throws(RESPError) {
        let name = [Array(masterName.utf8)]
        // The epoch is read first, so that an old address is never paired with a newer epoch.
        let replies = try await connection.send([
            RESPCommand("SENTINEL master", name), RESPCommand("SENTINEL get-master-addr-by-name", name),
        ]).values
        if case .refusal(let errorReply)? = replies.last { throw .refused(errorReply) }
        guard let parts = replies.last?.elements, parts.count == 2, let host = parts[0].string,
            let port = parts[1].number, (1...65_535).contains(port)
        else { throw .unavailable("no master named \(masterName) is monitored") }
        // A user without permission for `SENTINEL master` gets no epoch.
        let epoch = replies.first?.elements.flatMap { RESPValue.map($0).member("config-epoch")?.number } ?? 0
        update { $0.record(master: Server(host: host, port: Int(port)), epoch: epoch, from: connection.server) }
    }

    // MARK: Connections

    /// Runs `body` with an authenticated connection. Errors start with the Sentinel's address.
    private func withConnection(
        to sentinel: Server, _ body: (RESPConnection) async throws(RESPError) -> Void
    ) async throws(RESPError) {
        let connection = try await RESPConnection.open(sentinel, configuration, isSentinel: true) { 0 }
        let failure: RESPError? = await withTaskCancellationHandler {
            do throws(RESPError) {
                try await authenticate(connection)
                try await body(connection)
                return nil
            } catch {
                return error
            }
        } onCancel: {
            connection.abort("stopping")
        }
        await connection.close()
        guard let reason = failure?.description else { return }
        throw .unavailable(reason.hasPrefix("\(sentinel): ") ? reason : "\(sentinel): \(reason)")
    }

    /// Uses the Sentinel credentials if there are any. Otherwise the master's are sent, but only to a Sentinel that
    /// requires a password.
    private func authenticate(_ connection: RESPConnection) async throws(RESPError) {
        if let credentials = configuration.sentinelCredentials {
            do throws(RESPError) {
                try await connection.authenticate(credentials)
            } catch {
                // A Sentinel that has no password yet rejects AUTH with ERR and still accepts commands.
                guard case .refused(let errorReply) = error, errorReply.code == "ERR" else { throw error }
            }
            return
        }
        let probe = RESPCommand("SENTINEL get-master-addr-by-name", [Array(masterName.utf8)])
        guard let credentials = configuration.credentials,
            case .refusal(let errorReply)? = try await connection.send([probe]).values.first,
            errorReply.code == "NOAUTH"
        else { return }
        do throws(RESPError) {
            try await connection.authenticate(credentials)
        } catch {
            throw .unavailable("\(error) (no Sentinel password is configured, so the master's was used)")
        }
    }
}
