package import RegistryStore

/// The rules for missed heartbeats and for deregistration, which native, Consul and container checks share.
///
/// A stored check measures these times with leases, so that they outlast its node. A container's check ends with its
/// node, and uses the deadlines of `RunningChecks`.
package enum CheckExpiry {
    /// How long a node leaves a missed heartbeat to the check's own node, in milliseconds.
    package static let deferralMilliseconds: Int64 = 30_000

    /// Returns the output of a check whose heartbeat is overdue. Merges recognize it; see `CheckResult.failure`.
    package static func output(after last: String = "") -> String {
        CheckResult.expiredOutput + (last.isEmpty ? "" : " (last output before timeout follows): \(last)")
    }

    /// Returns whether this node should leave a missed heartbeat to the node that receives the heartbeats. The expiry
    /// of their record may come from a third node that was cut off, and only the receiver can tell.
    package static func defers(to receiver: String, _ membership: NodeMembership, in registry: Registry) -> Bool {
        guard registry.isReplicating, receiver != membership.localNode else { return false }
        let status: NodeStatus = membership.state(of: receiver)
        return status == .alive || status == .unknown
    }

    /// Returns the milliseconds after which checks in these states deregister their instance, or nil if they do not.
    package static func deregistrationDelay(of checks: [(state: HealthState, limit: Int64?)]) -> Int64? {
        checks.filter { !$0.state.isHealthy }.compactMap(\.limit).min()
    }
}

extension CheckResult {
    /// Returns the result of a TTL check after a report.
    func reporting(_ reported: HealthState, output: String, now: Int64) -> CheckResult {
        recording(reported, output: output, cause: .response, now: now)
    }

    /// Returns the result of a TTL check whose heartbeat is overdue.
    func expiring(now: Int64) -> CheckResult {
        recording(.critical, output: CheckExpiry.output(), cause: .silence, now: now)
    }

    /// Returns the result after a probe, a report or an expiry.
    func recording(_ observed: HealthState, output: String, cause: FailureCause?, now: Int64) -> CheckResult {
        updated(
            to: CheckResult(
                id: id, type: type, state: observed, output: output, since: now,
                isPending: isPending && !observed.isHealthy, cause: observed.isHealthy ? nil : cause))
    }

    /// Returns the newer result, with this one's time if the state is the same.
    func updated(to newer: CheckResult) -> CheckResult {
        var result = newer
        if state == newer.state, isPending == newer.isPending { result.since = since }
        // Neither a change of the membership nor the cause that an earlier release's output implies is worth a write.
        if failure == newer.failure, passes == newer.passes { result.isolation = isolation }
        if failure == newer.failure, cause == nil, output == newer.output { result.cause = nil }
        return result
    }
}
