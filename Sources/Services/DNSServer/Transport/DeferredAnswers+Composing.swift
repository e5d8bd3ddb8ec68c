package import DNSWire
import Synchronization

/// Responses that combine this server's records with those of other servers.
extension DeferredAnswers {
    /// The maximum number of rounds of external lookups for one response.
    package static let maxRounds = 9
    /// The maximum number of external lookups in one round.
    private static let maxLookups = 64

    /// Resolves external targets until the response is complete.
    func compose(_ job: Job) async -> [UInt8] {
        let query = job.query
        var known: [ExternalQuestion: ExternalAnswer] = [:]
        if let forwarded = job.forwarded {
            known[ExternalQuestion(name: query.name, type: query.parsed.qtype)] = forwarded
        } else if case .external(let missing) = query.deferral {
            known = await answers(to: missing, for: query.parsed)
        }
        for round in 1...Self.maxRounds {
            let outcome = await composeAgain(query, known)
            guard case .deferred(let deferral) = outcome else { return outcome.bytes }
            // Any other deferral means that the name's route has changed meanwhile.
            guard case .external(let missing) = deferral, round < Self.maxRounds else { break }
            known.merge(await answers(to: missing, for: query.parsed)) { $1 }
        }
        return failure(.servFail, nil, query)
    }

    /// Resolves external targets concurrently. Those beyond `maxLookups` count as failed, so that composing terminates.
    ///
    /// - Parameter query: The client's query. Its DO and CD bits are passed on, so that it can validate the result.
    package func answers(to questions: Set<ExternalQuestion>, for query: ParsedQuery? = nil) async -> [ExternalQuestion:
        ExternalAnswer]
    {
        var answers = await withTaskGroup(of: (ExternalQuestion, ExternalAnswer).self) { group in
            for question in questions.prefix(Self.maxLookups) {
                group.addTask { (question, await self.lookup(question, for: query)) }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
        for question in questions where answers[question] == nil {
            answers[question] = ExternalAnswer(rcode: .servFail)
        }
        return answers
    }

    /// Fetches the whole response, because even a negative one may have CNAMEs that lead to another route.
    private func lookup(_ question: ExternalQuestion, for query: ParsedQuery?) async -> ExternalAnswer {
        guard let name = try? DomainName(wire: question.name) else { return ExternalAnswer(rcode: .servFail) }
        let request = ForwardRequest(
            lookup: name, type: question.type, dnssecOK: query?.dnssecOK ?? false,
            checkingDisabled: query?.checkingDisabled ?? false)
        let (outcome, server) = await forwarder.trace(request, to: question.stubZone)
        return ExternalAnswer(outcome, server: server, maxTTL: ExternalAnswer.maxTargetTTL)
    }

    /// Composes the response with the external answers that are known so far.
    private func composeAgain(
        _ query: DeferredQuery, _ known: [ExternalQuestion: ExternalAnswer]
    ) async -> EngineBox.Outcome {
        @Sendable func compose(with engine: EngineBox) -> EngineBox.Outcome {
            run(engine) { $0.answer(query.bytes, externals: known, transport: query.transport, client: query.client) }
        }
        func submit(to queue: SlowQueryQueue, _ priority: SlowQueryQueue.Priority) async -> EngineBox.Outcome {
            await withCheckedContinuation { continuation in
                queue.submit(priority) { engine in
                    let outcome = engine.map(compose) ?? .response(self.failure(.servFail, nil, query))
                    continuation.resume(returning: outcome)
                }
            }
        }
        if let priority = query.slowPriority { return await submit(to: slowQueries, priority) }
        let outcome = engine.withLock { engine in
            defer { engine.flush(to: slowQueries.totals) }
            return compose(with: engine)
        }
        guard case .deferred(.sign(let priority)) = outcome else { return outcome }
        return await submit(to: signingQueries, priority)
    }
}
