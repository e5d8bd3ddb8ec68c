import JSON

/// Shows what an undo would do and asks for confirmation, or shows what it could not do.
struct UndoPage {
    private static let maxRows: Int = 200
    private static let name = Column("Name", "name")
    private static let effect = Column("Effect", "verdict")

    let pageRequest: PageRequest
    let id: String
    /// The response of the undo route.
    let result: JSONValue

    private var isDryRun: Bool { result.member("dry_run") == true }
    var title: String { isDryRun ? "Undo this change?" : "Result of the undo" }

    func count(_ status: String) -> Int { result.elements("changes").count { $0.text("status") == status } }

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: title)
        html.affectedNamespace(pageRequest)
        for warning in result.strings("warnings") {
            html.add(.p, .class("gap"), text: "The undo is partial: \(warning).")
        }
        let all: [JSONValue] = result.elements("changes")
        let sorted: [JSONValue] = all.filter { $0.member("reason") != nil } + all.filter { $0.member("reason") == nil }
        html.table("Effects", [Self.name, Self.effect]) { html in
            for (index, change) in sorted.prefix(Self.maxRows).enumerated() {
                html.row("\(index)") { row(change, &$0) }
            }
        }
        if all.count > Self.maxRows {
            html.add(.p, .class("hint"), text: "And \(grouped(all.count - Self.maxRows)) more.")
        }
        html.form(pageRequest.link(.undo), pageRequest) { html in
            let skips: Bool = count("conflict") > 0 || !result.strings("warnings").isEmpty
            let canUndo: Bool = isDryRun && count("ok") > 0
            html.hidden("id", id)
            html.hidden("skip_changed", "\(skips)")
            html.add(.div, .class("actions")) { html in
                if canUndo { html.add(.button, .class("main"), text: skips ? "Undo the rest" : "Undo") }
                html.add(.a, .class("button"), .href(pageRequest.link(.changes)), text: canUndo ? "Cancel" : "Back")
            }
        }
    }

    private func row(_ change: JSONValue, _ html: inout HTMLWriter) {
        html.cell(Self.name) { html in
            html.text(change.text("name"))
            html.add(.span, .class("kind"), text: change.text("kind"))
        }
        html.cell(Self.effect) { html in
            let done: String = ["delete": "deleted", "restore": "restored"][change.text("action")] ?? "reverted"
            switch change.text("status") {
            case "ok": html.status(isDryRun ? "will be \(done)" : done, done == "deleted" ? .fair : .good)
            case "unchanged": html.status("already as it was before", .idle)
            default: html.status("cannot be \(done)", .bad)
            }
            if let reason = change.member("reason")?.stringValue { html.text(": " + reason) }
        }
    }
}
