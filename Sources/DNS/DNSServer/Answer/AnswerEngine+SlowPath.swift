import DNSWire
import RegistryStore

/// The slow path: composing responses, refusals and malformed queries. SAFETY: the invariants documented on
/// `AnswerEngine` apply.
extension AnswerEngine {
    /// Composes the response for the lowercased name in the scratch buffer. `externals` holds upstream responses when a
    /// deferred query is retried. `notes` collects an explanation, if requested.
    @inline(never)
    mutating func cold(
        _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ length: Int, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ limit: Int, externals: [ExternalQuestion: ExternalAnswer] = [:], notes: AnswerNotes? = nil
    ) -> Int {
        counters.composed &+= 1
        switch view.resolve(
            foldedName(parsed), parsed.qtype, client: client, deadlines: deadlines, now: now,
            unixSeconds: unixSeconds, externals: externals, stepBudget: stepBudget, zones: &zones, notes: notes)
        {
        case .published(let block): return unsafe write(block, parsed, query, out, capacity, limit)
        case .composed(let block):
            defer { unsafe block.free() }
            return unsafe write(block, parsed, query, out, capacity, limit)
        case .nxdomain(let zone):
            return unsafe negative(parsed, query, out, capacity, limit, zone: zone, rcode: .nxDomain)
        case .forward:
            guard forwards else {
                return unsafe failure(.refused, .notAuthoritative, parsed, query, length, out, capacity)
            }
            deferral = .forward
        case .failure(let why): return unsafe failure(.servFail, why, parsed, query, length, out, capacity)
        case .external(let missing): deferral = .external(missing)
        case .slow(let priority):
            counters.composed &-= 1
            deferral = .slow(priority)
        }
        return -1
    }

    /// Writes a response without caching it.
    private mutating func write(
        _ answer: ComposedAnswer, _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ limit: Int
    ) -> Int {
        let block = AnswerBlock.make(answer)
        let length = unsafe write(block, parsed, query, out, capacity, limit)
        unsafe block.free()
        return length
    }

    /// Retries a deferred query with the upstream responses it needed. Returns the same values as `answer`.
    mutating func answer(
        _ query: UnsafeRawPointer, length: Int, externals: [ExternalQuestion: ExternalAnswer],
        out: UnsafeMutableRawPointer, capacity: Int, transport: Transport, client: ClientAddress
    ) -> Int {
        let message = unsafe RawSpan(_unsafeStart: query, byteCount: length &+ 16)
        let parsed = QueryParser.parse(message, length: length)
        name = 0
        if parsed.disposition == .answerSome {
            return unsafe answerSome(parsed, query, length, out, capacity, transport, client, externals: externals)
        }
        self.client = client
        guard parsed.disposition == .answer else { return 0 }
        let limit = transport == .tcp ? 65_535 : udpSizes.limit(parsed, client: client)
        _ = unsafe table.fold(query + 12, parsed.nameLength, to: nameBuffer(at: name))
        return unsafe cold(parsed, query, length, out, capacity, limit, externals: externals)
    }

    /// Answers like `answer` over TCP, but bypasses the response cache so that `notes` records every step. Access is
    /// checked against the tenant in `notes`, not a client address.
    mutating func explain(
        _ query: UnsafeRawPointer, length: Int, externals: [ExternalQuestion: ExternalAnswer],
        out: UnsafeMutableRawPointer, capacity: Int, notes: AnswerNotes
    ) -> Int {
        let parsed = unsafe QueryParser.parse(RawSpan(_unsafeStart: query, byteCount: length &+ 16), length: length)
        name = 0
        guard parsed.disposition.isAnswered else {
            return unsafe failure(parsed.disposition.rcode, nil, parsed, query, length, out, capacity)
        }
        _ = unsafe table.fold(query + 12, parsed.nameLength, to: nameBuffer(at: name))
        let folded = foldedName(parsed)
        if let owner = view.domains.owner(of: folded), !notes.mayQuery(owner) {
            return unsafe refuse(parsed, query, length, out, capacity)
        }
        if externals.isEmpty, stubs?.zone(for: folded, asking: notes) != nil {
            deferral = .stub
            return -1
        }
        return unsafe cold(parsed, query, length, out, capacity, 65_535, externals: externals, notes: notes)
    }

