import Settings

/// The settings of optional features, which a build without the feature rejects by name instead of as unknown.
enum AbsentSettings {
    /// The names, by the trait that adds them. A test compares them with the features' declarations.
    static let names: KeyValuePairs<String, [String]> = [
        "AuthoritativeDNS": [
            "dnssec-key", "dnssec-denial", "tsig-key-file", "update-policy", "transfer", "notify", "transfer-refresh",
            "transfer-id", "transfer-max-rrset",
        ],
        "Consul": [
            "consul-domain", "consul-datacenter", "consul-only-passing", "consul-config-dir", "consul-node-meta",
        ],
        "Discovery": [
            "kubernetes-dns", "kubernetes-dns-server", "kubernetes-dns-ttl", "catalog-files", "catalog-docker",
            "catalog-docker-ca", "catalog-docker-cert", "catalog-docker-key", "catalog-docker-ip",
            "catalog-docker-internal", "catalog-docker-explicit", "catalog-docker-use-ip-from-label",
            "catalog-docker-tags", "catalog-docker-ttl", "catalog-docker-ttl-refresh", "catalog-docker-resync",
            "catalog-docker-cleanup", "catalog-docker-deregister", "catalog-docker-hostname",
            "catalog-docker-host-address", "catalog-docker-dns-ttl", "catalog-kubernetes",
            "catalog-kubernetes-token-file", "catalog-kubernetes-ca", "catalog-kubernetes-namespace",
            "catalog-kubernetes-tags", "catalog-kubernetes-annotations", "catalog-kubernetes-dns-ttl",
            "catalog-consul", "catalog-consul-ca", "catalog-consul-cert", "catalog-consul-key",
            "catalog-consul-token-file", "catalog-ssdp", "catalog-ssdp-urns", "catalog-ssdp-search",
        ],
        "EncryptedDNS": [
            "dns-tls", "dns-https", "dns-https-plain", "dns-tls-cert", "dns-tls-key", "http-dns-query",
        ],
        "Eureka": [
            "catalog-eureka", "catalog-eureka-ca", "catalog-eureka-cert", "catalog-eureka-key",
            "catalog-eureka-interval",
        ],
        "ExternalStores": [
            "store", "store-address", "store-ca", "store-cert", "store-key", "store-user", "store-password-file",
            "store-sentinel-user", "store-sentinel-password-file",
        ],
        "HostsFiles": ["hosts", "blocklist", "allowlist", "plain-names", "hosts-ttl"],
        "Sites": [
            "site", "export", "peer-site", "peer-site-token-file", "peer-site-ca", "peer-site-cert", "peer-site-key",
            "peer-site-max-stale",
        ],
        "Telemetry": [
            "query-log", "query-log-file", "dnstap", "traces", "traces-ca", "traces-cert", "traces-key",
            "traces-service", "traces-sample",
        ],
        "Traffic": ["traffic-stats"],
        "Webhooks": ["webhook", "webhook-file"],
    ]

    /// The variables of other programs that turn such a feature on. Those of OpenTelemetry only cause a warning,
    /// because they are often set for every process of a machine.
    private static let variables: [String: [DropInVariable]] = [
        "dnssec-key": [DropInVariable("SKYDNS_DNSSEC")],
        "catalog-files": [DropInVariable("A8_FS_CATALOG")],
        "catalog-kubernetes": [DropInVariable("A8_K8S_URL")],
        "catalog-eureka": [DropInVariable("A8_EUREKA_URL")],
        "store": [DropInVariable("A8_STORE") { $0 == "inmem" ? nil : $0 }],
        "store-address": [DropInVariable("ETCD_MACHINES"), DropInVariable("A8_STORE_ADDRESS", lenient: true)],
        "traces": [
            DropInVariable("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", lenient: true),
            DropInVariable("OTEL_EXPORTER_OTLP_ENDPOINT", lenient: true),
        ],
    ]

    /// Returns a hidden setting for each name that this build has not declared.
    static func specs(besides declared: [String]) -> [SettingSpec] {
        let declared: Set<String> = Set(declared)
        return names.flatMap { trait, names in
            names.filter { !declared.contains($0) }.map { name in
                // A boolean flag is accepted with or without a value.
                Setting(name, "", .boolean, missingTrait: trait, variables: variables[name] ?? [], help: "").spec
            }
        }
    }
}
