import DNSWire
import RegistryStore

/// The slow path: composing responses, refusals and malformed queries. SAFETY: the invariants documented on
/// `AnswerEngine` apply.
extension AnswerEngine {
    /// Composes the response for the lowercased name in the scratch buffer.
    ///
    /// - Parameters:
    ///   - externals: The upstream responses, when a deferred query is retried.
    ///   - notes: Collects an explanation, if one was requested.
    @inline(never)
    mutating func compose(
        _ request: RequestContext, externals: [ExternalQuestion: ExternalAnswer] = [:],
        notes: (any LookupObserver)? = nil
    ) -> AnswerResult {
        let parsed = request.parsed
        // The handler's own query is composed without a step budget, so it is not deferred again.
        if parsed.qtype == .soa, stepBudget != nil, let handler = handlers.first(where: { $0.accepts(parsed) }) {
            return postpone(.handler(handler))
        }
        let subnet: ClientSubnet? = unsafe trustedSubnet(in: parsed, query: request.query, from: request.client)
        let question = BacklogResponses.Question(
            name: foldedName(parsed), type: parsed.qtype, variant: variant(for: parsed))
        if let block = backlogResponse(to: question, for: subnet?.address ?? request.client) {
            return unsafe write(block, for: request)
        }
        counters.composed &+= 1
        let changes: UInt64 = view.changeCount
        let reply = view.resolve(
            question.name, question.type, variant: question.variant, client: request.client,
            locatedAt: notes?.locatedAddress ?? subnet?.address, deadlines: deadlines, now: now,
            unixSeconds: unixSeconds, externals: externals, stepBudget: stepBudget,
            flags: QueryFlags(
                isRecursionDesired: parsed.recursionDesired, isFromStubZone: parsed.stubLoop,
                isCheckingDisabled: parsed.checkingDisabled),
            maySign: maySign, stubs: stubs, zones: &zones, notes: notes)
        selectFastPath()
        switch reply {
        case .published(let block):
            if backlog.queuedAt != nil { backlog.insert(block, for: question, changes: changes) }
            return unsafe write(block, for: request)
        case .composed(let block, let isCacheable):
            defer { unsafe block.free() }
            if isCacheable, backlog.queuedAt != nil { backlog.insert(block, for: question, changes: changes) }
            return unsafe write(block, for: request)
        case .nxdomain(let zone, let maxTTL):
            return unsafe writeNegative(
                .nxDomain, zone: zone, ttlCap: maxTTL, for: parsed, query: request.query, to: request.output)
        case .forward:
            guard forwards else { return unsafe writeError(.refused, extended: .notAuthoritative, for: request) }
            return postpone(.forward)
        case .failure(let reason): return unsafe writeError(.servFail, extended: reason, for: request)
        case .external(let missing): return postpone(.external(missing))
        case .slow(let lane):
            counters.composed &-= 1
            return postpone(.slow(lane))
        case .sign(let priority):
            counters.composed &-= 1
            return postpone(.sign(priority))
        }
    }

    /// Returns a response that was composed while the query waited in a `SlowQueryQueue`.
    private func backlogResponse(to question: BacklogResponses.Question, for client: IPAddress) -> AnswerBlock? {
        guard backlog.queuedAt != nil, isRegistryCurrent else { return nil }
        let (number, numbering, zones, now) = (locator.table.number(of: client), locator.numbering, zones, now)
        return backlog.find(question) { block in
            let local: LocalAnswer? = LocalAnswer(block)
            let response: AnswerBlock = local?.response ?? block
            return zones.isCurrent(zone: response.zone, stamp: response.zoneStamp) && response.validUntil >= now
                && (local?.isForClients != true || local?.isFor(client: number, numbering: numbering) == true)
        }
    }

    /// Whether an ancestor of the name in the scratch buffer has a dynamic wildcard, which may cover the name.
    @inline(__always)
    mutating func isBelowDynamicWildcard(_ parsed: ParsedQuery) -> Bool {
        view.hasDynamicWildcards && hasWildcardAtAncestor(parsed)
    }

