// The sections of `SettingTable` for listeners, DNS and forwarding.

import DNSServer
import HTTPServer

enum ListenerSettings: SettingSection {
    static let title = "Listeners"

    static let dns = Setting(
        "dns", "IP:PORT", .listen, default: "127.0.0.1:5354", list: true,
        canBeOff: true, variables: [DropInVariable("SKYDNS_ADDR")],
        help: "Listen address for DNS over UDP and TCP. [::]:53 accepts IPv4 and IPv6; port 0 picks a free port.")
    static let dnsThreads = Setting(
        "dns-threads", "N", .integer(1...1_024), note: "number of cores",
        help: "Number of threads that serve DNS over UDP.")
    static let dnsXDP = Setting(
        "dns-xdp", "IFACE", .interface, default: "off", list: true,
        help: "Serve UDP queries on this interface with AF_XDP, bypassing the kernel's network stack.")
    static let dnsTLS = Setting(
        "dns-tls", "IP:PORT", .listen, default: "off", list: true, .later(harmless: []),
        help: "DNS over TLS (RFC 7858).")
    static let http = Setting(
        "http", "IP:PORT", .listen, default: "127.0.0.1:8080", list: true,
        canBeOff: true, variables: [DropInVariable("A8_API_PORT") { "0.0.0.0:" + $0 }],
        help: "Listen address for the HTTP API, the dashboard and the Consul and Eureka APIs, or off.")
    static let etcd = Setting(
        "etcd", "IP:PORT", .listen, default: "127.0.0.1:2379", list: true,
        canBeOff: true, help: "Listen address for the etcd v2 and v3 APIs, or off.")
    static let etcdAdvertise = Setting(
        "etcd-advertise", "URL", .clientURL, note: "the address that the client connected to", list: true,
        help: "Client URL that this node advertises in the etcd member list, as http://HOST:PORT.")
    static let etcdCompare = Setting(
        "etcd-compare", "safe|local", .choice("safe", "local"), default: "safe",
        help: "With --gossip: safe rejects conditional etcd writes that could succeed on two nodes concurrently; "
            + "local evaluates them on this node.")
    static let metrics = Setting(
        "metrics", "IP:PORT", .listen, default: "off", list: true,
        help: "Listen address that serves only /metrics, without authentication or TLS.")
    static let tlsCertificate = Setting(
        "tls-cert", "FILE", .path,
        help: "Certificate chain (PEM). Enables TLS on --http and --etcd. Reloaded when it changes and on SIGHUP.")
    static let tlsKey = Setting(
        "tls-key", "FILE", .path,
        help: "Private key for --tls-cert (PEM, unencrypted).")
    static let tlsClientCA = Setting(
        "tls-client-ca", "FILE", .path,
        help: "CA bundle (PEM). Clients must present a certificate signed by one of these CAs.")
    static let requireHTTPS = Setting(
        "require-https", "BOOL", .boolean, default: "false", variables: [DropInVariable("A8_REQUIRE_HTTPS")],
        help: "Redirect plain HTTP API requests to HTTPS.")
    static let trustedProxies = Setting(
        "trusted-proxies", "CIDR", .network, note: "loopback", list: true,
        reloadable: true,
        help: "Networks of the reverse proxies whose X-Forwarded-Proto header is trusted.")
    static let cors = Setting(
        "cors", "ORIGIN", .corsOrigin, note: "none", list: true,
        help: "Origins whose web pages may call the HTTP, etcd and metrics ports; * allows every origin.")
    static let allowedHosts = Setting(
        "allowed-hosts", "NAME", .hostPattern, note: "this machine's names", list: true,
        help: "Extra Host names that loopback clients such as a reverse proxy may use: NAME, *.DOMAIN or *.")

    static let settings = [
        dns.spec, dnsThreads.spec, dnsXDP.spec, dnsTLS.spec, http.spec, etcd.spec, etcdAdvertise.spec, metrics.spec,
        tlsCertificate.spec, tlsKey.spec, tlsClientCA.spec, requireHTTPS.spec, trustedProxies.spec, cors.spec,
        allowedHosts.spec, etcdCompare.spec,
    ]
}

enum DNSSettings: SettingSection {
    static let title = "DNS"

