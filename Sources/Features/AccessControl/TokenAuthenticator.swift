import APISupport
import HTTPServer
import Logging
import Metrics
import RegistryStore
import ServerRuntime
import Settings
import Synchronization

/// Implements the `jwt` authentication mode, in which a signed token names its namespace.
final class TokenAuthenticator: Authenticator {
    /// A token whose signature and claims are valid. It may have been revoked since.
    private struct Verified: Sendable {
        let identity: Identity
        let candidate: RevocationList.Candidate
        /// Nil if the token never expires.
        let token: ExpiringTokens.Token?

        /// - Parameter firstSeen: The Unix time in seconds that counts as the start if the token is undated.
        init(_ claims: TokenKeys.Claims, firstSeen: Double) {
            let identity = Identity(
                in: Namespace(claims.namespace), subject: claims.origin.subject, scope: claims.scope)
            let start: Double = claims.origin.issued.map { Double($0) / 1_000 } ?? claims.notBefore ?? firstSeen
            self.identity = identity
            candidate = RevocationList.Candidate(claims)
            token = claims.expiry.map {
                ExpiringTokens.Token(identity, lifetime: TokenLifetime(start: start, expiry: $0))
            }
        }
    }

    private struct State {
        var keys: TokenKeys
        /// Incremented when the keys change, so that a token verified with the old keys is not cached afterwards.
        var generation = 0
        var cache = TokenCache<Verified>()
        var subjects: SeenSubjects = SeenSubjects()
        var refused = 0
    }

    private let state: Mutex<State>
    private let expiring = Mutex(ExpiringTokens())
    private let requirements: ClaimRequirements
    private let allowsPrefix: Bool
    private let revocations: RevocationList
    private let clock: RegistryClock
    private let warnings: WarningLimiter
    private let logger: Logger

    /// - Parameter allowsPrefix: Whether a token may have the prefix `jwt.`.
    init(
        _ keys: TokenKeys, requirements: ClaimRequirements, allowsPrefix: Bool, revocations: RevocationList,
        clock: RegistryClock, logger: Logger
    ) {
        self.revocations = revocations
        self.requirements = requirements
        self.allowsPrefix = allowsPrefix
        state = Mutex(State(keys: keys))
        self.clock = clock
        self.logger = logger
        warnings = WarningLimiter(now: clock.monotonicMilliseconds)
    }

    var keys: TokenKeys { state.withLock { $0.keys } }

    func use(_ keys: TokenKeys) {
        state.withLock { state in
            state.keys = keys
            state.generation += 1
            state.cache.clear()
        }
    }

    func metrics() -> [MetricFamily] {
        let (cache, refused) = state.withLock { ($0.cache.counts, $0.refused) }
        return cache.families() + [.counter("regdns_tokens_refused_total", "Requests with a rejected JWT.", refused)]
            + withSeenSubjects { $0.metrics } + [
                .counter(
                    "regdns_tokens_expiring_untracked_total",
                    "Requests whose token expires soon, but found the list of such tokens full.",
                    expiring.withLock { $0.untracked })
            ]
    }

    /// Returns the tokens that expire soon and were used recently, and forgets the others.
    func expiringTokens() -> [ExpiringCredential] {
        expiring.withLock { $0.inUse(now: Int64(now), isRevoked: revocations.covers) }
    }

    /// Costs one comparison until the token is in the last tenth of its lifetime.
    private func recordUse(of verified: Verified, at now: Double) {
        guard let token = verified.token, now >= Double(token.lifetime.noticeStart) else { return }
        expiring.withLock { $0.recordUse(of: token, by: verified.identity, verified.candidate, now: Int64(now)) }
    }

    func withSeenSubjects<Value: Sendable>(_ body: (inout SeenSubjects) -> Value) -> Value {
        state.withLock { body(&$0.subjects) }
    }

