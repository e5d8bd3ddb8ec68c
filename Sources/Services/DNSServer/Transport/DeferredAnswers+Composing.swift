import DNSWire
import Synchronization

/// Responses that combine this server's records with those of other servers.
extension DeferredAnswers {
    /// The maximum number of rounds of external lookups for one response.
    package static let maxRounds = 9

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

    /// Composes the response with the external answers that are known so far.
    private func composeAgain(
        _ query: DeferredQuery, _ known: [ExternalQuestion: ExternalAnswer]
    ) async -> EngineBox.Outcome {
        @Sendable func compose(with engine: EngineBox) -> EngineBox.Outcome {
            run(engine) { $0.answer(query.bytes, externals: known, transport: query.transport, client: query.client) }
        }
        func submit(to queue: SlowQueryQueue, _ lane: SlowQueryQueue.Lane) async -> EngineBox.Outcome {
            await withCheckedContinuation { continuation in
                queue.submit(lane) { engine in
                    let outcome = engine.map(compose) ?? .response(self.failure(.servFail, nil, query))
                    continuation.resume(returning: outcome)
                }
            }
        }
        if let lane = query.slowLane { return await submit(to: slowQueries, lane) }
        let outcome = engine.withLock { engine in
            defer { engine.flush(to: slowQueries.totals) }
            return compose(with: engine)
        }
        guard case .deferred(.sign(let priority)) = outcome else { return outcome }
        return await submit(to: signingQueries, .init(priority: priority))
    }
}
