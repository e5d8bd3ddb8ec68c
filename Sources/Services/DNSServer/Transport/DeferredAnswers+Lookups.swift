import DNSClient
import DNSWire

/// Fetches the records of external targets. It keeps whole responses, because even a negative one may have CNAMEs that
/// lead to another route.
extension DeferredAnswers {
    private enum Event {
        case finished(ExternalQuestion, ForwardOutcome)
        case waitedForDownServers, waitedForAll
    }

    /// The maximum number of external lookups in one round. Further ones count as failed, so that composing terminates.
    private static let maxLookups: Int = 64
    /// How long a name that already has records waits for servers that are known to be down.
    private static let waitForDownServers: Duration = .milliseconds(100)
    /// How long it waits for any server. This is below the shortest timeout that a resolv.conf file can set.
    private static let waitForAll: Duration = .milliseconds(900)

    /// Resolves external targets concurrently. Once the name has records, slow lookups get a stale response or fail, so
    /// that one instance's host does not delay its whole service. They continue, and the cache gets their results.
    ///
    /// - Parameter query: The client's query. Its DO and CD bits are passed on, so that it can validate the result.
    func answers(to missing: MissingAnswers, for query: ParsedQuery) async -> [ExternalQuestion: ExternalAnswer] {
        var answers: [ExternalQuestion: ExternalAnswer] = Self.failures(of: missing.questions)
        var pending: [ExternalQuestion: ForwardRequest] = Self.requests(for: missing.questions, query: query)
        guard !pending.isEmpty else { return answers }
        let (events, sink) = AsyncStream.makeStream(of: Event.self)
        for (question, request) in pending {
            forwarder.forward(request, to: question.stubZone) { sink.yield(.finished(question, $0)) }
        }
        let timer: Task<Void, any Error>? =
            missing.isOptional || pending.count > 1 ? Task { try await Self.reportTime(to: sink) } : nil
        defer { timer?.cancel() }
        var hasRecords: Bool = missing.isOptional
        var overdue: Set<ExternalQuestion> = []
        for await event in events {
            switch event {
            case .finished(let question, let outcome):
                let answer: ExternalAnswer = ExternalAnswer(outcome, maxTTL: ExternalAnswer.maxTargetTTL)
                (answers[question], pending[question]) = (answer, nil)
                if answer.rcode == .noError { hasRecords = true }
            case .waitedForDownServers:
                overdue = Set(pending.filter { forwarder.isDown($0.value, to: $0.key.stubZone) }.keys)
            case .waitedForAll: overdue = Set(pending.keys)
            }
            if pending.isEmpty || hasRecords && overdue.isSuperset(of: pending.keys) { break }
        }
        for (question, request) in pending where question.stubZone == nil {
            guard let stale: ForwardOutcome = forwarder.fallbackAnswer(request) else { continue }
            answers[question] = ExternalAnswer(stale, maxTTL: ExternalAnswer.maxTargetTTL)
        }
        return answers
    }

    /// Waits for all lookups, and includes the server that gave each response.
    package func tracedAnswers(to questions: Set<ExternalQuestion>) async -> [ExternalQuestion: ExternalAnswer] {
        await withTaskGroup(of: (ExternalQuestion, ExternalAnswer).self) { group in
            for (question, request) in Self.requests(for: questions, query: nil) {
                group.addTask {
                    let (outcome, server) = await self.forwarder.trace(request, to: question.stubZone)
                    return (question, ExternalAnswer(outcome, server: server, maxTTL: ExternalAnswer.maxTargetTTL))
                }
            }
            return await group.reduce(into: Self.failures(of: questions)) { $0[$1.0] = $1.1 }
        }
    }

    private static func reportTime(to sink: AsyncStream<Event>.Continuation) async throws {
        try await Task.sleep(for: waitForDownServers)
        sink.yield(.waitedForDownServers)
        try await Task.sleep(for: waitForAll - waitForDownServers)
        sink.yield(.waitedForAll)
    }

    private static func failures(of questions: Set<ExternalQuestion>) -> [ExternalQuestion: ExternalAnswer] {
        questions.reduce(into: [:]) { $0[$1] = ExternalAnswer(rcode: .servFail) }
    }

    private static func requests(
        for questions: Set<ExternalQuestion>, query: ParsedQuery?
    ) -> [ExternalQuestion: ForwardRequest] {
        questions.prefix(maxLookups).reduce(into: [:]) { requests, question in
            guard let name = try? DomainName(wire: question.name) else { return }
            requests[question] = ForwardRequest(
                lookup: name, type: question.type, dnssecOK: query?.dnssecOK ?? false,
                checkingDisabled: query?.checkingDisabled ?? false)
        }
    }
}
