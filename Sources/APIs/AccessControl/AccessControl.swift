import AccessControl
import HTTPAdmin
import HTTPServer
import Logging
import RegistryStore
import Synchronization

/// Authenticates requests and applies the access settings: operators, trusted proxies and rate limits.
///
/// SIGHUP reloads the key, token and user files. If a file is invalid, its previous version stays in use.
final class AccessControl: ServerPart {
    /// The authenticator that the HTTP routers use.
    let authenticator: any Authenticator
    let rules: RequestRules
    private let choice: AccessConfiguration
    private let tokens: TokenAuthenticator?
    let operatorToken: OperatorToken?
    let users: UserDirectory?
    private let quota: RequestQuota
    private let proxies: ProxyList
    private let logger: Logger
    /// The errors from the last reload, one for each file whose previous version is still in use.
    private let problems = Mutex<[UserError]>([])

    init(_ choice: AccessConfiguration, clock: RegistryClock, logger: Logger) throws(UserError) {
        self.choice = choice
        self.logger = logger
        let tokens = try choice.tokens.map { files throws(UserError) in
            TokenAuthenticator(
                try files.read(), requirements: files.requirements, allowsPrefix: files.allowsPrefix, clock: clock,
                logger: logger)
        }
        let operatorToken = try choice.operatorToken.map { file throws(UserError) in
            OperatorToken(try AccessConfiguration.operatorToken(file))
        }
        let modes = choice.modes.compactMap { mode -> (any Authenticator)? in
            switch mode {
            case .none: OpenAuthenticator()
            case .trusted: TrustingAuthenticator()
            case .jwt: tokens
            }
        }
        let file = try choice.users?.read()
        let users =
            choice.isOpen
            ? nil
            : UserDirectory(file ?? UserFile(), operatorToken: operatorToken) {
                Double(clock.unixMilliseconds()) / 1_000
            }
        // Authenticators that recognise only their own credentials go first, because `none` accepts any password and
        // `trusted` treats any token as a namespace name.
        var links: [any Authenticator] = []
        if let operatorToken { links.append(operatorToken) }
        if let users { links.append(UserAuthenticator(users: users)) }
        links += modes
        authenticator = links.count == 1 ? links[0] : AuthenticatorChain(links)
        self.tokens = tokens
        self.operatorToken = operatorToken
        self.users = users

        let proxies = ProxyList(choice.trustedProxies)
        self.proxies = proxies
        var rules = RequestRules(proxies: TrustedProxies { proxies.includes($0) })
        if !choice.isOpen { rules.operators = Operators(owns: operatorToken.map { $0.isSame }) }
        rules.requiresHTTPS = choice.requiresHTTPS
        quota = RequestQuota(perSecond: choice.requestsPerSecond ?? 0, now: clock.monotonicMilliseconds)
        rules.quota = quota
        self.rules = rules
    }

    /// Whether credentials prove knowledge of a secret: a signed token, the operator token, or a user's password or
    /// session. Tokens of the modes `none` and `trusted` do not, because a web page can make them up.
    func verifiesSecret(_ credentials: Credentials) -> Deferred<Bool> {
        switch credentials {
        case .none, .malformed: return .now(false)
        case .token(let token):
            if operatorToken?.isSame(token) == true { return .now(true) }
            if case .known? = users?.holder(ofSession: token) { return .now(true) }
            if case .now(.namespace)? = tokens?.authenticate(credentials) { return .now(true) }
            return .now(false)
        case .password(let name, let password):
            guard let users else { return .now(false) }
            return .later {
                if case .known = await users.check(name, password) { return true }
                return false
            }
        }
    }

    // MARK: ServerPart

    func prepare(_ change: SettingChange) -> SettingChange.Step? {
        let isOther = change.concerns(RegistrySettings.namespaceRate.spec)
        guard change.concerns(ListenerSettings.trustedProxies.spec) || isOther else { return nil }
        return { [quota, proxies] in
            let choice = change.settings.access
            // Changing the limit refills all token buckets, so only do it when the setting changed.
            if isOther { quota.use(perSecond: choice.requestsPerSecond ?? 0) }
            proxies.use(choice.trustedProxies)
        }
    }

    func reload() async {
        var found: [UserError] = []
        if let files = choice.tokens, let tokens {
            do throws(UserError) {
                tokens.use(try files.read())
            } catch {
                found.append(error)
            }
        }
        if let file = choice.operatorToken, let operatorToken {
            do throws(UserError) {
                operatorToken.use(try AccessConfiguration.operatorToken(file))
            } catch {
                found.append(error)
            }
        }
        do throws(UserError) {
            users?.use(try choice.users?.read())
        } catch {
            users?.use(nil)
            found.append(error)
        }
        for error in found { logger.error("\(error.line); still using the previous version") }
        problems.withLock { $0 = found }
    }

    var degradations: [Degradation] {
        problems.withLock { $0 }.map {
            Degradation(what: "access", why: "\($0.line); still using the previous version")
        }
    }

    func metrics() -> [MetricFamily] {
        (tokens?.metrics() ?? []) + (users.map { AccessMetrics.users($0.counts) } ?? [])
            + (quota.isOn ? AccessMetrics.quota(quota.counts) : [])
    }
}

/// The networks listed in `--trusted-proxies`, which can change at run time.
private final class ProxyList: Sendable {
    /// If nil, only loopback addresses are trusted.
    private let networks: Mutex<[IPNetwork]?>

    init(_ networks: [IPNetwork]?) { self.networks = Mutex(networks) }

    func use(_ networks: [IPNetwork]?) { self.networks.withLock { $0 = networks } }

    func includes(_ peer: String) -> Bool {
        guard let networks = networks.withLock({ $0 }) else { return PeerText.isLoopback(peer) }
        guard let address = IPNetwork.parse(String(PeerText.plain(peer))) else { return false }
        return networks.contains { $0.contains(address) }
    }
}
