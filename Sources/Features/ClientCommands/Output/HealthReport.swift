import Basics
import CommandSupport
import RegistryClient

/// Formats the health of instances. Reasons and outputs come from backends, and table cells escape them.
enum HealthReport {
    private static let columns: [TextTable.Column] = [
        .init(title: "HEALTH"), .init(title: "REASON", cut: .end, defaultValue: "-"),
    ]

    /// Adds the health columns to a table of instances, if any of them has health.
    static func appendColumns(to table: inout TextTable, for health: [ServiceHealth?]) {
        guard health.contains(where: { $0 != nil }) else { return }
        table.append(columns, cells: health.map { [$0.map { state($0.state) } ?? "-", text($0?.reason ?? "")] })
    }

    /// Adds the health columns to a table of services, if any of them has health.
    static func appendColumns(to table: inout TextTable, for summaries: [HealthSummary?]) {
        guard summaries.contains(where: { $0 != nil }) else { return }
        let states: [TextTable.Cell] = summaries.map { $0.map { .init($0.text, tone(of: $0.state)) } ?? "-" }
        table.append(columns, cells: zip(states, summaries).map { [$0, text($1?.reason ?? "")] })
    }

    /// Returns a table with a row for each check and each drain, or nil if there are none.
    static func checks(of instances: [ServiceInstance]) -> TextTable? {
        var rows: [[TextTable.Cell]] = []
        for instance in instances {
            guard let health = instance.health else { continue }
            if let drain = health.drain {
                let name = drain.host.map { "(drain of host \($0))" } ?? "(drain)"
                rows.append([
                    .init(instance.id), .init(name), state(.maintenance), time(drain.since), text(drain.reason),
                ])
            }
            for check in health.checks {
                rows.append([
                    .init(instance.id), .init(check.id), state(check.state), time(check.since), text(check.output),
                ])
            }
        }
        guard !rows.isEmpty else { return nil }
        return TextTable(
            columns: [
                .init(title: "ID", cut: .middle), .init(title: "CHECK", cut: .middle), .init(title: "STATE"),
                .init(title: "SINCE", dropPriority: 1), .init(title: "OUTPUT", cut: .end),
            ], rows: rows)
    }

    /// Returns a line about an instance whose checks have moved away from their home, or nil if they have not.
    static func move(of instance: ServiceInstance) -> String? {
        guard let health = instance.health, let home = health.home, let node = health.node else { return nil }
        let reason: String = health.moveReason.map { ", because \($0)" } ?? ""
        return PlainText.oneLine("The checks of \(instance.id) moved from their home \(home) to \(node)\(reason).")
    }

    /// Returns a cell with an RFC 3339 time in UTC, without fractions of a second.
    static func time(_ time: String?) -> TextTable.Cell {
        guard let time else { return "-" }
        guard time.hasSuffix("Z"), let point = time.firstIndex(of: ".") else { return .init(time) }
        return .init(time[..<point] + "Z")
    }

    /// Returns a cell with a reason or an output, without trailing white space.
    static func text(_ text: String) -> TextTable.Cell {
        text.lastIndex { !$0.isWhitespace }.map { .init(String(text[...$0])) } ?? "-"
    }

    private static func state(_ state: ServiceHealth.State) -> TextTable.Cell { .init(state.rawValue, tone(of: state)) }

    private static func tone(of state: ServiceHealth.State) -> Screen.Tone? {
        state == .passing ? nil : state == .critical ? .down : .suspect
    }
}
