import APISupport
import HTTPServer
import Logging
import Metrics
import RegistryStore
import Synchronization

/// Implements the `jwt` authentication mode, in which a signed token names its namespace.
final class TokenAuthenticator: Authenticator {
    private struct State {
        var keys: TokenKeys
        /// Incremented when the keys change, so that a token verified with the old keys is not cached afterwards.
        var generation = 0
        var cache = TokenCache<AuthenticationVerdict>()
        var refused = 0
    }

    private let state: Mutex<State>
    private let requirements: ClaimRequirements
    private let allowsPrefix: Bool
    private let clock: RegistryClock
    private let warnings: WarningLimiter
    private let logger: Logger

    /// - Parameter allowsPrefix: Whether a token may have the prefix `jwt.`.
    init(_ keys: TokenKeys, requirements: ClaimRequirements, allowsPrefix: Bool, clock: RegistryClock, logger: Logger) {
        self.requirements = requirements
        self.allowsPrefix = allowsPrefix
        state = Mutex(State(keys: keys))
        self.clock = clock
        self.logger = logger
        warnings = WarningLimiter(now: clock.monotonicMilliseconds)
    }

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
    }

    func authenticate(_ credentials: Credentials) -> Deferred<AuthenticationVerdict> {
        switch credentials {
        case .none: .now(.missing)
        case .malformed, .password: .now(.notRecognised)
        case .token(let token): .now(token.isEmpty ? .missing : check(token))
        }
    }

    /// The test fails once the token has expired or the keys have been reloaded.
    func revalidator(for credentials: Credentials) -> (@Sendable () -> Bool)? {
        guard case .token(let token) = credentials else { return nil }
        let hash = TokenHash(token)
        let (expiry, generation) = state.withLock { ($0.cache.expiry(of: hash), $0.generation) }
        guard let expiry else { return nil }
        return { [self] in
            guard Double(clock.unixMilliseconds()) / 1_000 < expiry else { return false }
            return state.withLock { state in
                guard state.generation == generation else { return false }
                state.cache.countHit()
                return true
            }
        }
    }

    /// Returns the validity of a token that was just accepted, or nil if it is not in the cache.
    func validity(of token: String) -> CredentialValidity? {
        let hash = TokenHash(token)
        let (expiry, generation) = state.withLock { ($0.cache.expiry(of: hash), $0.generation) }
        guard let expiry else { return nil }
        return CredentialValidity(expiry: expiry) { [self] in
            guard Double(clock.unixMilliseconds()) / 1_000 < expiry else { return false }
            if state.withLock({ $0.generation == generation }) { return true }
            return check(token).isTenant
        }
    }

    private func check(_ token: String) -> AuthenticationVerdict {
        let hash = TokenHash(token)
        let now = Double(clock.unixMilliseconds()) / 1_000
        if let cached = state.withLock({ $0.cache.content(of: hash, at: now) }) { return cached }
        return verify(allowsPrefix ? String(token.trimmingPrefix("jwt.")) : token, cachingAs: hash, at: now)
    }

    /// Verifies a token that is not in the cache, and caches it if it is valid.
    private func verify(_ token: String, cachingAs hash: TokenHash, at now: Double) -> AuthenticationVerdict {
        let (keys, generation) = state.withLock { ($0.keys, $0.generation) }
        do throws(TokenError) {
            // Verify the signature outside the lock, so that other requests are not blocked.
            let claims = try keys.claims(of: token, at: now, requiring: requirements)
            let namespace = Namespace(claims.namespace)
            let verdict: AuthenticationVerdict = claims.scope.map { .scoped(namespace, $0) } ?? .namespace(namespace)
            state.withLock { state in
                if state.generation == generation { state.cache.insert(verdict, until: claims.expiry, of: hash) }
            }
            return verdict
        } catch {
            if error.mayBeAnotherKind {
                logger.debug("token is not a JWT", metadata: ["reason": "\(error)"])
                return .notRecognised
            }
            state.withLock { $0.refused += 1 }
            warnings.warn(logger, "token", "rejected token: \(error)")
            return .refused
        }
    }
}
