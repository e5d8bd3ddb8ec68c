/// The recent instance changes, newest first.
struct ChangesPage {
    /// The maximum number of rows.
    static let rows = 200

    let pageRequest: PageRequest
    /// The only service whose changes are listed, or empty.
    let service: String
    let changes: [ChangeViewModel]
    /// The namespaces suggested to an operator.
    let namespaces: [String]

    func write(into html: inout HTMLWriter) {
        html.add(.div, .class("title")) { html in
            html.add(.h1, text: service.isEmpty ? "Changes" : "Changes of \(service)")
            guard !service.isEmpty else { return }
            html.add(.a, .href(Link(.changes, ["ns": pageRequest.selectedNamespace])), text: "All services")
        }
        html.searchForm(
            ListAddress(.changes, [("service", service)]), pageRequest, placeholder: "Service, ID, endpoint or tag",
            namespaces: namespaces)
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
