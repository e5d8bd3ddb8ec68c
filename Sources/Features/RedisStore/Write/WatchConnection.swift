import Basics
import Logging
import Metrics
import RESP
import RegistryStore
import Synchronization

/// Runs optimistic transactions (`WATCH`, `MULTI`, `EXEC`) one at a time, on a connection that is opened on first use.
///
/// They cannot share the main connection, because any `EXEC` on a connection ends all of its watches.
final class WatchConnection: Sendable {
    private let client: RESPClient
    private let counters: RedisCounters
    private let logger: Logger
    private let semaphore = AsyncSemaphore(1)
    /// The open connection, and the main connection whose server it leads to.
    private let connections = Mutex<(own: RESPConnection, main: RESPConnection)?>(nil)
    private let hasLoggedDenial = Atomic(false)

    private static let maxWaiting = 10_000

    init(client: RESPClient, counters: RedisCounters, logger: Logger) {
        self.client = client
        self.counters = counters
        self.logger = logger
    }

    /// Watches the keys, then runs the commands that `prepare` returns as one transaction.
    ///
    /// - Returns: False if a key changed or expired in between, or if `prepare` returned nil.
    func transact(
        watching keys: [RedisKey], beside main: RESPConnection,
        _ prepare: () async throws(RegistryError) -> [RESPCommand]?
    ) async throws(RegistryError) -> Bool {
        guard semaphore.waitingCount < Self.maxWaiting else {
            counters.droppedWrites.count()
            throw .unavailable(reason: "too many conditional writes are waiting for Redis", retryAfterSeconds: 1)
        }
        let isCommitted = try await semaphore.takeUnlessCancelled { () throws(RegistryError) -> Bool in
            let connection = try await watch(keys, beside: main)
            var commands: [RESPCommand]?
            var failure: RegistryError?
            do throws(RegistryError) { commands = try await prepare() } catch { failure = error }
            // An empty transaction ends the watch, without needing the permission for UNWATCH.
            let isCommitted = try await execute(commands ?? [], over: connection)
            if let failure { throw failure }
            return isCommitted && commands != nil
        }
        guard let isCommitted else { throw .unavailable(reason: "the write was cancelled", retryAfterSeconds: 1) }
        return isCommitted
    }

    func close() async { await connections.withLock { $0.take() }?.own.close() }

    private func watch(_ keys: [RedisKey], beside main: RESPConnection) async throws(RegistryError) -> RESPConnection {
        do throws(RESPError) {
            let connection = try await connection(beside: main)
            guard !keys.isEmpty,
                case .refusal(let refusal)? = try await connection.send([RESPCommand("WATCH", keys.map(\.bytes))])
                    .values.first
            else { return connection }
            // A user that was set up for an earlier version lacks this permission. Dead instances must still leave DNS,
            // so the transaction runs without the watch.
            guard refusal.code == "NOPERM" else { throw .refused(refusal) }
            if !hasLoggedDenial.exchange(true, ordering: .relaxed) {
                logger.warning(
                    "a health change can overwrite a concurrent write; give the Redis user +watch and ~regdns:*",
                    metadata: ["reason": "\(refusal)"])
            }
            return connection
        } catch {
            throw RegistryError(error)
        }
    }

    private func connection(beside main: RESPConnection) async throws(RESPError) -> RESPConnection {
        if let open = connections.withLock({ $0 }), open.main === main, open.own.isOpen { return open.own }
        await close()
        let connection = try await client.another(beside: main)
        connections.withLock { $0 = (connection, main) }
        return connection
    }

    /// Returns false if Redis aborted the transaction, or skipped a conditional `SET`.
    private func execute(_ commands: [RESPCommand], over connection: RESPConnection) async throws(RegistryError) -> Bool
    {
        do throws(RESPError) {
            let replies = try await connection.send([RESPCommand("MULTI")] + commands + [RESPCommand("EXEC")]).values
            let results = replies.last?.elements
            for case .refusal(let refusal) in replies + (results ?? []) { throw .refused(refusal) }
            return results?.contains(.null) == false
        } catch {
            throw RegistryError(error)
        }
    }
}
