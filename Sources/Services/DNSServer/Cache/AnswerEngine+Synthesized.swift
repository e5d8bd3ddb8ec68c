import DNSWire

/// Answers from `SynthesizedNames`, without locks or allocation.
///
/// SAFETY: the invariants documented on `AnswerEngine` apply. The lowercased query name is in the scratch buffer, and
/// each of its suffixes is followed by the same zero padding.
extension AnswerEngine {
    /// Returns the cached response for the query name, if it is still valid.
    @inline(never)
    mutating func publishedSynthesized(_ parsed: ParsedQuery, _ hash: UInt64) -> AnswerBlock? {
        guard parsed.qtype != SynthesizedNames.missingType,
            let node = unsafe synthesizedTable.find(foldedBytes, parsed.nameLength, hash)
        else { return nil }
        return published(at: node, type: parsed.qtype, variant: variant(for: parsed))
    }

    /// Writes NXDOMAIN if a provided domain is known to lack the query name or one of its ancestors.
    @inline(never)
    mutating func answerFromDenials(
        _ parsed: ParsedQuery, hash: UInt64, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult? {
        var offset: Int = 0
        while parsed.nameLength &- offset > 1 {
            let (rest, left) = unsafe (foldedBytes + offset, parsed.nameLength &- offset)
            if let node = unsafe synthesizedTable.find(rest, left, offset == 0 ? hash : table.hash(rest, left)),
                let block = published(at: node, type: SynthesizedNames.missingType, variant: .plain)
            {
                // The slow path adds the proof.
                if variant(for: parsed) == .dnssec, zones.isSigned(block.zone) { return nil }
                return unsafe writeNegative(.nxDomain, zone: block.zone, for: parsed, query: query, to: output)
            }
            unsafe offset &+= 1 &+ Int(rest.load(as: UInt8.self))
        }
        return nil
    }
}
