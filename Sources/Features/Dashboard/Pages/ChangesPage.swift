/// The recent instance changes, newest first.
struct ChangesPage {
    /// The maximum number of rows.
    static let rows = 200

    let pageRequest: PageRequest
    let changes: [ChangeViewModel]

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: "Changes")
        guard !changes.isEmpty else {
            html.add(.p, .class("empty"), text: "No recent changes on this node.")
            return
        }
        html.table("Changes", ChangeViewModel.columns) { html in
            for change in changes { change.row(pageRequest, &html) }
        }
        html.add(
            .p, .class("hint"),
            text: "Shows up to \(Self.rows) changes. Run 'regdns watch' to follow them in a terminal.")
    }
}