    /// Spells each candidate in place, by replacing the two bytes before the ancestor. Every label has at least two.
    @inline(never)
    private mutating func hasWildcardAtAncestor(_ parsed: ParsedQuery) -> Bool {
        var ancestor = 0
        while case let size = unsafe Int(scratch.load(nameOffset + ancestor, as: UInt8.self)), size > 0 {
            ancestor += 1 + size
            let start = ancestor - 2
            let replaced = unsafe (
                scratch.load(nameOffset + start, as: UInt8.self), scratch.load(nameOffset + start + 1, as: UInt8.self)
            )
            unsafe scratch.store(1 as UInt8, at: nameOffset + start)
            unsafe scratch.store(UInt8(ascii: "*"), at: nameOffset + start + 1)
            let (name, length) = unsafe (foldedBytes + start, parsed.nameLength - start)
            let exists = unsafe table.find(name, length, table.hash(name, length)) != nil
            unsafe scratch.store(replaced.0, at: nameOffset + start)
            unsafe scratch.store(replaced.1, at: nameOffset + start + 1)
            if exists { return true }
        }
        return false
    }

    /// Defers the current query for `reason`.
    mutating func postpone(_ reason: Deferral) -> AnswerResult {
        deferral = reason
        return .deferred
    }

    private mutating func write(_ block: AnswerBlock, for request: RequestContext) -> AnswerResult {
        let local: LocalAnswer? = LocalAnswer(block)
        let subnet: ClientSubnet? =
            unsafe local?.isForClients == true
            ? trustedSubnet(in: request.parsed, query: request.query, from: request.client) : nil
        return unsafe write(
            local?.response ?? block, scopedTo: subnet, for: request.parsed, query: request.query, to: request.output)
    }

    /// Parses a query that was not passed to `prepare`, and selects the first scratch slot for its name.
    mutating func makeRequest(
        _ query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int, transport: Transport,
        client: IPAddress
    ) -> RequestContext {
        let parsed = unsafe QueryParser.parse(RawSpan(_unsafeStart: query, byteCount: length &+ 16), length: length)
        nameOffset = 0
        let limit = sizeLimit(for: parsed, transport: transport, client: client)
        return unsafe RequestContext(
            parsed: parsed, query: query, length: length, transport: transport, client: client,
            output: ResponseBuffer(bytes: out, capacity: capacity, limit: limit))
    }

    /// Copies the lowercased query name to the scratch buffer and returns its hash.
    @discardableResult
    private mutating func foldName(of request: RequestContext) -> UInt64 {
        unsafe table.fold(
            request.query + WireFormat.headerSize, request.parsed.nameLength, to: nameBuffer(at: nameOffset))
    }

    /// Retries a deferred query with the upstream responses it needed.
    mutating func retry(_ request: RequestContext, externals: [ExternalQuestion: ExternalAnswer]) -> AnswerResult {
        if request.parsed.disposition == .answerSome { return unsafe answerAny(request, externals: externals) }
        guard request.parsed.disposition == .answer else { return .drop }
        unsafe foldName(of: request)
        return unsafe compose(request, externals: externals)
    }

    /// Answers a query without the response cache, so that `notes` records every step. Access is checked against the
    /// tenant in `notes`, not the client address.
    mutating func explain(
        _ request: RequestContext, externals: [ExternalQuestion: ExternalAnswer], notes: any LookupObserver
    ) -> AnswerResult {
        let parsed = request.parsed
        guard parsed.disposition.isAnswered else { return unsafe writeError(parsed.disposition.rcode, for: request) }
        unsafe foldName(of: request)
        let folded = foldedName(parsed)
        if let owner = view.domains.owner(of: folded), !notes.caller.mayQuery(owner, in: view.domains) {
            return unsafe refuse(request)
        }
        if externals.isEmpty, stubs?.zone(for: folded, caller: notes.caller) != nil,
            view.base.zones.hosts?.contains(folded) != true
        {
            return postpone(.stub)
        }
        return unsafe compose(request, externals: externals, notes: notes)
    }

