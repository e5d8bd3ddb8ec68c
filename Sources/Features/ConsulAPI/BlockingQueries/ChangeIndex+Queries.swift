import Basics
import HTTPServer
import RegistryStore

/// Blocking queries.
extension ChangeIndex {
    /// Runs a query. It blocks until the response changes or the wait time expires, unless the response has changed
    /// after `?index=`. See `IndexStatus` for indexes that this node cannot verify.
    ///
    /// - Parameter topics: Returns the topics that the response currently depends on. It is called before each
    ///   evaluation.
    func respond(
        _ request: ConsulRequest, _ topics: () -> [Topic], by evaluate: () throws(APIError) -> HTTPResponse
    ) async throws(APIError) -> HTTPResponse {
        // After a change, many clients tend to return with the same blocking query, so they share the response.
        var result = try stableResult(request, topics, evaluate, isShared: request.wait != nil || request.isCached)
        var isCacheHit = result.isShared
        if let wait = request.wait, case var status = status(of: wait.index, result), status != .outdated {
            guard let slot = waitingSlot(for: request.namespace) else { throw tooManyBlockingQueries }
            defer { withExtendedLifetime(slot) {} }
            let deadline = Self.deadline(after: wait.time)
            var limit = Self.limit(status, result, deadline)
            while !Task.isCancelled, .now < limit {
                // Release the body while blocked: there may be many waiters with large responses.
                result.value.response = HTTPResponse(status: .ok)
                let previous = result.value.version
                try await self.wait(for: result.topics, after: result.value.state, until: limit)
                result = try stableResult(request, topics, evaluate, isShared: true)
                let hasChanged = result.value.version != previous
                if hasChanged { isCacheHit = false }
                if status == .future, registry.isMirror {
                    // The client may come from a node that is ahead, and then knows the changes up to its index.
                    status = self.status(of: wait.index, result)
                    let catchUp = hasChanged ? min(limit, .now + Self.catchUpTime) : limit
                    limit = status == .future ? catchUp : Self.limit(status, result, deadline)
                } else if hasChanged {
                    break
                }
            }
        }
        var response = result.value.response
        response.headers[.consulIndex] = "\(result.value.version.number)"
        response.headers[.knownLeader] = "true"
        response.headers[.lastContact] = "0"
        if request.isCached, isCacheHit {
            // A cached response is used only while it is current, so it has no age.
            response.headers[.cacheResult] = "HIT"
            response.headers[.age] = "0"
        }
        return response
    }

    /// Runs a hash-based query, which blocks while `?hash=` equals the hash that `evaluate` returns, and sets
    /// `X-Consul-ContentHash`. An error, such as 404 for a service that was removed, ends the wait.
    func respond(
        _ request: ConsulRequest, hashing topics: [Topic],
        by evaluate: () throws(APIError) -> (response: HTTPResponse, hash: String)
    ) async throws(APIError) -> HTTPResponse {
        let deadline = Self.deadline(after: request.waitTime)
        var slot: TenantShare.Slot?
        defer { withExtendedLifetime(slot) {} }
        while true {
            follow()
            let state = state(of: topics)
            let result = try evaluate()
            guard result.hash == request.value("hash"), !Task.isCancelled, .now < deadline else {
                var response = result.response
                response.headers[.contentHash] = result.hash
                return response
            }
            slot = slot ?? waitingSlot(for: request.namespace)
            guard slot != nil else { throw tooManyBlockingQueries }
            try await wait(for: topics, after: state, until: deadline)
        }
    }

    // MARK: Waiting

    /// How long a mirror may take to reach a client's index after the response has changed.
    private static let catchUpTime: Duration = .milliseconds(250)

    /// Adds up to 1/16 of jitter, so that clients that started together do not all return together.
    private static func deadline(after time: Duration) -> ContinuousClock.Instant {
        .now + time + time * Double.random(in: 0...0.0625)
    }

    private static func limit(
        _ status: IndexStatus, _ result: QueryResult, _ deadline: ContinuousClock.Instant
    ) -> ContinuousClock.Instant {
        status.hold(age: .now - result.value.version.since).map { min(deadline, .now + $0) } ?? deadline
    }

    private func status(of index: Int64, _ result: QueryResult) -> IndexStatus {
        IndexStatus(
            of: index, number: result.value.version.number, changedAt: result.value.changedAt, in: registry,
            sharesRevisions: sharesRevisions)
    }

