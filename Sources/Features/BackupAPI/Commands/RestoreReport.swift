import Basics
import CommandSupport
import JSON
import RegistryStore
import ServerRuntime

/// The output of `regdns restore`.
struct RestoreReport {
    /// The most entries that a list on standard error shows.
    private static let listLimit = 20

    let plans: [RestorePlan]
    let isDryRun: Bool

    private typealias Item = (namespace: String, step: RestorePlan.Step)

    private func items(where isIncluded: (RestorePlan.Step) -> Bool) -> [Item] {
        plans.flatMap { plan in plan.steps.filter(isIncluded).map { (namespace: plan.namespace, step: $0) } }
    }

    /// A dry run lists every change. A real run lists only the entries that need attention.
    private var listed: [Item] { items { $0.result.reason != nil || (isDryRun && $0.outcome != .unchanged) } }

    func print(_ format: OutputFormat) {
        switch format {
        case .table:
            for item in listed { StandardStreams.print(Self.line(item, isDryRun: isDryRun)) }
            for plan in plans { StandardStreams.print(PlainText.oneLine(Self.summary(plan))) }
            if isDryRun { StandardStreams.print("dry run: nothing was changed") }
        case .json:
            var fields: [(String, JSONValue)] = [("dry_run", .bool(isDryRun))]
            for outcome in RestorePlan.Outcome.allCases {
                fields.append((outcome.rawValue, .integer(plans.reduce(0) { $0 + $1.count(outcome) })))
            }
            fields.append(("namespaces", .array(plans.map { .string($0.namespace) })))
            fields.append(("entries", .array(listed.map { Self.json($0) })))
            StandardStreams.print(JSONValue.object(fields).line)
        }
    }

    /// Lists the first entries that match on standard error.
    func printToStandardError(where isIncluded: (RestorePlan.Step) -> Bool) {
        let items = items(where: isIncluded)
        for item in items.prefix(Self.listLimit) { StandardStreams.printError(Self.line(item, isDryRun: isDryRun)) }
        if items.count > Self.listLimit { StandardStreams.printError("... and \(items.count - Self.listLimit) more") }
    }

    private static func line(_ item: Item, isDryRun: Bool) -> String {
        let step = item.step
        let action =
            switch step.outcome {
            case .created: "create"
            case .updated: "update"
            case .unchanged: "keep"
            case .deleted: "delete"
            case .skipped: "skip"
            case .failed: "reject"
            }
        let entry = "\(step.id.kind.noun) \(step.id.displayName)"
        return PlainText.oneLine(
            "\(item.namespace): \(isDryRun ? "would \(action)" : step.outcome.rawValue) \(entry)"
                + (step.result.reason.map { ": \($0)" } ?? ""))
    }

    private static func summary(_ plan: RestorePlan) -> String {
        let counts = RestorePlan.Outcome.allCases.compactMap { outcome -> String? in
            let count = plan.count(outcome)
            return count == 0 ? nil : "\(count) \(outcome.rawValue)"
        }
        return "namespace \(plan.namespace): \(counts.isEmpty ? "no entries" : counts.joined(separator: ", "))"
    }

    private static func json(_ item: Item) -> JSONValue {
        var fields: [(String, JSONValue)] = [
            ("namespace", .string(item.namespace)), ("kind", .string(item.step.id.kind.rawValue)),
            ("name", .string(item.step.id.displayName)), ("outcome", .string(item.step.outcome.rawValue)),
        ]
        if let reason = item.step.result.reason { fields.append(("reason", .string(reason))) }
        return .object(fields)
    }
}
