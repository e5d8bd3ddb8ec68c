import DNSWire
import RegistryStore

/// Writes the responses of blocks with `Flag.signed`.
///
/// SAFETY: the invariants documented on `AnswerEngine` apply. The body is copied only as far as it fits in the output,
/// and all other stores are inside the records that have been copied and the OPT record.
extension AnswerEngine {
    /// The CO flag in the high byte of an OPT record's flags (RFC 9824 §5.1).
    private static var compactAnswersOK: UInt8 { 0x40 }
    /// The offset of that byte in an OPT record.
    private static var optFlagsOffset: Int { 7 }

    /// Whether a query with EDNS has the CO flag. It is recognized only if the OPT record follows the question.
    @inline(__always)
    static func acceptsCompactAnswers(_ parsed: ParsedQuery, query: UnsafeRawPointer) -> Bool {
        let opt = unsafe query + parsed.bodyOffset
        return unsafe opt.load(fromByteOffset: optFlagsOffset, as: UInt8.self) & compactAnswersOK != 0
            && opt.load(as: UInt8.self) == 0
            && UInt16(bigEndian: opt.loadUnaligned(fromByteOffset: 1, as: UInt16.self)) == WireFormat.optType
    }

    /// Writes whole RRsets with their signatures. If the answer and authority sections do not fit, it writes no records
    /// and sets TC (RFC 4035 §3.1.1).
    @inline(never)
    mutating func write(
        signed stored: AnswerBlock, for parsed: ParsedQuery, query: UnsafeRawPointer, to output: ResponseBuffer
    ) -> AnswerResult {
        let hasAlternatives = stored.flags & AnswerBlock.Flag.selects != 0
        let block = hasAlternatives ? SignedTable(of: stored).alternative(in: stored, random: nextRandom()) : stored
        let table = SignedTable(of: block)
        let out = unsafe output.bytes
        let base = parsed.bodyOffset
        let room = output.maxLength &- base &- parsed.optSize
        guard room >= 0 else { return .drop }
        var (answers, authorities, additionals) = (block.answerCount, block.authorityCount, block.additionalCount)
        var bytes = block.bodyBytes
        var flags = stored.flags & AnswerBlock.Flag.authoritative != 0 ? WireFormat.Header.authoritative : 0
        // Only a referral has no answers and is not authoritative.
        let isNegative = answers == 0 && flags != 0
        if bytes > room { (additionals, bytes) = (0, block.start(answers &+ authorities)) }
        if bytes > room {
            (answers, authorities, bytes) = (0, 0, 0)
            flags |= WireFormat.Header.truncated
            counters.truncated &+= 1
        }
        unsafe NameHash.copyRoughly(query, base, to: out)
        unsafe (out + base).copyMemory(from: block.body, byteCount: bytes)
        unsafe finishRRsets(of: block, table, records: answers &+ authorities &+ additionals, in: out + base)

        var rcode = UInt8(truncatingIfNeeded: block.rcode)
        let isMissing = rcode & 0x0F == WireFormat.Header.nxDomain
        let acceptsCompact = unsafe parsed.hasEDNS && Self.acceptsCompactAnswers(parsed, query: query)
        // Without CO, only the type NXNAME in the NSEC record shows that the name does not exist.
        if isMissing, table.isCompactDenial, !acceptsCompact || parsed.qtype == .nsec || parsed.qtype == .rrsig {
            rcode &= 0xF0
        }
        unsafe writeHeader(
            to: out, query: query, rcode: rcode, flags: flags, answers: answers, authorities: authorities,
            additionals: additionals &+ parsed.optCount)
        switch (isNegative, isMissing) {
        case (false, _): counters.answered &+= 1
        case (true, true): counters.nxdomain &+= 1
        case (true, false): counters.nodata &+= 1
        }
        let length = unsafe appendOPT(for: parsed, to: out, at: base &+ bytes)
        if acceptsCompact {
            let dnssecOK = UInt8(truncatingIfNeeded: WireFormat.dnssecOK >> 8)
            unsafe store(dnssecOK | Self.compactAnswersOK, in: out, at: base &+ bytes &+ Self.optFlagsOffset)
        }
        guard hasPreservedLeases else { return .response(length: length) }
        return unsafe .response(length: markIfStale(block, for: parsed, in: output, length: length))
    }

    /// Rotates the RRsets among the first `records` records, and gives each set and its signatures the TTL that its
    /// shortest lease allows. Neither affects the signatures.
    @inline(__always)
    private mutating func finishRRsets(
        of block: AnswerBlock, _ table: SignedTable, records: Int, in body: UnsafeMutableRawPointer
    ) {
        let slots = block.slots
        var (first, index) = (0, 0)
        while first < records {
            let set = table.rrset(index)
            assert(set.dataEnd <= set.end && set.end <= records)
            var left = deadlines.answerMilliseconds(block.slot(first, in: slots), now: now)
            var record = first &+ 1
            while record < set.dataEnd {
                left = min(left, deadlines.answerMilliseconds(block.slot(record, in: slots), now: now))
                record &+= 1
            }
            let ttl = min(block.ttl(first), seconds(left))
            record = first
            if set.rotates {
                let rotation = Rotation(block, from: first, end: set.dataEnd, random: nextRandom())
                unsafe copy(rotation, from: block.body, to: body, upTo: rotation.upper)
                while record < set.dataEnd {
                    unsafe store(ttl, in: body, at: rotation.moved(block.ttlOffset(record)))
                    record &+= 1
                }
            }
            while record < set.end {
                unsafe store(ttl, in: body, at: block.ttlOffset(record))
                record &+= 1
            }
            (first, index) = (set.end, index &+ 1)
        }
    }
}
