import APISupport
import HTTPServer
import JSON
import RegistryStore
import ServerRuntime

/// The layout shared by all pages: navigation, server status and footer.
struct Page: Sendable {
    /// The server's name and its `/api/v1/status` document.
    struct Server: Sendable {
        let node: String
        /// Nil if the user may not see the status.
        let status: JSONValue?
    }

    private static let views: [(destination: Link.Destination, title: String, needsServerAccess: Bool)] = [
        (.services, "Services", false), (.hosts, "Hosts", false), (.drains, "Drains", false),
        (.changes, "Changes", false), (.traffic, "Traffic", false), (.resolve, "Resolve", false),
        (.keys, "Keys", false), (.records, "Records", false), (.cluster, "Cluster", true), (.sources, "Sources", true),
    ]

    let pageRequest: PageRequest
    let server: Server
    let title: String
    /// The navigation item to highlight.
    let destination: Link.Destination
    /// The event stream that triggers a refresh; nil if the page polls.
    var events: Link?
    /// Whether the page refreshes while it is open.
    var isLive = true

    func render(_ status: HTTPStatus = .ok, _ main: (inout HTMLWriter) -> Void) -> HTTPResponse {
        var html = HTMLWriter(isDocument: true)
        html.add(.html, .init(.lang, "en"), pageRequest.theme.map { .init(.dataTheme, $0) }) { html in
            Self.head(title, &html)
            html.add(.body, isLive ? nil : .flag(.dataPause), events.map(Attribute.events)) { html in
                html.add(.a, .class("skip"), .href(Link(within: "main")), text: "Skip to content")
                header(&html)
                problems(&html)
                html.add(.main, .id("main"), .init(.tabindex, "-1"), content: main)
                footer(&html)
            }
        }
        var response = HTTPResponse(
            status: status, headers: [.contentType: DashboardDialect.type], body: .bytes(html.bytes))
        pageRequest.complete(&response)
        return response
    }

    static func head(_ title: String, _ html: inout HTMLWriter) {
        html.add(.head) { html in
            html.add(.meta, .init(.charset, "utf-8"))
            html.add(.title, text: title == "regdns" ? title : "\(title) · regdns")
            html.add(.meta, .init(.name, "viewport"), .init(.content, "width=device-width, initial-scale=1"))
            html.add(.link, .init(.rel, "icon"), .href(Link(Asset.icon)))
            html.add(.link, .init(.rel, "stylesheet"), .href(Link(Asset.style)))
            html.add(.script, .src(Link(Asset.script)), .init(.type, "module"))
        }
    }

    private func header(_ html: inout HTMLWriter) {
        html.add(.header, .class("top")) { html in
            html.add(.a, .class("brand"), .href(Link(.services)), text: "regdns")
            html.add(.nav, .init(.ariaLabel, "Main")) { html in
                for view in Self.views where !view.needsServerAccess || pageRequest.canSeeServerData {
                    html.add(
                        .a, .href(Link(view.destination)),
                        view.destination == destination ? .init(.ariaCurrent, "page") : nil,
                        text: view.title)
                }
            }
            html.add(.span, .class("node"), .init(.title, "The node that served this page")) { html in
                html.add(.span, .class("wide"), text: "node ")
                html.text(server.node)
            }
            html.add(.span, .id("state"), .flag(.dataOwn), .init(.role, "status"))
            html.add(
                .button, .id("theme"), .init(.type, "button"), .flag(.hidden), .flag(.dataOwn), text: "")
            if pageRequest.isSignedIn {
                html.form(Link(.signOut), pageRequest) { $0.add(.button, .class("plain"), text: "Sign out") }
            }
        }
    }

    /// Writes why the node is not ready or is degraded.
    private func problems(_ html: inout HTMLWriter) {
        guard let status = server.status else { return }
        var problems: [(what: String, why: String, code: String)] = status.strings("not_ready").map {
            ("Not ready", $0, "")
        }
        problems += status.elements("degraded").map { ($0.text("what"), $0.text("why"), $0.text("code")) }
        guard !problems.isEmpty else { return }
        html.add(.section, .class("problems"), .init(.ariaLabel, "Problems")) { html in
            html.add(.ul) { html in
                for problem in problems {
                    html.add(.li) { html in
                        html.add(.strong, text: problem.what)
                        html.text(" \(problem.why)")
                        guard problem.code == Degradation.Code.checksMoved.rawValue else { return }
                        html.text(". ")
                        let link = Link(.instances, ["status": ListFilter.checksMoved])
                        html.add(.a, .href(link), text: "Show the instances")
                    }
                }
            }
        }
    }

