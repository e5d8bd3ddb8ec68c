import HTTPServer
import RegistryStore

/// Blocking queries.
extension ChangeIndex {
    /// The current response to a query.
    private struct QueryResult {
        var answer: HTTPResponse
        /// The `X-Consul-Index`, which clients send back as `?index=`.
        let number: Int64
        /// The topics that the response depends on. `revision` is when they last changed.
        let topics: [Topic]
        let revision: Int64
    }

    /// Runs a query. It responds immediately unless `?index=` is the current index; then it blocks until the response
    /// changes or the wait time expires.
    ///
    /// - Parameter topics: Returns the topics that the response currently depends on. It is called before each
    ///   evaluation.
    func answer(
        _ request: ConsulRequest, _ topics: () -> [Topic], by look: () throws(APIError) -> HTTPResponse
    ) async throws(APIError) -> HTTPResponse {
        let question = hash(request.question)
        // After a change, many clients tend to return with the same blocking query, so they share the response.
        var news = try settled(question, topics, look, isShared: request.wait != nil)
        if let wait = request.wait, wait.index == news.number {
            guard let slot = waitingSlot(for: request.namespace) else { throw tooManyBlockingQueries }
            defer { withExtendedLifetime(slot) {} }
            // Add jitter so that clients that started together do not all return together.
            let end = ContinuousClock.now + wait.time + wait.time * Double.random(in: 0...0.0625)
            while news.number == wait.index, !Task.isCancelled, .now < end {
                // Release the body while blocked: there may be many waiters with large responses.
                news.answer = HTTPResponse(status: .ok)
                guard await self.wait(for: news.topics, after: news.revision, until: end) else {
                    throw tooManyBlockingQueries
                }
                news = try settled(question, topics, look, isShared: true)
            }
        }
        var answer = news.answer
        answer.headers[.consulIndex] = "\(news.number)"
        answer.headers[.knownLeader] = "true"
        answer.headers[.lastContact] = "0"
        return answer
    }

    private var tooManyBlockingQueries: APIError {
        APIError(
            .tooManyRequests, "Too many blocking queries",
            detail: "the limit is \(waitingMax) per node; retry later or use another node", retryAfterSeconds: 5)
    }

    /// The maximum number of evaluations when topics keep changing meanwhile. The last result may be slightly stale,
    /// and a client that returns with its index gets an immediate response.
    private static let maxEvaluations = 4

    private func settled(
        _ question: UInt64, _ topics: () -> [Topic], _ look: () throws(APIError) -> HTTPResponse, isShared: Bool
    ) throws(APIError) -> QueryResult {
        var looks = 0
        while true {
            follow()
            let parts = topics()
            let revision = revision(of: parts)
            if isShared, let known = sharedAnswer(to: question, at: revision) {
                return QueryResult(answer: known.answer, number: known.number, topics: parts, revision: revision)
            }
            let answer = try look()
            follow()
            looks += 1
            let number = number(
                of: answer, to: question, madeOf: parts, unchangedSince: revision, isShared: isShared)
            guard number != nil || looks == Self.maxEvaluations else { continue }
            return QueryResult(answer: answer, number: number ?? revision, topics: parts, revision: revision)
        }
    }

    /// Returns false if there are too many blocking queries.
    private func wait(for topics: [Topic], after revision: Int64, until end: ContinuousClock.Instant) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask { await self.wait(for: topics, after: revision) }
            group.addTask {
                try? await Task.sleep(until: end)
                return true
            }
            defer { group.cancelAll() }
            return await group.next() ?? true
        }
    }
}
