import DNSWire
import RegistryStore

/// Writes responses to the output buffer. SAFETY: the invariants documented on `AnswerEngine` apply.
extension AnswerEngine {
    /// Copies a composed response after the question section and fills in its TTLs.
    @inline(__always)
    mutating func write(
        _ block: AnswerBlock, _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ limit: Int
    ) -> Int {
        if block.flags & AnswerBlock.Flag.sole != 0 {
            return unsafe write(sole: block, parsed, query, out, capacity, limit)
        }
        let base = 16 &+ parsed.nameLength
        let bytes = block.bodyBytes
        let length = base &+ bytes &+ (parsed.hasEDNS ? 11 : 0)
        guard block.flags & AnswerBlock.Flag.plain != 0, !preserves, length <= min(limit, capacity &- 64) else {
            return unsafe writeOther(block, parsed, query, out, capacity, limit)
        }
        let body = unsafe out + base
        unsafe NameHash.copyRoughly(query, base, to: out)
        unsafe NameHash.copyExactly(block.body, bytes, to: body)
        let most = secondsLeft(block.deadlineSlot)
        let others = block.authorityCount &+ block.additionalCount
        for record in 0..<(block.answerCount &+ others) {
            let offset = block.ttlOffset(record)
            let ttl = unsafe UInt32(bigEndian: body.loadUnaligned(fromByteOffset: offset, as: UInt32.self))
            unsafe store(min(ttl, most), body, offset)
        }
        let authoritative: UInt8 = block.flags & AnswerBlock.Flag.authoritative != 0 ? 4 : 0
        unsafe header(
            out, query, rcode: UInt8(truncatingIfNeeded: block.rcode), bits: authoritative, block.answerCount,
            block.authorityCount, block.additionalCount &+ (parsed.hasEDNS ? 1 : 0))
        counters.answered &+= 1
        return unsafe finish(parsed, out, base &+ bytes)
    }

    /// Writes the response for a `SoleRegistration`. The lowercased query name must be in the scratch buffer.
    @inline(__always)
    private mutating func write(
        sole block: AnswerBlock, _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ limit: Int
    ) -> Int {
        let isService = parsed.qtype.rawValue == AnswerBlock.serviceType
        let base = 16 &+ parsed.nameLength
        let service = isService ? AnswerBlock.serviceSize &+ parsed.nameLength : 0
        let end = base &+ service &+ AnswerBlock.addressSize
        guard !preserves, end &+ (parsed.hasEDNS ? 11 : 0) <= min(limit, capacity &- 64) else {
            return unsafe writeRecords(of: block, parsed, query, out, capacity, limit)
        }
        unsafe NameHash.copyRoughly(query, base, to: out)
        let ttl = UInt64(min(block.soleTTL, secondsLeft(block.deadlineSlot)))
        // Each record starts with a name pointer, the type, class IN and the TTL. Later stores overwrite the excess
        // bytes.
        var owner: UInt64 = 0xC00C
        if isService {
            unsafe store(owner << 48 | 0x0021_0001_0000 | ttl >> 16, out, base)
            unsafe store(ttl << 48, out, base &+ 8)
            unsafe out.storeBytes(of: block.serviceData, toByteOffset: base &+ 10, as: UInt64.self)
            let target = base &+ AnswerBlock.serviceSize
            unsafe NameHash.copyRoughly(foldedBytes, parsed.nameLength, to: out + target)
            owner = 0xC000 | UInt64(truncatingIfNeeded: target)
        }
        unsafe store(owner << 48 | 0x0001_0001_0000 | ttl >> 16, out, base &+ service)
        unsafe store(ttl << 48 | 4 << 32 | UInt64(block.soleAddress), out, base &+ service &+ 8)
        unsafe header(
            out, query, rcode: 0, bits: 4, 1, 0, (isService ? 1 : 0) &+ (parsed.hasEDNS ? 1 : 0))
        counters.answered &+= 1
        return unsafe finish(parsed, out, end)
    }

