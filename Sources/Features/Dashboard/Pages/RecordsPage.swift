import APISupport
import Basics
import DNSWire
import RegistryStore

/// The DNS records from dynamic updates.
struct RecordsPage {
    let pageRequest: PageRequest
    let list: RecordList
    /// The namespaces suggested to an operator.
    let namespaces: [String]

    /// The most characters of a record's data that a row shows.
    private static let previewLength = 300

    private static let name = Column("Name", "name")
    private static let namespace = Column("Namespace", "space")
    private static let type = Column("Type", "trip")
    private static let ttl = Column("TTL", "count")
    private static let data = Column("Data", "rdata")
    private static let key = Column("TSIG key", "event")
    private static let updated = Column("Updated", "date")

    private var showsNamespaces: Bool { pageRequest.visibility == .all }

    func write(into html: inout HTMLWriter) {
        let search = pageRequest["q"]
        let namespace = showsNamespaces ? pageRequest.untrimmed("ns") : ""
        html.add(.div, .class("title")) { html in
            html.add(.h1, text: "Records")
            html.add(.span, .class("hint"), text: counted(list.total, "dynamic record"))
        }
        html.searchForm(
            ListAddress(.records, []), pageRequest, placeholder: "Name, type, data or key", namespaces: namespaces)
        guard list.total > 0 else {
            let hint = "Records added by dynamic DNS updates (RFC 2136), for example by a DHCP server, appear here."
            return html.add(.p, .class("empty"), text: "No records yet. \(hint)")
        }
        guard list.part.count > 0 else {
            return html.noMatches("No record matches.", clearing: ListAddress(.records, []))
        }
        let columns =
            [Self.name] + (showsNamespaces ? [Self.namespace] : [])
            + [Self.type, Self.ttl, Self.data, Self.key, Self.updated]
        html.table("Records", columns) { html in
            for row in list.rows { write(row, &html) }
        }
        html.pages(list.part, ListAddress(.records, [("q", search), ("ns", namespace)]))
    }

    private func write(_ row: RecordList.Row, _ html: inout HTMLWriter) {
        let (record, tenant) = (row.record, row.entry.namespace)
        let (name, data) = (record.owner.textWithoutFinalDot, record.dataText)
        let lookup = Link(
            .resolve, ["name": name, "type": record.type.name, "ns": pageRequest.namespaceParameter(tenant)])
        // Records live for months, so the time of day alone is not enough.
        let timestamp = CivilTime(unixMilliseconds: record.updatedAt / 1_000 * 1_000).rfc3339
        html.row("\(tenant.tenant)/\(String(decoding: row.entry.key, as: UTF8.self))") { html in
            html.cell(Self.name) { $0.add(.a, .href(lookup), text: name) }
            if showsNamespaces { html.cell(Self.namespace, tenant.tenant) }
            html.cell(Self.type, record.type.name)
            html.cell(Self.ttl, "\(record.ttl)")
            html.cell(Self.data) {
                $0.add(.code, text: data.count > Self.previewLength ? data.prefix(Self.previewLength) + "…" : data)
            }
            html.cell(Self.key, record.keyName)
            html.cell(Self.updated, timestamp.dropLast().replacing("T", with: " ") + " UTC")
        }
    }
}
