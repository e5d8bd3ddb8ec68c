import Basics
import HTTPServer
import JSON
import RegistryStore

/// An instance's details and actions.
struct InstancePage {
    let pageRequest: PageRequest
    let instance: InstanceViewModel
    /// Confirmation messages, by the value of the `done` query parameter.
    private static let done = [
        "registered": "Instance registered.", "changed": "Status updated.",
    ]

    func write(into html: inout HTMLWriter) {
        let space = pageRequest.shown(instance.entry.namespace)
        html.add(.p, .class("path")) { html in
            let link = Link(.service, ["name": instance.service, "ns": space])
            html.add(.a, .href(link), text: instance.service)
        }
        html.add(.div, .class("title")) { html in
            html.add(.h1, text: instance.id)
            html.status(instance.status)
        }
        if let done = Self.done[pageRequest["done"]] {
            html.add(.p, .class("done"), .init(.role, "status"), text: done)
        }
        html.add(.dl, .class("facts")) { html in properties(&html) }
        if pageRequest.mayWrite { actions(&html) }
    }

    private func properties(_ html: inout HTMLWriter) {
        html.property("Endpoint") { html in
            html.text(instance.endpoint)
            html.add(.span, .class("kind"), text: instance.endpointType)
        }
        html.property("DNS names") { html in
            if instance.names.isEmpty {
                html.add(.span, .class("why"), text: "Does not resolve: " + instance.unresolvedReason)
            }
            html.add(.ul) { html in
                for name in instance.names { html.add(.li) { $0.name(name, pageRequest) } }
            }
        }
        html.property("Lease") { html in
            html.lease(instance.lease)
            if case .runs(_, let length) = instance.lease {
                html.add(.span, .class("kind"), text: "of \(HTMLWriter.left(length))")
            }
        }
        if !instance.lastHeartbeat.isEmpty {
            html.property("Last heartbeat") { html in
                let time = CivilTime.unixMilliseconds(rfc3339: instance.lastHeartbeat)
                if let time { html.time(time) } else { html.text(instance.lastHeartbeat) }
            }
        }
        html.property("Registered") { $0.time(instance.entry.registeredAt) }
        if !instance.tags.isEmpty { html.property("Tags") { $0.tags(instance.tags) } }
        html.property("Source") { $0.text(instance.entry.sourceName) }
        html.property("Node") { $0.text(instance.nodes.isEmpty ? "all" : instance.nodes) }
        for (name, value) in instance.additions {
            let text = value.stringValue ?? String(decoding: value.serialized(), as: UTF8.self)
            html.property(Self.titles[name] ?? name) { $0.text(text) }
        }
        if let metadata = instance.metadata {
            html.property("Metadata") { $0.add(.code, text: String(decoding: metadata.serialized(), as: UTF8.self)) }
        }
        html.property("etcd key") { $0.add(.a, .href(.key(instance.entry.key, pageRequest)), text: instance.key) }
    }

    private static let titles = [
        "priority": "Priority", "weight": "Weight", "text": "TXT record", "ttl_answer": "DNS TTL (seconds)",
    ]

    private func actions(_ html: inout HTMLWriter) {
        html.add(.div, .class("actions")) { html in
            for status in instance.statuses where !status.isExactly(instance.status) {
                let link = Link(.change, ["id": instance.id, "to": status])
                html.add(.a, .class("button"), .href(link), text: "Set to \(status)…")
            }
            if instance.canBeDeregistered {
                let link = Link(.change, ["id": instance.id, "to": ChangePage.deregistration])
                html.add(.a, .class("button danger"), .href(link), text: "Deregister…")
            }
        }
        if let editHint = instance.editHint { html.add(.p, .class("hint"), text: editHint) }
    }
}

extension HTMLWriter {
    /// Adds a term and its description to a `<dl>`.
    mutating func property(_ title: String, _ content: (inout HTMLWriter) -> Void) {
        add(.div) { html in
            html.add(.dt, text: title)
            html.add(.dd, content: content)
        }
    }
}

/// Asks the user to confirm a change to an instance, and explains its effect.
struct ChangePage {
    /// The value of the `to` parameter that requests deregistration.
    static let deregistration = "gone"

    let pageRequest: PageRequest
    let instance: InstanceViewModel
    let requestedChange: String

    private var isDeregistration: Bool { requestedChange == Self.deregistration }

    /// Whether the instance allows this change.
    var isPossible: Bool { isDeregistration ? instance.canBeDeregistered : instance.statuses.contains(requestedChange) }

    var title: String { isDeregistration ? "Deregister this instance?" : "Set this instance to \(requestedChange)?" }

    private var effect: String {
        if isDeregistration {
            return "The instance stops resolving immediately. If its process is still running, it may register again."
        }
        if requestedChange == "UP" { return "regdns will include the instance in DNS responses." }
        return "regdns will omit the instance from DNS responses until its status is UP again."
    }

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: title)
        html.add(.dl, .class("facts")) { html in
            html.property("Service") { $0.text(instance.service) }
            html.property("Instance") { $0.text(instance.id) }
            html.property("Endpoint") { $0.text(instance.endpoint) }
            html.property("Status") { $0.status(instance.status) }
        }
        html.add(.p, text: effect)
        html.form(Link(.change), pageRequest, .class("actions")) { html in
            html.hidden("id", instance.id)
            html.hidden("to", requestedChange)
            html.add(
                .button, .class(isDeregistration ? "main danger" : "main"),
                text: isDeregistration ? "Deregister" : "Set to \(requestedChange)")
            html.add(.a, .class("button"), .href(Link(.instance, ["id": instance.id])), text: "Cancel")
        }
    }
}

/// The page for an instance that does not exist.
struct InstanceNotFoundPage {
    let id: String

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: id)
        html.add(.p, .class("empty"), text: "Instance not found. It may have expired or been deregistered.")
        html.add(.p) { $0.add(.a, .href(Link(.changes)), text: "View recent changes") }
    }
}
