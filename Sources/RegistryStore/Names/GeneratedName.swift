/// The names that regdns builds for sites, zones and name servers, which no scoped credential may occupy.
///
/// The functions take the labels before the domain, leaf first.
package enum GeneratedName {
    package static var siteLabel: String { "_site" }
    package static var zoneLabel: String { "_zone" }

    /// Returns the first of the labels that selects a site or a zone, in any letter case.
    package static func marker(in labels: some Sequence<String>) -> String? {
        labels.first { $0.utf8.first == UInt8(ascii: "_") && [siteLabel, zoneLabel].contains($0.lowercased()) }
    }

    /// Whether the labels resolve as `[SITE.]_site.NAME`, `[ZONE.]_zone.NAME`, or at or below `site.dns` or `ns.dns`.
    package static func matches(_ labels: [String]) -> Bool {
        marker(in: labels.dropLast().prefix(2)) != nil || isBelowDNS(labels)
    }

    /// Whether the labels resolve at or below `site.dns` or `ns.dns`.
    package static func isBelowDNS(_ labels: [String]) -> Bool {
        // The host name form of a label, which also resolves, has no outer hyphens or underscores.
        let top: [String] = labels.suffix(2).map { label in
            let words = KeyLayout.dnsLabel(label).split { $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_") }
            return words.count == 1 ? String(decoding: words[0], as: UTF8.self) : ""
        }
        return top == ["site", "dns"] || top == ["ns", "dns"]
    }
}
