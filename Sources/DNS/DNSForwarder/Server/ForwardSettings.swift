package import DNSWire
package import Settings

/// The settings for forwarding queries for external names.
package enum ForwardSettings {
    package static let forward = Setting(
        "forward", "IP:PORT", .forward, note: "/etc/resolv.conf", list: true,
        reloadable: true, canBeOff: true, variables: [DropInVariable("SKYDNS_NAMESERVERS")],
        help: "Upstream DNS servers for external names, the absolute path of a resolv.conf file, or off to "
            + "respond with REFUSED.")
    package static let policy = Setting(
        "forward-policy", "random|rotate|sequential", .oneOf("random", "rotate", "sequential"),
        note: "random, or sequential for a resolv.conf file", reloadable: true,
        help: "Order in which upstream servers are tried.")
    package static let allowRecursion = Setting(
        "allow-recursion", "CIDR", .network, note: "loopback and private networks", list: true,
        reloadable: true,
        help: "Client networks whose queries are forwarded. Other clients get REFUSED for external names.")
    package static let cacheSize = Setting(
        "cache-size", "N", .integer(0...10_000_000), default: "10000", reloadable: true,
        help: "Maximum number of cached upstream responses; 0 disables the cache.")
    package static let cacheMinTTL = Setting(
        "cache-min-ttl", "DURATION", .duration, default: "0s", reloadable: true,
        help: "Minimum time to cache an upstream response.")
    package static let cacheMaxTTL = Setting(
        "cache-max-ttl", "DURATION", .duration, default: "1h", reloadable: true,
        help: "Maximum time to cache an upstream response.")
    package static let serveStale = Setting(
        "serve-stale", "DURATION", .duration, default: "24h",
        reloadable: true,
        help: "How long to serve expired responses from the cache while no upstream responds (RFC 8767).")

    package static let all = [
        forward.spec, policy.spec, allowRecursion.spec, cacheSize.spec, cacheMinTTL.spec, cacheMaxTTL.spec,
        serveStale.spec,
    ]
}

/// One value of `--forward`.
package enum ForwardTarget: Hashable, Sendable {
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
