package import Settings

/// The settings of the DNS server.
package enum DNSSettings {
    package static let listen = Setting(
        "dns", "IP:PORT", .listen, default: "127.0.0.1:5354", list: true, canBeOff: true,
        variables: [DropInVariable("SKYDNS_ADDR")],
        help: "Listen address for DNS over UDP and TCP. [::]:53 accepts IPv4 and IPv6; port 0 picks a free port.")
    package static let threads = Setting(
        "dns-threads", "N", .integer(1...1_024), note: "number of cores",
        help: "Number of threads that serve DNS over UDP, from 1 to 1024.")
    package static let xdp = Setting(
        "dns-xdp", "IFACE", .interface, default: "off", list: true,
        help: "Serve UDP queries on this interface with AF_XDP, bypassing the kernel's network stack.")

    /// The settings of the listeners, in help order.
    package static let listeners = [listen.spec, threads.spec, xdp.spec]

    package static let domain = Setting(
        "domain", "NAME", .text, default: "skydns.local", list: true, variables: [DropInVariable("SKYDNS_DOMAIN")],
        help: "DNS domain for services. Instances registered over HTTP use the first domain; etcd keys can use any.")
    package static let ttl = Setting(
        "ttl", "SECONDS", .seconds, default: "3600",
        reloadable: true,
        help: "Default TTL of DNS records. An instance's own TTL, checks or lease can replace it.")
    package static let minTTL = Setting(
        "min-ttl", "SECONDS", .seconds, default: "60", reloadable: true,
        help: "TTL of negative responses (NXDOMAIN and NODATA).")
    package static let priority = Setting(
        "priority", "N", .integer(0...65_535), default: "10",
        reloadable: true,
        help: "Default SRV priority and MX preference.")
    package static let hostmaster = Setting(
        "hostmaster", "EMAIL", .text, note: "hostmaster.<domain>", reloadable: true,
        help: "Email address in the SOA record.")
    package static let local = Setting(
        "local", "NAME", .text,
        help: "Name that local.dns.<domain> resolves to.")
    package static let ndots = Setting(
        "ndots", "N", .integer(0...127), default: "2",
        reloadable: true, variables: [DropInVariable("SKYDNS_NDOTS") { Int($0).map { $0 > 0 } ?? true ? $0 : nil }],
        help: "Do not forward A and AAAA queries for names with fewer labels than this.")
    package static let pathPrefix = Setting(
        "path-prefix", "PREFIX", .text, default: "skydns", variables: [DropInVariable("SKYDNS_PATH_PREFIX")],
        help: "First path segment of the etcd keys that describe services.")
    package static let roundRobin = Setting(
        "round-robin", "BOOL", .boolean, default: "true",
        reloadable: true,
        help: "Rotate the order of records in each response.")
    package static let subtreeAnswers = Setting(
        "subtree-answers", "BOOL", .boolean, default: "true", reloadable: true,
        help: "Return the etcd keys of all names below the queried name, as SkyDNS does. If false, return only its own."
    )
    package static let flattenAliases = Setting(
        "flatten-aliases", "BOOL", .boolean, default: "false", reloadable: true,
        help: "Return the addresses of an instance's host name instead of a CNAME. Recommended behind a DNS cache.")
    package static let ptrNames = Setting(
        "ptr-names", "instance|service|off", .oneOf("instance", "service", "off"), default: "instance",
        reloadable: true,
        help: "Target of an instance's PTR record: ID.SERVICE.<domain>, the more readable SERVICE.<domain>, or none.")
    package static let udpSize = Setting(
        "udp-size", "BYTES", .integer(512...UDPSizes.maxPayload), default: "1232",
        help: "Maximum size of a UDP response. Larger values risk IP fragmentation.")
    package static let udpSizeLocal = Setting(
        "udp-size-local", "BYTES", .integer(512...UDPSizes.maxPayload), default: "8192",
        help: "Maximum size of a UDP response to loopback and private networks, if larger than --udp-size.")
    package static let stubZones = Setting(
        "stubzones", "BOOL", .boolean, default: "false",
        help: "Forward queries for the stub zones stored under stub.dns.<domain>.")

    /// The settings other than `domain` that shape responses, in help order.
    package static let responses = [
        ttl.spec, minTTL.spec, priority.spec, hostmaster.spec, local.spec, ndots.spec, pathPrefix.spec,
        roundRobin.spec, subtreeAnswers.spec, flattenAliases.spec, ptrNames.spec, udpSize.spec, udpSizeLocal.spec,
        stubZones.spec,
    ]

    package static let namespaceDomain = Setting(
        "namespace-domain", "NS=DOMAIN", .namespaceDomain, note: "default=<domain>", list: true,
        help: "Serve a namespace under a DNS domain. A namespace without a domain is not visible in DNS.")
    package static let namespaceClients = Setting(
        "namespace-clients", "NS=CIDR", .namespaceClients, note: "all clients", list: true,
        reloadable: true,
        help: "Client networks that may resolve a namespace's names. Other clients get REFUSED.")

    /// The settings that assign domains and clients to namespaces, in help order.
    package static let namespaces = [namespaceDomain.spec, namespaceClients.spec]
}