    /// Expands a `SoleRegistration` into records, for responses that may need truncation or a Stale Answer code.
    @inline(never)
    private mutating func writeRecords(
        of block: AnswerBlock, _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ limit: Int
    ) -> Int {
        let records = AnswerBlock.make(block.sole.composed(parsed.qtype, at: foldedName(parsed)))
        defer { unsafe records.free() }
        return unsafe writeOther(records, parsed, query, out, capacity, limit)
    }

    /// Writes a response that needs more than new TTLs, or that may need truncation.
    @inline(never)
    private mutating func writeOther(
        _ block: AnswerBlock, _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ limit: Int
    ) -> Int {
        let flags = block.flags
        if flags & AnswerBlock.Flag.noData != 0 {
            return unsafe negative(parsed, query, out, capacity, limit, zone: block.zone, rcode: .noError)
        }
        let base = 12 &+ parsed.nameLength &+ 4
        let room = min(limit, capacity &- 64) &- base &- (parsed.hasEDNS ? 11 : 0)
        guard room > 0 else { return 0 }
        unsafe out.copyMemory(from: query, byteCount: base)
        var answers = block.answerCount
        let authorities = block.authorityCount
        var additionals = block.additionalCount
        var truncated = flags & AnswerBlock.Flag.partial != 0
        var bytes = block.bodyBytes
        var writtenAuthorities = authorities
        var turn = Rotation()
        let since = block.cachedSince
        if flags & AnswerBlock.Flag.turns != 0, since == nil || rotatesAddresses {
            turn = Rotation(block, from: block.firstTurning, end: answers, random: nextRandom())
        }
        let isPlain = !parsed.hasEDNS && limit <= 512
        let most = isPlain && flags & AnswerBlock.Flag.limitsAnswerCount != 0 ? AnswerBlock.fewAnswers : answers
        if bytes > room || answers > most {
            additionals = 0
            bytes = block.start(answers &+ authorities)
            if bytes > room || answers > most {
                truncated = true
                writtenAuthorities = 0
                (answers, bytes) = turn.fitting(block, answers: min(answers, most), room: room)
            }
        }
        let source = unsafe block.body
        let body = unsafe out + base
        if turn.isRotated {
            unsafe body.copyMemory(from: source, byteCount: min(bytes, turn.lower))
            unsafe copy(turn, source, body, bytes)
            if bytes > turn.upper {
                unsafe (body + turn.upper).copyMemory(from: source + turn.upper, byteCount: bytes &- turn.upper)
            }
        } else if bytes > 0 {
            unsafe body.copyMemory(from: source, byteCount: bytes)
        }
        unsafe writeTTLs(block, body, answers, turn)
        if writtenAuthorities &+ additionals > 0 {
            unsafe finishOthers(block, source, body, base, turn, writtenAuthorities, additionals)
        }
        if let since { unsafe countDown(block, body, UInt32(clamping: (now &- since) / 1000)) }
        let authoritative: UInt8 = flags & AnswerBlock.Flag.authoritative != 0 ? 4 : 0
        unsafe header(
            out, query, rcode: UInt8(truncatingIfNeeded: block.rcode), bits: authoritative | (truncated ? 2 : 0),
            answers,
            writtenAuthorities, additionals &+ (parsed.hasEDNS ? 1 : 0))
        if truncated { counters.truncated &+= 1 }
        counters.answered &+= 1
        let length = unsafe finish(parsed, out, base &+ bytes)
        return preserves ? unsafe marked(block, parsed, out, length, min(limit, capacity &- 64)) : length
    }

