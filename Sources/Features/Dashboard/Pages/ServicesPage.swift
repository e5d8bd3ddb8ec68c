import APISupport
import FeatureAPI
import HTTPServer
import JSON
import RegistryStore

/// The home page: server status, all services and recent changes.
struct ServicesPage {
    let pageRequest: PageRequest
    let filter: ListFilter
    let order: ListOrder
    let list: ServiceList
    /// The namespaces suggested to an operator.
    let namespaces: [String]
    let changes: ChangeList
    let traffic: [QueryRate.Traffic]
    /// The cluster members from the API; nil if the user may not see them. The same applies to `sources`.
    let members: [JSONValue]?
    let sources: [JSONValue]?
    let hasExternalStore: Bool

    private static let name = Column("Service", "name", sortedBy: .name)
    private static let health = Column("Health", "health", sortedBy: .health)
    private static let instances = Column("Instances", "count", sortedBy: .instances)
    private static let tags = Column("Tags", "words")
    private static let source = Column("Source", "source", sortedBy: .source)
    private static let namespace = Column("Namespace", "space", sortedBy: .namespace)

    /// This list without its filter and order.
    private var address: ListAddress { ListAddress(.services, [("ns", pageRequest.selectedNamespace)]) }

    func write(into html: inout HTMLWriter) {
        tiles(&html)
        html.add(.div, .class("split")) { html in
            html.add(.section, .init(.ariaLabel, "Services")) { html in
                html.add(.div, .class("title")) { html in
                    html.add(.h1, text: "Services")
                    let matchCount = filter.isEmpty ? "" : "\(grouped(list.matchCount)) of "
                    html.add(.span, .class("hint"), text: matchCount + counted(list.totals.services, "service"))
                    if pageRequest.mayWrite {
                        let link = Link(.register, ["ns": pageRequest.selectedNamespace])
                        html.add(.a, .class("button"), .href(link), text: "Register an instance")
                    }
                }
                FilterForm(
                    pageRequest: pageRequest, address: ListAddress(.services, order.query), filter: filter,
                    choices: list.choices,
                    namespaces: pageRequest.visibility == .all ? namespaces : nil
                ).write(into: &html)
                if list.totals.services == 0 { gettingStarted(&html) } else { table(&html) }
            }
            html.add(.aside, .init(.ariaLabel, "Recent changes")) { html in
                html.add(.h2) { $0.add(.a, .href(Link(.changes)), text: "Recent changes") }
                changes.writeFeed(ofOneService: false, into: &html)
            }
        }
    }

    /// Explains how to register the first service.
    private func gettingStarted(_ html: inout HTMLWriter) {
        let server = "\(pageRequest.call.claimsHTTPS ? "https" : "http")://\(pageRequest.call.authority)"
        let options = "--server \(server)" + (pageRequest.isSignedIn ? " --token TOKEN" : "")
        html.add(.div, .class("start")) { html in
            let isOneNamespace = pageRequest.visibility == .all && !pageRequest.untrimmed("ns").isEmpty
            html.add(.h2, text: isOneNamespace ? "No services in this namespace" : "No services yet")
            let isOwn: Bool = pageRequest.mayWrite && !isOneNamespace
            let how = isOwn ? "from the command line" : "with the token of a namespace"
            html.add(.p, text: "Register an instance \(how), and it appears here:")
            html.add(.pre) { $0.add(.code, text: "regdns add web 10.0.0.7:8080 --lease never \(options)") }
            html.add(
                .p, .class("hint"),
                text: "Services can also register through the HTTP API or with a Consul, Eureka or etcd client, and "
                    + "regdns can discover them from Docker, Kubernetes and files.")
        }
    }

