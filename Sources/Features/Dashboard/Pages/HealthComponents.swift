import APISupport
import Basics
import RegistryStore

/// The colour and symbol of a status. The raw value is the CSS class.
enum Tone: String, Sendable {
    case good, fair, bad, idle, maintenance

    /// Returns the tone of a status or state as an API names it.
    init(of status: String) {
        self =
            switch status.uppercased() {
            case "UP", "PASSING", "ALIVE", "CONNECTED", "HEALTHY": .good
            case "STARTING", "WARNING", "SUSPECT", "CONNECTING", "STALE", "DEGRADED": .fair
            case "OUT_OF_SERVICE", "LEFT", "UNKNOWN": .idle
            case "MAINTENANCE": .maintenance
            default: .bad
            }
    }
}

/// The components that show health. Each state has its own text, and maintenance also has its own symbol, so that
/// nothing depends on colour alone.
extension HTMLWriter {
    /// The longest output that a list shows without a click.
    private static let maxInlineOutputBytes: Int = 160

    /// Adds a status label.
    mutating func status(_ text: String, _ tone: Tone? = nil) {
        add(.span, .class("status \((tone ?? Tone(of: text)).rawValue)"), text: text)
    }

    /// Adds the health of a service or a host.
    mutating func health(_ health: ServiceHealth, withCause: Bool = false) {
        switch health.level {
        case .down: add(.strong, .class("down"), text: health.loss == nil ? "No healthy instances" : "Down")
        case .degraded: add(.span, .class("status fair degraded"), text: "\(grouped(health.unhealthy)) unhealthy")
        case .maintenance: break
        case .healthy: status("Healthy")
        }
        for (count, text) in [(health.drained, "drained"), (health.inMaintenance - health.drained, "in maintenance")] {
            if count > 0 { status("\(grouped(count)) \(text)", .maintenance) }
        }
        if health.warnings > 0 { status(counted(health.warnings, "warning"), .fair) }
        if withCause, let cause = health.cause { add(.span, .class("kind"), text: cause.text) }
        guard withCause, let loss = health.loss else { return }
        add(.span, .class("kind"), text: loss.reason)
        add(.span, .class("kind")) { html in
            html.text("since ")
            html.time(loss.since)
        }
    }

    /// Adds an instance's status, followed by each cause in full.
    mutating func status(_ status: StatusViewModel) {
        self.status(status.label, status.tone)
        for cause in status.causes { add(.div, .class("cause")) { $0.cause(cause) } }
        if let move = status.move { add(.div, .class("cause moved"), text: "Checks \(move)") }
    }

    private mutating func cause(_ cause: StatusCause) {
        add(.span, text: cause.text)
        if cause.output.utf8.count > Self.maxInlineOutputBytes {
            add(.details) { html in
                html.add(.summary, text: "Output")
                html.add(.code, text: cause.output)
            }
        } else if !cause.output.isEmpty {
            text(" ")
            add(.code, text: cause.output)
        }
        guard !cause.context.isEmpty || cause.since > 0 else { return }
        add(.span, .class("kind")) { html in
            html.text(cause.context)
            guard cause.since > 0 else { return }
            html.text(cause.context.isEmpty ? "since " : ", since ")
            html.time(cause.since)
        }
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
                            html.status(result.state.rawValue)
                            if result.isPending { html.add(.span, .class("kind"), text: "has not passed yet") }
                        }
                        html.cell(since) { if result.since > 0 { $0.time(result.since) } }
                        html.cell(output) { if !result.output.isEmpty { $0.add(.code, text: result.output) } }
                    }
                }
            }
        }
    }

    /// Adds a service's routing policy.
    mutating func policy(_ policy: RoutingPolicy) {
        var options: [String] = []
        if !policy.failoverSites.isEmpty {
            options.append("fail over to the site " + policy.failoverSites.joined(separator: " or else "))
        }
        if let percent = policy.failOpenPercent { options.append("fail open below \(percent)% healthy") }
        if policy.failover { options.append("fail over by priority") }
        if policy.prefersLocal { options.append("prefer the client's zone") }
        if let percent = policy.minLocalPercent { options.append("look further below \(percent)% healthy") }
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
