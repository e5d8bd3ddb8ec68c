import APISupport
import HTTPServer
import JSON
import RegistryStore

/// Resolves a DNS name and explains the answer.
struct ResolvePage {
    private static let types = ["A", "AAAA", "SRV", "TXT", "PTR", "MX", "CNAME", "NS", "SOA", "ANY"]

    let pageRequest: PageRequest
    let name: String
    let type: String
    /// The response of `/api/v1/lookup`; nil before the first query.
    let response: JSONValue?
    /// The error message if the lookup failed.
    let problem: String

    private static let owner = Column("Name", "name")
    private static let ttl = Column("TTL", "count")
    private static let type = Column("Type", "trip")
    private static let data = Column("Data", "data")

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: "Resolve")
        html.add(.form, .class("filter"), .action(Link(.resolve)), .init(.role, "search")) { html in
            if pageRequest.visibility == .all { html.hidden("ns", pageRequest.namespace.tenant) }
            html.add(.label, .class("search")) { html in
                html.add(.span, text: "Name")
                html.add(
                    .input, .init(.type, "search"), .init(.name, "name"), .init(.value, name), .flag(.required),
                    .init(.placeholder, "web.skydns.local"), .init(.autocomplete, "off"), .init(.spellcheck, "false"))
            }
            // The default type is PTR for an IP address and A otherwise.
            html.select("type", label: "Type", [("", "A or PTR")] + Self.types.map { ($0, $0) }, chosen: type)
            html.add(.button, .class("main"), text: "Resolve")
        }
        if !problem.isEmpty { html.add(.p, .class("error"), .init(.role, "alert"), text: problem) }
        if let response { write(response, &html) }
    }

    private func write(_ response: JSONValue, _ html: inout HTMLWriter) {
        html.add(.p, .class("outcome"), .id("outcome")) { html in
            let code = response.text("rcode")
            html.add(.span, .class(code == "NOERROR" ? "status good" : "status bad"), text: code)
            var properties: [String] = []
            if response.member("authoritative")?.boolValue == true { properties.append("authoritative") }
            if response.member("truncated")?.boolValue == true {
                properties.append("truncated: the full response requires TCP")
            }
            if !response.text("source").isEmpty { properties.append("source: \(response.text("source"))") }
            html.text(properties.joined(separator: " · "))
        }
        for (title, field) in [("Answer", "answers"), ("Authority", "authority"), ("Additional", "additional")] {
            records(title, response.elements(field), &html)
        }
        if response.elements("answers").isEmpty {
            html.add(.p, .class("empty"), text: "The answer section is empty.")
        }
        let reasons = response.elements("why")
        guard !reasons.isEmpty else { return }
        html.add(.h2, text: "Explanation")
        html.add(.ul, .class("reasons"), .id("why")) { html in
            for reason in reasons { write(reason: reason, &html) }
        }
    }

    private func records(_ title: String, _ records: [JSONValue], _ html: inout HTMLWriter) {
        guard !records.isEmpty else { return }
        html.add(.h2, text: title)
        html.table(title, [Self.owner, Self.ttl, Self.type, Self.data]) { html in
            for (number, record) in records.enumerated() {
                html.row("\(title)/\(number)") { html in
                    html.cell(Self.owner, record.text("name"))
                    html.cell(Self.ttl, HTMLWriter.decimal(record.double("ttl") ?? 0))
                    html.cell(Self.type, record.text("type"))
                    html.cell(Self.data, record.text("data"))
                }
            }
        }
    }

    private func write(reason: JSONValue, _ html: inout HTMLWriter) {
        html.add(.li) { html in
            html.add(.span, .class("kind"), text: reason.text("what").replacing("_", with: " "))
            html.add(.span) { html in
                html.text(reason.text("text") + " ")
                let namespaceParameter = pageRequest.namespaceParameter(pageRequest.namespace)
                let (id, service) = (reason.text("id"), reason.text("service"))
                if !id.isEmpty {
                    html.add(.a, .href(Link(.instance, ["id": id, "ns": namespaceParameter])), text: id)
                } else if !service.isEmpty {
                    html.add(.a, .href(Link(.service, ["name": service, "ns": namespaceParameter])), text: service)
                } else if !reason.text("key").isEmpty {
                    html.add(.code, text: reason.text("key"))
                }
            }
        }
    }
}
