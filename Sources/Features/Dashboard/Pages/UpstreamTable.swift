import JSON

/// The upstream DNS servers of this node.
struct UpstreamTable {
    /// The `upstreams` of `/api/v1/status`.
    let upstreams: [JSONValue]

    private static let address = Column("Server", "name")
    private static let state = Column("State", "state")
    private static let zones = Column("Zones", "endpoint")
    private static let latency = Column("Latency", "trip")
    private static let queries = Column("Queries", "count")
    private static let errors = Column("Errors", "problem")

    func write(into html: inout HTMLWriter) {
        guard !upstreams.isEmpty else { return }
        html.add(.h2, text: "Upstream DNS servers")
        let columns = [Self.address, Self.state, Self.zones, Self.latency, Self.queries, Self.errors]
        html.table("Upstream DNS servers", columns) { html in
            for upstream in upstreams { row(upstream, &html) }
        }
    }

    private func row(_ upstream: JSONValue, _ html: inout HTMLWriter) {
        html.row("upstream \(upstream.text("address"))") { html in
            html.cell(Self.address, upstream.text("address"))
            html.cell(Self.state) { $0.status(upstream.text("state")) }
            let zones = upstream.strings("zones").map { $0 == "." ? "default" : $0 }
            html.cell(Self.zones, zones.joined(separator: ", "))
            html.cell(Self.latency, upstream.double("latency_ms").map(HTMLWriter.time(milliseconds:)) ?? "–")
            html.cell(Self.queries, HTMLWriter.decimal(upstream.double("queries") ?? 0))
            html.cell(Self.errors) { html in
                html.text(Self.errorCounts(upstream))
                let lastError: String = upstream.text("last_error")
                if !lastError.isEmpty { html.add(.span, .class("kind"), text: lastError) }
            }
        }
    }

    private static func errorCounts(_ upstream: JSONValue) -> String {
        guard case .object(let all)? = upstream.member("errors") else { return "none" }
        let counts = all.compactMap { kind, count in count.int64Value.flatMap { $0 > 0 ? "\(kind): \($0)" : nil } }
        return counts.isEmpty ? "none" : counts.joined(separator: ", ")
    }
}