    /// Adds the Stale Answer code (RFC 8914 section 4.4) if all answers come from expired, preserved leases and there
    /// is room. The leases already limit the TTLs.
    @inline(never)
    private mutating func marked(
        _ block: AnswerBlock, _ parsed: ParsedQuery, _ out: UnsafeMutableRawPointer, _ length: Int, _ limit: Int
    ) -> Int {
        let answers = block.answerCount
        guard answers > 0, (0..<answers).allSatisfy({ deadlines.isPreserved(block.deadlineSlot($0)) }) else {
            return length
        }
        counters.preserved &+= 1
        guard parsed.hasEDNS, length &+ 6 <= limit else { return length }
        // The OPT record is last and has no options yet, so its RDLENGTH is the final two bytes.
        let option =
            UInt64(6) << 48 | UInt64(EDNSOptionCode.extendedError.rawValue) << 32 | UInt64(2) << 16
            | UInt64(ExtendedErrorCode.staleAnswer.rawValue)
        unsafe out.storeBytes(of: option.bigEndian, toByteOffset: length &- 2, as: UInt64.self)
        return length &+ 6
    }

    /// Copies the rotated records, stopping at `bytes` bytes of the body.
    private mutating func copy(
        _ turn: Rotation, _ source: UnsafeRawPointer, _ body: UnsafeMutableRawPointer, _ bytes: Int
    ) {
        let first = min(turn.upper &- turn.start, bytes &- turn.lower)
        guard first > 0 else { return }
        unsafe (body + turn.lower).copyMemory(from: source + turn.start, byteCount: first)
        let rest = min(turn.start &- turn.lower, bytes &- turn.lower &- first)
        if rest > 0 {
            unsafe (body + turn.lower + first).copyMemory(from: source + turn.lower, byteCount: rest)
        }
    }

    /// Returns a record's TTL in seconds, limited by its remaining lease.
    @inline(__always)
    private func remaining(_ block: AnswerBlock, _ record: Int) -> UInt32 {
        min(block.ttl(record), secondsLeft(block.deadlineSlot(record)))
    }

    /// Returns the longest TTL, in seconds, that the lease in `slot` allows.
    @inline(__always)
    private func secondsLeft(_ slot: UInt32) -> UInt32 { seconds(deadlines.answerMilliseconds(slot, now: now)) }

    /// Converts milliseconds to a TTL, rounding up. `Int64.max` means unlimited.
    @inline(__always)
    private func seconds(_ left: Int64) -> UInt32 {
        if left >= Int64(maxTTL) &* 1000 { return maxTTL }
        return UInt32(truncatingIfNeeded: (left &+ 999) / 1000)
    }

    private mutating func writeTTLs(
        _ block: AnswerBlock, _ body: UnsafeMutableRawPointer, _ answers: Int, _ turn: Rotation
    ) {
        // The order is irrelevant when all records are included.
        let isWhole = answers == block.answerCount
        guard block.flags & AnswerBlock.Flag.uniformTTL != 0 else {
            for place in 0..<answers {
                let record = isWhole ? place : turn.record(at: place)
                unsafe store(remaining(block, record), body, turn.moved(block.ttlOffset(record)))
            }
            return
        }
        var least = block.ttlCap
        var left = Int64.max
        let slots = block.slots
        for place in 0..<answers {
            let record = isWhole ? place : turn.record(at: place)
            least = min(least, block.ttl(record))
            left = min(left, deadlines.answerMilliseconds(block.slot(record, in: slots), now: now))
        }
        least = min(least, seconds(left))
        for place in 0..<answers {
            let record = isWhole ? place : turn.record(at: place)
            unsafe store(least, body, turn.moved(block.ttlOffset(record)))
        }
    }

    /// Subtracts the time spent in the cache from the TTLs of a forwarded response. The response must not be truncated.
    private mutating func countDown(_ block: AnswerBlock, _ body: UnsafeMutableRawPointer, _ seconds: UInt32) {
        for record in 0..<(block.answerCount &+ block.authorityCount) {
            // Rotated records all have the same length, so their TTL offsets do not move.
            let ttl = block.ttl(record)
            unsafe store(ttl &- min(ttl, seconds), body, block.ttlOffset(record))
        }
    }

