package import APISupport
import Basics
import HTTPServer
package import HealthChecks
import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
import ServiceLifecycle
import Synchronization

/// The Consul API and its background work: running health checks and tracking their status.
package struct ConsulPart: Service, ServerPart {
    /// What the Consul API needs to know about the rest of the server.
    package struct Configuration: Sendable {
        let agent: ConsulAgent
        let requiresTokens: Bool
        let supportsConditionalWrites: Bool

        /// - Parameter supportsConditionalWrites: False in a gossip cluster, where two nodes could both accept such a
        ///   write.
        package init(agent: ConsulAgent, requiresTokens: Bool, supportsConditionalWrites: Bool) {
            self.agent = agent
            self.requiresTokens = requiresTokens
            self.supportsConditionalWrites = supportsConditionalWrites
        }
    }

    /// Fits in the margin of the server's shutdown time.
    private static let announcementTime: Duration = .seconds(2)

    package let api: ConsulAPI
    private let scheduler: any ProbeScheduling
    private let logger: Logger

    /// - Parameters:
    ///   - dialect: The default dialect of the listener.
    ///   - roundTrips: Returns the round-trip time to each cluster member, by node name.
    package init(
        _ configuration: Configuration, context: ServerContext, registry: Registry, writer: any RegistryWriter,
        health: HealthService, dialect: any APIDialect, cache: ResponseCache? = nil,
        consistentReads: ConsistentReads? = nil,
        roundTrips: @escaping @Sendable () async -> [String: Int64]
    ) {
        logger = context.logs.logger("consul")
        scheduler = health.checks.scheduler
        api = ConsulAPI(
            registry: registry, writer: writer, agent: configuration.agent, dialect: dialect,
            requiresTokens: configuration.requiresTokens,
            supportsConditionalWrites: configuration.supportsConditionalWrites, checkSigner: health.signer,
            running: health.checks, membership: health.membership,
            consistentReads: consistentReads, memory: context.memory, cache: cache, roundTrips: roundTrips)
        health.agentChecks.withLock { $0 = { AgentChecks.definitions(of: $0, unlessOn: configuration.agent.node) } }
    }

    package func run() async throws {
        let report: @Sendable (APIError) -> Void = { error in
            logger.warning("failed to update Consul checks, sessions or locks", metadata: ["reason": "\(error.detail)"])
        }
        await cancelWhenGracefulShutdown {
            async let checks: Void = api.runChecks(report: report)
            await api.follow(report: report)
            await checks
        }
        // The data directory already has the removals that peers sent, so only this process can still undo them.
        await api.recoverBeforeWrite()
        // A server that stops because of an error counts as crashed.
        if !Task.isCancelled { await announceRestart() }
    }

    private func announceRestart() async {
        let result: Result<Void, APIError>? = await withTimeLimit(Self.announcementTime) {
            do throws(APIError) {
                return .success(try await api.announceRestart(localOnes: MachineAddresses.localOnes))
            } catch {
                return .failure(error)
            }
        }
        let reason: String
        switch result {
        case .success: return
        case .failure(let error): reason = error.detail
        case nil: reason = "the store did not respond"
        }
        logger.warning(
            "failed to announce the restart; this agent's services are critical until it returns",
            metadata: ["reason": "\(reason)"])
    }

    package func metrics() -> [MetricFamily] {
        api.counts.families() + api.indexMemory.metrics() + [
            .gauge("regdns_consul_checks", "Consul health checks that this node runs.", api.checkCount),
            .counter(
                "regdns_consul_probes_blocked_total",
                "Probes that were not sent because their target is not allowed, for checks of any API.",
                scheduler.blockedCount),
            .gauge("regdns_consul_sessions", "Consul sessions of all nodes.", api.sessions.counts.sessions),
            .counter(
                "regdns_consul_sessions_invalidated_total",
                "Consul sessions that this node invalidated because a check or a node failed.",
                api.sessions.counts.invalidated),
        ]
    }
}
