import Basics
import DNSServer
import RegistryStore

/// Describes the health of the instances in an explanation, and whether their services are failing open.
struct HealthReasons {
    let view: DNSView
    let notes: AnswerNotes

    /// The number of characters shown of a check's output or a drain's reason.
    private static let maxTextLength = 256

    /// Returns why health keeps an entry out of the DNS, without the details that follow in their own sentences. Nil
    /// if it does not, or if the owner's status does so anyway.
    static func omission(of entry: Entry) -> String? {
        guard let health = entry.health, !health.state.isHealthy,
            entry.instance?.withHealth(nil).isAnswering != false
        else { return nil }
        if health.drain != nil { return "it is drained" }
        if health.state == .maintenance { return "it is in maintenance" }
        return health.allowsFailOpen ? "its health is critical" : "it is waiting for its first successful check"
    }

    /// Inserts each instance's health after the reason that is about it, and appends the fail-open state of their
    /// services.
    func adding(to reasons: [AnswerReason]) -> [AnswerReason] {
        var result: [AnswerReason] = []
        var services: [ServiceKey] = []
        for reason in reasons {
            result.append(reason)
            guard let entry = reason.entry else { continue }
            if reason.subject == .instance, !entry.isAnswered {
                let text = "\(notes.label(entry)) is included only because its service is failing open."
                result.append(AnswerReason(.policy, text, entry: entry))
            }
            if entry.isPreserved {
                let text = "The lease of \(notes.label(entry)) has expired, and this node preserves it."
                result.append(AnswerReason(.health, text, entry: entry))
            }
            result += sentences(about: entry).map { AnswerReason(.health, $0, entry: entry) }
            if let service = view.entryNames.service(of: entry), !services.contains(service) {
                services.append(service)
            }
        }
        return result + services.compactMap(failOpenReason)
    }

    private func sentences(about entry: Entry) -> [String] {
        guard let health = entry.health else { return [] }
        let label = notes.label(entry)
        var sentences = ["The health of \(label) is \(health.state.rawValue)."]
        if let drain = health.drain {
            let host = drain.host.map { " with its host \($0)" } ?? ""
            sentences.append("\(label) is drained\(host)\(Self.since(drain.since))\(Self.ending(drain.reason))")
        }
        if let home = health.home {
            let reason: String = health.moveReason.map { ", because \($0)" } ?? ""
            sentences.append("The checks of \(label) moved from their home \(home) to \(health.node)\(reason).")
        }
        return sentences
            + health.results.map { result in
                let state = result.isPending ? "has not passed yet" : "is \(result.state.rawValue)"
                let since = result.isPending ? "" : Self.since(result.since)
                return "Check \(result.id) of \(label) \(state)\(since)\(Self.ending(result.output))"
            }
    }

    private func failOpenReason(_ service: ServiceKey) -> AnswerReason? {
        guard let state = view.read({ $0.failOpenState(of: service) }), state.eligible > 0 else { return nil }
        let counts = "\(state.healthy) of \(state.eligible) eligible instances are healthy"
        if state.isBelowThreshold, !state.isOpen {
            return AnswerReason(
                .policy, "\(service.name) is not failing open: \(counts), but the preserved ones come first.")
        }
        let text =
            state.isOpen
            ? "\(service.name) is failing open: \(counts), fewer than \(state.percent) %. Failed checks are ignored, "
                + "but drains, the owner's status and pending checks still apply."
            : "\(service.name) is not failing open: \(counts), and the threshold is \(state.percent) %."
        return AnswerReason(.policy, text)
    }

    private static func since(_ unixMilliseconds: Int64) -> String {
        unixMilliseconds > 0 ? " (since \(CivilTime(unixMilliseconds: unixMilliseconds).rfc3339))" : ""
    }

    /// Ends a sentence with a text from a backend or an operator, shortened to one line.
    private static func ending(_ text: String) -> String {
        let line = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        guard !line.isEmpty else { return "." }
        return ": " + (line.count > maxTextLength ? line.prefix(maxTextLength) + "…" : line)
    }
}
