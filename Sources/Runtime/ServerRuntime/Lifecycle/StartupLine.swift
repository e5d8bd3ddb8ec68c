import DNSWire

/// The line printed at startup that lists the listen addresses. Each part adds its own.
struct StartupLine: Hashable, Sendable, CustomStringConvertible {
    var dns: [String] = []
    var http: [String] = []
    var etcd: [String] = []
    /// Nil for a standalone node.
    var gossip: String?
    /// Empty without `--metrics`, in which case the line omits it.
    var metrics: [String] = []
    let node: String
    let domain: String
    let store: String

    init(_ settings: ServeSettings) {
        node = settings.node
        domain = settings.domain.textWithoutFinalDot
        store = settings.store.account.name
    }

    var description: String {
        "regdns ready \(places) node=\(node) domain=\(domain) store=\(store)"
            + (metrics.isEmpty ? "" : " metrics=\(Self.shown(metrics))")
    }

    /// The DNS, HTTP, etcd and gossip addresses, which are always shown.
    var places: String {
        "dns=\(Self.shown(dns)) http=\(Self.shown(http)) etcd=\(Self.shown(etcd)) gossip=\(gossip ?? "off")"
    }

    /// Formats a list of addresses, or "off" if it is empty.
    static func shown(_ addresses: [String]) -> String {
        addresses.isEmpty ? "off" : addresses.joined(separator: ",")
    }
}
