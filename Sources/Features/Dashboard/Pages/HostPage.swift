import RegistryStore

/// The instances on one host, and its drain.
struct HostPage {
    let pageRequest: PageRequest
    let host: ServiceHost
    let drain: Drain?
    let table: InstanceTable

    func write(into html: inout HTMLWriter) {
        html.add(.p, .class("path")) { html in
            html.add(.a, .href(Link(.hosts, ["ns": pageRequest.selectedNamespace])), text: "Hosts")
        }
        html.add(.div, .class("title")) { html in
            html.add(.h1, text: host.text)
            if drain == nil, table.list.total > 0 { html.health(table.list.health) }
            html.add(.span, .class("hint"), text: table.countText)
            if pageRequest.mayDrainHosts { html.hostButton(host, isDrained: drain != nil, pageRequest) }
        }
        if let drain {
            html.add(.p, .class("drained"), .init(.role, "status")) { html in
                html.status("Drained", .maintenance)
                html.text(" since ")
                html.time(drain.since)
                if !drain.reason.isEmpty { html.text(": " + drain.reason) }
            }
        } else if pageRequest["done"] == "undrained" {
            html.add(.p, .class("done"), .init(.role, "status"), text: "Drain removed.")
        }
        table.write(into: &html, ifEmpty: "This host has no registered instances.")
    }
}

extension HTMLWriter {
    /// Adds the link to the page that confirms draining a host, or ending its drain.
    mutating func hostButton(_ host: ServiceHost, isDrained: Bool, _ pageRequest: PageRequest) {
        let link: Link = pageRequest.link(isDrained ? .undrain : .drain, ["host": host.text])
        add(.a, .class("button"), .href(link), text: isDrained ? "Undrain host…" : "Drain host…")
    }
}

extension Link {
    /// Returns the link to a host's page.
    static func host(_ host: ServiceHost, in namespace: Namespace, _ pageRequest: PageRequest) -> Link {
        Link(.host, ["address": host.folded.text, "ns": pageRequest.namespaceParameter(namespace)])
    }
}
