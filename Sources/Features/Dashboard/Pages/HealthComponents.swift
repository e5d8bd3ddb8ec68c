import APISupport
import Basics
import RegistryStore

/// The components that show health. Each state has its own text, and maintenance also has its own symbol, so that
/// nothing depends on colour alone.
extension HTMLWriter {
    /// The most characters of a reason that a list shows. The instance page shows all of it.
    private static let maxReasonLength = 200

    /// Adds the health of a service.
    mutating func health(_ health: ServiceHealth) {
        switch health.level {
        case .down: add(.strong, .class("down"), text: "No healthy instances")
        case .degraded: add(.span, .class("status fair degraded"), text: "\(grouped(health.unhealthy)) unhealthy")
        case .maintenance: break
        case .healthy: add(.span, .class("status good"), text: "Healthy")
        }
        if health.inMaintenance > 0 {
            add(.span, .class("status maintenance"), text: "\(grouped(health.inMaintenance)) in maintenance")
        }
        if health.warnings > 0 { add(.span, .class("status fair"), text: counted(health.warnings, "warning")) }
    }

    mutating func healthState(_ state: HealthState) {
        if state == .maintenance {
            add(.span, .class("status maintenance"), text: state.rawValue)
        } else {
            status(state.rawValue)
        }
    }

    /// Adds an instance's status and, if it has checks or is drained, its health state and the reason.
    mutating func status(of entry: Entry) {
        status(entry.displayStatus)
        guard let health = entry.health else { return }
        healthState(health.state)
        reason(health.reason)
    }

    mutating func reason(_ reason: String) {
        guard !reason.isEmpty else { return }
        let text = reason.count > Self.maxReasonLength ? reason.prefix(Self.maxReasonLength) + "…" : reason
        add(.span, .class("kind reason"), .init(.title, text), text: text)
    }

    /// Adds a table with the latest transition of each check.
    mutating func checks(of health: InstanceHealth) {
        guard !health.results.isEmpty else { return }
        let (check, state) = (Column("Check", "check"), Column("State", "event"))
        let (since, output) = (Column("Since", "time"), Column("Output", "output"))
        add(.section, .class("checks")) { html in
            html.add(.h2, text: "Health checks")
            html.table("Health checks", [check, state, since, output]) { html in
                for result in health.results {
                    let definition = health.checks.first { $0.id == result.id }
                    html.row(result.id) { html in
                        html.cell(check) { html in
                            html.text(result.id)
                            html.add(.span, .class("kind"), text: definition?.summary ?? result.type)
                        }
                        html.cell(state) { html in
                            html.healthState(result.state)
                            if result.isPending { html.add(.span, .class("kind"), text: "has not passed yet") }
                        }
                        html.cell(since) { if result.since > 0 { $0.time(result.since) } }
                        html.cell(output) { if !result.output.isEmpty { $0.add(.code, text: result.output) } }
                    }
                }
            }
        }
    }

    /// Adds a service's routing policy, with its options in the order in which they apply.
    mutating func policy(_ policy: RoutingPolicy) {
        var options: [String] = []
        if let percent = policy.failOpenPercent { options.append("fail open below \(percent)% healthy") }
        if policy.failover { options.append("fail over by priority") }
        if policy.weighted { options.append("order by weight") }
        if let count = policy.maxAnswers { options.append("at most \(counted(count, "answer"))") }
        guard !options.isEmpty else { return }
        add(.p, .class("policy")) { html in
            html.add(.span, .class("hint"), text: "Routing policy: ")
            html.text(options.joined(separator: ", "))
        }
    }
}

extension HealthCheck {
    /// What the check probes and how often. It omits headers, which may hold credentials, and for a scoped token
    /// also the query.
    fileprivate var summary: String {
        guard isActive else { return "ttl \(DurationText.format(ttl))" }
        let path: String = ScopedAccess.current == nil ? path : String(path.prefix { $0 != "?" })
        let target = (host ?? "") + (port.map { ":\($0)" } ?? "") + (kind == .http || kind == .https ? path : "")
        return "\(kind.rawValue)\(target.isEmpty ? "" : " " + target), every \(DurationText.format(interval))"
    }
}
