import HTTPServer
import RegistryStore

/// Blocking queries.
extension ChangeIndex {
    /// The current response to a query.
    private struct QueryResult {
        var response: HTTPResponse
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
    func respond(
        _ request: ConsulRequest, _ topics: () -> [Topic], by evaluate: () throws(APIError) -> HTTPResponse
    ) async throws(APIError) -> HTTPResponse {
        let query = hash(request.cacheKey)
        // After a change, many clients tend to return with the same blocking query, so they share the response.
        var result = try stableResult(query, topics, evaluate, isShared: request.wait != nil)
        if let wait = request.wait, wait.index == result.number {
            guard let slot = waitingSlot(for: request.namespace) else { throw tooManyBlockingQueries }
            defer { withExtendedLifetime(slot) {} }
            // Add jitter so that clients that started together do not all return together.
            let deadline = ContinuousClock.now + wait.time + wait.time * Double.random(in: 0...0.0625)
            while result.number == wait.index, !Task.isCancelled, .now < deadline {
                // Release the body while blocked: there may be many waiters with large responses.
                result.response = HTTPResponse(status: .ok)
                guard await self.wait(for: result.topics, after: result.revision, until: deadline) else {
                    throw tooManyBlockingQueries
                }
                result = try stableResult(query, topics, evaluate, isShared: true)
            }
        }
        var response = result.response
        response.headers[.consulIndex] = "\(result.number)"
        response.headers[.knownLeader] = "true"
        response.headers[.lastContact] = "0"
        return response
    }

    /// Runs a hash-based query, which blocks while `?hash=` equals the hash that `evaluate` returns, and sets
    /// `X-Consul-ContentHash`. An error, such as 404 for a service that was removed, ends the wait.
    func respond(
        _ request: ConsulRequest, hashing topics: [Topic],
        by evaluate: () throws(APIError) -> (response: HTTPResponse, hash: String)
    ) async throws(APIError) -> HTTPResponse {
        let result = try evaluate()
        var response = result.response
        response.headers[.contentHash] = result.hash
        return response
    }

    private var tooManyBlockingQueries: APIError {
        APIError(
            .tooManyRequests, "Too many blocking queries",
            detail: "the limit is \(maxWaiting) per node; retry later or use another node", retryAfterSeconds: 5)
    }

    /// The maximum number of evaluations when topics keep changing meanwhile. The last result may be slightly stale,
    /// and a client that returns with its index gets an immediate response.
    private static let maxEvaluations = 4

    /// Evaluates a query, and repeats that if its topics changed during the evaluation. If `isShared`, the response is
    /// taken from or added to `SharedResponses`.
    private func stableResult(
        _ query: UInt64, _ topics: () -> [Topic], _ evaluate: () throws(APIError) -> HTTPResponse, isShared: Bool
    ) throws(APIError) -> QueryResult {
        var evaluations = 0
        while true {
            follow()
            let parts = topics()
            let revision = revision(of: parts)
            if isShared, let known = sharedResponse(to: query, at: revision) {
                return QueryResult(response: known.response, number: known.number, topics: parts, revision: revision)
            }
            let response = try evaluate()
            follow()
            evaluations += 1
            let number = number(
                of: response, to: query, dependingOn: parts, unchangedSince: revision, isShared: isShared)
            guard number != nil || evaluations == Self.maxEvaluations else { continue }
            return QueryResult(response: response, number: number ?? revision, topics: parts, revision: revision)
        }
    }

    /// Waits until a topic changes or the deadline passes. Returns false if there are too many blocking queries.
    private func wait(for topics: [Topic], after revision: Int64, until deadline: ContinuousClock.Instant) async -> Bool
    {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask { await self.wait(for: topics, after: revision) }
            group.addTask {
                try? await Task.sleep(until: deadline)
                return true
            }
            defer { group.cancelAll() }
            return await group.next() ?? true
        }
    }
}

extension HTTPResponse {
    /// Makes an entry's `ModifyIndex` the `X-Consul-Index` of a response for that one entry. Use it in the closure that
    /// `ChangeIndex.respond` evaluates.
    func withIndex(_ modifyIndex: Int64) -> HTTPResponse {
        var response = self
        response.headers[.consulIndex] = "\(modifyIndex)"
        return response
    }
}
