import Basics
import CommandSupport
import RegistryClient

/// Lays out the page of `regdns top`.
struct TopPage {
    let screen: Screen
    /// The terminal height, or nil if it is unlimited.
    let rows: Int?
    var order = TopModel.Order.instances
    /// The number of services scrolled past.
    var scrollOffset = 0

    /// The number of services and changes to list when the height is unlimited.
    private static let defaultRowCount = 20
    private static let keys = "q: quit   up/down: scroll   left/right: sort by instances or changes"

    func lines(_ model: TopModel) -> [String] {
        var lines = head(model)
        var remainingRows = rows.map { max(0, $0 - lines.count) }
        func add(_ title: String, _ table: TextTable, atMost limit: Int) {
            guard !table.rows.isEmpty else { return }
            let limit = min(limit, remainingRows ?? limit)
            // Omit a section that has no room for a row below its title and header.
            guard limit >= 4 else { return }
            let part = ["", screen.show(title, .faint)] + table.lines(on: screen).prefix(limit - 2)
            lines += part
            remainingRows = remainingRows.map { $0 - part.count }
        }
        let members = members(model)
        if model.members.count > 1 { add("Members", members, atMost: rows == nil ? .max : 9) }
        add("Sources", sources(model), atMost: rows == nil ? .max : 7)
        // Services and changes share the remaining height, minus the key help. Each section has 3 heading lines.
        let availableRows = remainingRows.map { $0 - 1 }
        let changes =
            model.changes.isEmpty ? 0 : min(model.changes.count + 3, (availableRows ?? Self.defaultRowCount * 2) / 2)
        add("Services", services(model), atMost: availableRows.map { $0 - changes } ?? Self.defaultRowCount + 3)
        add(
            "Recent changes", self.changes(model),
            atMost: availableRows == nil ? Self.defaultRowCount + 3 : max(0, (remainingRows ?? 1) - 1))
        guard let rows else { return lines }
        lines = Array(lines.prefix(max(0, rows - 1)))
        lines += Array(repeating: "", count: max(0, rows - 1 - lines.count))
        return lines + [screen.show(screen.fit(Self.keys), .faint)]
    }

    // MARK: Sections

    private func head(_ model: TopModel) -> [String] {
        var lines: [String] = []
        if let connectionError = model.connectionError {
            lines.append(screen.show(screen.fit(PlainText.oneLine(connectionError)), .down))
        }
        guard let status = model.status else { return lines }
        lines.append(StatusReport.headline(status, on: screen))
        func metric(_ name: String) -> String? {
            guard case .number(let text)? = status.member("figures")?.member(name) else { return nil }
            return Double(text).flatMap(NumberFormat.rounded)
        }
        func count(_ name: String) -> Int64 { status.member("counts")?.member(name)?.int64Value ?? 0 }
        var metrics = ["Services: \(count("services"))", "Instances: \(count("instances"))"]
        if let rate = metric("queries_per_second") { metrics.append("Queries/s: \(rate)") }
        if let median = metric("dns_latency_median_ms"), let slow = metric("dns_latency_p99_ms") {
            metrics.append("Latency p50/p99: \(median)/\(slow) ms")
        }
        lines.append(screen.fit(metrics.joined(separator: "  ")))
        let problems = StatusReport.problems(status, on: Screen(columns: nil))
        let limit = rows.map { max(1, $0 / 6) } ?? .max
        for (index, text) in problems.enumerated() where index < limit {
            let more = index == limit - 1 && problems.count > limit ? " (and \(problems.count - limit) more)" : ""
            lines.append(screen.show(screen.fit(text + more), .suspect))
        }
        return lines
    }

    /// Returns the member table, with members that are not alive first.
    private func members(_ model: TopModel) -> TextTable {
        func rank(_ member: JSONValue) -> Int { member.member("state")?.stringValue == "alive" ? 1 : 0 }
        return MemberReport.table(
            model.members.enumerated().sorted { (rank($0.1), $0.0) < (rank($1.1), $1.0) }.map(\.1))
    }

    private func sources(_ model: TopModel) -> TextTable {
        TextTable(
            columns: [
                .init(title: "SOURCE"), .init(title: "LOCATION", cut: .middle), .init(title: "STATE"),
                .init(title: "INSTANCES", isNumber: true, dropPriority: 1),
                .init(title: "PROBLEM", cut: .end, defaultValue: "-"),
            ],
            rows: model.sources.map { source in
                func text(_ name: String) -> String { source.member(name)?.stringValue ?? "-" }
                let state = text("state")
                return [
                    .init(text("source")), .init(text("place")),
                    .init(state, state == "lost" ? .down : state == "connecting" ? .suspect : nil),
                    .init("\(source.member("registrations")?.int64Value ?? 0)"), .init(text("problem")),
                ]
            })
    }

    private func services(_ model: TopModel) -> TextTable {
        let shown = model.rows(by: order).dropFirst(scrollOffset).prefix(rows ?? Self.defaultRowCount)
        var table = TextTable(
            columns: [
                .init(title: "SERVICE", cut: .middle), .init(title: "INSTANCES", isNumber: true),
                .init(title: "UP", isNumber: true), .init(title: "CHANGES", isNumber: true, dropPriority: 1),
            ],
            rows: shown.map { row in
                [
                    .init(row.name), .init("\(row.instances)"),
                    .init("\(row.up)", row.instances == 0 ? nil : ServiceReport.tone(up: row.up, of: row.instances)),
                    .init("\(row.changes)"),
                ]
            })
        HealthReport.appendColumns(to: &table, for: shown.map(\.health))
        return table
    }

    private func changes(_ model: TopModel) -> TextTable {
        let shown = model.changes.prefix(rows ?? Self.defaultRowCount)
        var table = TextTable(
            columns: [
                .init(title: "CHANGE"), .init(title: "SERVICE", cut: .middle), .init(title: "ID", cut: .middle),
                .init(title: "ENDPOINT", cut: .middle, dropPriority: 1),
            ],
            rows: shown.map { event, instance in
                [
                    .init(event, event == "expired" ? .suspect : nil), .init(instance.service), .init(instance.id),
                    .init(instance.endpoint),
                ]
            })
        HealthReport.appendColumns(to: &table, for: shown.map(\.instance.health))
        return table
    }
}
