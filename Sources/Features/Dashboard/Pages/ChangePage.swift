import RegistryStore

/// A change to an instance, as the `to` parameter of a link or a form requests it.
enum InstanceChange: Equatable, Sendable {
    /// Sets the owner's status.
    case status(String)
    case drain, undrain, undrainHost, deregister

    init(_ parameter: String) {
        self = [.drain, .undrain, .undrainHost, .deregister].first { $0.parameter == parameter } ?? .status(parameter)
    }

    var parameter: String {
        switch self {
        case .status(let status): status
        case .drain: "drain"
        case .undrain: "undrain"
        case .undrainHost: "undrain-host"
        case .deregister: "gone"
        }
    }

    /// The text of the button.
    var label: String {
        switch self {
        case .status(let status): "Set to \(status)"
        case .drain: "Drain"
        case .undrain: "Undrain"
        case .undrainHost: "Undrain host"
        case .deregister: "Deregister"
        }
    }
}

extension InstanceViewModel {
    func allows(_ change: InstanceChange) -> Bool {
        let drain = entry.health?.drain
        let hasOwnDrain = drain != nil && drain?.host == nil
        return switch change {
        case .status(let status): statuses.contains(status)
        case .drain: !hasOwnDrain
        case .undrain: hasOwnDrain
        case .undrainHost: drain?.host != nil
        case .deregister: canBeDeregistered
        }
    }
}

/// Asks the user to confirm a change to an instance, and explains its effect.
struct ChangePage {
    let pageRequest: PageRequest
    let instance: InstanceViewModel
    let change: InstanceChange

    var title: String {
        switch change {
        case .status(let status): "Set this instance to \(status)?"
        case .undrainHost: "Undrain the host \(instance.entry.health?.drain?.host ?? "")?"
        case .drain, .undrain, .deregister: "\(change.label) this instance?"
        }
    }

    private var effect: String {
        switch change {
        case .status("UP") where instance.entry.health != nil:
            "regdns will include the instance in DNS responses while it is neither critical nor drained."
        case .status("UP"): "regdns will include the instance in DNS responses."
        case .status: "regdns will omit the instance from DNS responses until its status is UP again."
        case .drain:
            "regdns will omit the instance from DNS responses until you undrain it, even if it registers again."
        case .undrain: "The instance will resolve again if it is UP, its checks pass and its host is not drained."
        case .undrainHost: "This ends the drain for every instance on the host, except those drained individually."
        case .deregister:
            "The instance stops resolving immediately. If its process is still running, it may register again."
        }
    }

    func write(into html: inout HTMLWriter) {
        html.add(.h1, text: title)
        html.affectedNamespace(pageRequest)
        html.add(.dl, .class("facts")) { html in
            html.property("Service") { $0.text(instance.service) }
            html.property("Instance") { $0.text(instance.id) }
            html.property("Endpoint") { $0.text(instance.endpoint) }
            html.property("Status") { $0.status(instance.displayStatus) }
        }
        html.add(.p, text: effect)
        html.form(pageRequest.link(.change), pageRequest) { html in
            html.hidden("id", instance.id)
            html.hidden("to", change.parameter)
            if change == .drain { html.drainReasonField() }
            html.add(.div, .class("actions")) { html in
                html.add(.button, .class(change == .deregister ? "main danger" : "main"), text: change.label)
                html.add(.a, .class("button"), .href(pageRequest.link(.instance, ["id": instance.id])), text: "Cancel")
            }
        }
    }
}
