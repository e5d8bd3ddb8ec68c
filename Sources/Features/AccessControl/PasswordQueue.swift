/// Decides which password is hashed next, and when each check ends. It is a pure state machine, whose time is counted
/// in *steps* of one hash each.
///
/// Logins and refusals have separate schedules, because a queue that simply favored existing users would reveal them:
///
/// - A correct password is accepted as soon as it has been hashed. Tenants take turns, and so do the users of a tenant.
///   An unknown name never gets a turn.
/// - Every other check ends in the order of arrival, whether or not its user exists and however early it was hashed.
///   Every second step refuses the oldest check, and a step with nothing to verify hashes a decoy.
struct PasswordQueue<Waiter: Sendable>: Sendable {
    struct Limits: Sendable {
        /// The number of distinct checks. One more makes an old one `busy`.
        var checks: Int = 1_024
        /// The number of identical requests that share a check.
        var waitersPerCheck: Int = 4_096
        /// The number of steps after which a check is `busy`.
        var steps: Int = 64
    }

    /// A name and a password to check.
    struct Attempt: Sendable {
        /// Identifies the name and the password.
        let hash: TokenHash
        /// The version of the users that `user` is from.
        let generation: Int
        let name: String
        let password: String
        /// Nil if the name is unknown.
        let user: UserFile.User?
    }

    enum Outcome: Sendable {
        case accepted, refused, busy
    }

    /// A check that has left the queue.
    struct Completion: Sendable {
        let attempt: Attempt
        let outcome: Outcome
        let waiters: [Waiter]
    }

    struct Step: Sendable {
        /// The password to hash.
        let attempt: Attempt
        /// Whether the result is of no use, so that only the time of the hash matters.
        let isDecoy: Bool
        /// The check that ends with this step.
        fileprivate let oldest: Attempt?
    }

    private struct Check {
        let attempt: Attempt
        let arrivalStep: Int
        /// Nil if the password cannot be correct: the name is unknown, or the hash did not match.
        var tenant: String?
        var waiters: [Waiter]
    }

    /// A full queue does not drop a check that has had fewer steps than this to get its turn.
    private static var protectedSteps: Int { 8 }

    private let limits: Limits
    /// Oldest first.
    private var checks: [Check] = []
    private var stepCount: Int = 0
    private var didEndOldest: Bool = false
    /// The step in which each tenant and each user last had a turn, within the last `Limits.steps`.
    private var tenantTurns: [String: Int] = [:]
    private var userTurns: [String: Int] = [:]

    init(limits: Limits) { self.limits = limits }

    /// The number of distinct checks that are running or queued.
    var count: Int { checks.count }

    /// Queues a check, or joins an identical one. Returns what had to end at a limit.
    mutating func add(_ attempt: Attempt, waiter: Waiter) -> [Completion] {
        if let index = checks.firstIndex(where: { $0.attempt.hash == attempt.hash }) {
            guard checks[index].waiters.count < limits.waitersPerCheck else {
                return [Completion(attempt: attempt, outcome: .busy, waiters: [waiter])]
            }
            checks[index].waiters.append(waiter)
            return []
        }
        checks.append(
            Check(attempt: attempt, arrivalStep: stepCount, tenant: attempt.user?.namespace, waiters: [waiter]))
        return checks.count > limits.checks ? [remove(at: indexToDrop(), as: .busy)] : []
    }

    /// Returns the next step, or nil if the queue is empty. Finish it before you begin another.
    mutating func beginStep() -> Step? {
        guard let oldest = checks.first else {
            didEndOldest = false
            return nil
        }
        let endsOldest: Bool = !didEndOldest || checks.count == 1
        didEndOldest = endsOldest
        let chosen: Check? = endsOldest && oldest.tenant != nil ? oldest : nextInTurn()
        if let chosen, let tenant = chosen.tenant {
            tenantTurns[tenant] = stepCount
            userTurns[chosen.attempt.name] = stepCount
        }
        return Step(
            attempt: (chosen ?? oldest).attempt, isDecoy: chosen == nil, oldest: endsOldest ? oldest.attempt : nil)
    }

    /// Returns the checks that end with a step.
    ///
    /// - Parameter matches: Whether the hash matched, or nil if it could not be computed.
    mutating func finish(_ step: Step, matches: Bool?) -> [Completion] {
        var completions: [Completion] = []
        if !step.isDecoy, let matches, let index = index(of: step.attempt) {
            if matches { completions.append(remove(at: index, as: .accepted)) } else { checks[index].tenant = nil }
        }
        if let index = step.oldest.flatMap(index(of:)) {
            completions.append(remove(at: index, as: matches != nil && checks[index].tenant == nil ? .refused : .busy))
        }
        stepCount += 1
        let expiredStep: Int = stepCount - limits.steps
        while let oldest = checks.first, oldest.arrivalStep <= expiredStep {
            completions.append(remove(at: 0, as: .busy))
        }
        tenantTurns = tenantTurns.filter { $0.value > expiredStep }
        userTurns = userTurns.filter { $0.value > expiredStep }
        return completions
    }

    /// Returns the oldest unverified check of the tenant, and then the user, whose last turn was longest ago.
    private func nextInTurn() -> Check? {
        var best: (check: Check, turns: (Int, Int))?
        for check in checks {
            guard let tenant = check.tenant else { continue }
            let turns: (Int, Int) = (tenantTurns[tenant] ?? .min, userTurns[check.attempt.name] ?? .min)
            if best.map({ turns < $0.turns }) ?? true { best = (check, turns) }
        }
        return best?.check
    }

    /// Returns the oldest check that is not protected, or else the newest of the tenant that has the most.
    private func indexToDrop() -> Int {
        var counts: [String?: Int] = [:]
        for (index, check) in checks.enumerated() {
            if check.tenant == nil || stepCount - check.arrivalStep >= Self.protectedSteps { return index }
            counts[check.tenant, default: 0] += 1
        }
        let most: Int? = counts.values.max()
        return checks.lastIndex { counts[$0.tenant] == most } ?? 0
    }

    private func index(of attempt: Attempt) -> Int? {
        checks.firstIndex { $0.attempt.hash == attempt.hash && $0.attempt.generation == attempt.generation }
    }

    private mutating func remove(at index: Int, as outcome: Outcome) -> Completion {
        let check: Check = checks.remove(at: index)
        return Completion(attempt: check.attempt, outcome: outcome, waiters: check.waiters)
    }
}