    static let domain = Setting(
        "domain", "NAME", .text, default: "skydns.local", list: true, variables: [DropInVariable("SKYDNS_DOMAIN")],
        help: "DNS domain for services. Instances registered over HTTP use the first domain; etcd keys can use any.")
    static let zones = Setting(
        "zones", "DIR", .path,
        reloadable: true,
        help: "Directory of RFC 1035 zone files named NAME.zone, db.NAME or NAME.db. Changes are loaded "
            + "automatically.")
    static let zone = Setting(
        "zone", "NAME=FILE", .namedZone, list: true, reloadable: true,
        help: "Serve the zone NAME from FILE, which can have any name.")
    static let ttl = Setting(
        "ttl", "SECONDS", .seconds, default: "3600",
        reloadable: true,
        help: "Default TTL of DNS records. A shorter lease lowers it.")
    static let minTTL = Setting(
        "min-ttl", "SECONDS", .seconds, default: "60", reloadable: true,
        help: "TTL of negative responses (NXDOMAIN and NODATA).")
    static let priority = Setting(
        "priority", "N", .integer(0...65_535), default: "10",
        reloadable: true,
        help: "Default SRV priority and MX preference.")
    static let hostmaster = Setting(
        "hostmaster", "EMAIL", .text, note: "hostmaster.<domain>", reloadable: true,
        help: "Email address in the SOA record.")
    static let local = Setting(
        "local", "NAME", .text,
        help: "Name that local.dns.<domain> resolves to.")
    static let ndots = Setting(
        "ndots", "N", .integer(0...127), default: "2",
        reloadable: true, variables: [DropInVariable("SKYDNS_NDOTS") { Int($0).map { $0 > 0 } ?? true ? $0 : nil }],
        help: "Do not forward A and AAAA queries for names with fewer labels than this.")
    static let pathPrefix = Setting(
        "path-prefix", "PREFIX", .text, default: "skydns", variables: [DropInVariable("SKYDNS_PATH_PREFIX")],
        help: "First path segment of the etcd keys that describe services.")
    static let roundRobin = Setting(
        "round-robin", "BOOL", .boolean, default: "true",
        reloadable: true,
        help: "Rotate the order of records in each response.")
    static let udpSize = Setting(
        "udp-size", "BYTES", .integer(512...UDPSizes.most), default: "1232",
        help: "Maximum size of a UDP response. Larger values risk IP fragmentation.")
    static let udpSizeLocal = Setting(
        "udp-size-local", "BYTES", .integer(512...UDPSizes.most), default: "8192",
        help: "Maximum size of a UDP response to loopback and private networks, if larger than --udp-size.")
    static let stubZones = Setting(
        "stubzones", "BOOL", .boolean, default: "false",
        help: "Forward queries for the stub zones stored under stub.dns.<domain>.")
    static let rateLimit = Setting(
        "rate-limit", "N", .integer(0...1_000_000), default: "0", .later(harmless: []),
        help: "Maximum responses per second for each client network; 0 means no limit.")
    static let dnssecKey = Setting(
        "dnssec-key", "BASENAME", .path, list: true,
        .withoutEffect(warning: "this version does not sign DNS responses"),
        help: "Key pair from dnssec-keygen. Has no effect: this version does not sign responses.")
    static let dnssecDenial = Setting(
        "dnssec-denial", "compact|nsec3", .choice("compact", "nsec3"), default: "compact",
        .withoutEffect(warning: "this version does not sign DNS responses"),
        help: "DNSSEC proof of nonexistence. Has no effect: this version does not sign responses.")
    static let consulDomain = Setting(
        "consul-domain", "NAME", .text, default: "off",
        help: "Also serve Consul-style names, such as web.service.consul, under this domain.")
    static let consulDatacenter = Setting(
        "consul-datacenter", "NAME", .text, default: "dc1",
        help: "Datacenter name in the Consul API and in Consul-style DNS names.")

    static let settings = [
        domain.spec, zones.spec, zone.spec, ttl.spec, minTTL.spec, priority.spec, hostmaster.spec, local.spec,
        ndots.spec, pathPrefix.spec, roundRobin.spec, udpSize.spec, udpSizeLocal.spec, stubZones.spec, rateLimit.spec,
        dnssecKey.spec, dnssecDenial.spec, consulDomain.spec, consulDatacenter.spec,
    ]
}

enum ForwardSettings: SettingSection {
    static let title = "Forwarding"

    static let forward = Setting(
        "forward", "IP:PORT", .forward, note: "/etc/resolv.conf", list: true,
        reloadable: true, canBeOff: true, variables: [DropInVariable("SKYDNS_NAMESERVERS")],
        help: "Upstream DNS servers for external names, the absolute path of a resolv.conf file, or off to "
            + "respond with REFUSED.")
    static let policy = Setting(
        "forward-policy", "random|rotate|sequential", .choice("random", "rotate", "sequential"),
        note: "random, or sequential for a resolv.conf file", reloadable: true,
        help: "Order in which upstream servers are tried.")
    static let allowRecursion = Setting(
        "allow-recursion", "CIDR", .network, note: "loopback and private networks", list: true,
        reloadable: true,
        help: "Client networks whose queries are forwarded. Other clients get REFUSED for external names.")
    static let cacheSize = Setting(
        "cache-size", "N", .integer(0...10_000_000), default: "10000", reloadable: true,
        help: "Maximum number of cached upstream responses; 0 disables the cache.")
    static let cacheMinTTL = Setting(
        "cache-min-ttl", "DURATION", .duration, default: "0s", reloadable: true,
        help: "Minimum time to cache an upstream response.")
    static let cacheMaxTTL = Setting(
        "cache-max-ttl", "DURATION", .duration, default: "1h", reloadable: true,
        help: "Maximum time to cache an upstream response.")
    static let serveStale = Setting(
        "serve-stale", "DURATION", .duration, default: "24h",
        reloadable: true,
        help: "How long to serve expired responses from the cache while no upstream responds (RFC 8767).")

    static let settings = [
        forward.spec, policy.spec, allowRecursion.spec, cacheSize.spec, cacheMinTTL.spec, cacheMaxTTL.spec,
        serveStale.spec,
    ]
}

/// One value of `--forward`.
enum ForwardTarget: Hashable, Sendable {
    case off
    /// A file in resolv.conf's format.
    case file(String)
    case server(SocketEndpoint)
}

extension ValueParser where Value == ForwardTarget {
    static let forward = ValueParser(
        noun: "a DNS server", example: "IP:PORT such as 9.9.9.9:53, an absolute path such as /etc/resolv.conf, or off"
    ) { text in
        if text == "off" { return .off }
        if text.hasPrefix("/") { return .file(text) }
        guard let server = SocketEndpoint.parse(text, defaultPort: 53), server.port != 0 else { return nil }
        return .server(server)
    }
}
