import APISupport
import Cryptography
import Dispatch
import Metrics
import Synchronization

/// Verifies the passwords of etcd users and manages their session tokens.
///
/// Checking a password takes about 100 ms, so checks run one at a time on a dedicated thread, in the order that
/// `PasswordQueue` decides. Their results are cached for a few minutes, because etcd v2 and Eureka clients send their
/// password with every request.
final class UserDirectory: Sendable {
    /// The identity that a verified password or a session token belongs to.
    enum Identity: Hashable, Sendable {
        case user(String)
        /// A client that presented the operator token.
        case operators
    }

    /// The result of checking a password or session token. `busy` means that it cannot be checked right now.
    enum Verdict: Sendable {
        case known(Identity)
        case refused, busy
    }

    /// A waiter gets nil if the users changed during its check.
    typealias Queue = PasswordQueue<CheckedContinuation<Verdict?, Never>>

    private struct State {
        var users: UserFile
        var queue: Queue
        /// Whether a thread is working through `queue`.
        var isHashing = false
        /// Incremented when the users or the operator token change, which invalidates checks that are in progress.
        var generation = 0
        var passwords = TokenCache<Identity>(capacity: 16_384)
        /// Separate from `passwords`, so that wrong passwords cannot evict correct ones.
        var wrongPasswords = TokenCache<Void>(capacity: 16_384)
        var sessions = TokenCache<Identity>()
        var refused = 0
        var busy = 0
        var hashes = 0
    }

    /// How long an unused session token stays valid, as in etcd. Also how long the result of a check is cached.
    private static let sessionSeconds = 300.0
    /// The prefix of session tokens. It keeps an expired one from being mistaken for another kind of token.
    private static let sessionPrefix = "session."

    private let state: Mutex<State>
    private let hashing = DispatchQueue(label: "passwords")
    private let operatorToken: OperatorToken?
    private let now: @Sendable () -> Double

    /// - Parameter now: Returns the Unix time in seconds.
    init(
        _ users: UserFile, operatorToken: OperatorToken?, limits: Queue.Limits = Queue.Limits(),
        now: @escaping @Sendable () -> Double
    ) {
        state = Mutex(State(users: users, queue: Queue(limits: limits)))
        self.operatorToken = operatorToken
        self.now = now
    }

    var file: UserFile { state.withLock { $0.users } }

    /// Invalidates all cached passwords and sessions, so that every user must authenticate again.
    ///
    /// - Parameter users: The new users, or nil to keep the current ones.
    func use(_ users: UserFile?) {
        state.withLock { state in
            state.users = users ?? state.users
            state.generation += 1
            state.passwords.clear()
            state.wrongPasswords.clear()
            state.sessions.clear()
        }
    }

    func user(_ name: String) -> UserFile.User? { state.withLock { $0.users.users[name] } }

    var counts: (waiting: Int, refused: Int) { state.withLock { ($0.queue.count, $0.refused) } }

    /// The metrics besides `counts`.
    var metrics: [MetricFamily] {
        let (hashes, busy, wrong) = state.withLock { ($0.hashes, $0.busy, $0.wrongPasswords.counts.cached) }
        return [
            .counter("regdns_passwords_hashes_total", "Password hashes that were computed.", hashes),
            .counter("regdns_passwords_busy_total", "Passwords that got no result because of overload.", busy),
            .gauge("regdns_passwords_known_wrong", "Wrong passwords that are rejected without another check.", wrong),
        ]
    }

    // MARK: Open requests

    /// A user's open requests last while the user's line in the file is unchanged.
    func validity(ofUser name: String) -> CredentialValidity { validity(of: user(name), name) }

    /// Returns nil if `token` is not a session token. Open requests outlive their session, because etcd clients do not
    /// reopen a watch that fails, and every reload closes all sessions.
    func validity(ofSession token: String) -> CredentialValidity? {
        guard token.hasPrefix(Self.sessionPrefix) else { return nil }
        let (hash, now) = (TokenHash(token), now())
        let unchanged = operatorToken?.unchanged
        let (identity, users) = state.withLock { ($0.sessions.content(of: hash, at: now), $0.users) }
        switch identity {
        case .user(let name): return validity(of: users.users[name], name)
        case .operators: return unchanged
        case nil: return .revoked
        }
    }

