/// The line printed at startup that lists the listen addresses. Each part adds its own.
package struct StartupLine: Hashable, Sendable, CustomStringConvertible {
    package var dns: [String] = []
    package var http: [String] = []
    package var etcd: [String] = []
    /// Nil for a standalone node.
    package var gossip: String?
    /// Empty without `--metrics`, in which case the line omits it.
    package var metrics: [String] = []
    /// The line omits these too if they are empty.
    package var dnsOverTLS: [String] = []
    package var dnsOverHTTPS: [String] = []
    package let node: String
    package let domain: String
    package let store: String

    package init(node: String, domain: String, store: String) {
        self.node = node
        self.domain = domain
        self.store = store
    }

    package var description: String {
        var line = "regdns ready \(addresses) node=\(node) domain=\(domain) store=\(store)"
        for (name, list) in [("metrics", metrics), ("dns_tls", dnsOverTLS), ("dns_https", dnsOverHTTPS)]
        where !list.isEmpty {
            line += " \(name)=\(Self.shown(list))"
        }
        return line
    }

    /// The DNS, HTTP, etcd and gossip addresses, which are always shown.
    package var addresses: String {
        "dns=\(Self.shown(dns)) http=\(Self.shown(http)) etcd=\(Self.shown(etcd)) gossip=\(gossip ?? "off")"
    }

    /// Formats a list of addresses, or "off" if it is empty.
    package static func shown(_ addresses: [String]) -> String {
        addresses.isEmpty ? "off" : addresses.joined(separator: ",")
    }
}
