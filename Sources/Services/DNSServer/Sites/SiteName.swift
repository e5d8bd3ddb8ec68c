import DNSWire
import RegistryStore

/// A name in the default domain that selects a site, or a parent of such names.
enum SiteName {
    /// `SITE._site.SERVICE[.SUBDOMAIN]`, or without a site, its parent.
    case service(site: String?, label: String, subdomain: String)
    /// `ID.SERVICE.SITE.site.dns` or a parent, with the labels before `site.dns` from right to left. These are the SRV
    /// targets, which must be host names and so cannot contain `_site`.
    case target([String])

    static var marker: String { GeneratedName.siteLabel }
    /// The labels `site.dns` in wire format.
    static var targetMarker: String { "\u{4}site\u{3}dns" }

    /// - Parameter labels: Those before the domain.
    init?(_ labels: [String]) {
        if labels.suffix(2) == ["site", "dns"] {
            self = .target(labels.dropLast(2).reversed())
            return
        }
        guard let marker = labels.dropLast().prefix(2).firstIndex(of: Self.marker) else { return nil }
        self = .service(
            site: marker == 0 ? nil : labels[0], label: labels[marker + 1],
            subdomain: labels[(marker + 2)...].joined(separator: "."))
    }

    /// A cheap test that is true for every such name.
    static func mayMatch(_ name: [UInt8]) -> Bool {
        name.indices.contains { name[$0] == UInt8(ascii: "s") && name[$0...].starts(with: "site".utf8) }
    }
}

extension Domains {
    /// The primary domain of the default namespace.
    var defaultDomain: [UInt8] { tenants[Self.defaultTenant].domain.wire }

    /// Returns the labels before `defaultDomain`, or nil if the name belongs to another domain.
    func labels(belowDefaultDomain name: [UInt8]) -> [ArraySlice<UInt8>]? {
        guard let offset = domainOffset(name), name[offset...].elementsEqual(defaultDomain) else { return nil }
        return TreeName.labels(of: name).filter { $0.startIndex <= offset }
    }
}