    func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
        switch credentials {
        case .none: .now(.missing)
        case .malformed, .password: .now(.notRecognised)
        case .token(let token): .now(token.isEmpty ? .missing : check(token))
        }
    }

    /// Returns nil unless a password is a token that one of the keys has signed. Any other may be that of a user.
    func verdict(onPassword password: String) -> AuthenticationVerdict? {
        guard Self.mayBeToken(password) else { return nil }
        do throws(TokenError) {
            return .accepted(try identity(of: password))
        } catch {
            let verdict: AuthenticationVerdict = reject(error)
            return error.hasValidSignature ? verdict : nil
        }
    }

    /// Whether one of the keys has signed a password.
    func hasSigned(_ password: String) -> Bool {
        guard Self.mayBeToken(password) else { return false }
        if state.withLock({ $0.cache.expiry(of: TokenHash(password)) }) != nil { return true }
        return defect(of: withoutPrefix(password))?.hasValidSignature ?? true
    }

    /// Returns why a token is rejected, apart from a revocation, or nil if it is not.
    func defect(of token: String) -> TokenError? {
        do throws(TokenError) {
            _ = try state.withLock { $0.keys }.claims(of: token, at: now, requiring: requirements)
            return nil
        } catch {
            return error
        }
    }

    /// The test fails once the token has expired, the keys have been reloaded, or any token has been revoked.
    func revalidator(for credentials: Credentials) -> (@Sendable () -> Bool)? {
        let checkedAt: Int = revocations.generation
        guard case .token(let token) = credentials, let (verified, expiry, generation) = cached(token),
            !revocations.covers(verified.candidate)
        else { return nil }
        return { [self] in
            let now: Double = now
            guard now < expiry, revocations.generation == checkedAt else { return false }
            recordUse(of: verified, at: now)
            return state.withLock { state in
                guard state.generation == generation else { return false }
                state.cache.countHit()
                return true
            }
        }
    }

    /// Returns the validity of a token that was just accepted, or nil if it is not in the cache.
    func validity(of token: String) -> CredentialValidity? {
        guard let (verified, expiry, generation) = cached(token) else { return nil }
        return CredentialValidity(expiry: expiry, token: verified.token?.credential(of: verified.identity)) { [self] in
            guard now < expiry, !revocations.covers(verified.candidate) else { return false }
            if state.withLock({ $0.generation == generation }) { return true }
            return check(token).isTenant
        }
    }

    /// The Unix time in seconds.
    private var now: Double { Double(clock.unixMilliseconds()) / 1_000 }

    private static func mayBeToken(_ password: String) -> Bool {
        password.utf8.count { $0 == UInt8(ascii: ".") } >= 2
    }

    private func withoutPrefix(_ token: String) -> String {
        allowsPrefix ? String(token.trimmingPrefix("jwt.")) : token
    }

    private func cached(_ token: String) -> (verified: Verified, expiry: Double, generation: Int)? {
        let hash = TokenHash(token)
        return state.withLock { state in
            guard let verified = state.cache.lastContent(of: hash), let expiry = state.cache.expiry(of: hash) else {
                return nil
            }
            return (verified, expiry, state.generation)
        }
    }

    private func check(_ token: String) -> AuthenticationVerdict {
        do throws(TokenError) {
            return .accepted(try identity(of: token))
        } catch {
            return reject(error)
        }
    }

    private func identity(of token: String) throws(TokenError) -> Identity {
        let hash = TokenHash(token)
        let now: Double = now
        let cached: Verified? = state.withLock { $0.cache.content(of: hash, at: now) }
        let verified: Verified =
            if let cached { cached } else { try verify(withoutPrefix(token), cachingAs: hash, at: now) }
        guard !revocations.covers(verified.candidate) else { throw .revoked(subject: verified.identity.subject) }
        recordUse(of: verified, at: now)
        return verified.identity
    }

    /// Verifies a token that is not in the cache, and caches it if it is valid.
    private func verify(_ token: String, cachingAs hash: TokenHash, at now: Double) throws(TokenError) -> Verified {
        let (keys, generation) = state.withLock { ($0.keys, $0.generation) }
        // Verify the signature outside the lock, so that other requests are not blocked.
        let claims: TokenKeys.Claims
        do {
            claims = try keys.claims(of: token, at: now, requiring: requirements)
        } catch {
            // The operator needs to learn whose token has expired, so read the claims as of its last second.
            if case .expired(let seconds) = error,
                let claims = try? keys.claims(of: token, at: now - seconds - 1, requiring: requirements)
            {
                recordUse(of: Verified(claims, firstSeen: now), at: now)
            }
            throw error
        }
        let verified = Verified(claims, firstSeen: now)
        if !revocations.covers(verified.candidate) {
            let expiry: Int64 = verified.token?.lifetime.expiry ?? .max
            expiring.withLock { $0.replace(tokenOf: verified.identity, byOneUntil: expiry) }
        }
        state.withLock { state in
            if let subject = claims.origin.subject { state.subjects.insert(subject, in: Namespace(claims.namespace)) }
            if state.generation == generation { state.cache.insert(verified, until: claims.expiry, of: hash) }
        }
        return verified
    }

    private func reject(_ error: TokenError) -> AuthenticationVerdict {
        if error.mayBeAnotherKind {
            logger.debug("token is not a JWT", metadata: ["reason": "\(error)"])
            return .notRecognised
        }
        state.withLock { $0.refused += 1 }
        warnings.warn(logger, "token", "rejected token: \(error)")
        return .refused
    }
}
