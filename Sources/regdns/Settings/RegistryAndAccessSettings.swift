// The sections of `SettingTable` for the registry, access control, storage and operations.

enum RegistrySettings: SettingSection {
    static let title = "Leases and namespaces"

    static let leaseDefault = Setting(
        "lease-default", "DURATION", .duration, default: "30s", reloadable: true,
        variables: [DropInVariable("A8_DEFAULT_TTL")],
        help: "Lease of an instance that registers over HTTP without requesting one.")
    static let leaseMin = Setting(
        "lease-min", "DURATION", .duration, default: "10s", reloadable: true, variables: [DropInVariable("A8_MIN_TTL")],
        help: "Minimum lease that an instance can request over HTTP.")
    static let leaseMax = Setting(
        "lease-max", "DURATION", .duration, default: "10m", reloadable: true, variables: [DropInVariable("A8_MAX_TTL")],
        help: "Maximum lease that an instance can request over HTTP.")
    static let namespaceCapacity = Setting(
        "namespace-capacity", "N", .integer(-1...Int.max), default: "-1",
        reloadable: true, variables: [DropInVariable("A8_NAMESPACE_CAPACITY")],
        help: "Maximum instances per namespace; applies separately to definitions and plain keys. -1 means no limit.")
    static let namespaceRate = Setting(
        "namespace-rate", "N", .integer(0...1_000_000), default: "0",
        reloadable: true,
        help: "Maximum HTTP requests per second for each namespace; 0 means no limit.")
    static let namespaceDomain = Setting(
        "namespace-domain", "NS=DOMAIN", .namespaceDomain, note: "default=<domain>", list: true,
        help: "Serve a namespace under a DNS domain. A namespace without a domain is not visible in DNS.")
    static let namespaceClients = Setting(
        "namespace-clients", "NS=CIDR", .namespaceClients, note: "all clients", list: true,
        reloadable: true,
        help: "Client networks that may resolve a namespace's names. Other clients get REFUSED.")

    static let settings = [
        leaseDefault.spec, leaseMin.spec, leaseMax.spec, namespaceCapacity.spec, namespaceRate.spec,
        namespaceDomain.spec, namespaceClients.spec,
    ]
}

enum AccessSettings: SettingSection {
    static let title = "Access control"

    static let auth = Setting(
        "auth", "none|trusted|jwt", .choice("none", "trusted", "jwt"), default: "none", list: true,
        variables: [DropInVariable("A8_AUTH_MODE")],
        help: "Authentication mode: none, trusted (the token is the namespace name) or jwt (a signed token names "
            + "the namespace). Several modes are tried in order.")
    static let jwtSecretFile = Setting(
        "jwt-secret-file", "FILE", .path, variables: [.secret("A8_JWT_SECRET")],
        help: "File with the shared secret that verifies HS256 tokens.")
    static let jwtKeyFile = Setting(
        "jwt-key-file", "FILE", .path,
        help: "File with the public keys that verify tokens (PEM or JWKS).")
    static let jwtAudience = Setting(
        "jwt-audience", "AUDIENCE", .claimValue, note: "not checked", list: true,
        help: "Accept only tokens whose aud claim names one of these audiences.")
    static let jwtIssuer = Setting(
        "jwt-issuer", "ISSUER", .claimValue, note: "not checked", help: "Accept only tokens with this iss claim.")
    static let operatorTokenFile = Setting(
        "operator-token-file", "FILE", .path, note: "loopback clients need no token",
        help: "File with the operator token, which authorizes cluster-wide operations. Needs --auth trusted or jwt.")
    static let usersFile = Setting(
        "users-file", "FILE", .path,
        help: "File of etcd users, one per line, as written by 'regdns keygen user'. Needs --auth trusted or jwt.")

    static let settings = [
        auth.spec, jwtSecretFile.spec, jwtKeyFile.spec, jwtAudience.spec, jwtIssuer.spec, operatorTokenFile.spec,
        usersFile.spec, RuntimeSettings.insecure.spec,
    ]
}

enum StoreSettings: SettingSection {
    static let title = "Storage"

    static let dataDirectory = Setting(
        "data-dir", "DIR", .path, note: "memory only",
        createsPath: true, help: "Directory in which to persist the registry across restarts.")
    static let sync = Setting(
        "sync", "always|interval", .choice("always", "interval"), default: "interval",
        help: "When to fsync: before each response (always), or once a second (interval).")
    static let store = Setting(
        "store", "memory|etcd|redis", .choice("memory", "etcd", "redis"), default: "memory",
        variables: [DropInVariable("A8_STORE") { $0 == "inmem" ? "memory" : $0 }],
        help: "Where the registry is stored: in this process (memory), in an external etcd cluster or in Redis.")
    static let address = Setting(
        "store-address", "URL", .url, list: true, secret: true,
        variables: [DropInVariable("ETCD_MACHINES"), DropInVariable("A8_STORE_ADDRESS")],
        help: "URL of the external store: http:// or https:// for etcd, redis:// or rediss:// for Redis.")
    static let authority = Setting(
        "store-ca", "FILE", .path, note: "system CAs", variables: [DropInVariable("ETCD_CACERT")],
        help: "CA bundle that verifies the external store's certificate (PEM).")
    static let certificate = Setting(
        "store-cert", "FILE", .path, variables: [DropInVariable("ETCD_TLSPEM")],
        help: "Client certificate for the external store (PEM).")
    static let key = Setting(
        "store-key", "FILE", .path, variables: [DropInVariable("ETCD_TLSKEY")],
        help: "Private key for --store-cert (PEM, unencrypted).")
    static let user = Setting(
        "store-user", "NAME", .text, variables: [DropInVariable("ETCD_USERNAME")],
        help: "User name for the external store.")
    static let passwordFile = Setting(
        "store-password-file", "FILE", .path, variables: [.secret("ETCD_PASSWORD"), .secret("A8_STORE_PASSWORD")],
        help: "File with the password for the external store.")
    static let sentinelUser = Setting(
        "store-sentinel-user", "NAME", .text, help: "User name for Redis Sentinel.")
    static let sentinelPasswordFile = Setting(
        "store-sentinel-password-file", "FILE", .path, note: "the store's password",
        help: "File with the password for Redis Sentinel.")

    /// The settings that apply only to Redis Sentinel.
    static let sentinel = [sentinelUser.spec, sentinelPasswordFile.spec]

    /// The settings that apply only to an external store.
    static let external =
        [
            address.spec, authority.spec, certificate.spec, key.spec, user.spec, passwordFile.spec,
        ] + sentinel
    static let settings = [dataDirectory.spec, sync.spec, store.spec] + external
}

enum OperationSettings: SettingSection {
    static let title = "Logging and operations"

    static let queryLog = Setting(
        "query-log", "off|sampled|all", .choice("off", "sampled", "all"), default: "off",
        reloadable: true,
        help: "Log DNS queries and their results: all of them, or a sample of at most 10 per second.")
    static let queryLogFile = Setting(
        "query-log-file", "FILE", .path, note: "standard error",
        reloadable: true,
        createsPath: true, help: "File for the query log. At 64 MiB it is rotated to FILE.1.")
    static let dnstap = Setting(
        "dnstap", "unix:PATH|HOST:PORT|FILE", .dnstap, default: "off",
        help: "Send all DNS queries and responses to a dnstap collector or file.")

    static let settings =
        [
            RuntimeSettings.node.spec, RuntimeSettings.logLevel.spec, RuntimeSettings.logFormat.spec, queryLog.spec,
            queryLogFile.spec, dnstap.spec,
            RuntimeSettings.lameDuck.spec,
        ] + TraceSettings.all
}
