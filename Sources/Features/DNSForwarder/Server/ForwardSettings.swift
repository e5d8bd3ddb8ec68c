package import DNSClient
import Files
package import Settings

/// The settings for forwarding queries for external names.
package enum ForwardSettings {
    package static let forward = Setting(
        "forward", "IP:PORT", .forward, note: "/etc/resolv.conf", list: true,
        reloadable: true, canBeOff: true, variables: [DropInVariable("SKYDNS_NAMESERVERS")],
        help: "Upstream DNS servers for external names: IP[:PORT], tls://IP[:PORT]#NAME or https://IP/PATH#NAME, "
            + "where NAME is in the certificate. Or the absolute path of a resolv.conf file, or off to respond with "
            + "REFUSED.")
    static let zone = Setting(
        "forward-zone", "DOMAIN=ADDRESS", .forwardZone, list: true, reloadable: true,
        help: "Forward a domain, or the reverse names of a CIDR network, to its own servers. The longest match wins. "
            + "Separate several servers with commas.")
    package static let caBundle = Setting(
        "forward-ca", "FILE", .path, note: "the system CAs", reloadable: true,
        help: "PEM CA bundle that verifies the certificates of tls:// and https:// upstreams.")
    package static let policy = Setting(
        "forward-policy", "fastest|random|rotate|sequential", .oneOf("fastest", "random", "rotate", "sequential"),
        note: "fastest, or sequential for a resolv.conf file", reloadable: true,
        help: "Order in which upstream servers are tried.")
    package static let concurrency = Setting(
        "forward-concurrency", "N", .integer(1...16_384), note: "up to 4096",
        help: "Maximum number of upstream queries in flight, shared among the forward zones and the default upstreams. "
            + "Each uses a socket, so regdns uses at most an eighth of the open file limit.")
    package static let allowRecursion = Setting(
        "allow-recursion", "CIDR", .network, note: "loopback and private networks", list: true,
        reloadable: true,
        help: "Client networks whose queries are forwarded. Other clients get REFUSED for external names.")
    package static let cacheSize = Setting(
        "cache-size", "N", .integer(0...10_000_000), default: "10000", reloadable: true,
        help: "Maximum number of cached upstream responses and failures; 0 disables the cache.")
    package static let cacheMinTTL = Setting(
        "cache-min-ttl", "DURATION", .duration, default: "0s", reloadable: true,
        help: "Minimum time to cache an upstream response.")
    package static let cacheMaxTTL = Setting(
        "cache-max-ttl", "DURATION", .duration, default: "1h", reloadable: true,
        help: "Maximum time to cache an upstream response.")
    package static let cacheMaxNegativeTTL = Setting(
        "cache-max-negative-ttl", "DURATION", .duration, note: "--cache-max-ttl", reloadable: true,
        help: "Maximum time to cache an upstream's NXDOMAIN or NODATA response.")
    package static let cachePrefetch = Setting(
        "cache-prefetch", "BOOL", .boolean, default: "true", reloadable: true,
        help: "Refresh popular cached responses shortly before they expire.")
    package static let serveStale = Setting(
        "serve-stale", "DURATION", .duration, default: "24h",
        reloadable: true,
        help: "How long to serve expired responses from the cache while no upstream responds (RFC 8767).")

    package static let all = [
        forward.spec, zone.spec, caBundle.spec, policy.spec, concurrency.spec, allowRecursion.spec, cacheSize.spec,
        cacheMinTTL.spec,
        cacheMaxTTL.spec, cacheMaxNegativeTTL.spec, cachePrefetch.spec, serveStale.spec,
    ]
}

/// One value of `--forward`.
package enum ForwardTarget: Hashable, Sendable {
    case off
    /// A file in resolv.conf's format.
    case file(String)
    case server(UpstreamAddress)
}

extension ValueParser where Value == ForwardTarget {
    static let forward: ValueParser = {
        var parser = ValueParser(
            noun: "a DNS server",
            example: "IP:PORT such as 9.9.9.9:53, an absolute path such as /etc/resolv.conf, or off"
        ) { text in
            if text == "off" { return .off }
            guard text.hasPrefix("/") else { return (try? UpstreamAddress(parsing: text)).map { .server($0) } }
            // A missing file is allowed, so /lan/10.0.0.1 would otherwise be accepted as one.
            return DnsmasqServer(text) == nil || FileStatus(text) != nil ? .file(text) : nil
        }
        parser.diagnose = { text in
            if let unbound = UnboundServer.diagnose(text, prefix: "--forward ") { return unbound }
            if let dnsmasq = DnsmasqServer(text) { return dnsmasq.diagnosis }
            if ValueParser<ForwardZoneEntry>.forwardZone.read(text) != nil {
                return ValueDiagnosis(why: "is a forward zone", remedy: "use --forward-zone \(text)")
            }
            return text.contains("://") || text.contains("#") ? UpstreamAddress.diagnose(text) : nil
        }
        return parser
    }()
}

extension UpstreamAddress {
    /// Explains why `text` is not a valid upstream address. Returns nil if it is one.
    static func diagnose(_ text: String) -> ValueDiagnosis? {
        do {
            _ = try UpstreamAddress(parsing: text)
            return nil
        } catch {
            guard !text.contains("://"), let encrypted = try? UpstreamAddress(parsing: "tls://" + text) else {
                return ValueDiagnosis(why: error.why, remedy: "use \(error.expected)")
            }
            return ValueDiagnosis(why: "has a server name but no scheme", remedy: "use \(encrypted)")
        }
    }
}
