import DNSWire
package import Settings

/// The settings of the rate limits and of the EDNS options.
package enum ProtectionSettings {
    static let trustedResolvers = Setting(
        "trusted-resolvers", "CIDR", .network, list: true, reloadable: true,
        help: "Resolvers whose EDNS client subnet option replaces their address when a client is located.")
    static let rateLimit = Setting(
        "rate-limit", "N", .integer(0...1_000_000), default: "0", reloadable: true,
        help: "Maximum UDP responses per second for each client network (/24 or /56); 0 means no limit.")
    static let slip = Setting(
        "rate-limit-slip", "N", .integer(0...100), default: "2", reloadable: true,
        help: "Truncate one in N responses over --rate-limit instead of dropping it; 0 drops them all.")
    static let exempt = Setting(
        "rate-limit-exempt", "CIDR", .network, list: true, reloadable: true,
        help: "Client networks that --rate-limit and --amplification-limit do not apply to.")
    static let amplificationLimit = Setting(
        "amplification-limit", "N", .integer(0...1_000_000), default: "50", reloadable: true,
        help: "Maximum UDP responses per second over four times their query's size, for each public client network. "
            + "Further ones are truncated; 0 means no limit.")
    static let cookieSecret = Setting(
        "cookie-secret", "HEX", .cookieSecret, note: "derived from the gossip key, or random", list: true, secret: true,
        reloadable: true,
        help: "Secret for DNS cookies, as 32 hex digits. The first one issues cookies; all of them verify.")
    static let nsid = Setting(
        "nsid", "TEXT", .serverIdentifier, note: "the node name, for private clients only", reloadable: true,
        canBeOff: true,
        help: "Name server identifier (RFC 5001) of up to 128 bytes that any client may request, or off.")

    /// All of them, in help order.
    package static let all = [
        trustedResolvers.spec, rateLimit.spec, slip.spec, exempt.spec, amplificationLimit.spec, cookieSecret.spec,
        nsid.spec,
    ]
}

extension ValueParser where Value == CookieSecret {
    fileprivate static let cookieSecret = ValueParser(
        noun: "a cookie secret", example: "32 hex digits, as printed by 'openssl rand -hex 16'",
        read: CookieSecret.init(hex:))
}

extension ValueParser where Value == ProtectionConfiguration.Identifier {
    fileprivate static let serverIdentifier = ValueParser(
        noun: "a name server identifier", example: "1 to 128 bytes of text, or off"
    ) { text in
        guard (1...128).contains(text.utf8.count) else { return nil }
        return ["off", "false"].contains(text) ? .off : .text(text)
    }
}
