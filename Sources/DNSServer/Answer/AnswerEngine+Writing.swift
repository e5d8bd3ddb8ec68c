import DNSWire
import RegistryStore

/// Copies answers out. SAFETY: the invariants on top of `AnswerEngine` hold here.
extension AnswerEngine {
    /// Copies an answer behind the question and fills in its TTLs.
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

    /// The same from a `SoleRegistration`, whose name is the question's and lies folded in the scratch.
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
        // A pointer to where the name stands, type, class IN, the TTL; what is too long is written over.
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

    /// The same record by record: where they do not fit, or may have to be marked.
    @inline(never)
    private mutating func writeRecords(
        of block: AnswerBlock, _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ out: UnsafeMutableRawPointer,
        _ capacity: Int, _ limit: Int
    ) -> Int {
        let records = AnswerBlock.make(block.sole.composed(parsed.qtype, at: foldedName(parsed)))
        defer { unsafe records.free() }
        return unsafe writeOther(records, parsed, query, out, capacity, limit)
    }

    /// The same for answers of which more than their TTLs changes, or which may have to be cut.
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
        var keptAuthorities = authorities
        var turn = Turn()
        let since = block.keptSince
        if flags & AnswerBlock.Flag.turns != 0, since == nil || turnsAddresses {
            turn = Turn(block, from: block.firstTurning, end: answers, random: nextRandom())
        }
        let isPlain = !parsed.hasEDNS && limit <= 512
        let most = isPlain && flags & AnswerBlock.Flag.showsFew != 0 ? AnswerBlock.fewAnswers : answers
        if bytes > room || answers > most {
            additionals = 0
            bytes = block.start(answers &+ authorities)
            if bytes > room || answers > most {
                truncated = true
                keptAuthorities = 0
                (answers, bytes) = turn.fitting(block, answers: min(answers, most), room: room)
            }
        }
        let source = unsafe block.body
        let body = unsafe out + base
        if turn.isTurned {
            unsafe body.copyMemory(from: source, byteCount: min(bytes, turn.lower))
            unsafe copy(turn, source, body, bytes)
            if bytes > turn.upper {
                unsafe (body + turn.upper).copyMemory(from: source + turn.upper, byteCount: bytes &- turn.upper)
            }
        } else if bytes > 0 {
            unsafe body.copyMemory(from: source, byteCount: bytes)
        }
        unsafe writeTTLs(block, body, answers, turn)
        if keptAuthorities &+ additionals > 0 {
            unsafe finishOthers(block, source, body, base, turn, keptAuthorities, additionals)
        }
        if let since { unsafe countDown(block, body, UInt32(clamping: (now &- since) / 1000)) }
        let authoritative: UInt8 = flags & AnswerBlock.Flag.authoritative != 0 ? 4 : 0
        unsafe header(
            out, query, rcode: UInt8(truncatingIfNeeded: block.rcode), bits: authoritative | (truncated ? 2 : 0),
            answers,
            keptAuthorities, additionals &+ (parsed.hasEDNS ? 1 : 0))
        if truncated { counters.truncated &+= 1 }
        counters.answered &+= 1
        let length = unsafe finish(parsed, out, base &+ bytes)
        return preserves ? unsafe marked(block, parsed, out, length, min(limit, capacity &- 64)) : length
    }

    /// Says in the OPT record that an answer is made only of what preservation keeps (RFC 8914 section 4.4, Stale
    /// Answer), where there is room for it. Its TTLs are bounded by the leases themselves.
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
        // The OPT record is the last, without options so far: the length of its data comes at its end.
        let option =
            UInt64(6) << 48 | UInt64(EDNSOptionCode.extendedError.rawValue) << 32 | UInt64(2) << 16
            | UInt64(ExtendedErrorCode.staleAnswer.rawValue)
        unsafe out.storeBytes(of: option.bigEndian, toByteOffset: length &- 2, as: UInt64.self)
        return length &+ 6
    }

    /// Copies the records of a turn, as far as they are among the first `bytes` octets.
    private mutating func copy(
        _ turn: Turn, _ source: UnsafeRawPointer, _ body: UnsafeMutableRawPointer, _ bytes: Int
    ) {
        let first = min(turn.upper &- turn.start, bytes &- turn.lower)
        guard first > 0 else { return }
        unsafe (body + turn.lower).copyMemory(from: source + turn.start, byteCount: first)
        let rest = min(turn.start &- turn.lower, bytes &- turn.lower &- first)
        if rest > 0 {
            unsafe (body + turn.lower + first).copyMemory(from: source + turn.lower, byteCount: rest)
        }
    }

    /// Seconds a record may be cached: its own TTL, not beyond its lease.
    @inline(__always)
    private func remaining(_ block: AnswerBlock, _ record: Int) -> UInt32 {
        min(block.ttl(record), secondsLeft(block.deadlineSlot(record)))
    }

    /// Seconds that an answer may be cached which rests on the lease of a slot.
    @inline(__always)
    private func secondsLeft(_ slot: UInt32) -> UInt32 { seconds(deadlines.answerMilliseconds(slot, now: now)) }

    /// `Int64.max`: nothing bounds it.
    @inline(__always)
    private func seconds(_ left: Int64) -> UInt32 {
        if left >= Int64(ttlMax) &* 1000 { return ttlMax }
        return UInt32(truncatingIfNeeded: (left &+ 999) / 1000)
    }

    private mutating func writeTTLs(
        _ block: AnswerBlock, _ body: UnsafeMutableRawPointer, _ answers: Int, _ turn: Turn
    ) {
        // When all are there, it does not matter in which order they are looked at.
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

    /// Takes the seconds that an answer of others has been kept off its TTLs. All its records are there.
    private mutating func countDown(_ block: AnswerBlock, _ body: UnsafeMutableRawPointer, _ seconds: UInt32) {
        for record in 0..<(block.answerCount &+ block.authorityCount) {
            // Those that take turns are equally long: the places of their TTLs are the same ones.
            let ttl = block.ttl(record)
            unsafe store(ttl &- min(ttl, seconds), body, block.ttlOffset(record))
        }
    }

    /// Answers a question for a name of others with what the cache holds, as `DeferredAnswers` would; 0 when it has to.
    @inline(never)
    mutating func answerKept(
        _ parsed: ParsedQuery, _ query: UnsafeRawPointer, _ out: UnsafeMutableRawPointer, _ capacity: Int,
        _ limit: Int, client: ClientAddress
    ) -> Int {
        // Registrations may have reverse names, and answers for all types have other flags.
        guard forwards, parsed.disposition == .answer, parsed.qtype != .ptr,
            !keptAnswers.isTooShort(labels: parsed.labelCount, parsed.qtype)
        else { return 0 }
        if !kept.isInside { kept.enter(keptAnswers) }
        guard kept.allows(client) else { return 0 }
        // The flags stand where the zeros behind the name begin.
        let end = name &+ parsed.nameLength
        unsafe scratch.store(
            QuestionKey.flags(dnssecOK: parsed.dnssecOK, checkingDisabled: parsed.checkingDisabled), at: end)
        defer { unsafe scratch.store(UInt8(0), at: end) }
        let key = unsafe foldedBytes
        let hash = unsafe keptTable.hash(key, parsed.nameLength &+ 1)
        guard let node = unsafe keptTable.find(key, parsed.nameLength &+ 1, hash),
            let block = published(at: node, parsed.qtype, isKept: true),
            12 &+ parsed.nameLength &+ 4 &+ block.bodyBytes &+ (parsed.hasEDNS ? 11 : 0) <= min(limit, capacity &- 64)
        else { return 0 }
        kept.noteAnswer()
        KeptAnswers.noteUse(of: node)
        let length = unsafe write(block, parsed, query, out, capacity, limit)
        // These are counted by the forwarder.
        counters.answered &-= 1
        return length
    }

    /// The records behind the answers: their TTLs, the turn of the additional ones, and the pointers of their owner
    /// names to targets that a turn of the answers has moved. `Compose.swift` sees to it that pointers reach those.
    private mutating func finishOthers(
        _ block: AnswerBlock, _ source: UnsafeRawPointer, _ body: UnsafeMutableRawPointer, _ base: Int, _ turn: Turn,
        _ authorities: Int, _ additionals: Int
    ) {
        let first = block.answerCount
        let end = first &+ authorities &+ additionals
        var own = Turn()
        if additionals > 0, block.flags & AnswerBlock.Flag.turnsAdditionals != 0 {
            own = Turn(block, from: block.firstTurningAdditional, end: end, random: nextRandom())
            if own.isTurned { unsafe copy(own, source, body, own.upper) }
        }
        for record in first..<end {
            unsafe store(remaining(block, record), body, own.moved(block.ttlOffset(record)))
            guard turn.isTurned else { continue }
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

    /// NXDOMAIN or NODATA with the zone's SOA.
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

    /// Header of an answer: QR, the query's opcode, RD and CD, `bits` AA and TC, RA when we forward.
    @inline(__always)
    private func header(
        _ out: UnsafeMutableRawPointer, _ query: UnsafeRawPointer, rcode: UInt8, bits: UInt8, _ answers: Int,
        _ authorities: Int, _ additionals: Int
    ) {
        let asked = unsafe UInt32(bigEndian: query.loadUnaligned(as: UInt32.self))
        // The id, the opcode, RD and CD are the question's.
        let flags = asked & 0xffff_7910 | 0x8000 | UInt32(bits) << 8 | (forwards ? 0x80 : 0) | UInt32(rcode)
        let first = UInt64(flags) << 32 | 1 << 16 | UInt64(truncatingIfNeeded: answers)
        let second = UInt32(truncatingIfNeeded: authorities) << 16 | UInt32(truncatingIfNeeded: additionals)
        unsafe out.storeBytes(of: first.bigEndian, as: UInt64.self)
        unsafe out.storeBytes(of: second.bigEndian, toByteOffset: 8, as: UInt32.self)
    }

    /// OPT for a query that had one (RFC 6891 section 6.1.1): the header's additional count includes it already.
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
