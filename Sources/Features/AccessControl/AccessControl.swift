package import APISupport
package import HTTPServer
package import Logging
package import Metrics
package import RegistryStore
package import ServerRuntime
package import ServiceLifecycle
package import Settings
import Synchronization

/// Authenticates requests and applies the access settings: operators and rate limits.
///
/// SIGHUP reloads the key, token and user files. If a file is invalid, its previous version stays in use. Open requests
/// end when a reload invalidates their credentials, or when their token expires or is revoked.
package final class AccessControl: ServerPart {
    /// The authenticator that the HTTP routers use.
    package let authenticator: any Authenticator
    package let rules: RequestRules
    let configuration: AccessConfiguration
    /// The key files, whose list a reload can change. Nil unless the server verifies tokens.
    private let tokenFiles: Mutex<TokenFiles?>
    let tokens: TokenAuthenticator?
    let revocations: RevocationList
    let logins: UserAuthenticator?
    let operatorToken: OperatorToken?
    let users: UserDirectory?
    private let quota: RequestQuota
    private let clock: RegistryClock
    private let logger: Logger
    /// The errors from the last reload, one for each file whose previous version is still in use.
    private let reloadErrors = Mutex<[UserError]>([])
    private let shared = Mutex<[SharedSetting]>([])
    /// Collected once a second, so that status requests do not go through all open requests.
    private let expiringTokens = Mutex<[ExpiringCredential]>([])

    package init(_ configuration: AccessConfiguration, clock: RegistryClock, logger: Logger) throws(UserError) {
        self.configuration = configuration
        self.clock = clock
        self.logger = logger
        let revocations = RevocationList(clock: clock)
        self.revocations = revocations
        tokenFiles = Mutex(configuration.tokens)
        let tokens = try configuration.tokens.map { files throws(UserError) in
            TokenAuthenticator(
                try files.read(), requirements: files.requirements, allowsPrefix: files.allowsPrefix,
                revocations: revocations, clock: clock,
                logger: logger)
        }
        let operatorToken = try configuration.operatorToken.map { file throws(UserError) in
            OperatorToken(try AccessConfiguration.operatorToken(file))
        }
        let modes = configuration.modes.compactMap { mode -> (any Authenticator)? in
            switch mode {
            case .none: OpenAuthenticator()
            case .trusted: TrustingAuthenticator()
            case .jwt: tokens
            }
        }
        let file = try configuration.users?.read()
        let users =
            configuration.isOpen
            ? nil
            : UserDirectory(file ?? UserFile(), operatorToken: operatorToken) {
                Double(clock.unixMilliseconds()) / 1_000
            }
        // Behind `trusted`, the JWT that an etcd client gets for its login would be taken for a namespace name.
        let verifiesTokens: Bool = configuration.modes.first { $0 != .none } == .jwt
        let logins: UserAuthenticator? = users.map {
            UserAuthenticator(users: $0, tokens: verifiesTokens ? tokens : nil)
        }
        self.logins = logins
        // Authenticators that recognise only their own credentials go first, because `none` accepts any password and
        // `trusted` treats any token as a namespace name.
        var chain: [any Authenticator] = []
        if let operatorToken { chain.append(operatorToken) }
        if let logins { chain.append(logins) }
        chain += modes
        authenticator = chain.count == 1 ? chain[0] : AuthenticatorChain(chain)
        self.tokens = tokens
        self.operatorToken = operatorToken
        self.users = users

        var rules = RequestRules()
        if !configuration.isOpen { rules.operators = Operators(isOperatorToken: operatorToken.map { $0.matches }) }
        rules.requiresHTTPS = configuration.requiresHTTPS
        quota = RequestQuota(perSecond: configuration.requestsPerSecond, now: clock.monotonicMilliseconds)
        rules.quota = quota
        if !configuration.isOpen || operatorToken != nil {
            let secrets = RevocableSecrets(
                operatorToken: operatorToken, logins: logins, tokens: tokens, authenticator: authenticator)
            rules.openRequests = OpenRequests(
                now: { Double(clock.unixMilliseconds()) / 1_000 }, validity: { secrets.validity(of: $0) })
        }
        self.rules = rules
        shared.withLock { $0 = makeSharedSettings() }
    }

    package var openRequests: OpenRequests? { rules.openRequests }

    /// Whether credentials prove knowledge of a secret: a signed token, the operator token, or a user's password or
    /// session. Tokens of the modes `none` and `trusted` do not, because a web page can make them up.
    package func verifiesSecret(_ credentials: Credentials) -> Deferred<Bool> {
        switch credentials {
        case .none, .malformed: return .now(false)
        case .token(let token):
            if operatorToken?.matches(token) == true { return .now(true) }
            if case .known? = users?.identity(ofSession: token) { return .now(true) }
            if case .now(let verdict)? = tokens?.authenticate(credentials), verdict.isTenant { return .now(true) }
            return .now(false)
        case .password(let name, let password):
            if logins?.tokens?.hasSigned(password) == true { return .now(true) }
            guard let users else { return .now(false) }
            return .later {
                if case .known = await users.check(name, password) { return true }
                return false
            }
        }
    }

    // MARK: ServerPart

    package var service: (any Service)? {
        guard let tokens, let openRequests else { return nil }
        return TokenExpiry(clock: clock) { [self] in
            openRequests.endExpired()
            let inUse: [ExpiringCredential] = Array(Set(tokens.expiringTokens() + openRequests.expiringTokens()))
            expiringTokens.withLock { $0 = inUse }
        }
    }

    package var credentials: [ExpiringCredential] { expiringTokens.withLock { $0 } }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        let rateChanged = change.concerns(AccessSettings.namespaceRate.spec)
        let secretsChanged: Bool = change.concerns(AccessSettings.jwtSecretFile.spec)
        guard rateChanged || secretsChanged else { return nil }
        // `reload` follows, and reads the files.
        let files: TokenFiles? = secretsChanged && tokens != nil ? try TokenFiles(change.values) : nil
        return { [self] in
            if let files { tokenFiles.withLock { $0 = files } }
            // Changing the limit refills all token buckets, so only do it when the setting changed.
            if rateChanged { quota.use(perSecond: change.values.value(AccessSettings.namespaceRate) ?? 0) }
        }
    }

    package func reload() async {
        var errors: [UserError] = []
        if let files = tokenFiles.withLock({ $0 }), let tokens {
            do throws(UserError) {
                tokens.use(try files.read())
            } catch {
                errors.append(error)
            }
        }
        if let file = configuration.operatorToken, let operatorToken {
            do throws(UserError) {
                operatorToken.use(try AccessConfiguration.operatorToken(file))
            } catch {
                errors.append(error)
            }
        }
        do throws(UserError) {
            users?.use(try configuration.users?.read())
        } catch {
            users?.use(nil)
            errors.append(error)
        }
        openRequests?.revalidate()
        for error in errors { logger.error("\(error.line); still using the previous version") }
        reloadErrors.withLock { $0 = errors }
        shared.withLock { $0 = makeSharedSettings() }
    }

    package var sharedSettings: [SharedSetting] { shared.withLock { $0 } }

    package var degradations: [Degradation] {
        reloadErrors.withLock { $0 }.map {
            Degradation(what: "access", why: "\($0.line); still using the previous version")
        }
    }

    package func metrics() -> [MetricFamily] {
        var families = tokens?.metrics() ?? []
        if let counts = users?.counts {
            families += [
                .gauge("regdns_passwords_waiting", "Password checks that are running or queued.", counts.waiting),
                .counter("regdns_passwords_refused_total", "Rejected passwords.", counts.refused),
            ]
        }
        families += users?.metrics ?? []
        if let counts = openRequests?.counts {
            families += [
                .gauge(
                    "regdns_credentials_open_requests",
                    "Streams and waiting requests that depend on a token or a password.", counts.open),
                .counter(
                    "regdns_credentials_ended_requests_total",
                    "Open requests that were ended because their credentials expired or were revoked.", counts.ended),
            ]
        }
        if quota.isOn { families += quota.counts.families() }
        return families
    }
}

/// Checks the tokens in use for their expiry at the start of each second. Polling also notices a step of the clock.
private struct TokenExpiry: Service {
    let clock: RegistryClock
    let check: @Sendable () -> Void

    func run() async {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: .milliseconds(1_000 - clock.unixMilliseconds() % 1_000))) != nil {
                check()
            }
        }
    }
}
