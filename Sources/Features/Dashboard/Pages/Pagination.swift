/// The address of a list, to which links and forms add a sort order or a page number.
struct ListAddress: Sendable {
    let destination: Link.Destination
    let query: [(name: String, value: String?)]

    init(_ destination: Link.Destination, _ query: [(name: String, value: String?)]) {
        self.destination = destination
        self.query = query
    }

    func adding(_ more: [(name: String, value: String?)]) -> ListAddress { ListAddress(destination, query + more) }

    var link: Link { Link(destination, query) }
}

extension ListPage {
    /// The pages that get a link: the first, the last and those near the current one.
    var linkedPages: [Int] { Set([1, pages] + Array(max(1, page - 2)...min(pages, page + 2))).sorted() }
}

extension HTMLWriter {
    /// Carries an address's query parameters through a form.
    mutating func hiddenFields(of address: ListAddress) {
        for (name, value) in address.query {
            if let value, !value.isEmpty { hidden(name, value) }
        }
    }

    /// The range of rows shown, links to other pages, and a field for a page number if some pages have no link.
    mutating func pages(_ part: ListPage, _ address: ListAddress) {
        guard part.pages > 1 else { return }
        func link(_ page: Int) -> Attribute { .href(address.adding([("page", "\(page)")]).link) }
        add(.nav, .class("pages"), .init(.ariaLabel, "Pages")) { html in
            let range = "\(grouped(part.range.lowerBound + 1))–\(grouped(part.range.upperBound))"
            html.add(.span, .class("range"), text: "\(range) of \(grouped(part.count))")
            html.add(.div) { html in
                if part.page > 1 { html.add(.a, link(part.page - 1), .init(.rel, "prev"), text: "Previous") }
                var previous = 0
                for page in part.linkedPages {
                    if page > previous + 1 { html.add(.span, text: "…") }
                    html.add(.a, link(page), page == part.page ? .init(.ariaCurrent, "page") : nil, text: "\(page)")
                    previous = page
                }
                if part.page < part.pages { html.add(.a, link(part.page + 1), .init(.rel, "next"), text: "Next") }
            }
            guard part.linkedPages.count < part.pages else { return }
            html.add(.form, .action(Link(address.destination))) { html in
                html.hiddenFields(of: address)
                html.add(
                    .input, .init(.type, "number"), .init(.name, "page"), .init(.min, "1"),
                    .init(.max, "\(part.pages)"), .flag(.required), .init(.placeholder, "Page"),
                    .init(.ariaLabel, "Page number"))
                html.add(.button, text: "Go")
            }
        }
    }
}

/// A count with thousands separators.
func grouped(_ count: Int) -> String {
    count < 1_000 ? "\(count)" : grouped(count / 1_000) + "," + String("\(1_000 + count % 1_000)".dropFirst())
}

/// A count and a noun with a regular plural, such as "1 key" or "1,200 keys".
func counted(_ count: Int, _ noun: String) -> String { "\(grouped(count)) \(noun)\(count == 1 ? "" : "s")" }
