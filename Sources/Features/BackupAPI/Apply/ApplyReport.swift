import Basics
import CommandSupport
import JSON
import ServerRuntime
import Settings

/// The output of `regdns apply`.
struct ApplyReport {
    enum Run {
        case written
        case dryRun
        /// It was meant to write, but the server refused an entry beforehand.
        case refused
    }

    private static let maxPrintedErrors: Int = 100

    private let items: [ApplyItem]

    init(_ items: [ApplyItem]) { self.items = items }

    var isRefused: Bool { count(.refused) > 0 }
    var refusals: [String] { items.compactMap { item in item.result.reason.map { Self.line($0, about: item) } } }
    var warnings: [String] { items.flatMap { item in item.result.warnings.map { Self.line($0, about: item) } } }

    func print(as format: OutputFormat, _ run: Run) {
        let writes: [(action: ApplyResult.Action, past: String)] = [
            (.create, "created"), (.change, "changed"), (.delete, "deleted"),
        ]
        let totals: [String] =
            writes.map { "\(count($0.action)) " + (run == .written ? $0.past : "to \($0.action.rawValue)") }
            + ["\(count(.unchanged)) unchanged"] + (isRefused ? ["\(count(.refused)) refused"] : [])
        let fields: [(String, JSONValue)] =
            [("dry_run", .bool(run != .written))] + writes.map { ($0.past, .integer(count($0.action))) } + [
                ("unchanged", .integer(count(.unchanged))), ("refused", .integer(count(.refused))),
                ("changes", .array(items.filter { $0.result.action != .unchanged }.map(\.json))),
            ]
        let label: String = run == .written ? "" : run == .dryRun ? "dry run: " : "not applied: "
        let lines: [String] = items.filter(\.result.action.isWrite).flatMap(\.lines)
        format.print(lines + [label + totals.joined(separator: ", ")], json: .object(fields))
    }

    /// Prints the errors and throws, unless there are none.
    static func fail(for errors: [String], status: ExitStatus, effect: String) throws(ExitStatus) {
        guard !errors.isEmpty else { return }
        printErrors(errors)
        printErrors(["apply: \(errors.count) \(errors.count == 1 ? "error" : "errors"); \(effect)"])
        throw status
    }

    static func printErrors(_ lines: [String]) {
        for line in lines.prefix(maxPrintedErrors) { StandardStreams.printError(PlainText.oneLine("regdns: \(line)")) }
        if lines.count > maxPrintedErrors { printErrors(["and \(lines.count - maxPrintedErrors) more"]) }
    }

    private func count(_ action: ApplyResult.Action) -> Int { items.count { $0.result.action == action } }

    private static func line(_ text: String, about item: ApplyItem) -> String {
        [item.entry?.location, item.name, text].compactMap(\.self).joined(separator: ": ")
    }
}