    private func footer(_ html: inout HTMLWriter) {
        html.add(.footer) { html in
            var parts: [String] = []
            if let status = server.status { parts.append("regdns \(status.text("version"))") }
            if pageRequest.visibility == .all {
                parts.append("Operator token: all namespaces")
            }
            if pageRequest.visibility != .all, pageRequest.isSignedIn {
                parts.append("Namespace \(pageRequest.namespace.tenant)")
            }
            html.text(parts.joined(separator: " · "))
        }
    }
}

/// Components shared by several pages.
extension HTMLWriter {
    /// Adds a POST form with the CSRF token.
    mutating func form(
        _ action: Link, _ pageRequest: PageRequest, _ attributes: Attribute?..., content: (inout HTMLWriter) -> Void
    ) {
        add(.form, .init(.method, "post"), .action(action), attributes.first ?? nil) { html in
            html.hidden(PostedForm.csrfField, pageRequest.csrfToken)
            content(&html)
        }
    }

    mutating func hidden(_ name: String, _ value: String) {
        add(.input, .init(.type, "hidden"), .init(.name, name), .init(.value, value))
    }

    mutating func tags(_ tags: [String], hasMore: Bool = false) {
        for tag in tags { add(.span, .class("tag"), text: tag) }
        if hasMore { add(.span, .class("tag"), text: "…") }
    }

    /// Adds a table whose rows become cards on narrow screens.
    ///
    /// - Parameter sorting: The current order, and the address that the headings of sortable columns link to.
    mutating func table(
        _ label: String, _ columns: [Column], sorting: (order: ListOrder, address: ListAddress)? = nil,
        rows: (inout HTMLWriter) -> Void
    ) {
        add(.table, .init(.ariaLabel, label), sorting == nil ? nil : .class("sortable")) { html in
            html.add(.thead) { html in
                html.add(.tr) { html in
                    for column in columns { html.heading(column, sorting) }
                }
            }
            html.add(.tbody, content: rows)
        }
    }

    private mutating func heading(_ column: Column, _ sorting: (order: ListOrder, address: ListAddress)?) {
        guard let field = column.sortField, let (order, address) = sorting else {
            add(.th, .init(.scope, "col"), .class(column.cssClass), text: column.title)
            return
        }
        let direction = Attribute(.ariaSort, order.isDescending ? "descending" : "ascending")
        add(.th, .init(.scope, "col"), .class(column.cssClass), order.field == field ? direction : nil) { html in
            html.add(.a, .href(address.adding(order.query(toggling: field)).link), text: column.title)
        }
    }

    mutating func row(_ key: String, _ cells: (inout HTMLWriter) -> Void) {
        add(.tr, .init(.dataKey, key), content: cells)
    }

    mutating func cell(_ column: Column, _ content: (inout HTMLWriter) -> Void) {
        add(.td, .class(column.cssClass), .init(.dataLabel, column.title), content: content)
    }

    mutating func cell(_ column: Column, _ text: String) { cell(column) { $0.text(text) } }

    /// Adds a labelled `<select>`.
    mutating func select(
        _ name: String, label: String, _ options: [(value: String, title: String)], chosen: String
    ) {
        add(.label) { html in
            html.add(.span, text: label)
            html.add(.select, .init(.name, name)) { html in
                let isKnown = options.contains { $0.value.isExactly(chosen) }
                for option in options + (isKnown ? [] : [(chosen, chosen)]) {
                    html.add(
                        .option, .init(.value, option.value), .flag(.selected, option.value.isExactly(chosen)),
                        text: option.title)
                }
            }
        }
    }
}

/// A column of a table.
struct Column: Sendable {
    let title: String
    /// The CSS class of its cells, which sets their width.
    let cssClass: String
    /// Nil if the table cannot be sorted by this column.
    let sortField: ListOrder.Field?

    init(_ title: String, _ cssClass: String, sortedBy sortField: ListOrder.Field? = nil) {
        (self.title, self.cssClass, self.sortField) = (title, cssClass, sortField)
    }
}

/// The part of a long list that a page shows.
struct ListPage: Sendable {
    /// The number of rows per page.
    static let rows = 100

    let count: Int
    let page: Int

    init(_ count: Int, page: Int) {
        self.count = count
        self.page = min(max(page, 1), max(1, (count + Self.rows - 1) / Self.rows))
    }

    var pages: Int { (count + Self.rows - 1) / Self.rows }
    var range: Range<Int> { (page - 1) * Self.rows..<min(count, page * Self.rows) }
}
