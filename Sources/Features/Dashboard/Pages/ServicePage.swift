import HTTPServer
import JSON
import RegistryStore

/// The instances of one service.
struct ServicePage {
    let pageRequest: PageRequest
    let service: String
    let filter: ListFilter
    let order: ListOrder
    /// The DNS names that resolve to all of the service's instances.
    let names: [String]
    let policy: RoutingPolicy?
    let list: InstanceList
    let part: ListPage
    let instances: [InstanceViewModel]

    private static let id = Column("Instance", "id", sortedBy: .id)
    private static let endpoint = Column("Endpoint", "endpoint", sortedBy: .endpoint)
    private static let status = Column("Status", "state", sortedBy: .status)
    private static let lease = Column("Lease", "lease")
    private static let tags = Column("Tags", "tags")
    private static let source = Column("Source", "source", sortedBy: .source)
    private static let names = Column("DNS name", "names")
    private static let metadata = Column("Metadata", "metadata")

    func write(into html: inout HTMLWriter) {
        let namespaceParameter = pageRequest.namespaceParameter(pageRequest.namespace)
        html.add(.div, .class("title")) { html in
            html.add(.h1, text: service)
            if list.total > 0 { html.health(list.health) }
            let matching = filter.isEmpty ? "" : "\(grouped(list.matching.count)) of "
            html.add(.span, .class("hint"), text: matching + counted(list.total, "instance"))
            if pageRequest.mayWrite {
                html.add(
                    .a, .class("button"), .href(Link(.register, ["service": service])), text: "Add an instance")
            }
        }
        html.add(.p, .class("names")) { html in
            html.add(.span, .class("hint"), text: names.isEmpty ? "This service does not resolve." : "Resolves as ")
            for name in names { html.name(name, pageRequest) }
        }
        if let policy { html.policy(policy) }
        let address = ListAddress(.service, [("name", service), ("ns", namespaceParameter)])
        FilterForm(
            pageRequest: pageRequest, address: address.adding(order.query), filter: filter, choices: list.choices,
            namespaces: nil
        ).write(into: &html)
        guard list.total > 0 else {
            html.add(.p, .class("empty"), text: "This service has no registered instances.")
            return
        }
        guard !instances.isEmpty else {
            html.noMatches("No instance matches the filters.", clearing: address.adding(order.query))
            return
        }
        let columns = [
            Self.id, Self.endpoint, Self.status, Self.lease, Self.tags, Self.source, Self.names, Self.metadata,
        ]
        let filtered = address.adding(filter.query)
        html.table("Instances", columns, sorting: (order, filtered)) { html in
            for instance in instances { row(instance, &html) }
        }
        html.pages(part, filtered.adding(order.query))
    }

    private func row(_ instance: InstanceViewModel, _ html: inout HTMLWriter) {
        html.row(instance.id) { html in
            html.cell(Self.id) { html in
                let link = Link(
                    .instance, ["id": instance.id, "ns": pageRequest.namespaceParameter(pageRequest.namespace)])
                html.add(.a, .href(link), .init(.title, instance.id), text: instance.id)
            }
            html.cell(Self.endpoint) { html in
                html.add(.span, text: instance.endpoint)
                html.add(.span, .class("kind"), text: instance.endpointType)
            }
            html.cell(Self.status) { $0.status(of: instance.entry) }
            html.cell(Self.lease) { $0.lease(instance.lease) }
            html.cell(Self.tags) { $0.tags(instance.tags) }
            html.cell(Self.source) { html in
                html.text(instance.entry.sourceName)
                if !instance.nodes.isEmpty { html.add(.span, .class("kind"), text: instance.nodes) }
            }
            html.cell(Self.names) { html in
                if let name = instance.names.first {
                    html.name(name, pageRequest)
                    let others = instance.names.count - 1
                    if others > 0 { html.add(.span, .class("kind"), text: "and \(others) more") }
                } else {
                    html.add(
                        .span, .class("why"), .init(.title, instance.unresolvedReason), text: instance.unresolvedReason)
                }
            }
            html.cell(Self.metadata) { html in
                guard let metadata = instance.metadata else { return }
                let text = String(decoding: metadata.serialized(), as: UTF8.self)
                html.add(.code, .init(.title, text), text: text)
            }
        }
    }
}

extension HTMLWriter {
    /// Adds a DNS name that links to the Resolve page.
    mutating func name(_ name: String, _ pageRequest: PageRequest) {
        let link = Link(.resolve, ["name": name, "ns": pageRequest.namespaceParameter(pageRequest.namespace)])
        add(.a, .class("dns"), .href(link), .init(.title, "Resolve \(name)"), text: name)
    }

    /// Adds a lease's remaining time, which the script counts down.
    mutating func lease(_ lease: InstanceViewModel.Lease) {
        switch lease {
        case .none: add(.span, .class("hint"), text: "none")
        case .paused: add(.span, .class("hint"), text: "paused")
        case .running(let left, let length):
            add(
                .progress, .init(.max, "\(length)"), .init(.value, "\(min(left, length))"),
                .init(.dataLeft, "\(left)"), .init(.ariaLabel, "Lease remaining"))
            add(.span, .class("left"), text: Self.duration(left))
        }
    }

    /// Formats a duration in the same way as the script.
    static func duration(_ milliseconds: Int64) -> String {
        let seconds = (milliseconds + 999) / 1_000
        return switch seconds {
        case ..<120: "\(seconds) s"
        case ..<7_200: "\(seconds / 60) min"
        case ..<172_800: "\(seconds / 3_600) h"
        default: "\(seconds / 86_400) d"
        }
    }
}
