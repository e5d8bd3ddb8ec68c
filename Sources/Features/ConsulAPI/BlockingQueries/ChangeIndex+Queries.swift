import APISupport
import Basics
import HTTPServer
import RegistryStore

/// Blocking queries.
extension ChangeIndex {
    /// Runs a query. It blocks until the response changes or the wait time expires, unless the response has changed
    /// after `?index=`. See `IndexStatus` for indexes that this node cannot verify.
    ///
    /// - Parameters:
    ///   - topics: Returns the topics that the response currently depends on. It is called before each evaluation.
    ///   - items: Estimates how many entries a read of the catalog examines. Only those reads are always cached.
    func respond(
        _ request: ConsulRequest, _ topics: () -> [Topic], items: (() -> Int)? = nil,
        by evaluate: () throws(APIError) -> HTTPResponse
    ) async throws(APIError) -> HTTPResponse {
        // After a change, many clients tend to return with the same blocking query, so they share the response.
        let key: ResponseKey? = items != nil || request.wait != nil || request.isCached ? request.cacheKey : nil
        var result = try await stableResult(request, key, topics, items, evaluate)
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
                try await waitOrThrow(for: result.topics, after: result.value.state, until: limit)
                result = try await stableResult(request, key, topics, items, evaluate)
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
        return Self.completed(result.value, to: request, isCacheHit: isCacheHit)
    }

    /// Returns the cached response to a read of the catalog, if it needs neither waiting nor a busy lock.
    func cachedResponse(to request: ConsulRequest) -> HTTPResponse? {
        guard request.wait == nil, !request.has("near"), !registry.isMirror || !request.has("consistent"),
            let known = cache.item(for: request.cacheKey, mayWait: false).flatMap(QueryResult.init)
        else { return nil }
        return Self.completed(known.value, to: request, isCacheHit: true)
    }

    private static func completed(_ value: IndexedResponse, to request: ConsulRequest, isCacheHit: Bool) -> HTTPResponse
    {
        var response = value.response
        response.headers[.consulIndex] = String(value.version.number)
        response.headers.append(.knownLeader, "true")
        response.headers.append(.lastContact, "0")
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
            try await waitOrThrow(for: TopicList(topics), after: state, until: deadline)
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
        // Each node has its own indexes for peer sites.
        if result.topics.topics.first?.site != nil, index > result.value.version.number { return .unverified }
        return IndexStatus(
            of: index, number: result.value.version.number, changedAt: result.value.changedAt, in: registry,
            sharesRevisions: sharesRevisions)
    }

    private var tooManyBlockingQueries: APIError {
        APIError(
            .tooManyRequests, "Too many blocking queries",
            detail: "the limit is \(maxWaiting) per node; retry later, use another node, or raise --memory-limit",
            retryAfterSeconds: 5)
    }

    /// Waits until a topic changes or the deadline passes.
    private func waitOrThrow(
        for topics: TopicList, after state: TopicState, until deadline: ContinuousClock.Instant
    ) async throws(APIError) {
        guard await wait(for: topics, after: state, until: deadline) else { throw tooManyBlockingQueries }
    }

    // MARK: Evaluating

    fileprivate struct QueryResult {
        var value: IndexedResponse
        let topics: TopicList
        /// Whether the response was taken from the cache.
        var isShared: Bool = false
    }

    /// A cached response's attachment, which has an empty body.
    fileprivate final class Attachment: Sendable {
        let result: QueryResult

        init(_ result: QueryResult) {
            var result: QueryResult = result
            (result.value.response, result.isShared) = (HTTPResponse(status: .ok), true)
            self.result = result
        }
    }

    /// The maximum number of evaluations when topics keep changing meanwhile. The last result may be slightly stale,
    /// and a client that returns with its index gets an immediate response.
    private static let maxEvaluations = 4

    /// Evaluates a query, and repeats that if its topics changed during the evaluation.
    ///
    /// - Parameter key: Nil if the response is not cached.
    private func stableResult(
        _ request: ConsulRequest, _ key: ResponseKey?, _ topics: () -> [Topic], _ items: (() -> Int)?,
        _ evaluate: () throws(APIError) -> HTTPResponse
    ) async throws(APIError) -> QueryResult {
        // A cached response must not wait for a thread.
        if let known = currentResult(for: key) { return known }
        let count: Int = items?() ?? itemCount(of: topics(), for: request)
        return try await request.evaluate(items: count) { () throws(APIError) in
            try evaluateUntilStable(request, key, topics, evaluate)
        }
    }

    private func currentResult(for key: ResponseKey?) -> QueryResult? {
        guard let key else { return nil }
        let item: ResponseCache.Item? = cache.item(for: key, mayWait: true) { item in
            follow()
            return QueryResult(item).map { state(of: $0.topics) == $0.value.state } ?? false
        }
        return item.flatMap(QueryResult.init)
    }

    /// Estimates how many entries a query of keys, sessions or members examines.
    private func itemCount(of topics: [Topic], for request: ConsulRequest) -> Int {
        switch topics.first {
        case .keys? where !KeyValues.isListing(request), .members?, nil: 0
        default: registry.entryCount(of: request.namespace)
        }
    }

    private func evaluateUntilStable(
        _ request: ConsulRequest, _ key: ResponseKey?, _ topics: () -> [Topic],
        _ evaluate: () throws(APIError) -> HTTPResponse
    ) throws(APIError) -> QueryResult {
        let query: UInt64 = hash([request.queryKey.bytes])
        var evaluations = 0
        while true {
            if let known = currentResult(for: key) { return known }
            let sources: ResponseSources? = key.map { _ in cache.makeSources() }
            follow()
            let parts = topics()
            let list = TopicList(parts)
            let state = state(of: list)
            let response = try evaluate()
            follow()
            evaluations += 1
            var result = QueryResult(value: indexed(response, to: request, parts, state), topics: list)
            guard publish(&result.value, to: query, dependingOn: list) else {
                if evaluations == Self.maxEvaluations { return result }
                continue
            }
            guard let key, var sources else { return result }
            for topic in parts { topic.add(to: &sources) }
            sources.add(holding: parts.count * MemoryLayout<Topic>.stride)
            result.value.response = key.encoded(response)
            cache.insert(result.value.response, for: key, builtFrom: sources, attachment: Attachment(result))
            return result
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
        let catalogTopics = topics.filter(\.isCatalog)
        // The response counts as changed whenever this index moves, even if its body is the same.
        var dataIndex = catalogTopics.isEmpty ? 0 : self.state(of: catalogTopics).index
        // A client may have seen a key on another node that was created and deleted between two queries on this one.
        if case .keys(_, let name)? = topics.first, name.elementsEqual(LongKey.storedName(request.name.utf8)) {
            dataIndex = changedAt
        }
        let content = response.headers[.entityTag].map { Array($0.utf8) } ?? response.bytes
        let digest = hash([Array("\(response.status.code) \(modifyIndex ?? 0) \(dataIndex)".utf8), content])
        return IndexedResponse(
            response: response, state: state, changedAt: changedAt, isExact: isExact,
            version: ResponseVersion(digest: digest, number: max(1, changedAt), since: .now))
    }
}

extension ChangeIndex.QueryResult {
    fileprivate init?(_ item: ResponseCache.Item) {
        guard let attachment = item.attachment as? ChangeIndex.Attachment else { return nil }
        self = attachment.result
        value.response = item.response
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
