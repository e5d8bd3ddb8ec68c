import Basics
import CommandSupport
import JSON

/// Formats the output of `regdns status`.
enum StatusReport {
    /// Returns a table with one row per field. Nested names are joined with dots.
    ///
    /// - Parameter maxDepth: Values nested deeper than this are shown as JSON. The status document has two levels.
    static func table(_ status: JSONValue, maxDepth: Int = 3) -> TextTable {
        TextTable(
            columns: [.init(title: "WHAT", cut: .middle), .init(title: "VALUE", cut: .end)],
            rows: rows(status, prefix: "", depth: maxDepth).map { $0.map { .init($0) } })
    }

    private static func rows(_ value: JSONValue, prefix: String, depth: Int) -> [[String]] {
        guard depth > 0, case .object(let fields) = value else { return [[prefix, value.line]] }
        return fields.flatMap { name, value -> [[String]] in
            let path = prefix.isEmpty ? name : "\(prefix).\(name)"
            if case .object = value { return rows(value, prefix: path, depth: depth - 1) }
            if ["upstreams", "peer_sites", "expiring_credentials"].contains(path), case .array(let items) = value {
                return items.enumerated().flatMap { rows($1, prefix: "\(path).\($0)", depth: depth - 1) }
            }
            return [[path, text(value)]]
        }
    }

    private static func text(_ value: JSONValue) -> String {
        switch value {
        case .object: value.line
        case .array(let elements):
            elements.isEmpty ? "-" : elements.map { $0.stringValue ?? $0.line }.joined(separator: "; ")
        case .bool(let flag): flag ? "yes" : "no"
        case .string(let text), .number(let text): text
        case .null: "-"
        }
    }

    // MARK: Terminal output

    /// The page for a terminal: readiness, persistence and problems first, then the details.
    static func page(_ status: JSONValue, on screen: Screen) -> [String] {
        let (summary, tone) = persistence(status)
        let summaryLines = TextWidth.wrapped(summary, to: screen.columns ?? .max).map { screen.show($0, tone) }
        var lines = [headline(status, on: screen)] + summaryLines + problems(status, on: screen)
        lines += shortLivedTokens(status)
        for (title, name) in [("Configuration", "facts"), ("Registry", "counts"), ("Traffic", "figures")] {
            guard case .object(let all)? = status.member(name) else { continue }
            let rows = all.filter { $0.1 != .null }.map { (label: label($0.0), value: displayText($0.1, of: $0.0)) }
            guard let width = rows.map({ TextWidth.of($0.label) }).max() else { continue }
            lines += ["", title]
            for row in rows {
                let label = TextWidth.padded(row.label, to: width)
                lines.append(screen.fit("  " + PlainText.oneLine(label + "  " + row.value)))
            }
        }
        if let upstreams = status.member("upstreams")?.arrayValue, !upstreams.isEmpty {
            lines += [""] + UpstreamReport.lines(upstreams, on: screen)
        }
        let sites: [JSONValue] = status.elements("peer_sites")
        if !sites.isEmpty { lines += ["", peerSites(sites).text(on: screen)] }
        return lines
    }

    private static func peerSites(_ sites: [JSONValue]) -> TextTable {
        TextTable(
            columns: [
                .init(title: "PEER SITE"), .init(title: "STATE"), .init(title: "LAG"), .init(title: "INSTANCES"),
                .init(title: "FAILED OVER", cut: .end),
            ],
            rows: sites.map { site in
                let lag: String = site.member("lag_ms")?.int64Value.map { span($0 / 1_000) } ?? "-"
                let others: [String] = ["instances", "failed_over"].map { text(site.member($0) ?? .null) }
                return ([site.text("site"), site.text("state"), lag] + others).map { TextTable.Cell($0) }
            })
    }

