import DNSClient
import DNSWire

/// Queries that another server answers. Every cache miss takes this path, so it uses no task.
extension DeferredAnswers {
    /// What to do with a query whose name is not ours.
    package enum ForwardDecision {
        /// The result needs no query to another server.
        case respond(ForwardOutcome)
        /// Query the servers of this stub zone, or those that the forwarder selects.
        case forward(StubZone?)
    }

    /// Forwards a query that is in flight, and responds to it.
    func forward(_ query: DeferredQuery) {
        let snapshot = snapshot
        var request = ForwardRequest(
            parsed: query.parsed, message: query.bytes.span.octets, transport: query.transport.isStream ? .tcp : .udp,
            limit: limit(query))
        request?.rotatesAddresses = snapshot.rotatesAddresses
        guard let request else { return complete(query, with: failure(.formErr, nil, query)) }
        switch decision(for: request, of: query, snapshot) {
        case .respond(let outcome):
            if case .failure(.refused, .prohibited) = outcome, request.recursionDesired, snapshot.isRecursionAvailable {
                forwarder.recordRefusal(of: query.client)
            }
            complete(query, with: outcome, snapshot)
        case .forward(let zone):
            forwarder.forward(request, to: zone) { self.complete(query, with: $0, snapshot) }
        }
    }

    /// Applies the access rules, and the rules for queries that are not forwarded.
    package func decision(for request: ForwardRequest, of query: DeferredQuery, _ snapshot: Snapshot) -> ForwardDecision
    {
        if case .stub = query.deferral {
            // The zone may have been removed since the query was deferred.
            guard let zone = stubs?.zone(for: query.name, client: query.client) else {
                return .respond(.failure(.servFail, nil))
            }
            return .forward(zone)
        }
        guard snapshot.allows(query.client) else { return .respond(.failure(.refused, .prohibited)) }
        let router = snapshot.router
        if !router.hasUpstreams, router.forwardRoute(of: query.name) == .unavailable {
            return .respond(.failure(.refused, .notAuthoritative))
        }
        if forwarder.isTooShort(request.question), router.zones.isAboveZone(query.name) {
            return .respond(.failure(.noError, nil))
        }
        guard request.recursionDesired else {
            // Without RD, answer only from the cache.
            return .respond(forwarder.cachedAnswer(request) ?? .failure(.refused, .notAuthoritative))
        }
        return .forward(nil)
    }

    private func complete(_ query: DeferredQuery, with outcome: ForwardOutcome, _ snapshot: Snapshot) {
        if isDiverted(outcome, of: query, snapshot) {
            return start(Job(query: query, forwarded: ExternalAnswer(outcome)))
        }
        complete(query, with: response(outcome, to: query))
    }

    /// Whether the CNAME chain of a forwarded response continues on another route. A truncated response is passed on,
    /// because its client repeats the query over TCP.
    package func isDiverted(_ outcome: ForwardOutcome, of query: DeferredQuery, _ snapshot: Snapshot) -> Bool {
        guard case .message(let message) = outcome else { return false }
        let targets = AliasTargets.of(message, questionEnd: query.parsed.questionEnd)
        guard !targets.isEmpty, (try? MessageReader(message))?.flags.contains(.truncated) == false else { return false }
        return snapshot.router.divertsChain(from: query.name, through: targets, type: query.parsed.qtype)
    }

    package func response(_ outcome: ForwardOutcome, to query: DeferredQuery) -> [UInt8] {
        switch outcome {
        case .message(let bytes): bytes
        case .failure(let rcode, let extended): failure(rcode, extended, query)
        }
    }
}
