import Basics
import Logging
import Metrics
import RegistryStore
import Synchronization

/// Counts and logs what `HealthMonitor` observes and writes.
final class HealthStatistics: Sendable {
    private struct State: MetricSet {
        static let metricPrefix: String = "regdns_health_"

        var instances: [HealthState: Int] = [:]
        var transitions: [HealthState: Int] = [:]
        @Metric(.gauge("drains", "Instance and host drains.")) var drains = 0
        @Metric(.gauge("confirmations", "Unresponsive instances that are waiting for other nodes' probes."))
        var inquiries = 0
        @Metric(
            .counter(
                "confirmation_overflows",
                "Connection failures that no other node was asked about, because too many requests were open."))
        var inquiryOverflows = 0
        @Metric(
            .gauge("checks_unreachable", "Instances whose checks moved away because they do not respond to this node."))
        var unreachable = 0
        @Metric(.counter("takeovers", "Instances whose checks this node took over from another node."))
        var takeovers = 0
        @Metric(.counter("write_failures", "Health and presence writes that failed and are retried."))
        var writeFailures = 0
        /// The last failed write, until a later one succeeds.
        var lastFailure: (reason: String, at: Int64)?
        var failureLoggedAt: Int64?
        /// The current second of the log's rate limit, and the transitions logged in it.
        var logWindow: (second: Int64, lines: Int) = (0, 0)
        @Metric(.counter("transitions_unlogged", "Health transitions that the log's rate limit omitted."))
        var unloggedTotal = 0
        var unloggedSinceLastLine = 0
    }

    /// The most transitions that are logged per second.
    static let maxLinesPerSecond = 50
    private static let failureLogMilliseconds: Int64 = 10_000
    /// A failing write is retried sooner than this, so an older failure is no longer a problem.
    private static let failureRelevanceMilliseconds: Int64 = 30_000

    private let state = Mutex(State())
    private let clock: RegistryClock
    private let logger: Logger

    init(clock: RegistryClock, logger: Logger) {
        self.clock = clock
        self.logger = logger
    }

    /// Updates the number of instances by state. Nil stands for an instance without health.
    func moveInstance(from previous: HealthState?, to current: HealthState?) {
        state.withLock { state in
            if let previous { state.instances[previous, default: 0] -= 1 }
            if let current { state.instances[current, default: 0] += 1 }
        }
    }

    func setDrainCount(_ count: Int) { state.withLock { $0.drains = count } }

    /// Copies the counts, and logs when this node starts or stops being the only one that cannot reach instances.
    func update(from placement: CheckPlacement) {
        let (count, inquiries, overflows) =
            (placement.unreachable.count, placement.inquiries.count, placement.inquiries.overflows)
        let before = state.withLock { state in
            defer { (state.unreachable, state.inquiries, state.inquiryOverflows) = (count, inquiries, overflows) }
            return state.unreachable
        }
        if before == 0, let key = placement.unreachable.first {
            logger.warning(
                "this node cannot reach instances that other nodes can; their checks have moved",
                metadata: [
                    "namespace": "\(key.namespace.tenant)", "key": "\(String(decoding: key.key, as: UTF8.self))",
                ])
        } else if before > 0, count == 0 {
            logger.notice("this node no longer fails checks that pass on other nodes")
        }
    }

    /// The number of instances that pass on another node, and that this one cannot connect to.
    var unreachableCount: Int { state.withLock { $0.unreachable } }

    func recordTransition(of entry: Entry, from previous: HealthState, to current: HealthState) {
        let second = clock.monotonicMilliseconds() / 1_000
        let suppressed = state.withLock { state -> Int? in
            state.transitions[current, default: 0] += 1
            state.logWindow = (second, state.logWindow.second == second ? state.logWindow.lines + 1 : 1)
            guard state.logWindow.lines <= Self.maxLinesPerSecond else {
                state.unloggedTotal += 1
                state.unloggedSinceLastLine += 1
                return nil
            }
            defer { state.unloggedSinceLastLine = 0 }
            return state.unloggedSinceLastLine
        }
        guard let suppressed else { return }
        var metadata: Logger.Metadata = [
            "namespace": "\(entry.namespace.tenant)", "service": "\(entry.identity?.service ?? "")",
            "id": "\(entry.identity?.id ?? "")", "state": "\(current.rawValue)",
            "before": "\(previous.rawValue)",
        ]
        if let reason = entry.health?.reason, !reason.isEmpty { metadata["reason"] = "\(PlainText.oneLine(reason))" }
        if suppressed > 0 { metadata["suppressed"] = "\(suppressed)" }
        logger.log(level: current == .critical ? .warning : .notice, "instance health changed", metadata: metadata)
    }

    /// Records a successful batch of writes.
    func recordWrites(takeovers: Int) {
        state.withLock { state in
            state.takeovers += takeovers
            state.lastFailure = nil
        }
    }

    /// Forgets the last failure, because the write that failed may no longer be needed.
    func recordStoreRecovery() { state.withLock { $0.lastFailure = nil } }

    func recordFailure(_ error: RegistryError) {
        let now = clock.monotonicMilliseconds()
        let reason =
            switch error {
            case .unavailable(let reason, _): reason
            case .limitExceeded(let limit, let value, let maximum):
                error.memoryLimitText ?? "\(limit) would be \(value); the limit is \(maximum)"
            case .invalid(let field, let value, let expected): "\(field) is \"\(value)\"; expected \(expected)"
            default: "\(error)"
            }
        let shouldLog = state.withLock { state in
            state.writeFailures += 1
            state.lastFailure = (reason, now)
            if let last = state.failureLoggedAt, now - last < Self.failureLogMilliseconds { return false }
            state.failureLoggedAt = now
            return true
        }
        if shouldLog { logger.warning("failed to store health; retrying", metadata: ["reason": "\(reason)"]) }
    }

    /// Why health cannot be written, or nil if it can.
    var writeProblem: String? {
        let oldest = clock.monotonicMilliseconds() - Self.failureRelevanceMilliseconds
        return state.withLock { $0.lastFailure }.flatMap { $0.at > oldest ? $0.reason : nil }
    }

    /// The instance counts for `regdns status`, or nil if no instance has health.
    var summary: String? {
        let instances = state.withLock { $0.instances }
        let counts = HealthState.allCases.compactMap { state in
            instances[state].flatMap { $0 > 0 ? "\($0) \(state.rawValue)" : nil }
        }
        return counts.isEmpty ? nil : counts.joined(separator: ", ")
    }

    func metrics() -> [MetricFamily] {
        let state = state.withLock { $0 }
        return state.families() + [
            .gauge(
                "regdns_health_instances", "Checked or drained instances, by health state.", by: "state",
                HealthState.labeled(state.instances)),
            .counter(
                "regdns_health_transitions_total", "Changes of an instance's health state, by new state.", by: "state",
                HealthState.labeled(state.transitions)),
        ]
    }
}
