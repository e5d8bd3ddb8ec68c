import DNSServer
package import Settings

/// The settings of zone transfers.
package enum TransferSettings {
    static let clients = Setting(
        "transfer", "KEY|CIDR", .transferRule, list: true, reloadable: true,
        help: "Allow AXFR and IXFR for requests signed with this TSIG key, or from this network. "
            + "KEY@CIDR requires both.")
    static let notify = Setting(
        "notify", "ADDR:PORT", .secondary, list: true, reloadable: true,
        help: "Send NOTIFY to this secondary when a zone changes. KEY@ADDR:PORT signs it with a TSIG key. "
            + "Needs --transfer.")
    static let refresh = Setting(
        "transfer-refresh", "SECONDS", .seconds, default: "60", reloadable: true,
        help: "SOA refresh interval of the registry's domains, from 1 to 86400. The retry interval is a quarter of it.")
    static let nodeID = Setting(
        "transfer-id", "N", .integer(1...255), reloadable: true,
        help: "Number from 1 to 255 that keeps this node's serials distinct. Set it on nodes that share an external "
            + "store.")
    static let maxRRsetSize = Setting(
        "transfer-max-rrset", "N", .integer(ZoneSnapshotter.maxRRsetSizes), default: "100", reloadable: true,
        help: "Maximum records of one name and type that registrations add to a transfer, from 1 to 4000. BIND "
            + "accepts 100 by default.")

    package static let all = [clients.spec, notify.spec, refresh.spec, nodeID.spec, maxRRsetSize.spec]
}

extension ValueParser where Value == TransferRule {
    static let transferRule = ValueParser(
        noun: "a TSIG key name or a network", example: "a key name, a network such as 10.0.0.0/8, or KEY@NETWORK",
        read: TransferRule.parse)
}

extension ValueParser where Value == Secondary {
    static let secondary = ValueParser(
        noun: "the address of a secondary", example: "IP:PORT such as 10.0.0.2:53, or KEY@IP:PORT",
        read: Secondary.parse)
}