    /// Answers a query for an external name from the forward cache. Returns 0 if `DeferredAnswers` must handle it.
    @inline(never)
    mutating func answerFromForwardCache(
        _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ out: UnsafeMutableRawPointer, _ capacity: Int,
        _ limit: Int, client: ClientAddress
    ) -> Int {
        // A PTR query may match a registration, and ANY responses use different flags.
        guard forwards, parsed.disposition == .answer, parsed.qtype != .ptr,
            !forwardedAnswers.isTooShort(labels: parsed.labelCount, parsed.qtype)
        else { return 0 }
        if !kept.isInside { kept.enter(forwardedAnswers) }
        guard kept.allows(client) else { return 0 }
        // The cache key is the name followed by a flags byte, which temporarily replaces the first padding byte.
        let end = name &+ parsed.nameLength
        unsafe scratch.store(
            QuestionKey.flags(dnssecOK: parsed.dnssecOK, checkingDisabled: parsed.checkingDisabled), at: end)
        defer { unsafe scratch.store(UInt8(0), at: end) }
        let key = unsafe foldedBytes
        let hash = unsafe forwardedTable.hash(key, parsed.nameLength &+ 1)
        guard let node = unsafe forwardedTable.find(key, parsed.nameLength &+ 1, hash),
            let block = published(at: node, parsed.qtype, isKept: true),
            12 &+ parsed.nameLength &+ 4 &+ block.bodyBytes &+ (parsed.hasEDNS ? 11 : 0) <= min(limit, capacity &- 64)
        else { return 0 }
        kept.noteAnswer()
        ForwardCache.noteUse(of: node)
        let length = unsafe write(block, parsed, query, out, capacity, limit)
        // The forwarder's metrics count this response.
        counters.answered &-= 1
        return length
    }

    /// Finishes the authority and additional records: sets their TTLs, rotates the additional ones, and updates owner
    /// name pointers to targets that the answer rotation moved. `Compose.swift` ensures that those targets stay within
    /// pointer range.
    private mutating func finishOthers(
        _ block: AnswerBlock, _ source: UnsafeRawPointer, _ body: UnsafeMutableRawPointer, _ base: Int,
        _ turn: Rotation,
        _ authorities: Int, _ additionals: Int
    ) {
        let first = block.answerCount
        let end = first &+ authorities &+ additionals
        var own = Rotation()
        if additionals > 0, block.flags & AnswerBlock.Flag.rotatesAdditionals != 0 {
            own = Rotation(block, from: block.firstTurningAdditional, end: end, random: nextRandom())
            if own.isRotated { unsafe copy(own, source, body, own.upper) }
        }
        for record in first..<end {
            unsafe store(remaining(block, record), body, own.moved(block.ttlOffset(record)))
            guard turn.isRotated else { continue }
            let owner = own.moved(block.start(record))
            let pointer = unsafe UInt16(bigEndian: body.loadUnaligned(fromByteOffset: owner, as: UInt16.self))
            let target = Int(pointer & 0x3FFF) &- base
            guard pointer >= 0xC000, target >= turn.lower, target < turn.upper else { continue }
            let moved = UInt16(truncatingIfNeeded: 0xC000 | (base &+ turn.moved(target)))
            unsafe body.storeBytes(of: moved.bigEndian, toByteOffset: owner, as: UInt16.self)
        }
    }

    @inline(__always)
    private func store<Number: FixedWidthInteger & BitwiseCopyable>(
        _ number: Number, _ out: UnsafeMutableRawPointer, _ offset: Int
    ) {
        unsafe out.storeBytes(of: number.bigEndian, toByteOffset: offset, as: Number.self)
    }

