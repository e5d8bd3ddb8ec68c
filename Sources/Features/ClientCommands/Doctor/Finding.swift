import Basics
import CommandSupport
import JSON

/// The result of one step of `regdns doctor`.
struct Finding: Sendable {
    enum Step: String {
        case nsswitch = "nsswitch.conf"
        case resolvConf = "resolv.conf"
        case resolved = "systemd-resolved"
        case dnsPort = "dns-port"
        case server, upstreams, getaddrinfo, name
    }

    enum Status: String {
        case ok, skipped, warning, failed
    }

    let step: Step
    var status: Status
    var detail: String
    let remedy: String?

    init(_ step: Step, _ status: Status, _ detail: String, remedy: String? = nil) {
        (self.step, self.status, self.detail, self.remedy) = (step, status, detail, remedy)
    }

    /// Returns the command's JSON output.
    static func report(_ findings: [Finding]) -> JSONValue {
        .object([("ok", .bool(!findings.contains { $0.status == .failed })), ("steps", .array(findings.map(\.json)))])
    }

    private var json: JSONValue {
        .object([
            ("step", .string(step.rawValue)), ("status", .string(status.rawValue)), ("detail", .string(detail)),
            ("remedy", remedy.map { .string($0) } ?? .null),
        ])
    }

    /// Unlike a table's rows, these lines are never cut to the terminal's width.
    func lines(on screen: Screen) -> [String] {
        func padded(_ text: String, _ width: Int) -> String { text + String(repeating: " ", count: width - text.count) }
        let tones: [Status: Screen.Tone] = [.skipped: .faint, .warning: .suspect, .failed: .down]
        let (statusWidth, stepWidth) = (Status.warning.rawValue.count + 2, Step.resolved.rawValue.count + 2)
        let head: String =
            screen.show(padded(status.rawValue, statusWidth), tones[status]) + padded(step.rawValue, stepWidth)
        let fix: String? = remedy.map { padded("", statusWidth + stepWidth) + "Fix: " + PlainText.oneLine($0) }
        return [head + PlainText.oneLine(detail), fix].compactMap { $0 }
    }
}