    private var tooManyBlockingQueries: APIError {
        APIError(
            .tooManyRequests, "Too many blocking queries",
            detail: "the limit is \(maxWaiting) per node; retry later or use another node", retryAfterSeconds: 5)
    }

    /// Waits until a topic changes or the deadline passes.
    private func wait(
        for topics: [Topic], after state: TopicState, until deadline: ContinuousClock.Instant
    ) async throws(APIError) {
        let wasAdmitted = await withTaskGroup(of: Bool.self) { group in
            group.addTask { await self.wait(for: topics, after: state) }
            group.addTask {
                try? await ContinuousClock().sleepInSteps(until: deadline)
                return true
            }
            defer { group.cancelAll() }
            return await group.next() ?? true
        }
        if !wasAdmitted { throw tooManyBlockingQueries }
    }

    // MARK: Evaluating

    private struct QueryResult {
        var value: IndexedResponse
        let topics: [Topic]
        /// Whether the response was taken from `SharedResponses`.
        let isShared: Bool
    }

    /// The maximum number of evaluations when topics keep changing meanwhile. The last result may be slightly stale,
    /// and a client that returns with its index gets an immediate response.
    private static let maxEvaluations = 4

    /// Evaluates a query, and repeats that if its topics changed during the evaluation. If `isShared`, the response is
    /// taken from or added to `SharedResponses`.
    private func stableResult(
        _ request: ConsulRequest, _ topics: () -> [Topic], _ evaluate: () throws(APIError) -> HTTPResponse,
        isShared: Bool
    ) throws(APIError) -> QueryResult {
        let query = hash(request.cacheKey)
        var evaluations = 0
        while true {
            follow()
            let parts = topics()
            let state = state(of: parts)
            if isShared, let known = sharedResponse(to: query, at: state) {
                return QueryResult(value: known, topics: parts, isShared: true)
            }
            let response = try evaluate()
            follow()
            evaluations += 1
            var value = indexed(response, to: request, parts, state)
            let isStable = publish(&value, to: query, dependingOn: parts, isShared: isShared)
            if isStable || evaluations == Self.maxEvaluations {
                return QueryResult(value: value, topics: parts, isShared: false)
            }
        }
    }

    /// Determines when a response last changed, and its digest.
    private func indexed(
        _ response: HTTPResponse, to request: ConsulRequest, _ topics: [Topic], _ state: TopicState
    ) -> IndexedResponse {
        let modifyIndex = response.headers[.consulIndex].flatMap { Int64($0) }
        var changedAt = modifyIndex ?? state.index
        var isExact = modifyIndex != nil
        if case .keys(let tenant, let folder)? = topics.first, request.has("recurse") || request.has("keys"),
            modifyIndex != nil || response.status == .notFound
        {
            // The list shows its own last write. Deletions are known only for the whole folder, and it may lack those
            // that came after `state`.
            changedAt = max(modifyIndex ?? 0, min(self.state(of: [.deletedKeys(tenant, folder)]).index, state.index))
            isExact = false
        }
        let catalogTopics = topics.filter { if case .catalog = $0 { true } else { false } }
        // The response counts as changed whenever this index moves, even if its body is the same.
        var dataIndex = catalogTopics.isEmpty ? 0 : self.state(of: catalogTopics).index
        // A client may have seen a key on another node that was created and deleted between two queries on this one.
        if case .keys(_, let name)? = topics.first, name.elementsEqual(request.name.utf8) { dataIndex = changedAt }
        let digest = hash([Array("\(response.status.code) \(modifyIndex ?? 0) \(dataIndex)".utf8), response.bytes])
        return IndexedResponse(
            response: response, state: state, changedAt: changedAt, isExact: isExact,
            version: ResponseVersion(digest: digest, number: max(1, changedAt), since: .now))
    }
}

extension HTTPResponse {
    /// Reports the `ModifyIndex` of the key in a response, or the greatest one in a list of keys. Use it in the closure
    /// that `ChangeIndex.respond` evaluates. The `X-Consul-Index` of a single key is exactly this index.
    func withIndex(_ modifyIndex: Int64) -> HTTPResponse {
        var response = self
        response.headers[.consulIndex] = "\(modifyIndex)"
        return response
    }
}
