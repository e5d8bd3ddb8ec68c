import DNSWire

/// Answers the names of provided domains from their cache, without locks or allocation.
///
/// SAFETY: the invariants documented on `AnswerEngine` apply. The lowercased query name is in the scratch buffer, and
/// each of its suffixes is followed by the same zero padding.
extension AnswerEngine {
    /// Returns nil if no valid response is cached for the query name, and none of its ancestors is known to be missing.
    @inline(never)
    mutating func answerFromProvided(
        _ parsed: ParsedQuery, hash: UInt64, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult? {
        guard let cache = providedResponses else { return nil }
        let variant = variant(for: parsed)
        var offset = 0
        while parsed.nameLength &- offset > 1 {
            let (rest, left) = unsafe (foldedBytes + offset, parsed.nameLength &- offset)
            let restHash = unsafe offset == 0 ? hash : table.hash(rest, left)
            if let node = unsafe cache.table.find(rest, left, restHash) {
                let lastChange = cache.lastChange(at: node)
                if let block = current(ProvidedResponses.missingType, .plain, at: node, since: lastChange) {
                    // The slow path adds the proof.
                    if variant == .dnssec, zones.isSigned(block.zone) { return nil }
                    return unsafe writeNegative(.nxDomain, zone: block.zone, for: parsed, query: query, to: output)
                }
                if offset == 0, let block = current(parsed.qtype, variant, at: node, since: lastChange) {
                    return unsafe write(anyVariant: block, for: parsed, query: query, to: output)
                }
            }
            unsafe offset &+= 1 &+ Int(rest.load(as: UInt8.self))
        }
        return nil
    }

    /// A shortcut to the cached response for remote instances, which saves finding the name's zone.
    @inline(never)
    mutating func publishedRemote(_ parsed: ParsedQuery, _ hash: UInt64) -> AnswerBlock? {
        guard parsed.qtype != ProvidedResponses.missingType, let cache = providedResponses,
            let node = unsafe cache.table.find(foldedBytes, parsed.nameLength, hash)
        else { return nil }
        return current(parsed.qtype, variant(for: parsed), at: node, since: cache.lastChange(at: node))
    }

    /// Returns the cached response for `type` at `node`, unless it was composed before the change `lastChange`.
    @inline(__always)
    private func current(
        _ type: RRType, _ variant: ResponseVariant, at node: NameNode, since lastChange: UInt64
    ) -> AnswerBlock? {
        var address = node.answers
        while address != 0 {
            let block = unsafe AnswerBlock(address: address)
            if block.type == type.rawValue, block.variant == variant {
                let isValid =
                    block.viewStamp >= lastChange && block.validUntil >= now
                    && zones.isCurrent(zone: block.zone, stamp: block.zoneStamp)
                return isValid ? block : nil
            }
            address = block.next
        }
        return nil
    }
}
