import JSON

/// Formats the upstream DNS servers in the output of `regdns status`.
enum UpstreamReport {
    /// Returns a table with one row for each element of the status document's `upstreams`.
    static func table(_ upstreams: [JSONValue]) -> TextTable {
        TextTable(
            columns: [
                .init(title: "UPSTREAM", cut: .middle), .init(title: "ZONES", cut: .end, defaultValue: "."),
                .init(title: "STATE"), .init(title: "LATENCY", isNumber: true),
                .init(title: "QUERIES", isNumber: true), .init(title: "ERRORS", isNumber: true),
                .init(title: "LAST ERROR", cut: .end, dropPriority: 1, defaultValue: "-"),
            ], rows: upstreams.map(row))
    }

    private static func row(_ upstream: JSONValue) -> [TextTable.Cell] {
        func text(_ name: String) -> String { upstream.member(name)?.stringValue ?? "-" }
        let zones = upstream.member("zones")?.arrayValue?.compactMap(\.stringValue) ?? []
        var latency = "-"
        if case .number(let digits)? = upstream.member("latency_ms"),
            let rounded = Double(digits).flatMap(NumberFormat.rounded)
        {
            latency = rounded + " ms"
        }
        var errors: Int64 = 0
        if case .object(let counts)? = upstream.member("errors") {
            for (_, count) in counts { errors &+= count.int64Value ?? 0 }
        }
        let state = text("state")
        return [
            .init(text("address")), .init(zones.joined(separator: ",")),
            .init(state, state == "healthy" ? nil : .down), .init(latency),
            .init("\(upstream.member("queries")?.int64Value ?? 0)"), .init("\(errors)"), .init(text("last_error")),
        ]
    }
}
