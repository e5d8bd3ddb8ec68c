import DNSServer
import RegistryStore

/// The one status that pages show for an instance: whether DNS returns it, and otherwise what keeps it out.
struct StatusViewModel: Sendable {
    /// The raw value is the sort order, so that what needs attention comes first.
    enum Kind: Int, Sendable {
        case checkFailed, failingOpen, unresolvable, notUp, pending, maintenance, drained, warning, standby, returned
        /// The instance is healthy, and its namespace has no DNS domain.
        case healthy

        /// - Parameter routing: Nil if the namespace has no domain.
        init(_ entry: Entry, _ routing: InstanceRouting?) {
            let health: InstanceHealth? = entry.health
            switch routing {
            case .returned: self = health?.state == .warning ? .warning : .returned
            case .failingOpen: self = .failingOpen
            case .standby where entry.isHealthy, .failedOver where entry.isHealthy: self = .standby
            case _ where entry.isHealthy: self = routing == nil ? .healthy : .unresolvable
            case _ where health?.drain != nil: self = .drained
            case _ where health?.state == .maintenance: self = .maintenance
            case _ where !entry.isUpByOwner: self = .notUp
            default:
                let hasRun: Bool = health?.results.contains { !$0.state.isHealthy && !$0.isAwaitingResult } ?? true
                self = hasRun ? .checkFailed : .pending
            }
        }
    }

    let label: String
    let tone: Tone
    /// The decisive cause comes first. The others would still apply without it.
    let causes: [StatusCause]
    /// See `InstanceHealth.moveDescription`.
    let move: String?

    /// - Parameter unresolvedReason: The API's reason why the instance does not resolve; empty if it resolves.
    init(_ entry: Entry, _ routing: InstanceRouting?, unresolvedReason: String) {
        // The API has looked the instance's names up, which the routing of a whole service omits.
        let routing: InstanceRouting? = routing == .returned && !unresolvedReason.isEmpty ? .omitted : routing
        let (kind, ownerStatus): (Kind, String) = (Kind(entry, routing), entry.ownerStatus)
        var causes: [StatusCause] = entry.health?.causes ?? []
        if case .standby(let priority, let active) = routing {
            let cause = StatusCause(text: "failover prefers priority \(active) to its priority \(priority)")
            causes.insert(cause, at: kind == .standby ? 0 : causes.count)
        } else if case .failedOver(let site) = routing, kind == .standby {
            causes.insert(StatusCause(text: "the service has failed over to the site \(site)"), at: 0)
        } else if kind == .unresolvable {
            causes.insert(StatusCause(text: unresolvedReason), at: 0)
        } else if kind == .notUp {
            causes.insert(StatusCause(text: "only instances with the status UP resolve"), at: 0)
        } else if kind == .drained, !entry.isUpByOwner {
            causes.append(StatusCause(text: "its own status is \(ownerStatus)"))
        }
        (label, tone) =
            switch kind {
            case .checkFailed: ("Check failed", .bad)
            case .failingOpen: ("In DNS, failing open", .fair)
            case .unresolvable: ("Not in DNS", .bad)
            case .notUp: (ownerStatus, Tone(of: ownerStatus))
            case .pending: ("Waiting for a check", .fair)
            case .maintenance: ("In maintenance", .maintenance)
            case .drained: ("Drained", .maintenance)
            case .warning: ("In DNS, with a warning", .fair)
            case .standby: ("Standby", .idle)
            case .returned: (entry.host == ServiceHost.none ? "In DNS, as TXT only" : "In DNS", .good)
            case .healthy: ("Healthy", .good)
            }
        self.causes = causes
        move = entry.health?.moveDescription
    }
}
