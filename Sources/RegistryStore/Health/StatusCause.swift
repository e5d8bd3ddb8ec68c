/// Why an instance has its status, split so that a page can show the decisive part first.
package struct StatusCause: Equatable, Sendable {
    /// What went wrong, on one line and never shortened: `503 Service Unavailable`.
    package var text: String
    /// Where it was observed: `HTTP GET http://10.0.0.7:80/healthz`.
    package var context: String
    /// The response body, or the further lines of a check's output.
    package var output: String
    /// In Unix milliseconds, or 0 if unknown.
    package var since: Int64

    package init(text: String, context: String = "", output: String = "", since: Int64 = 0) {
        self.text = text
        self.context = context
        self.output = output
        self.since = since
    }
}

extension StatusCause {
    /// How the output of a probe starts. The probe's target follows, and then the outcome.
    private static let probePrefixes: [String] = ["HTTP ", "TCP connect ", "gRPC check "]

    package init(_ result: CheckResult) {
        var (outcome, context): (Substring, String) = (result.output[...], "check \(result.id)")
        if Self.probePrefixes.contains(where: outcome.hasPrefix),
            let separator = outcome.prefix(while: { !$0.isNewline }).firstRange(of: ": ")
        {
            (outcome, context) = (outcome[separator.upperBound...], String(outcome[..<separator.lowerBound]))
        }
        let line: Substring = outcome.prefix { !$0.isNewline }
        let end: Range<Substring.Index> = line.firstRange(of: " Output: ") ?? line.endIndex..<line.endIndex
        let summary: Substring = outcome[..<end.lowerBound]
        let fallback: String = result.isPending ? "no result yet" : "no output"
        self.init(
            text: summary.isEmpty ? fallback : String(summary), context: context,
            output: String(outcome[end.upperBound...].drop(while: \.isNewline)), since: result.since)
    }

    package init(_ drain: Drain) {
        self.init(
            text: drain.reason.isEmpty ? "no reason given" : drain.reason,
            context: drain.host.map { "with the host \($0)" } ?? "", since: drain.since)
    }
}

extension CheckResult {
    /// Whether the check has neither run nor been reported yet.
    package var isAwaitingResult: Bool { isPending && output.isEmpty }
}

extension InstanceHealth {
    /// The drain, and then the checks that are not passing, worst first.
    package var causes: [StatusCause] {
        let results: [CheckResult] = results.filter { $0.state != .passing }.sorted { $0.state > $1.state }
        return (drain.map { [StatusCause($0)] } ?? []) + results.map(StatusCause.init)
    }

    /// Describes where the checks run and why, or nil if they are on their home.
    package var moveDescription: String? {
        home.map { "moved from their home \($0) to \(node)" + (moveReason.map { ", because \($0)" } ?? "") }
    }
}
