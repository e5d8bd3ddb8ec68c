import DNSWire

/// Passes immediate responses through the engine's `ResponseFinisher`. SAFETY: the invariants documented on
/// `AnswerEngine` apply, and the finisher accesses the query and the output only through bounds-checked spans.
extension AnswerEngine {
    /// Finishes the response to the current query. Most responses need only the two tests here.
    @inline(__always)
    func finish(
        _ result: AnswerResult, query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int,
        transport: Transport, client: @autoclosure () -> IPAddress
    ) -> AnswerResult {
        guard case .response(var responseLength) = result,
            currentQuery.mayGetResponseOptions
                || finisher.mayLimit(responseLength: responseLength, queryLength: length, transport: transport)
        else { return result }
        if currentQuery.clientSubnetOffset != nil {
            responseLength = unsafe answerClientSubnet(
                responseLength: responseLength, query: query, length: length, out: out, capacity: capacity,
                transport: transport, client: client())
        }
        return unsafe finish(
            responseLength: responseLength, query: query, length: length, out: out, capacity: capacity,
            transport: transport, client: client())
    }

    @inline(never)
    private func finish(
        responseLength: Int, query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int,
        transport: Transport, client: IPAddress
    ) -> AnswerResult {
        let parsed = currentQuery
        let request = ResponseFinisher.Request(
            parsed: parsed, length: length, transport: transport, client: client, now: now, unixSeconds: unixSeconds)
        var response = unsafe MutableRawSpan(_unsafeStart: out, byteCount: capacity &- ResponseBuffer.padding)
        let finished = unsafe finisher.finish(
            &response, length: responseLength, for: request, query: RawSpan(_unsafeStart: query, byteCount: length),
            maxLength: transport.isStream ? WireFormat.maxTCPSize : udpSizes.maxLength(parsed, client: client))
        return finished > 0 ? .response(length: finished) : .drop
    }

    /// Separate from `finish`, whose other queries it would slow down.
    @inline(never)
    private func answerClientSubnet(
        responseLength: Int, query: UnsafeRawPointer, length: Int, out: UnsafeMutableRawPointer, capacity: Int,
        transport: Transport, client: IPAddress
    ) -> Int {
        var response = unsafe MutableRawSpan(_unsafeStart: out, byteCount: capacity &- ResponseBuffer.padding)
        return unsafe finisher.answerClientSubnet(
            &response, length: responseLength, for: currentQuery, from: client,
            query: RawSpan(_unsafeStart: query, byteCount: length),
            maxLength: transport.isStream ? WireFormat.maxTCPSize : udpSizes.maxLength(currentQuery, client: client))
    }

    /// The query that was last passed to `answerPrepared`.
    @inline(__always)
    var currentQuery: ParsedQuery { unsafe scratch.load(nameOffset &+ Self.parsedOffset, as: ParsedQuery.self) }
}

extension UDPSizes {
    /// Returns the maximum size in bytes of a finished response. Unlike `limit`, it includes the cookie.
    @inline(__always)
    func maxLength(_ parsed: ParsedQuery, client: IPAddress) -> Int {
        parsed.disposition == .answerSome
            ? Self.maxAnyResponse : limit(parsed, client: client) &+ parsed.cookieOptionSize
    }
}
