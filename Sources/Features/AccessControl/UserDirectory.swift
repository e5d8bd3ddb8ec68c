import APISupport
import Cryptography
import Dispatch
import Synchronization

/// Verifies the passwords of etcd users and manages their session tokens.
///
/// Checking a password takes about 100 ms, so checks run one at a time on a dedicated queue. Once `maxPendingChecks`
/// checks are pending, further ones get `busy`. Correct passwords are cached for a few minutes, because etcd v2 clients
/// send theirs with every request.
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

    private struct State {
        var users: UserFile
        /// Incremented when the users or the operator token change, which invalidates checks that are in progress.
        var generation = 0
        var passwords = TokenCache<Identity>(capacity: 16_384)
        var sessions = TokenCache<Identity>()
        /// The number of password checks that are running or queued.
        var waiting = 0
        var refused = 0
    }

    /// How long an unused session token stays valid, as in etcd. Also how long a correct password is cached.
    private static let sessionSeconds = 300.0
    /// The prefix of session tokens. It keeps an expired one from being mistaken for another kind of token.
    private static let sessionPrefix = "session."

    private let state: Mutex<State>
    private let queue = DispatchQueue(label: "passwords")
    private let operatorToken: OperatorToken?
    private let maxPendingChecks: Int
    private let now: @Sendable () -> Double

    /// - Parameters:
    ///   - maxPendingChecks: The maximum number of password checks that may be running or queued.
    ///   - now: Returns the Unix time in seconds.
    init(
        _ users: UserFile, operatorToken: OperatorToken?, maxPendingChecks: Int = 64,
        now: @escaping @Sendable () -> Double
    ) {
        self.maxPendingChecks = maxPendingChecks
        state = Mutex(State(users: users))
        self.operatorToken = operatorToken
        self.now = now
    }

    /// Invalidates all cached passwords and sessions, so that every user must authenticate again.
    ///
    /// - Parameter users: The new users, or nil to keep the current ones.
    func use(_ users: UserFile?) {
        state.withLock { state in
            state.users = users ?? state.users
            state.generation += 1
            state.passwords.clear()
            state.sessions.clear()
        }
    }

    func user(_ name: String) -> UserFile.User? { state.withLock { $0.users.users[name] } }

    var counts: (waiting: Int, refused: Int) { state.withLock { ($0.waiting, $0.refused) } }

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
        let hash = TokenHash("\(name)\0\(password)")
        let now = now()
        let (cached, user, generation, isBusy) = state.withLock { state in
            let cached = state.passwords.content(of: hash, at: now)
            let isBusy = cached == nil && state.waiting >= maxPendingChecks
            if cached == nil, !isBusy { state.waiting += 1 }
            return (cached, state.users.users[name], state.generation, isBusy)
        }
        if let cached { return .known(cached) }
        if isBusy { return .busy }
        let verdict = await verdict(user, name, password)
        let isCurrent = state.withLock { state in
            state.waiting -= 1
            guard state.generation == generation else { return false }
            switch verdict {
            case .known(let identity): state.passwords.insert(identity, until: now + Self.sessionSeconds, of: hash)
            case .refused: state.refused += 1
            case .busy: break
            }
            return true
        }
        // If the users changed during the check, repeat it against the new ones.
        return isCurrent ? verdict : await check(name, password)
    }

    private func verdict(_ user: UserFile.User?, _ name: String, _ password: String) async -> Verdict {
        // `root` with the operator token as its password needs no entry in the user file. This is the only way for
        // etcd's own tools to send that token.
        if user == nil, name == "root", operatorToken?.matches(password) ?? false { return .known(.operators) }
        return await withCheckedContinuation { continuation in
            queue.async {
                do throws(CryptographyError) {
                    // Check a dummy hash for unknown users, so that timing does not reveal which users exist.
                    let isValid = try (user?.password ?? Self.dummyHash)?.matches(password) ?? false
                    continuation.resume(returning: isValid && user != nil ? .known(.user(name)) : .refused)
                } catch {
                    // scrypt ran out of memory.
                    continuation.resume(returning: .busy)
                }
            }
        }
    }

    /// A dummy hash that matches no password.
    private static let dummyHash = PasswordHash(
        "$scrypt$ln=15,r=8,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA")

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