    private func validity(of user: UserFile.User?, _ name: String) -> CredentialValidity {
        CredentialValidity { user != nil && self.user(name) == user }
    }

    // MARK: Passwords

    func check(_ name: String, _ password: String) async -> Verdict {
        // `root` with the operator token as its password needs no entry in the user file. This is the only way for
        // etcd's own tools to send that token.
        if name == "root", user(name) == nil, operatorToken?.matches(password) ?? false { return .known(.operators) }
        let hash = TokenHash("\(name.utf8.count) \(name)\(password)")
        let now = now()
        if let verdict = state.withLock({ Self.cachedVerdict(of: hash, in: &$0, at: now) }) { return verdict }
        let verdict: Verdict? = await withCheckedContinuation { waiter in
            state.withLock { state in
                // An identical check may have ended in the meantime.
                if let verdict = Self.cachedVerdict(of: hash, in: &state, at: now) {
                    return waiter.resume(returning: verdict)
                }
                let attempt = Queue.Attempt(
                    hash: hash, generation: state.generation, name: name, password: password,
                    user: state.users.users[name])
                Self.deliver(state.queue.add(attempt, waiter: waiter), in: &state, at: now)
                guard !state.isHashing else { return }
                state.isHashing = true
                hashing.async { self.hashUntilIdle() }
            }
        }
        // If the users changed during the check, repeat it against the new ones.
        if let verdict { return verdict }
        return await check(name, password)
    }

    private static func cachedVerdict(of hash: TokenHash, in state: inout State, at now: Double) -> Verdict? {
        if let identity = state.passwords.content(of: hash, at: now) { return .known(identity) }
        // Without users, there are no names to hide.
        guard state.users.users.isEmpty || state.wrongPasswords.content(of: hash, at: now) != nil else { return nil }
        state.refused += 1
        return .refused
    }

    private func hashUntilIdle() {
        while let (step, hash) = beginStep() {
            // scrypt fails only if it runs out of memory, which the queue reports as `busy`.
            let matches: Bool? = try? hash?.matches(step.attempt.password) ?? false
            let now = now()
            state.withLock { state in
                state.hashes += 1
                Self.deliver(state.queue.finish(step, matches: matches), in: &state, at: now)
            }
        }
    }

    /// Returns the next step, with the hash to compare its password with.
    private func beginStep() -> (Queue.Step, PasswordHash?)? {
        state.withLock { state in
            guard let step = state.queue.beginStep() else {
                state.isHashing = false
                return nil
            }
            return (step, step.isDecoy ? state.users.typicalHash : step.attempt.user?.password)
        }
    }

    /// Caches the results of checks, and resumes their waiters.
    private static func deliver(_ completions: [Queue.Completion], in state: inout State, at now: Double) {
        for completion in completions {
            let attempt: Queue.Attempt = completion.attempt
            let verdict: Verdict?
            switch completion.outcome {
            case .busy:
                state.busy += completion.waiters.count
                verdict = .busy
            case _ where attempt.generation != state.generation: verdict = nil
            case .accepted:
                state.passwords.insert(.user(attempt.name), until: now + sessionSeconds, of: attempt.hash)
                verdict = .known(.user(attempt.name))
            case .refused:
                state.wrongPasswords.insert((), until: now + sessionSeconds, of: attempt.hash)
                state.refused += completion.waiters.count
                verdict = .refused
            }
            for waiter in completion.waiters { waiter.resume(returning: verdict) }
        }
    }

    // MARK: Sessions

    /// Returns a new session token for a client whose password has been verified.
    func openSession(_ identity: Identity) -> String {
        let token = Self.sessionPrefix + Base64URL.encode([UInt8].random(count: 32))
        let expiry = now() + Self.sessionSeconds
        state.withLock { $0.sessions.insert(identity, until: expiry, of: TokenHash(token)) }
        return token
    }

    /// Looks up a session token and extends its lifetime. Returns nil if `token` is not a session token.
    func identity(ofSession token: String) -> Verdict? {
        guard token.hasPrefix(Self.sessionPrefix) else { return nil }
        let (hash, now) = (TokenHash(token), now())
        return state.withLock { state in
            guard let identity = state.sessions.content(of: hash, at: now) else { return .refused }
            state.sessions.insert(identity, until: now + Self.sessionSeconds, of: hash)
            return .known(identity)
        }
    }
}
