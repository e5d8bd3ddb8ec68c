import APISupport
import RegistryStore

/// The hosts that have instances.
struct HostsPage {
    let pageRequest: PageRequest
    let search: String
    let order: ListOrder
    let list: HostList
    /// The namespaces suggested to an operator.
    let namespaces: [String]
    /// Returns the drain of a host, if it has one.
    let drain: (HostList.Host) -> Drain?

    private static let host = Column("Host", "endpoint", sortedBy: .name)
    private static let health = Column("Health", "verdict", sortedBy: .health)
    private static let instances = Column("Instances", "count", sortedBy: .instances)
    private static let services = Column("Services", "services")
    private static let namespace = Column("Namespace", "space", sortedBy: .namespace)

    func write(into html: inout HTMLWriter) {
        html.add(.div, .class("title")) { html in
            html.add(.h1, text: "Hosts")
            let matching: String = search.isEmpty ? "" : "\(grouped(list.matching.count)) of "
            html.add(.span, .class("hint"), text: matching + counted(list.total, "host"))
        }
        html.searchForm(
            ListAddress(.hosts, order.query), pageRequest, placeholder: "Address or service", namespaces: namespaces)
        let address = ListAddress(.hosts, [("ns", pageRequest.selectedNamespace)])
        guard list.total > 0 else {
            html.add(.p, .class("empty"), text: "No instance with an address is registered.")
            return
        }
        guard !list.matching.isEmpty else {
            html.noMatches("No host matches the search.", clearing: address.adding(order.query))
            return
        }
        let part = ListPage(list.matching.count, page: pageRequest.page)
        let filtered: ListAddress = address.adding([("q", search)])
        var columns: [Column] = [Self.host, Self.health, Self.instances, Self.services]
        if pageRequest.visibility == .all { columns.append(Self.namespace) }
        html.table("Hosts", columns, sorting: (order, filtered)) { html in
            for host in list.rows(part, order) { row(host, &html) }
        }
        html.pages(part, filtered.adding(order.query))
    }

    private func row(_ host: HostList.Host, _ html: inout HTMLWriter) {
        html.row("\(host.namespace.tenant)/\(host.address.text)") { html in
            html.cell(Self.host) { html in
                html.add(.a, .href(.host(host.address, in: host.namespace, pageRequest)), text: host.address.text)
            }
            html.cell(Self.health) { html in
                if let drain = drain(host) {
                    html.status("Drained", .maintenance)
                    html.add(.span, .class("kind"), text: StatusCause(drain).text)
                } else {
                    html.health(host.health, withCause: true)
                }
            }
            html.cell(Self.instances, grouped(host.health.total))
            html.cell(Self.services) { $0.tags(host.services, hasMore: host.hasMoreServices) }
            if let namespace = pageRequest.namespaceParameter(host.namespace) { html.cell(Self.namespace, namespace) }
        }
    }
}