    /// Handles ANY queries, malformed queries, and unsupported opcodes and EDNS versions.
    @inline(never)
    mutating func unusual(
        _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ length: Int, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ transport: Transport, _ client: ClientAddress
    ) -> Int {
        switch parsed.disposition {
        case .answerSome: return unsafe answerSome(parsed, query, length, out, capacity, transport, client)
        case .drop:
            counters.dropped &+= 1
            return 0
        default: return unsafe failure(parsed.disposition.rcode, nil, parsed, query, length, out, capacity)
        }
    }

    /// Answers an ANY query.
    private mutating func answerSome(
        _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ length: Int, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ transport: Transport, _ client: ClientAddress,
        externals: [ExternalQuestion: ExternalAnswer] = [:]
    ) -> Int {
        let hash = unsafe table.fold(query + 12, parsed.nameLength, to: nameBuffer(at: name))
        let isAllowed = allows(client, parsed)
        if isAllowed, let stubbed = stubbed(parsed) { return stubbed }
        let limit = transport == .tcp ? 65_535 : UDPSizes.maxAnyResponse
        let written: Int
        if !isAllowed {
            written = unsafe refuse(parsed, query, length, out, capacity)
            // The forwarder does not clear the flags when it refuses an external name, and this refusal must look the
            // same.
            if forwards { return written }
        } else if externals.isEmpty {
            written = unsafe answerName(parsed, hash, query, length, out, capacity, limit, client: client)
        } else {
            written = unsafe cold(parsed, query, length, out, capacity, limit, externals: externals)
        }
        if written > 3 {
            // ANY queries get no recursion, so clear RD and RA as SkyDNS does.
            let flags = unsafe out.loadUnaligned(fromByteOffset: 2, as: UInt16.self)
            unsafe out.storeBytes(of: flags & UInt16(0xFE7F).bigEndian, toByteOffset: 2, as: UInt16.self)
        }
        return written
    }

    /// Handles classes other than IN: answers the known CHAOS names and refuses the rest.
    @inline(never)
    mutating func special(
        _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ length: Int, _ out: UnsafeMutableRawPointer,
        _ capacity: Int,
        _ limit: Int
    ) -> Int {
        if parsed.qclass == .ch, parsed.qtype == .txt {
            if let answer = ChaosAnswers.answer(
                foldedName(parsed), domain: view.configuration.domain.wire, version: version)
            {
                return unsafe write(answer, parsed, query, out, capacity, limit)
            }
        }
        return unsafe failure(.refused, .notSupported, parsed, query, length, out, capacity)
    }

    /// Refuses a query for a domain that the client may not access. The response is the same as for an external name
    /// that the client may not have forwarded.
    mutating func refuse(
        _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ length: Int, _ out: UnsafeMutableRawPointer, _ capacity: Int
    ) -> Int {
        unsafe failure(
            .refused, forwards ? .prohibited : .notAuthoritative, parsed, query, length, out, capacity,
            recursionAvailable: forwards)
    }

    /// Writes an error response with no records.
    mutating func failure(
        _ rcode: RCODE, _ extended: ExtendedErrorCode?, _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ length: Int,
        _ out: UnsafeMutableRawPointer, _ capacity: Int, recursionAvailable: Bool = false
    ) -> Int {
        counters.count(rcode)
        let message = unsafe RawSpan(_unsafeStart: query, byteCount: length)
        var output = unsafe MutableRawSpan(_unsafeStart: out, byteCount: capacity)
        return ErrorResponse.write(
            parsed, message: message, rcode: rcode, extendedError: extended, recursionAvailable: recursionAvailable,
            into: &output)
    }
}
