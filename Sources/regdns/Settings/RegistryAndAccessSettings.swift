// The settings of the registry, of access to it, and of its store: the second part of the table.

enum RegistrySettings: SettingSection {
    static let title = "Registrations"

    static let leaseDefault = Setting(
        "lease-default", "DURATION", .duration, default: "30s", reloadable: true,
        variables: [DropInVariable("A8_DEFAULT_TTL")],
        help: "Lease of a registration over HTTP that asks for none.")
    static let leaseMin = Setting(
        "lease-min", "DURATION", .duration, default: "10s", reloadable: true, variables: [DropInVariable("A8_MIN_TTL")],
        help: "Shortest lease over HTTP.")
    static let leaseMax = Setting(
        "lease-max", "DURATION", .duration, default: "10m", reloadable: true, variables: [DropInVariable("A8_MAX_TTL")],
        help: "Longest lease over HTTP.")
    static let namespaceCapacity = Setting(
        "namespace-capacity", "N", .integer(-1...Int.max), default: "-1",
        reloadable: true, variables: [DropInVariable("A8_NAMESPACE_CAPACITY")],
        help: "Maximum instances in a namespace, and separately plain keys; -1 for no limit.")
    static let namespaceRate = Setting(
        "namespace-rate", "N", .integer(0...1_000_000), default: "0",
        reloadable: true, help: "Requests per second that a namespace may make over HTTP; 0 sets no bound.")
    static let namespaceDomain = Setting(
        "namespace-domain", "NS=DOMAIN", .namespaceDomain, note: "default=<domain>", list: true,
        help: "The domain in which a namespace is visible; without one it is not in the DNS.")
    static let namespaceClients = Setting(
        "namespace-clients", "NS=CIDR", .namespaceClients, note: "everybody", list: true,
        reloadable: true, help: "Who may ask for its names; others get REFUSED.")

    static let settings = [
        leaseDefault.spec, leaseMin.spec, leaseMax.spec, namespaceCapacity.spec, namespaceRate.spec,
        namespaceDomain.spec, namespaceClients.spec,
    ]
}

enum AccessSettings: SettingSection {
    static let title = "Access"

    static let auth = Setting(
        "auth", "none|trusted|jwt", .choice("none", "trusted", "jwt"), default: "none", list: true,
        variables: [DropInVariable("A8_AUTH_MODE")],
        help: "Whom requests act for: all for one, each for the namespace that its token names or is signed for.")
    static let jwtSecretFile = Setting(
        "jwt-secret-file", "FILE", .path, variables: [.secret("A8_JWT_SECRET")],
        help: "Secret that tokens are signed with (HS256).")
    static let jwtKeyFile = Setting(
        "jwt-key-file", "FILE", .path, help: "Public keys that tokens are signed by (PEM or JWKS).")
    static let jwtAudience = Setting(
        "jwt-audience", "AUDIENCE", .claimValue, note: "not checked", list: true,
        help: "Accept only tokens whose aud claim names one of these audiences.")
    static let jwtIssuer = Setting(
        "jwt-issuer", "ISSUER", .claimValue, note: "not checked", help: "Accept only tokens with this iss claim.")
    static let operatorTokenFile = Setting(
        "operator-token-file", "FILE", .path, note: "on this machine none is needed",
        help: "Token for what concerns all namespaces, where --auth is not none.")
    static let usersFile = Setting(
        "users-file", "FILE", .path,
        help: "Users of etcd's clients, where --auth is not none: name, hash, namespace and key prefixes in each line.")
    static let insecure = Setting(
        "insecure", nil, .boolean, default: "false",
        help: "Allow HTTP without authentication beyond loopback, and gossip without a key on public addresses.")

    static let settings = [
        auth.spec, jwtSecretFile.spec, jwtKeyFile.spec, jwtAudience.spec, jwtIssuer.spec, operatorTokenFile.spec,
        usersFile.spec, insecure.spec,
    ]
}

enum StoreSettings: SettingSection {
    static let title = "Store"

