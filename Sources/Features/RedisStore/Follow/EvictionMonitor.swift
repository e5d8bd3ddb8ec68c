import Logging
import RESP
import RegistryStore
import Synchronization

/// Reports a Redis that may evict keys when it is full, and one that does. A user without `+info` gets neither report.
final class EvictionMonitor: Sendable {
    private struct State {
        /// Nil while it is `noeviction` or unknown.
        var policy: String?
        /// The server's count at the last poll, or nil before the first one of a connection.
        var evictedKeys: Int64?
        /// The keys evicted since the problem began, and the monotonic time of the last.
        var recent: (count: Int64, lastAt: Int64)?
    }

    /// How long an eviction degrades the node, which is long enough for an alert to fire.
    static let problemMilliseconds: Int64 = 600_000
    private static let remedy: String = "set maxmemory-policy to noeviction"

    private let clock: RegistryClock
    private let logger: Logger
    private let state = Mutex(State())

    init(clock: RegistryClock, logger: Logger) {
        self.clock = clock
        self.logger = logger
    }

    var hasEvictingPolicy: Bool { state.withLock { $0.policy != nil } }

    var warning: String? {
        state.withLock { $0.policy }.map {
            "Redis has maxmemory-policy \($0), so it deletes live instances when it is full; \(Self.remedy)"
        }
    }

    var problem: String? {
        guard let recent = state.withLock({ $0.recent }),
            clock.monotonicMilliseconds() - recent.lastAt < Self.problemMilliseconds
        else { return nil }
        return "Redis is full and has evicted \(recent.count) keys, so instances may be missing; "
            + "raise maxmemory and \(Self.remedy)"
    }

    /// Forgets the count, which belongs to one server.
    func noteNewConnection() { state.withLock { $0.evictedKeys = nil } }

    func poll(over connection: RESPConnection) async throws(RESPError) {
        let policy: String? = try await connection.infoTexts("memory")["maxmemory_policy"]
        guard policy != nil, policy != "noeviction" else { return state.withLock { $0 = State() } }
        take(policy: policy, evictedKeys: try await connection.info("stats")["evicted_keys"])
    }

    func take(policy: String?, evictedKeys: Int64?) {
        let (earlierWarning, hadProblem): (String?, Bool) = (warning, problem != nil)
        state.withLock { state in
            state.policy = policy
            defer { state.evictedKeys = evictedKeys }
            guard let before = state.evictedKeys, let evictedKeys, before >= 0, evictedKeys > before else { return }
            let earlier: Int64 = hadProblem ? state.recent?.count ?? 0 : 0
            state.recent = (earlier &+ evictedKeys &- before, clock.monotonicMilliseconds())
        }
        if let warning, warning != earlierWarning { logger.warning("\(warning)") }
        if let problem, !hadProblem { logger.error("\(problem)") }
    }
}
