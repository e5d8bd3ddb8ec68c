import JSON

/// The sites that this node follows.
struct PeerSiteTable {
    /// The `peer_sites` of `/api/v1/status`.
    let sites: [JSONValue]

    private static let name = Column("Site", "name")
    private static let state = Column("State", "state")
    private static let lag = Column("Lag", "trip")
    private static let instances = Column("Instances", "count")
    private static let services = Column("Services that failed over to it", "endpoint")

    func write(into html: inout HTMLWriter) {
        guard !sites.isEmpty else { return }
        html.add(.h2, text: "Peer sites")
        html.table("Peer sites", [Self.name, Self.state, Self.lag, Self.instances, Self.services]) { html in
            for site in sites { row(site, &html) }
        }
    }

    private func row(_ site: JSONValue, _ html: inout HTMLWriter) {
        html.row("site \(site.text("site"))") { html in
            html.cell(Self.name, site.text("site"))
            html.cell(Self.state) { $0.status(site.text("state")) }
            html.cell(Self.lag, site.member("lag_ms")?.int64Value.map { "\(grouped(Int($0 / 1_000))) s" } ?? "–")
            html.cell(Self.instances, HTMLWriter.decimal(site.double("instances") ?? 0))
            let services: [String] = site.strings("failed_over")
            html.cell(Self.services, services.isEmpty ? "none" : services.joined(separator: ", "))
        }
    }
}