    /// Handles ANY queries, malformed messages, and unsupported opcodes, types and EDNS versions.
    @inline(never)
    mutating func answerUnusual(_ request: RequestContext) -> AnswerResult {
        let parsed = request.parsed
        switch parsed.disposition {
        case .answerSome: return unsafe answerAny(request)
        case .drop:
            counters.dropped &+= 1
            return .drop
        case .notImp, .notAuth, .refused:
            if let handler = handlers.first(where: { $0.accepts(parsed) }) { return postpone(.handler(handler)) }
        case .formErr:
            // The finishing step adds the cookie that such a query requests (RFC 7873 §5.4).
            if parsed.isCookieOnly { return unsafe writeError(.noError, for: request, recursionAvailable: forwards) }
        case .answer, .badVers: break
        }
        return unsafe writeError(parsed.disposition.rcode, for: request)
    }

    /// Answers an ANY query.
    private mutating func answerAny(
        _ request: RequestContext, externals: [ExternalQuestion: ExternalAnswer] = [:]
    ) -> AnswerResult {
        var request = unsafe request
        let parsed = request.parsed
        if request.transport == .udp { unsafe request.output.limit = UDPSizes.maxAnyResponse - parsed.cookieOptionSize }
        let hash = unsafe foldName(of: request)
        let isAllowed = allows(request.client, parsed)
        if isAllowed, zones.hasHosts, let result = unsafe answerFromHosts(request) {
            unsafe clearRecursionFlags(in: request.output)
            return result
        }
        if isAllowed, let result = deferToStubZone(parsed) { return result }
        let result: AnswerResult
        if !isAllowed {
            result = unsafe refuse(request)
            // The forwarder does not clear the flags when it refuses an external name, and this refusal must look the
            // same.
            if forwards { return result }
        } else if externals.isEmpty,
            let cached = unsafe answerFromCache(
                parsed, hash: hash, query: request.query, to: request.output, client: request.client)
        {
            result = cached
        } else if externals.isEmpty {
            result = unsafe answerByLocalityOrCompose(request, hash: hash)
        } else {
            result = unsafe compose(request, externals: externals)
        }
        if result.length >= WireFormat.headerSize { unsafe clearRecursionFlags(in: request.output) }
        return result
    }

    /// Clears RD and RA in a response. ANY queries get no recursion, as in SkyDNS.
    private func clearRecursionFlags(in output: ResponseBuffer) {
        let offset = WireFormat.Header.flagsOffset
        let cleared = WireFormat.Header.recursionDesired | WireFormat.Header.recursionAvailable
        let flags = unsafe output.bytes.loadUnaligned(fromByteOffset: offset, as: UInt16.self)
        unsafe output.bytes.storeBytes(of: flags & ~cleared.bigEndian, toByteOffset: offset, as: UInt16.self)
    }

    /// Handles classes other than IN: answers the known CHAOS names and refuses the rest.
    @inline(never)
    mutating func answerOtherClass(_ request: RequestContext) -> AnswerResult {
        let parsed = request.parsed
        guard parsed.qclass == .ch, parsed.qtype == .txt,
            let answer = ChaosAnswers.answer(
                foldedName(parsed), domain: view.configuration.domain, version: version,
                disclosedDomain: view.domains.domain(disclosedTo: request.client))
        else { return unsafe writeError(.refused, extended: .notSupported, for: request) }
        let block = AnswerBlock.make(answer)
        defer { unsafe block.free() }
        return unsafe write(block, for: request)
    }

    /// Refuses a query for a domain that the client may not access. The response is the same as for an external name
    /// that the client may not have forwarded.
    mutating func refuse(_ request: RequestContext) -> AnswerResult {
        unsafe writeError(
            .refused, extended: forwards ? .prohibited : .notAuthoritative, for: request, recursionAvailable: forwards)
    }

    /// Writes an error response with no records.
    private mutating func writeError(
        _ rcode: RCODE, extended: ExtendedErrorCode? = nil, for request: RequestContext,
        recursionAvailable: Bool = false
    ) -> AnswerResult {
        counters.count(rcode)
        let (query, buffer) = unsafe (request.query, request.output)
        let message = unsafe RawSpan(_unsafeStart: query, byteCount: request.length)
        let bytes = unsafe buffer.bytes
        var output = unsafe MutableRawSpan(_unsafeStart: bytes, byteCount: buffer.capacity)
        let length = ErrorResponse.write(
            request.parsed, message: message, rcode: rcode, extendedError: extended,
            recursionAvailable: recursionAvailable, into: &output)
        return length > 0 ? .response(length: length) : .drop
    }
}
