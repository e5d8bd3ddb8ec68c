import APISupport
import RegistryStore

/// The drains of hosts and instances, newest first.
struct DrainsPage {
    struct Row {
        let namespace: Namespace
        let record: DrainRecord
        /// The registered instances that the drain is about.
        let instances: [Entry]
    }

    let pageRequest: PageRequest
    let part: ListPage
    let rows: [Row]
    /// The number of drains, including those that do not match the search.
    let total: Int
    /// The namespaces suggested to an operator.
    let namespaces: [String]

    private static let target = Column("Host or instance", "endpoint")
    private static let reason = Column("Reason", "verdict")
    private static let since = Column("Since", "time")
    private static let services = Column("Services", "services")
    private static let namespace = Column("Namespace", "space")
    private static let action = Column("Action", "event")

    func write(into html: inout HTMLWriter) {
        let search: String = pageRequest["q"]
        html.add(.div, .class("title")) { html in
            html.add(.h1, text: "Drains")
            let matching: String = search.isEmpty ? "" : "\(grouped(part.count)) of "
            html.add(.span, .class("hint"), text: matching + counted(total, "drain"))
        }
        if pageRequest["done"] == "undrained" {
            html.add(.p, .class("done"), .init(.role, "status"), text: "Drain removed.")
        }
        html.searchForm(
            ListAddress(.drains, []), pageRequest, placeholder: "Host, instance ID or reason", namespaces: namespaces)
        let address = ListAddress(.drains, [("ns", pageRequest.selectedNamespace)])
        guard total > 0 else {
            html.add(.p, .class("empty"), text: "Nothing is drained. You can drain a host or an instance on its page.")
            return
        }
        guard !rows.isEmpty else {
            html.noMatches("No drain matches the search.", clearing: address)
            return
        }
        var columns: [Column] = [Self.target, Self.reason, Self.since, Self.services]
        if pageRequest.visibility == .all { columns.append(Self.namespace) }
        if pageRequest.mayWrite { columns.append(Self.action) }
        html.table("Drains", columns) { html in
            for row in rows { write(row, &html) }
        }
        html.pages(part, address.adding([("q", search)]))
    }

    private func write(_ row: Row, _ html: inout HTMLWriter) {
        let namespaceParameter: String? = pageRequest.namespaceParameter(row.namespace)
        let (name, kind, link): (String, String, Link) =
            switch row.record.target {
            case .host(let host):
                (
                    host.text, "host, \(counted(row.instances.count, "instance"))",
                    .host(host, in: row.namespace, pageRequest)
                )
            case .instance(let id):
                (
                    id, row.instances.isEmpty ? "instance, not registered" : "instance",
                    Link(.instance, ["id": id, "ns": namespaceParameter])
                )
            }
        html.row("\(row.namespace.tenant)/\(String(decoding: row.record.target.key, as: UTF8.self))") { html in
            html.cell(Self.target) { html in
                html.add(.a, .href(link), text: name)
                html.add(.span, .class("kind"), text: kind)
            }
            html.cell(Self.reason, row.record.drain.reason)
            html.cell(Self.since) { $0.time(row.record.drain.since) }
            let services: [String] = Set(row.instances.compactMap(\.indexedService)).sortedIgnoringCase()
            html.cell(Self.services) { html in
                let limit: Int = HostList.Host.maxServices
                html.tags(Array(services.prefix(limit)), hasMore: services.count > limit)
            }
            if let namespaceParameter { html.cell(Self.namespace, namespaceParameter) }
            guard pageRequest.mayWrite else { return }
            html.cell(Self.action) { html in
                guard let link = undrainLink(row) else { return }
                html.add(.a, .class("button"), .href(link), .init(.ariaLabel, "Undrain \(name)"), text: "Undrain…")
            }
        }
    }

    /// Returns nil if the user's token cannot end the drain here.
    private func undrainLink(_ row: Row) -> Link? {
        switch (row.record.target, ScopedAccess.current) {
        case (.host(let host), nil): pageRequest.link(.undrain, ["host": host.text], in: row.namespace)
        case (.instance(let id), nil): pageRequest.link(.undrain, ["instance": id], in: row.namespace)
        case (.instance(let id), let access?) where row.instances.contains(where: access.scope.includes):
            Link(.change, ["id": id, "to": InstanceChange.undrain.parameter])
        default: nil
        }
    }
}
