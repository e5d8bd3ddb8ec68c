import Basics
import Synchronization

/// Maintains one connection to the Redis master: locates it, connects, and reconnects after each loss.
package final class RESPClient: Sendable {
    private struct State {
        var connection: RESPConnection?
        /// The current or most recently tried server.
        var server = ""
        var unavailableReason = "not connected yet"
    }

    package let configuration: RESPConfiguration
    private let state = Mutex(State())
    /// The counter behind `RESPReplies.serial`, shared by all connections.
    private let serial = Atomic<UInt64>(0)
    /// Nil without Sentinel.
    private let sentinels: SentinelMonitor?

    package init(_ configuration: RESPConfiguration) {
        self.configuration = configuration
        switch configuration.topology {
        case .servers: sentinels = nil
        case .sentinels(let servers, let master): sentinels = SentinelMonitor(servers, master: master, configuration)
        }
    }

    /// Returns the current connection. Throws `unavailable` if there is none.
    package func connection() throws(RESPError) -> RESPConnection {
        try state.withLock { state throws(RESPError) in
            guard let connection = state.connection else { throw .unavailable(state.unavailableReason) }
            return connection
        }
    }

    /// The current or most recently tried server. Empty before the first attempt.
    package var server: String { state.withLock { $0.server } }

    /// Opens a second connection to the same server, for a subscription.
    package func another(beside connection: RESPConnection) async throws(RESPError) -> RESPConnection {
        try await open(connection.server)
    }

    /// Connects, and reconnects after every loss, until the task is cancelled.
    ///
    /// - Parameters:
    ///   - lost: called after each loss with the reason and the milliseconds until the next attempt.
    ///   - use: uses the connection, which is closed when it returns or throws. The client closes the connection
    ///     earlier if the server stops responding or is no longer the master; see `RESPConnection.checkOpen`.
    package func run(
        lost: @Sendable (_ reason: String, _ pause: Int64) -> Void,
        use: @Sendable (RESPConnection) async throws(RESPError) -> Void
    ) async {
        await withDiscardingTaskGroup { group in
            if let sentinels { group.addTask { await sentinels.run() } }
            await stayConnected(lost: lost, use: use)
        }
    }

    private func stayConnected(
        lost: @Sendable (_ reason: String, _ pause: Int64) -> Void,
        use: @Sendable (RESPConnection) async throws(RESPError) -> Void
    ) async {
        var random = SystemRandomNumberGenerator()
        var backoff = configuration.pauses
        // Selects the candidate. Each client starts at a random one and then tries them in rotation.
        var attempt = Int.random(in: 0..<1_024, using: &random)
        while !Task.isCancelled {
            var startedAt: ContinuousClock.Instant?
            var candidates: [RESPConfiguration.Server] = []
            let reason: String
            var isUnreachable = false
            do throws(RESPError) {
                candidates = try await locate()
                let connection = try await open(candidates[attempt % candidates.count])
                startedAt = .now
                (reason, isUnreachable) = await runSession(connection, use)
            } catch {
                reason = error.description
                if case .unavailable = error { isUnreachable = true }
                state.withLock { $0.unavailableReason = reason }
            }
            guard !Task.isCancelled else { return }
            attempt &+= 1
            let uptime = startedAt.map { Int64((ContinuousClock.now - $0) / .milliseconds(1)) } ?? 0
            var pause = backoff.next(afterUse: uptime, random: &random)
            if isUnreachable { pause %= Self.maxReconnectMilliseconds }
            lost(reason, pause)
            await backOff(milliseconds: pause, after: Set(candidates))
        }
    }

    /// Limits the delay while the server is unreachable. Once it is back, a copy is outdated until the next attempt.
    private static let maxReconnectMilliseconds: Int64 = 1_500

    /// Waits before the next attempt. Returns early when Sentinel names a master that has not just been tried.
    private func backOff(milliseconds: Int64, after tried: Set<RESPConfiguration.Server>) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { try? await Task.sleep(for: .milliseconds(milliseconds)) }
            if let sentinels {
                // If a new master is already known, its report must survive the loss of the old one.
                if tried.isSuperset(of: sentinels.reports.masters) { sentinels.masterFailed() }
                group.addTask { await sentinels.wait { !tried.isSuperset(of: $0.masters) } }
            }
            await group.next()
            group.cancelAll()
        }
    }

    /// Runs `use` while watching the connection, then closes it. Returns why it was closed, and whether the server
    /// could not serve, as while it loads its data.
    private func runSession(
        _ connection: RESPConnection, _ use: @Sendable (RESPConnection) async throws(RESPError) -> Void
    ) async -> (reason: String, isUnreachable: Bool) {
        state.withLock { $0.connection = connection }
        return await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.watchRole(of: connection) }
            group.addTask { await self.watchSentinels(for: connection) }
            // Pending commands fail immediately when the task is cancelled.
            let (reason, isUnreachable) = await withTaskCancellationHandler { () -> (String, Bool) in
                do throws(RESPError) {
                    try await use(connection)
                    return ("\(connection.server): connection no longer needed", false)
                } catch {
                    let reason = "\(connection.server): \(error)"
                    guard case .refused(let reply) = error else { return (reason, true) }
                    return (reason, reply.meansServerCannotServe)
                }
            } onCancel: {
                connection.abort("stopping")
            }
            state.withLock { state in
                state.connection = nil
                state.unavailableReason = reason
            }
            group.cancelAll()
            await connection.close(reason)
            return (reason, isUnreachable)
        }
    }

    /// Closes an idle connection whose server has become a replica or has stopped responding.
    private func watchRole(of connection: RESPConnection) async {
        while (try? await Task.sleep(for: configuration.pollInterval)) != nil { await connection.closeUnlessMaster() }
    }

    /// Closes the connection as soon as Sentinel names another master. The old master keeps acknowledging writes until
    /// it is reconfigured, and then discards them.
    private func watchSentinels(for connection: RESPConnection) async {
        guard let sentinels else { return }
        await sentinels.wait { !$0.masters.contains(connection.server) }
        guard !Task.isCancelled else { return }
        let master = sentinels.reports.masters.first?.description ?? "another server"
        connection.abort("Sentinel reports \(master) as the new master")
    }

    private func open(_ server: RESPConfiguration.Server) async throws(RESPError) -> RESPConnection {
        state.withLock { $0.server = server.description }
        return try await RESPConnection.open(server, configuration) { self.nextSerial() }
    }

    private func nextSerial() -> UInt64 { serial.wrappingAdd(1, ordering: .relaxed).newValue }

    /// The servers that may be the master; never empty.
    private func locate() async throws(RESPError) -> [RESPConfiguration.Server] {
        guard let sentinels else {
            guard case .servers(let servers) = configuration.topology, !servers.isEmpty else {
                throw .unavailable("no Redis server is configured")
            }
            return servers
        }
        await sentinels.wait { $0.isConclusive }
        let reports = sentinels.reports
        guard reports.masters.isEmpty else { return reports.masters }
        guard let failure = reports.firstFailure else { throw .unavailable("no Sentinel is configured") }
        state.withLock { $0.server = failure.sentinel.description }
        throw .unavailable(failure.reason)
    }
}