    private func table(_ html: inout HTMLWriter) {
        guard list.matchCount > 0 else {
            html.noMatches("No service matches the filters.", clearing: address.adding(order.query))
            return
        }
        let part = ListPage(list.matchCount, page: pageRequest.page)
        let filtered = address.adding(filter.query)
        var columns = [Self.name, Self.health, Self.instances, Self.tags, Self.source]
        if pageRequest.visibility == .all { columns.append(Self.namespace) }
        html.table("Services", columns, sorting: (order, filtered)) { html in
            for service in list.rows(part, order) { row(service, &html) }
        }
        html.pages(part, filtered.adding(order.query))
    }

    private func row(_ service: ServiceSummary, _ html: inout HTMLWriter) {
        let namespaceParameter = pageRequest.namespaceParameter(service.namespace)
        let key = Attribute(.dataKey, "\(service.namespace.tenant)/\(service.name)")
        html.add(.tr, key, service.health.level == .down ? .class("outage") : nil) { html in
            html.cell(Self.name) { html in
                html.add(
                    .a, .href(Link(.service, ["name": service.name, "ns": namespaceParameter])), text: service.name)
            }
            html.cell(Self.health) { html in
                html.health(service.health, withCause: true)
            }
            html.cell(Self.instances, grouped(service.health.total))
            html.cell(Self.tags) { $0.tags(service.tags.sortedIgnoringCase(), hasMore: service.hasMoreTags) }
            html.cell(Self.source, service.sources.sorted().joined(separator: ", "))
            if let namespaceParameter { html.cell(Self.namespace, namespaceParameter) }
        }
    }

    private func tiles(_ html: inout HTMLWriter) {
        html.add(.div, .class("tiles")) { html in
            let notes = [
                (list.totals.unhealthy, "unhealthy"), (list.totals.drained, "drained"),
                (list.totals.inMaintenance - list.totals.drained, "in maintenance"),
            ]
            .filter { $0.0 > 0 }.map { "\(grouped($0.0)) \($0.1)" }
            let unhealthyLink = address.adding([("status", ListFilter.notUp)]).link
            let isEmpty = list.totals.services == 0
            html.tile(
                "Services", grouped(list.totals.services),
                note: isEmpty
                    ? "none yet" : list.totals.down == 0 ? "all available" : "\(grouped(list.totals.down)) down",
                isBad: list.totals.down > 0, to: list.totals.down == 0 ? nil : unhealthyLink)
            html.tile(
                "Instances", grouped(list.totals.instances),
                note: isEmpty
                    ? "none yet"
                    : list.totals.instances == 0
                        ? "none" : notes.isEmpty ? "all healthy" : notes.joined(separator: ", "),
                isBad: list.totals.unhealthy > 0,
                to: isEmpty
                    ? nil : Link(.instances, address.query + [("status", notes.isEmpty ? nil : ListFilter.notUp)]))
            if pageRequest.canSeeServerData {
                TrafficCharts(samples: traffic).write(into: &html)
                let alive = members?.count { $0.text("state") == "alive" } ?? 0
                let count = members?.count ?? 0
                html.tile(
                    "Nodes", count > 0 ? "\(count)" : hasExternalStore ? "–" : "1",
                    note: count == 0
                        ? (hasExternalStore ? "external store" : "standalone")
                        : alive == count ? "all alive" : "\(count - alive) not alive",
                    isBad: alive < count, to: Link(.cluster))
                let lost = sources?.count { $0.text("state") == "lost" } ?? 0
                html.tile(
                    "Sources", "\(sources?.count ?? 0)",
                    note: sources?.isEmpty ?? true
                        ? "none configured" : lost == 0 ? "all connected" : "\(lost) unreachable",
                    isBad: lost > 0, to: Link(.sources))
            }
        }
    }
}

extension HTMLWriter {
    /// Adds a summary tile with one prominent number.
    mutating func tile(_ title: String, _ value: String, note: String, isBad: Bool, to link: Link?) {
        add(.div, .class(isBad ? "tile bad" : "tile")) { html in
            html.add(.h2, text: title)
            html.add(.p, .class("figure"), text: value)
            html.add(.p, .class("note")) { html in
                if let link { html.add(.a, .href(link), text: note) } else { html.text(note) }
            }
        }
    }
}