    static let dataDirectory = Setting(
        "data-dir", "DIR", .path, note: "memory only", help: "Keeps registrations over restarts.")
    static let sync = Setting(
        "sync", "always|interval", .choice("always", "interval"), default: "interval",
        help: "Whether a reply waits for the disk, or the disk is told once a second.")
    static let store = Setting(
        "store", "memory|etcd|redis", .choice("memory", "etcd", "redis"), default: "memory",
        variables: [DropInVariable("A8_STORE") { $0 == "inmem" ? "memory" : $0 }],
        help: "Where the truth lives.")
    static let address = Setting(
        "store-address", "URL", .url, list: true, secret: true,
        variables: [DropInVariable("ETCD_MACHINES"), DropInVariable("A8_STORE_ADDRESS")],
        help: "Where the store elsewhere is: http://…, https://…, redis://… or rediss://….")
    static let authority = Setting(
        "store-ca", "FILE", .path, note: "the system's", variables: [DropInVariable("ETCD_CACERT")],
        help: "Authorities that its servers are trusted by over TLS (PEM).")
    static let certificate = Setting(
        "store-cert", "FILE", .path, variables: [DropInVariable("ETCD_TLSPEM")],
        help: "Client certificate for it (PEM).")
    static let key = Setting(
        "store-key", "FILE", .path, variables: [DropInVariable("ETCD_TLSKEY")], help: "The certificate's key (PEM).")
    static let user = Setting(
        "store-user", "NAME", .text, variables: [DropInVariable("ETCD_USERNAME")], help: "User name for it.")
    static let passwordFile = Setting(
        "store-password-file", "FILE", .path, variables: [.secret("ETCD_PASSWORD"), .secret("A8_STORE_PASSWORD")],
        help: "File with the password for it.")
    static let sentinelUser = Setting(
        "store-sentinel-user", "NAME", .text, help: "User name for Redis Sentinel.")
    static let sentinelPasswordFile = Setting(
        "store-sentinel-password-file", "FILE", .path, note: "the store's password",
        help: "File with the password for Redis Sentinel.")

    /// The settings that apply only to Redis Sentinel.
    static let sentinel = [sentinelUser.spec, sentinelPasswordFile.spec]

    /// Those of a store that is elsewhere.
    static let external =
        [
            address.spec, authority.spec, certificate.spec, key.spec, user.spec, passwordFile.spec,
        ] + sentinel
    static let settings = [dataDirectory.spec, sync.spec, store.spec] + external
}

enum OperationSettings: SettingSection {
    static let title = "Operation"

    static let node = Setting("node", "NAME", .text, note: "host name", help: "Name of this node.")
    static let logLevel = Setting(
        "log-level", "LEVEL", .logLevel, default: "info", reloadable: true, variables: [DropInVariable("A8_LOG_LEVEL")],
        help: "trace, debug, info, notice, warning, error or critical.")
    static let logFormat = Setting(
        "log-format", "text|json|logstash", .logFormat, default: "text",
        reloadable: true, variables: [DropInVariable("A8_LOG_FORMAT")], help: "Form of the log lines on standard error."
    )
    static let queryLog = Setting(
        "query-log", "off|sampled|all", .choice("off", "sampled", "all"), default: "off",
        reloadable: true, help: "Log the questions of the DNS with what they got: all, or at most ten a second.")
    static let queryLogFile = Setting(
        "query-log-file", "FILE", .path, note: "standard error",
        reloadable: true, help: "Where to log them. At 64 MiB the file becomes FILE.1 and begins anew.")
    static let dnstap = Setting(
        "dnstap", "unix:PATH|HOST:PORT|FILE", .dnstap, default: "off",
        help: "Tell a collector, or a file, of all questions and answers of the DNS, by dnstap.")
    static let lameDuck = Setting(
        "lame-duck", "DURATION", .duration, default: "0s",
        reloadable: true, help: "After SIGTERM: not ready, but answering, for so long.")

    static let settings =
        [
            node.spec, logLevel.spec, logFormat.spec, queryLog.spec, queryLogFile.spec, dnstap.spec,
            lameDuck.spec,
        ] + TraceSettings.all
}
