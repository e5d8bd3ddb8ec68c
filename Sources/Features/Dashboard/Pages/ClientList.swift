import APISupport
import Basics
import JSON

/// The clients of a service, as a diagram and a table.
struct ClientList: Sendable {
    /// The most clients in the table.
    static let rows: Int = 50
    /// The most boxes on the left of the diagram.
    private static let boxes: Int = 6

    private static let address = Column("Address", "endpoint")
    private static let services = Column("Services there", "callers")
    private static let via = Column("Via", "via")
    private static let rate = Column("Rate", "count")
    private static let lastSeen = Column("Last seen", "seen")

    let pageRequest: PageRequest
    let service: String
    /// The response of `/api/v1/services/{name}/clients`.
    let report: JSONValue

    func write(into html: inout HTMLWriter) {
        // In the order of their last lookups, the rows would move with every refresh.
        func order(_ client: JSONValue) -> (Int, String, String, String) {
            (
                client.strings("services").isEmpty ? 1 : 0, client.strings("services").first ?? "",
                client.text("address"), client.text("node") + client.text("subject")
            )
        }
        let clients: [JSONValue] = report.elements("clients").sorted { order($0) < order($1) }
        html.add(.section, .class("clients"), .init(.ariaLabel, "Clients")) { html in
            html.add(.h2, text: "Clients")
            html.coverage(of: report, start: clients.isEmpty ? "No lookup was seen" : "Lookups")
            guard !clients.isEmpty else { return }
            diagram(clients, &html)
            html.table("Clients", [Self.address, Self.services, Self.via, Self.rate, Self.lastSeen]) { html in
                for client in clients { row(client, &html) }
            }
            guard report.member("truncated") == true else { return }
            html.add(.p, .class("policy hint")) { html in
                html.text("These are the \(Self.rows) most recent clients. For all of them, run ")
                html.add(.code, text: "regdns clients")
                html.text(".")
            }
        }
    }

    private func row(_ client: JSONValue, _ html: inout HTMLWriter) {
        html.row("client \(client.text("address")) \(client.text("node")) \(client.text("subject"))") { html in
            html.cell(Self.address) { html in
                html.address(of: client)
                guard client.member("hides_clients") == true else { return }
                let kind: String = client.strings("via").contains("dns") ? "resolver" : "proxy"
                html.add(.span, .class("kind"), text: "Probably a \(kind), which hides its clients")
            }
            html.cell(Self.services) { html in
                html.services(of: client, pageRequest)
                if client.member("shared") == true {
                    html.add(.span, .class("kind"), text: "Shared address: any of them")
                }
            }
            html.cell(Self.via) { html in
                html.text(client.strings("via").joined(separator: ", ").uppercased())
                if let subject = client.member("subject")?.stringValue {
                    html.add(.span, .class("kind"), text: "as \(subject)")
                }
            }
            html.cell(Self.rate, client.member("watching") == true ? "–" : HTMLWriter.rate(of: client))
            html.cell(Self.lastSeen) { html in
                if client.member("watching") == true { html.text("Watching now") } else { html.lastSeen(of: client) }
            }
        }
    }

    /// Draws one box for each calling service, or for each address without one.
    private func diagram(_ clients: [JSONValue], _ html: inout HTMLWriter) {
        var known: Set<String> = []
        var labels: [String] = clients.map {
            $0.strings("services").isEmpty ? $0.text("address") : $0.strings("services").joined(separator: " or ")
        }.filter { known.insert($0).inserted }
        if labels.count > Self.boxes { labels[(Self.boxes - 1)...] = ["and \(labels.count - Self.boxes + 1) more"] }
        let description: String = "\(service) is looked up by \(labels.joined(separator: ", "))"
        html.add(.div, .class("diagram"), .init(.role, "img"), .init(.ariaLabel, description)) { html in
            html.add(.div) { html in
                for label in labels { html.add(.span, .init(.title, label), text: label) }
            }
            html.add(.div, .class("edges")) { html in
                html.add(.svg, .init(.viewBox, "0 0 10 \(2 * labels.count)"), .init(.preserveAspectRatio, "none")) {
                    html in
                    let middle: Int = labels.count
                    let edges: [String] = labels.indices.map {
                        "M0 \(2 * $0 + 1)C4 \(2 * $0 + 1) 4 \(middle) 8 \(middle)H10"
                    }
                    html.add(.path, .init(.d, edges.joined()))
                }
            }
            html.add(.span, .class("callee"), .init(.title, service), text: service)
        }
    }
}

/// The components that the Traffic page uses too. They take the rows and reports of the HTTP API.
extension HTMLWriter {
    /// Says since when lookups have been observed, and why some may be missing.
    mutating func coverage(of report: JSONValue, start: String) {
        add(.p, .class("hint")) { html in
            html.text("\(start) since ")
            html.time(CivilTime.unixMilliseconds(rfc3339: report.text("observed_since")) ?? 0)
            html.text(report.text("scope") == "node" ? ", at this node only." : ".")
            html.text(" Clients that still use a cached address are not seen.")
        }
        for warning in report.strings("warnings") { add(.p, .class("gap"), text: warning) }
    }

    mutating func address(of client: JSONValue) {
        text(client.text("address"))
        if let node = client.member("node")?.stringValue { add(.span, .class("hint"), text: " on \(node)") }
    }

    /// - Parameter areLinks: False if the services may be in other namespaces.
    mutating func services(of client: JSONValue, _ pageRequest: PageRequest, areLinks: Bool = true) {
        let names: [String] = client.strings("services")
        if names.isEmpty { add(.span, .class("hint"), text: "none") }
        for (index, name) in names.enumerated() {
            if index > 0 { text(", ") }
            if areLinks { add(.a, .href(pageRequest.link(.service, ["name": name])), text: name) } else { text(name) }
        }
    }

    mutating func lastSeen(of row: JSONValue) { time(CivilTime.unixMilliseconds(rfc3339: row.text("last_seen")) ?? 0) }

    static func rate(of row: JSONValue) -> String {
        RateText.format(
            perSecond: row.double("rate_per_second") ?? 0, lookups: Int(row.member("lookups")?.int64Value ?? 0))
    }
}
