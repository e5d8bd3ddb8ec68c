import FeatureAPI

/// Charts of the DNS query rate and latency over the last few minutes.
struct TrafficCharts {
    let samples: [QueryRate.Traffic]

    func write(into html: inout HTMLWriter) {
        let last = samples.last
        html.add(.div, .class("tile wide")) { html in
            html.add(.h2, text: "DNS queries/s")
            html.add(.p, .class("figure"), text: Self.rate(last?.queriesPerSecond ?? 0))
            chart("Recent DNS queries per second", [("first", samples.map(\.queriesPerSecond))], &html)
        }
        html.add(.div, .class("tile wide")) { html in
            html.add(.h2, text: "DNS latency (median)")
            html.add(.p, .class("figure")) { html in
                html.text(last?.medianLatency.map(HTMLWriter.time(milliseconds:)) ?? "–")
                let p99Latency = last?.p99Latency.map(HTMLWriter.time(milliseconds:)) ?? "–"
                html.add(
                    .span, .class("note"), .init(.title, "99th percentile"), text: "p99 \(p99Latency)")
            }
            chart(
                "Recent DNS latency: median and 99th percentile",
                [("second", samples.map(\.p99Latency)), ("first", samples.map(\.medianLatency))], &html)
        }
    }

    static func rate(_ value: Double) -> String {
        guard value.isFinite, value > 0 else { return "0" }
        return HTMLWriter.decimal(value < 10 ? (value * 10).rounded() / 10 : value.rounded())
    }

    private static let width = 240.0
    private static let height = 40.0

    /// Draws lines on a common scale, with gaps for missing values.
    private func chart(_ label: String, _ lines: [(kind: String, values: [Double?])], _ html: inout HTMLWriter) {
        let top = lines.flatMap { $0.values.compactMap { $0 } }.max() ?? 0
        html.add(
            .svg, .class("chart"), .init(.viewBox, "0 0 240 40"), .init(.preserveAspectRatio, "none"),
            .init(.role, "img"), .init(.ariaLabel, label)
        ) { html in
            for (kind, values) in lines {
                html.add(.path, .class(kind), .init(.d, Self.path(values, top: top, capacity: QueryRate.historyPoints)))
            }
        }
    }

    /// Returns the SVG path data of one line. `top` is the value at the top edge, and `capacity` is the number of
    /// values that fill the width. The newest value is at the right edge.
    static func path(_ values: [Double?], top: Double, capacity: Int) -> String {
        var path = ""
        var isOpen = false
        for (index, value) in values.enumerated() {
            guard let value, value.isFinite else {
                isOpen = false
                continue
            }
            let x = width * Double(capacity - values.count + index) / Double(max(capacity - 1, 1))
            let y = height - 1 - (top > 0 ? value / top * (height - 2) : 0)
            path += "\(isOpen ? "L" : "M")\((x * 10).rounded() / 10) \((y * 10).rounded() / 10)"
            isOpen = true
        }
        return path
    }
}