    /// Describes whether the registry survives a restart of this node.
    private static func persistence(_ status: JSONValue) -> (text: String, tone: Screen.Tone?) {
        func field(_ name: String) -> String? { status.member("facts")?.member(name)?.stringValue }
        if let store = field("store"), store != "memory" {
            return (PlainText.oneLine("Data is persisted by the external store (\(store))"), nil)
        }
        guard let directory = field("data_dir").map(PlainText.oneLine) else {
            let isClustered = field("gossip").map { $0 != "off" } ?? false
            let loss = isClustered ? "all cluster members stop" : "this node stops"
            return ("Data is not persisted and is lost when \(loss) (see --data-dir)", .suspect)
        }
        guard (field("data") ?? "ok") == "ok" else {
            return ("Changes are not persisted, because \(directory) cannot be written", .down)
        }
        return ("Data is persisted in \(directory)", nil)
    }

    /// Labels for the fields whose names do not read well as words.
    private static let labels = [
        "data_dir": "Data directory", "data": "Data directory status", "sync": "Sync to disk", "http": "HTTP API",
        "etcd": "etcd API", "dns": "DNS", "dns_xdp": "DNS over AF_XDP", "preservation": "Self-preservation",
        "zones": "Zone files", "queries_per_second": "Queries/s", "dns_latency_median_ms": "Median latency",
        "dns_latency_p99_ms": "99th percentile latency",
    ]

    private static func label(_ name: String) -> String {
        if let label = labels[name] { return label }
        let text = replacingUnderscores(
            name.hasPrefix("catalog_") ? "source_" + name.dropFirst("catalog_".count) : name)
        return text.prefix(1).uppercased() + text.dropFirst()
    }

    /// Rounds a fraction and adds its unit. Integers stay exact.
    private static func displayText(_ value: JSONValue, of name: String) -> String {
        guard case .number(let digits) = value else { return text(value) }
        let number = Int64(digits) == nil ? Double(digits).flatMap(NumberFormat.rounded) ?? digits : digits
        return name.hasSuffix("_ms") ? number + " ms" : number
    }

    /// Returns a line with the node's name, readiness, uptime and version.
    static func headline(_ status: JSONValue, on screen: Screen) -> String {
        let node = PlainText.oneLine(status.member("node")?.stringValue ?? "the server")
        let reasons = texts(status, "not_ready").joined(separator: ", ")
        let isReady = status.member("ready")?.boolValue == true
        let state = isReady ? "ready" : screen.show("not ready" + (reasons.isEmpty ? "" : ": " + reasons), .down)
        var parts = ["\(node) is \(state)"]
        if let seconds = status.member("uptime_seconds")?.int64Value { parts.append("up for \(span(seconds))") }
        if let version = status.member("version")?.stringValue { parts.append("version \(PlainText.oneLine(version))") }
        return parts.joined(separator: ", ")
    }

    /// Returns a line for each degraded component and each configuration warning.
    static func problems(_ status: JSONValue, on screen: Screen) -> [String] {
        let degraded = (status.member("degraded")?.arrayValue ?? []).map { problem in
            let (what, why) = (problem.member("what")?.stringValue, problem.member("why")?.stringValue)
            return "degraded: " + [what, why].compactMap { $0 }.joined(separator: ": ")
        }
        let warnings = texts(status, "warnings").map { "warning: \($0)" }
        return degraded.map { screen.show(PlainText.oneLine($0), .suspect) } + warnings.map(PlainText.oneLine)
    }

    /// Returns a line for each of the first short-lived tokens that expire soon. Other credentials are problems.
    private static func shortLivedTokens(_ status: JSONValue) -> [String] {
        let tokens = status.elements("expiring_credentials").filter { $0.member("short_lived")?.boolValue == true }
        return tokens.prefix(3).map { PlainText.oneLine("short-lived: \($0.text("message"))") }
    }

    private static func texts(_ status: JSONValue, _ name: String) -> [String] {
        status.member(name)?.arrayValue?.compactMap(\.stringValue) ?? []
    }

    private static func replacingUnderscores(_ name: String) -> String { String(name.map { $0 == "_" ? " " : $0 }) }

    /// Formats an uptime. Seconds are dropped from one hour on, and minutes from one day on.
    static func span(_ seconds: Int64) -> String {
        guard seconds >= 86_400 else {
            return DurationText.format(.seconds(seconds >= 3600 ? seconds - seconds % 60 : seconds))
        }
        return "\(seconds / 86_400)d\(seconds % 86_400 / 3600)h"
    }
}
