import Basics
import CommandSupport
import JSON

/// Formats the upstream DNS servers in the output of `regdns status`.
enum UpstreamReport {
    /// Returns a table with one row for each element of the status document's `upstreams`, followed by their last
    /// errors, which are too long for a column.
    static func lines(_ upstreams: [JSONValue], on screen: Screen) -> [String] {
        let table = TextTable(
            columns: [
                .init(title: "UPSTREAM", cut: .middle), .init(title: "STATE"), .init(title: "LATENCY", isNumber: true),
                .init(title: "QUERIES", isNumber: true), .init(title: "ERRORS", isNumber: true),
                .init(title: "ZONES", cut: .end, dropPriority: 1, defaultValue: "default"),
            ], rows: upstreams.map(row))
        let errors = upstreams.compactMap { upstream -> String? in
            guard let address = upstream.member("address")?.stringValue,
                let error = upstream.member("last_error")?.stringValue
            else { return nil }
            return PlainText.oneLine("Last error of \(address): \(error)")
        }
        return table.lines(on: screen) + errors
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
            .init(text("address")), .init(state, state == "healthy" ? nil : .down), .init(latency),
            .init("\(upstream.member("queries")?.int64Value ?? 0)"), .init("\(errors)"),
            .init(zones.map { $0 == "." ? "default" : $0 }.joined(separator: ", ")),
        ]
    }
}
