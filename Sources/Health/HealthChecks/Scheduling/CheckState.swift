import RegistryStore

/// Applies a check's rise and fall thresholds to the results of its probes.
struct CheckState {
    private(set) var state: HealthState
    private(set) var isPending: Bool
    /// Whether to report the next result that confirms the state, because nothing explains that state yet.
    private var needsOutput: Bool
    /// The number of consecutive results that contradict the state.
    private var streak = 0

    /// - Parameter initial: The last known result, or nil for a check that has never run.
    init(_ initial: CheckResult?) {
        state = min(initial?.state ?? .critical, .critical)
        isPending = initial?.isPending ?? true
        needsOutput = isPending || initial?.output.isEmpty == true || initial?.state == .maintenance
    }

    /// Records a probe's outcome, and returns whether to report it.
    mutating func record(_ outcome: ProbeOutcome, rise: Int, fall: Int) -> Bool {
        guard let observed = outcome.state else { return false }
        if observed.isHealthy != state.isHealthy {
            streak += 1
            // Probing again cannot change the policy's decision.
            guard streak >= (observed.isHealthy ? rise : fall) || outcome.kind == .blocked else { return false }
        }
        let isReported = observed != state || needsOutput
        (state, streak, needsOutput) = (observed, 0, false)
        if observed.isHealthy { isPending = false }
        return isReported
    }
}
