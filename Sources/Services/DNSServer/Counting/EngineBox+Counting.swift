import DNSWire
import RegistryStore
import Synchronization

/// Passes answered queries to the thread's `LookupFilter`. SAFETY: the invariants of `AnswerEngine` apply.
extension EngineBox {
    /// Counts the query that was answered last, which was prepared in `slot`.
    @inline(__always)
    func countLookup(_ slot: Int, query: UnsafeRawPointer, response: UnsafeRawBufferPointer, client: IPAddress) {
        guard let lookups, unsafe lookups.wants(response) else { return }
        if value.disposition(slot) == .answer,
            unsafe lookups.countRepeated(nameHash: value.hash(slot), client: client, response: response, now: value.now)
        {
            return
        }
        unsafe countOtherLookup(slot, query: query, response: response, client: client)
    }

    @inline(never)
    private func countOtherLookup(
        _ slot: Int, query: UnsafeRawPointer, response: UnsafeRawBufferPointer, client: IPAddress
    ) {
        let parsed: ParsedQuery = value.currentQuery
        guard let lookups, parsed.disposition == .answer || parsed.disposition == .answerSome else { return }
        var hash: UInt64 = value.hash(slot)
        if parsed.disposition == .answerSome {
            // `AnswerEngine.prepare` does not hash the name of an ANY query.
            hash = unsafe value.table.fold(
                query + WireFormat.headerSize, parsed.nameLength, to: value.nameBuffer(at: value.nameOffset))
            if unsafe lookups.countRepeated(nameHash: hash, client: client, response: response, now: value.now) {
                return
            }
        }
        unsafe lookups.countNew(query, parsed, nameHash: hash, client: client, response: response, now: value.now)
    }
}

extension DeferredAnswers {
    /// Counts a query that was answered off its thread.
    func countLookup(_ query: DeferredQuery, _ response: [UInt8]) {
        let parsed: ParsedQuery = query.parsed
        // A query with a TSIG signature has another disposition, but is an ordinary lookup.
        guard let lookups, unsafe response.withUnsafeBytes(lookups.wants), query.origin != .handler, parsed.hasQuestion,
            parsed.opcode == .query, parsed.qtype != .axfr, parsed.qtype != .ixfr
        else { return }
        let (hash, now): (UInt64, Int64) = (view.table.hash(query.name), clock.monotonicMilliseconds())
        taps.withLock { _ in
            unsafe response.withUnsafeBytes {
                if unsafe lookups.countRepeated(nameHash: hash, client: query.client, response: $0, now: now) { return }
                unsafe lookups.countNew(
                    query.bytes, parsed, nameHash: hash, client: query.client, response: $0, now: now)
            }
        }
    }
}
