import DNSServer
import RegistryStore

/// The instances of one service: which of them DNS returns, and why it omits the others.
struct ServicePage {
    let pageRequest: PageRequest
    let service: String
    /// The DNS names that resolve to all of the service's instances.
    let names: [String]
    let policy: RoutingPolicy?
    let routing: ServiceRouting
    let policyState: PolicyState
    let loss: DownService?
    let table: InstanceTable
    let changes: ChangeList
    /// Nil if lookups are not recorded.
    let clients: ClientList?

    func write(into html: inout HTMLWriter) {
        html.add(.div, .class("title")) { html in
            html.add(.h1, text: service)
            if table.list.total > 0 { html.health(table.list.health) }
            if let loss { html.health(ServiceSummary(loss).health) }
            html.add(.span, .class("hint"), text: table.countText)
            let namespaceParameter: String? = pageRequest.namespaceParameter(pageRequest.namespace)
            html.add(.a, .href(Link(.changes, ["service": service, "ns": namespaceParameter])), text: "Changes")
            if pageRequest.mayWrite {
                let link: Link = pageRequest.link(.register, ["service": service])
                html.add(.a, .class("button"), .href(link), text: "Add an instance")
            }
        }
        html.add(.p, .class("names")) { html in
            html.add(.strong, text: summary)
            if !names.isEmpty { html.add(.span, .class("hint"), text: " for ") }
            for name in names { html.name(name, pageRequest) }
        }
        if let loss { write(loss, into: &html) }
        if let policy { html.policy(policy) }
        for warning in policyState.warnings { html.add(.p, .class("gap"), text: "Warning: \(warning).") }
        table.write(into: &html, ifEmpty: "This service has no registered instances.")
        clients?.write(into: &html)
        html.add(.aside, .class("history"), .init(.ariaLabel, "Recent changes")) { html in
            html.add(.h2, text: "Recent changes")
            changes.writeFeed(ofOneService: true, into: &html)
        }
    }

    private func write(_ loss: DownService, into html: inout HTMLWriter) {
        html.add(.p, .class("policy")) { html in
            html.text("Down since ")
            html.time(loss.since)
            html.text(": \(loss.reason). Its endpoint was \(loss.endpoint).")
        }
        html.add(.p, .class("policy hint")) { html in
            html.text("The service stays listed for 24 hours, until it returns, or until you remove it with ")
            html.add(.code, text: "regdns delete")
            html.text(".")
        }
    }

    private var summary: String {
        if let site = policyState.failoverSite { return "DNS returns the instances of the site \(site)" }
        guard let returned = routing.returned else { return "This service does not resolve." }
        let total: Int = table.list.total
        if names.isEmpty, returned > 0 {
            return "The service has no DNS name of its own. Other names return \(grouped(returned)) of "
                + counted(total, "instance")
        }
        if policy?.prefersLocal == true, table.zones != nil, returned > 1 {
            return "DNS returns the nearest of \(counted(returned, "instance"))"
        }
        if let limit = policy?.maxAnswers, limit < returned {
            return "DNS returns \(grouped(returned)) of \(counted(total, "instance")), \(limit) at a time,"
        }
        return switch returned {
        case 0: "DNS returns no instance"
        case total where total == 1: "DNS returns the only instance"
        case total: "DNS returns all \(counted(total, "instance"))"
        default: "DNS returns \(grouped(returned)) of \(counted(total, "instance"))"
        }
    }
}
