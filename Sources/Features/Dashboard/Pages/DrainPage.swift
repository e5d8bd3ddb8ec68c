import RegistryStore

/// Asks the user to confirm a drain or its end, and shows which services that affects.
struct DrainPage {
    /// The instances of one service that the drain is about.
    struct Effect {
        let service: String
        let affected: Int
        /// The service's healthy instances that the drain does not apply to.
        let othersHealthy: Int
    }

    let pageRequest: PageRequest
    let target: DrainRecord.Target
    /// The drain to end; nil if the page starts one.
    let drain: Drain?
    /// Those with the fewest other healthy instances come first.
    let effects: [Effect]

    private static let service = Column("Service", "name")
    private static let affected = Column("Instances", "count")
    private static let others = Column("Healthy elsewhere", "health")

    private var action: String { drain == nil ? "Drain" : "Undrain" }

    var title: String {
        switch target {
        case .host(let host): "\(action) the host \(host.text)?"
        case .instance(let id): "\(action) the instance \(id)?"
        }
    }

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: title)
        html.affectedNamespace(pageRequest)
        html.add(.p, .class("lead"), text: explanation)
        if let drain {
            html.add(.dl, .class("facts")) { html in
                html.property("Drained") { $0.time(drain.since) }
                html.property("Reason") { $0.text(StatusCause(drain).text) }
            }
        }
        let outages: [Effect] = drain == nil ? effects.filter { $0.othersHealthy == 0 } : []
        if !outages.isEmpty {
            let subject: String = outages.count == 1 ? outages[0].service : counted(outages.count, "service")
            html.add(.p, .class("error"), .init(.role, "alert"), text: "\(subject) will have no healthy instance.")
        }
        html.form(pageRequest.link(drain == nil ? .drain : .undrain), pageRequest) { html in
            let cancel: Link
            switch target {
            case .host(let host):
                html.hidden("host", host.text)
                cancel = .host(host, in: pageRequest.namespace, pageRequest)
            case .instance(let id):
                html.hidden("instance", id)
                cancel = pageRequest.link(.drains)
            }
            if drain == nil { html.drainReasonField() }
            html.add(.div, .class("actions")) { html in
                html.add(.button, .class(outages.isEmpty ? "main" : "main danger"), text: action)
                html.add(.a, .class("button"), .href(cancel), text: "Cancel")
            }
        }
        services(&html)
    }

    private var explanation: String {
        let instances: String = counted(effects.reduce(0) { $0 + $1.affected }, "instance")
        return switch target {
        case _ where drain == nil:
            "The host has \(instances). Until you undrain it, regdns omits every instance on it from DNS responses, "
                + "including those that register later."
        case .host:
            "The host has \(instances). Each will resolve again if it is UP, its checks pass and it has no drain of "
                + "its own."
        case .instance: "The instance will resolve again if it is UP, its checks pass and its host is not drained."
        }
    }

    private func services(_ html: inout HTMLWriter) {
        guard !effects.isEmpty else { return }
        html.add(.section, .class("checks")) { html in
            html.add(.h2, text: "Affected services")
            html.table("Affected services", [Self.service, Self.affected, Self.others]) { html in
                for effect in effects.prefix(ListPage.rows) {
                    html.row(effect.service) { html in
                        html.cell(Self.service) { html in
                            let link: Link = pageRequest.link(.service, ["name": effect.service])
                            html.add(.a, .href(link), text: effect.service)
                        }
                        html.cell(Self.affected, grouped(effect.affected))
                        html.cell(Self.others) { html in
                            let count: Int = effect.othersHealthy
                            html.status(count == 0 ? "none" : grouped(count), count == 0 ? .bad : .good)
                        }
                    }
                }
            }
            guard effects.count > ListPage.rows else { return }
            html.add(.p, .class("hint"), text: "and \(grouped(effects.count - ListPage.rows)) more")
        }
    }
}

extension HTMLWriter {
    /// Shows an operator which namespace a change applies to.
    mutating func affectedNamespace(_ pageRequest: PageRequest) {
        guard let name = pageRequest.namespaceParameter(pageRequest.namespace) else { return }
        add(.p, .class("hint"), text: "Namespace \(name)")
    }

    mutating func drainReasonField() {
        add(.div, .class("fields")) { html in
            html.add(.label) { html in
                html.add(.span, text: "Reason (optional)")
                html.add(.input, .init(.name, "reason"), .init(.maxlength, "\(Drain.maxReasonBytes)"))
            }
        }
    }
}
