/// The recent instance changes, newest first.
struct ChangesPage {
    /// The maximum number of rows.
    static let rows = 200

    let pageRequest: PageRequest
    let changes: [ChangeViewModel]
    /// The namespaces suggested to an operator.
    let namespaces: [String]

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: "Changes")
        html.searchForm(
            ListAddress(.changes, []), pageRequest, placeholder: "Service, ID, endpoint or tag", namespaces: namespaces)
        if changes.isEmpty {
            html.add(.p, .class("empty"), text: "No recent change was found.")
        } else {
            html.table("Changes", ChangeViewModel.columns) { html in
                for change in changes { change.row(pageRequest, &html) }
            }
        }
        html.add(
            .p, .class("hint"),
            text: "Shows up to \(Self.rows) changes among this node's last \(grouped(ChangeViewModel.reach)) writes, "
                + "which include keys. Run 'regdns watch' to follow them in a terminal.")
    }
}
