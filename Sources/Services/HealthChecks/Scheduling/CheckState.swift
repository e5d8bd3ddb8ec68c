package import RegistryStore

/// What a check's recent probes say, whether or not they have changed its state.
package struct ProbeHistory: Hashable, Sendable {
    /// The number of consecutive passes, up to `HealthCheck.passesToTakeOver`.
    package var passes = 0
    /// Whether any probe has finished since this node started to run the check.
    package var hasProbed: Bool = false
    /// Whether any probe has passed since this node started to run the check.
    package var hasPassed = false
    /// The cause of the last failure. Nil again once a probe has passed and the state is healthy.
    package var failure: FailureCause?

    package init() {}
}

extension HealthCheck {
    /// How many passes let another node take over a failing check. It is more than `rise`, so that the check stays
    /// where it is if its backend has merely recovered.
    var passesToTakeOver: Int { max(fall, rise + 1) }
}

/// Applies a check's rise and fall thresholds to the results of its probes.
package struct CheckState {
    private(set) var state: HealthState
    private var isPending: Bool
    private var history = ProbeHistory()
    /// Whether to report the next result that confirms the state, because nothing explains that state yet.
    private var needsOutput: Bool
    /// The number of consecutive results that contradict the state.
    private var streak = 0
    /// How many more failures are reported as a warning, although `state` is critical.
    private var warningsLeft = 0
    /// How far the previous probe got, if there was one.
    private var progress: ProbeOutcome.Progress?

    /// - Parameter initial: The last known result, or nil for a check that has never run.
    package init(_ initial: CheckResult?) {
        state = min(initial?.state ?? .critical, .critical)
        isPending = initial?.isPending ?? true
        needsOutput = isPending || initial?.output.isEmpty == true || initial?.state == .maintenance
        if !needsOutput { history.failure = initial?.failure }
        // The count is stored, so it can be anything.
        if !state.isHealthy { streak = min(initial?.passes ?? 0, Int(Int32.max)) }
        history.passes = streak
    }

    /// Whether the output of the next probe may be reported if it passes.
    var reportsPass: Bool { state != .passing || needsOutput }

    /// Whether the check is critical, and its last failure was a missing response.
    var isSilent: Bool { !state.isHealthy && history.failure == .silence }

    private var reportedState: HealthState { warningsLeft > 0 ? .warning : state }

    /// Records a probe's outcome, and returns the transition to report, if there is one.
    package mutating func record(_ outcome: ProbeOutcome, of target: ProbeTarget, at key: CheckKey) -> CheckTransition?
    {
        guard let observed = outcome.state else { return nil }
        let (stateBefore, historyBefore, check) = (reportedState, history, target.check)
        history.passes = observed.isHealthy ? min(history.passes + 1, check.passesToTakeOver) : 0
        history.hasProbed = true
        if observed.isHealthy { history.hasPassed = true } else { history.failure = outcome.cause }
        defer { progress = outcome.progress }
        var hasResult = false
        streak = observed.isHealthy == state.isHealthy ? 0 : streak + 1
        // Probing again cannot change the policy's decision.
        if streak == 0 || streak >= (observed.isHealthy ? check.rise : check.fall) || outcome.kind == .blocked {
            warningsLeft = observed.isHealthy ? 0 : state.isHealthy ? target.warningProbes : max(0, warningsLeft - 1)
            (state, streak) = (observed, 0)
            if observed.isHealthy { (isPending, history.failure) = (false, nil) }
            // Other nodes decide by the cause whether to try the target, and operators must see that it connects.
            let isDifferent: Bool =
                history.failure != historyBefore.failure || progress ?? outcome.progress != outcome.progress
            let hasNewCause: Bool = !observed.isHealthy && isDifferent
            (hasResult, needsOutput) = (reportedState != stateBefore || needsOutput || hasNewCause, false)
        }
        guard hasResult || target.reportsHistory && history != historyBefore else { return nil }
        let output = hasResult ? outcome.printableOutput(limit: target.outputLimit) : nil
        return CheckTransition(key: key, state: reportedState, output: output, isPending: isPending, history: history)
    }
}
