import APISupport
import Basics
import FeatureAPI
import JSON

/// Graphs of the DNS traffic, the top names and clients, and the names that do not exist.
struct TrafficPage {
    private static let name = Column("Name", "name")
    private static let address = Column("Address", "endpoint")
    private static let services = Column("Services there", "callers")
    private static let rate = Column("Rate", "count")
    private static let lookups = Column("Lookups", "count")
    private static let lastSeen = Column("Last seen", "seen")

    let pageRequest: PageRequest
    /// The response of `/api/v1/traffic`, or nil if lookups are not recorded.
    let report: JSONValue?
    /// This node's queries. Nil if the user may not see them.
    let samples: [QueryRate.Traffic]?

    func write(into html: inout HTMLWriter) {
        html.add(.div, .class("title")) { $0.add(.h1, text: "Traffic") }
        if let report {
            html.coverage(of: report, start: "DNS lookups")
        } else {
            html.add(.p, .class("hint"), text: "This server does not record names and clients (--traffic-stats).")
        }
        html.add(.div, .class("graphs")) { html in
            if let report { lookupChart(report).write(minTop: 2, into: &html) }
            if let samples { nodeCharts(samples, &html) }
        }
        guard let report else { return }
        names(
            "Missing names", report.elements("missing_names"), ifEmpty: "No client has asked for a missing name.", &html
        ) {
            $0.add(
                .p, .class("hint caption"),
                text: "These names got NXDOMAIN. Select one to see why. Search-list misses, such as "
                    + "example.com followed by the domain, are not listed.")
        }
        names("Top names", report.elements("names"), ifEmpty: "No name has been looked up.", &html)
        clients(report.elements("clients"), &html)
    }

    // MARK: Graphs

    private func lookupChart(_ report: JSONValue) -> AxisChart {
        let series: JSONValue = report.member("series") ?? .null
        let step: Int64 = max(1, series.member("step_seconds")?.int64Value ?? 1)
        let end: Int64 = CivilTime.unixMilliseconds(rfc3339: series.text("end")) ?? 0
        let starts: [Int64] = report.elements("nodes").compactMap {
            CivilTime.unixMilliseconds(rfc3339: $0.text("started_at"))
        }
        // The lines begin when the first node started.
        let observed: Int = Int(max(0, (end - (starts.min() ?? 0)) / (step * 1_000) + 1))
        let kinds: [(field: String, title: String, cssClass: String)] = [
            ("own", "Resolved", "first"), ("missing", "Missing", "missing"),
            ("search_list_miss", "Search-list misses", "second"), ("external", "Forwarded or blocked", "external"),
        ]
        let lines: [AxisChart.Line] = kinds.compactMap { field, title, cssClass in
            let counts: [Double] = series.elements(field).suffix(observed).map { $0.doubleValue ?? 0 }
            guard field != "external" || counts.contains(where: { $0 > 0 }) else { return nil }
            return AxisChart.Line(title: title, cssClass: cssClass, values: counts.map { $0 / Double(step) })
        }
        let count: Int = series.elements("own").count
        return AxisChart(title: "Lookups/s", lines: lines, capacity: count, seconds: count * Int(step))
    }

    private func nodeCharts(_ samples: [QueryRate.Traffic], _ html: inout HTMLWriter) {
        let (capacity, seconds): (Int, Int) = (QueryRate.historyPoints, QueryRate.historySeconds)
        let queries = AxisChart.Line(title: "All queries", cssClass: "first", values: samples.map(\.queriesPerSecond))
        AxisChart(title: "Queries/s at this node", lines: [queries], capacity: capacity, seconds: seconds)
            .write(minTop: 2, into: &html)
        let latencies: [AxisChart.Line] = [
            .init(title: "Median", cssClass: "first", values: samples.map(\.medianLatency)),
            .init(title: "99th percentile", cssClass: "second", values: samples.map(\.p99Latency)),
        ]
        AxisChart(
            title: "Latency at this node", lines: latencies, capacity: capacity, seconds: seconds,
            label: HTMLWriter.time(milliseconds:)
        ).write(minTop: 0.1, into: &html)
    }

    // MARK: Top lists

    private func names(
        _ title: String, _ rows: [JSONValue], ifEmpty emptyText: String, _ html: inout HTMLWriter,
        caption: (inout HTMLWriter) -> Void = { _ in }
    ) {
        html.add(.h2, text: title)
        guard !rows.isEmpty else { return html.add(.p, .class("hint"), text: emptyText) }
        caption(&html)
        let notes: [String: String] = [
            "external": "forwarded", "blocked": "blocked", "search_list_miss": "search-list miss",
        ]
        html.table(title, [Self.name, Self.rate, Self.lookups, Self.lastSeen]) { html in
            for row in rows {
                html.row("name \(row.text("name"))") { html in
                    html.cell(Self.name) { html in
                        let namespace: String? = pageRequest.visibility == .all ? row.text("namespace") : nil
                        let link = Link(.resolve, ["name": row.text("name"), "ns": namespace])
                        html.add(.a, .class("dns"), .href(link), .init(.title, "Explain"), text: row.text("name"))
                        if let note = notes[row.text("kind")] { html.add(.span, .class("hint"), text: " \(note)") }
                    }
                    figures(row, &html)
                }
            }
        }
    }

    private func clients(_ rows: [JSONValue], _ html: inout HTMLWriter) {
        guard !rows.isEmpty else { return }
        html.add(.h2, text: "Top clients")
        html.table("Top clients", [Self.address, Self.services, Self.rate, Self.lookups, Self.lastSeen]) { html in
            for row in rows {
                html.row("client \(row.text("address")) \(row.text("node"))") { html in
                    html.cell(Self.address) { $0.address(of: row) }
                    html.cell(Self.services) {
                        $0.services(of: row, pageRequest, areLinks: pageRequest.listedNamespace != nil)
                    }
                    figures(row, &html)
                }
            }
        }
    }

    private func figures(_ row: JSONValue, _ html: inout HTMLWriter) {
        html.cell(Self.rate, HTMLWriter.rate(of: row))
        html.cell(Self.lookups, grouped(Int(row.member("lookups")?.int64Value ?? 0)))
        html.cell(Self.lastSeen) { $0.lastSeen(of: row) }
    }
}
