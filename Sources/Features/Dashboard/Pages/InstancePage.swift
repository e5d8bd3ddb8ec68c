import APISupport
import Basics
import HTTPServer
import JSON
import RegistryStore

/// An instance's details and actions.
struct InstancePage {
    let pageRequest: PageRequest
    let instance: InstanceViewModel
    let isHostDrained: Bool
    /// Confirmation messages, by the value of the `done` query parameter.
    private static let done = [
        "registered": "Instance registered.", "changed": "Status updated.", "drained": "Instance drained.",
        "undrained": "Drain removed.",
    ]

    func write(into html: inout HTMLWriter) {
        let namespaceParameter = pageRequest.namespaceParameter(instance.entry.namespace)
        html.add(.p, .class("path")) { html in
            let link = Link(.service, ["name": instance.service, "ns": namespaceParameter])
            html.add(.a, .href(link), text: instance.service)
        }
        html.add(.h1, text: instance.id)
        if let done = Self.done[pageRequest["done"]] {
            let replaced: String = pageRequest["replaced"]
            let note: String =
                replaced.isEmpty
                ? "" : " It replaced the instance of \(PlainText.quoted(replaced, limit: 64)) that had the same ID."
            html.add(.p, .class("done"), .init(.role, "status"), text: done + note)
        }
        html.add(.dl, .class("facts")) { html in properties(&html) }
        if let health = instance.entry.health { html.checks(of: health) }
        if pageRequest.mayWrite, ScopedAccess.current?.scope.includes(instance.entry) != false { actions(&html) }
    }

    private func properties(_ html: inout HTMLWriter) {
        html.property("Status") { $0.status(instance.displayStatus) }
        html.property("Endpoint") { $0.endpoint(of: instance, pageRequest) }
        html.property("Status in the APIs") { html in
            html.text(instance.status)
            if !instance.ownerStatus.isEmpty, instance.ownerStatus != instance.status {
                html.add(.span, .class("kind"), text: "registered as \(instance.ownerStatus)")
            }
        }
        if let health = instance.entry.health, !health.node.isEmpty, !health.results.isEmpty {
            html.property("Checked by") { $0.text(health.node) }
        }
        html.property("DNS names") { html in
            if instance.names.isEmpty {
                // The status already explains an instance that is not healthy.
                let reason: String = instance.entry.isHealthy ? ": " + instance.unresolvedReason : ""
                html.add(.span, .class("why"), text: "Does not resolve" + reason)
            }
            html.add(.ul) { html in
                for name in instance.names { html.add(.li) { $0.name(name, pageRequest) } }
            }
        }
        html.property("Lease") { html in
            html.lease(instance.lease)
            if case .running(_, let length) = instance.lease {
                html.add(.span, .class("kind"), text: "of \(HTMLWriter.duration(length))")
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
        for (name, value) in instance.optionalDNSFields {
            let text = value.stringValue ?? String(decoding: value.serialized(), as: UTF8.self)
            html.property(Self.titles[name] ?? name) { $0.text(text) }
        }
        if let metadata = instance.metadata {
            html.property("Metadata") { $0.add(.code, text: String(decoding: metadata.serialized(), as: UTF8.self)) }
        }
        html.property("etcd key") { $0.add(.a, .href(.key(instance.entry.key, pageRequest)), text: instance.key) }
    }

    private static let titles = [
        "priority": "Priority", "weight": "Weight", "locality": "Locality", "text": "TXT record",
        "ttl_answer": "DNS TTL (seconds)",
    ]

    private func actions(_ html: inout HTMLWriter) {
        html.add(.div, .class("actions")) { html in
            for status in instance.statuses where !status.isExactly(instance.ownerStatus) {
                button(.status(status), &html)
            }
            for change in [InstanceChange.drain, .undrain] where instance.allows(change) { button(change, &html) }
            if pageRequest.mayDrainHosts, let host = instance.entry.host, host != .none {
                html.hostButton(host, isDrained: isHostDrained, pageRequest)
            }
            if instance.allows(.deregister) { button(.deregister, &html) }
        }
        if let editHint = instance.editHint { html.add(.p, .class("hint"), text: editHint) }
    }

    private func button(_ change: InstanceChange, _ html: inout HTMLWriter) {
        let link: Link = pageRequest.link(.change, ["id": instance.id, "to": change.parameter])
        html.add(.a, .class(change == .deregister ? "button danger" : "button"), .href(link), text: change.label + "…")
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

/// The page for an instance that does not exist.
struct InstanceNotFoundPage {
    let id: String

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: id)
        html.add(.p, .class("empty"), text: "Instance not found. It may have expired or been deregistered.")
        html.add(.p) { $0.add(.a, .href(Link(.changes)), text: "View recent changes") }
    }
}