    /// Writes NXDOMAIN or NODATA with the zone's SOA.
    mutating func negative(
        _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ out: UnsafeMutableRawPointer, _ capacity: Int, _ limit: Int,
        zone: Int, rcode: RCODE
    ) -> Int {
        let base = 12 &+ parsed.nameLength &+ 4
        guard let template = zones.template(zone), template.apexLength <= parsed.nameLength else { return 0 }
        let bytes = template.bodyLength
        let fits = base &+ bytes &+ (parsed.hasEDNS ? 11 : 0) <= min(limit, capacity &- 64)
        unsafe out.copyMemory(from: query, byteCount: base)
        if fits {
            let body = unsafe out + base
            unsafe body.copyMemory(from: template.body, byteCount: bytes)
            let apex = UInt16(truncatingIfNeeded: 0xC000 | (12 &+ parsed.nameLength &- template.apexLength)).bigEndian
            unsafe body.storeBytes(of: apex, as: UInt16.self)
            let (mname, rname) = (template.mnamePointer, template.rnamePointer)
            if mname > 0 { unsafe body.storeBytes(of: apex, toByteOffset: mname, as: UInt16.self) }
            if rname > 0 { unsafe body.storeBytes(of: apex, toByteOffset: rname, as: UInt16.self) }
            if template.serialOffset > 0 {
                unsafe store(UInt32(truncatingIfNeeded: unixSeconds / 3600 * 3600), body, template.serialOffset)
            }
        }
        unsafe header(
            out, query, rcode: UInt8(truncatingIfNeeded: rcode.rawValue), bits: 4, 0, fits ? 1 : 0,
            parsed.hasEDNS ? 1 : 0)
        if rcode == .nxDomain { counters.nxdomain &+= 1 } else { counters.nodata &+= 1 }
        return unsafe finish(parsed, out, base &+ (fits ? bytes : 0))
    }

    /// Writes the response header. `bits` holds AA and TC. RA is set if forwarding is enabled.
    @inline(__always)
    private func header(
        _ out: UnsafeMutableRawPointer, _ query: UnsafeRawPointer, rcode: UInt8, bits: UInt8, _ answers: Int,
        _ authorities: Int, _ additionals: Int
    ) {
        let asked = unsafe UInt32(bigEndian: query.loadUnaligned(as: UInt32.self))
        // Copy the ID, opcode, RD and CD from the query.
        let flags = asked & 0xffff_7910 | 0x8000 | UInt32(bits) << 8 | (forwards ? 0x80 : 0) | UInt32(rcode)
        let first = UInt64(flags) << 32 | 1 << 16 | UInt64(truncatingIfNeeded: answers)
        let second = UInt32(truncatingIfNeeded: authorities) << 16 | UInt32(truncatingIfNeeded: additionals)
        unsafe out.storeBytes(of: first.bigEndian, as: UInt64.self)
        unsafe out.storeBytes(of: second.bigEndian, toByteOffset: 8, as: UInt32.self)
    }

    /// Appends an OPT record if the query had one (RFC 6891 section 6.1.1). The header's ARCOUNT must already include
    /// it.
    @inline(__always)
    private func finish(_ parsed: ParsedQuery, _ out: UnsafeMutableRawPointer, _ length: Int) -> Int {
        guard parsed.hasEDNS else { return length }
        unsafe out.storeBytes(of: 0, toByteOffset: length, as: UInt8.self)
        let opt =
            UInt64(41) << 48 | UInt64(ErrorResponse.advertisedPayloadSize) << 32 | (parsed.dnssecOK ? 0x8000 : 0)
        unsafe out.storeBytes(of: opt.bigEndian, toByteOffset: length &+ 1, as: UInt64.self)
        unsafe out.storeBytes(of: 0, toByteOffset: length &+ 9, as: UInt16.self)
        return length &+ 11
    }

    @inline(__always)
    private mutating func nextRandom() -> UInt64 {
        random ^= random &<< 13
        random ^= random &>> 7
        random ^= random &<< 17
        return random
    }
}
