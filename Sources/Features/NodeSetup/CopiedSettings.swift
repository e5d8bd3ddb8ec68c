/// The settings that a joining node receives from the node that invited it, together with their files.
///
/// The others describe one machine, such as its listeners, its name, its local files and its discovery sources.
enum CopiedSettings {
    /// All nodes must agree on these, so `regdns join` accepts no other value.
    static let required: Set<String> = [
        "tls-ca", "tls-ca-key", "domain", "path-prefix", "locality-network", "namespace-domain", "auth",
        "jwt-secret-file", "jwt-key-file", "jwt-audience", "jwt-issuer", "operator-token-file", "store", "cluster-name",
        "gossip-dialect", "passphrase-file", "gossip-epoch", "site",
    ]

    /// Clients expect the same behavior from every node, but a flag of `regdns join` overrides these.
    static let overridable: Set<String> = [
        "tls-name", "tls-client-ca", "require-https", "trusted-proxies", "cors", "allowed-hosts", "http-dns-query",
        "etcd-compare", "ttl", "min-ttl", "priority", "hostmaster", "ndots", "round-robin", "subtree-answers",
        "flatten-aliases", "ptr-names", "udp-size", "udp-size-local", "stubzones", "trusted-resolvers", "rate-limit",
        "rate-limit-slip", "rate-limit-exempt", "amplification-limit", "cookie-secret", "dnssec-key", "dnssec-denial",
        "tsig-key-file", "update-policy", "consul-domain", "consul-datacenter", "consul-only-passing", "forward",
        "forward-zone", "forward-ca", "forward-policy", "allow-recursion", "cache-min-ttl", "cache-max-ttl",
        "cache-max-negative-ttl", "cache-prefetch", "serve-stale", "lease-default", "lease-min", "lease-max",
        "namespace-capacity", "namespace-clients", "namespace-rate", "check-targets", "users-file", "sync",
        "store-address", "store-ca", "store-cert", "store-key", "store-user", "store-password-file",
        "store-sentinel-user", "store-sentinel-password-file", "join-dns", "cluster-size", "gossip-profile",
        "allow-skew", "preservation", "export", "peer-site", "peer-site-token-file", "peer-site-ca", "peer-site-cert",
        "peer-site-key", "peer-site-max-stale", "traffic-stats", "webhook", "webhook-file",
    ]

    /// A joining node receives the keys that are in use instead of these settings.
    static let gossipKeys: Set<String> = ["gossip-key", "gossip-key-file"]

    static func contains(_ name: String) -> Bool { required.contains(name) || overridable.contains(name) }
}
